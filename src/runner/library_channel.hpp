#pragma once

#include <filesystem>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "names/runner_protocol.hpp"
#include "net/local.hpp"
#include "runner/runner_lease_source.hpp"

namespace duckduckgoose::runner {

/// A hook of a command of --warm that uses the library: "begin TOKEN" waits until the program has
/// taken the turn, and "end" until all its work has ended. Returns the exit code.
[[nodiscard]] int run_hook(const std::string& path, const std::string& what);

/// The line to such a program, for which this runner is the node of its machine. The hooks speak to
/// the same socket.
class LibraryChannel {
 public:
  /// `lease_source` must outlive this object. `path`: of the socket.
  LibraryChannel(net::Loop& loop, RunnerLeaseSource& lease_source, const std::string& path)
      : loop_{loop}, lease_source_{lease_source}, path_{std::filesystem::absolute(path)} {}

  /// Returns why this is not possible, as a sentence. Empty: it listens.
  std::string listen();
  /// All processes of the command are dead, so none of them has a turn.
  void reset();

  [[nodiscard]] bool has_program() const { return program_ != nullptr; }
  [[nodiscard]] const std::string& path() const { return path_; }

 private:
  void read(net::LocalConnection* from, std::string_view text);
  void on_request(const names::RunnerRequest& ask);
  void hook_came(net::LocalConnection* from, std::string_view text);
  void answer_alone();
  void end_hook(bool ok);
  void end(net::LocalConnection* line);

  net::Loop& loop_;
  RunnerLeaseSource& lease_source_;
  std::string path_;
  std::unique_ptr<net::LocalServer> server_;
  std::list<std::unique_ptr<net::LocalConnection>>
      lines_;  ///< The next two, and those that are new.
  net::LocalConnection* program_ = nullptr;
  net::LocalConnection* hook_ = nullptr;  ///< It waits for an answer.
  std::optional<Token> turn_;             ///< From the first hook to the end of the second one.
  bool ends_ = false;                     ///< The last hook was the second one.
  bool may_work_ = false;                 ///< The program may have the turn.
  net::Timer timer_;                      ///< For a hook that waits for a program.
};

}  // namespace duckduckgoose::runner
