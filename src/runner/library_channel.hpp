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

/// The built-in on-goose and on-duck hook for a command of --warm that uses the library
/// (docs/library.md). Sends `what` to the runner's socket at `path`, and returns the exit code of
/// the hook. "begin TOKEN" waits until the program has begun to work, and "end" waits until the
/// program has stopped working.
[[nodiscard]] int run_hook(const std::string& path, const std::string& what);

/// The runner's socket for a command of --warm that uses the library. The command asks on this
/// socket whether it may work, with the protocol that a runner speaks to its node. The hooks
/// (run_hook()) connect to the same socket.
class LibraryChannel {
 public:
  /// `lease_source` must outlive this object. `path` is the path of the socket.
  LibraryChannel(net::Loop& loop, RunnerLeaseSource& lease_source, const std::string& path)
      : loop_{loop}, lease_source_{lease_source}, path_{std::filesystem::absolute(path)} {}

  /// Begins to listen. Returns the error as a sentence, or an empty string.
  std::string listen();
  /// Forgets that the program may work. To be called when all processes of the command are dead.
  void reset();

  /// A program has joined, and is still connected.
  [[nodiscard]] bool has_program() const { return program_ != nullptr; }
  [[nodiscard]] const std::string& path() const { return path_; }

 private:
  void read(net::LocalConnection* from, std::string_view text);
  void on_request(const names::RunnerRequest& request);
  void on_hook(net::LocalConnection* from, std::string_view text);
  void answer_without_program();
  void end_hook(bool ok);
  void end(net::LocalConnection* connection);

  net::Loop& loop_;
  RunnerLeaseSource& lease_source_;
  std::string path_;
  std::unique_ptr<net::LocalServer> server_;
  /// All open connections: `program_`, `hook_`, and those that have not sent a message yet.
  std::list<std::unique_ptr<net::LocalConnection>> connections_;
  net::LocalConnection* program_ = nullptr;  ///< Null: no program has joined.
  net::LocalConnection* hook_ = nullptr;  ///< The hook that waits for its result. Null: none does.
  /// The token of the lease under which the program works. It is set from the hook "begin" until
  /// the hook "end" has succeeded.
  std::optional<Token> turn_;
  bool ends_ = false;      ///< The latest hook was "end", so the program has to end its work.
  bool may_work_ = false;  ///< The program works, or has got a response that allows it to.
  net::Timer timer_;       ///< Fails a hook that waits too long for a program to join.
};

}  // namespace duckduckgoose::runner
