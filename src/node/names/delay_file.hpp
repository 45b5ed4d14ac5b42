#pragma once

#include <optional>
#include <string>
#include <vector>

#include "node/context/context.hpp"
#include "node/history/background_file.hpp"

namespace duckduckgoose::node {

/// The file `delayed`, which has one line for each of the names in names::DelayEchoes.
class DelayFile {
 public:
  explicit DelayFile(const Context& context);

  /// The names in the file when this node started.
  [[nodiscard]] const std::vector<std::string>& loaded() const { return loaded_; }
  /// Starts writing the names unless that has been done. True: they are on disk.
  [[nodiscard]] bool save(const std::vector<std::string>& names);

 private:
  const Context& context_;
  BackgroundFile file_;
  std::vector<std::string> loaded_;
  /// The names in the latest write. None: the file's contents might not be durable.
  std::optional<std::vector<std::string>> written_;
  Instant retry_at_;
};

}  // namespace duckduckgoose::node
