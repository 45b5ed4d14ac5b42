#pragma once

#include <memory>
#include <string>

#include "cli/config/run_elector.hpp"
#include "net/loop.hpp"

namespace duckduckgoose::cli {

/// The store of --elector, for a command that waits for each answer.
class StoreClient {
 public:
  /// Errors are those of Elector. To be called before any thread is started.
  [[nodiscard]] static Expected<std::unique_ptr<StoreClient>> open(const ParsedCommand& call);

  /// 69: the store does not answer.
  [[nodiscard]] Expected<elector::ReadResult> read();
  /// Only the next read shows if the record was replaced.
  void swap(const elector::CompareAndSwap& swap);

  [[nodiscard]] const std::string& name() const { return elector_.name(); }
  /// The name of this machine in a record.
  [[nodiscard]] const std::string& machine() const { return machine_; }
  /// Why the last request that has failed did so. Empty: none has.
  [[nodiscard]] const std::string& trouble() const { return trouble_; }

 private:
  explicit StoreClient(Elector elector) : elector_{std::move(elector)} {}

  Elector elector_;
  std::string machine_;
  std::string place_;
  std::string trouble_;
  net::Loop loop_;
  std::unique_ptr<elector::Store> store_;
};

}  // namespace duckduckgoose::cli
