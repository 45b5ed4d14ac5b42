#pragma once

#include <filesystem>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "names/runner_protocol.hpp"
#include "net/local.hpp"
#include "runner/runner_lease_source.hpp"

namespace duckduckgoose::runner {

/// The built-in on-goose and on-duck hook for a --warm command that uses the library
/// (docs/library.md). Sends `what` to the runner's socket at `path`, and returns the hook's exit
/// code. "begin TOKEN" waits until the program has started working, and "end" waits until it has
/// stopped.
[[nodiscard]] int run_hook(const std::string& path, const std::string& what);

/// The runner's socket for a --warm command that uses the library. The command asks for permission
/// to work, using the protocol that a runner speaks to its node. The hooks (run_hook()) connect to
/// the same socket.
class LibraryChannel {
 public:
  /// `lease_source` must outlive this object. `name` is the service whose lease it obtains.
  LibraryChannel(net::Loop& loop, RunnerLeaseSource& lease_source, std::string name,
                 const std::string& path)
      : loop_{loop},
        lease_source_{lease_source},
        name_{std::move(name)},
        path_{std::filesystem::absolute(path)} {}

  /// Returns an error message, or an empty string on success.
  std::string listen();
  /// Revokes the program's permission to work. Call this once all the command's processes are dead.
  void reset();

  /// True if a program has joined and is still connected.
  [[nodiscard]] bool has_program() const { return program_ != nullptr; }
  /// True if the program that joined last asked for a takeover delay, which a runner cannot grant.
  [[nodiscard]] bool wants_delay() const { return wants_delay_; }
  [[nodiscard]] const std::string& path() const { return path_; }

 private:
  void on_line(net::LocalConnection* from, std::string_view text);
  void on_request(const names::RunnerRequest& request);
  [[nodiscard]] std::string why_no_turn() const;
  void on_hook(net::LocalConnection* from, std::string_view text);
  void respond_without_program();
  void finish_hook(bool ok);
  void drop(net::LocalConnection* connection);

  net::Loop& loop_;
  RunnerLeaseSource& lease_source_;
  std::string name_;
  std::string path_;
  std::unique_ptr<net::LocalServer> server_;
  /// All open connections: `program_`, `hook_`, and those that have not sent a message yet.
  std::list<std::unique_ptr<net::LocalConnection>> connections_;
  net::LocalConnection* program_ = nullptr;  ///< Null: no program has joined.
  net::LocalConnection* hook_ = nullptr;     ///< The hook awaiting its result. Null: none.
  /// The token of the lease under which the program is working. Set from the "begin" hook until the
  /// "end" hook succeeds.
  std::optional<Token> turn_token_;
  bool must_stop_ = false;  ///< The latest hook was "end", so the program must stop working.
  bool may_work_ = false;   ///< The program is working, or has been told that it can.
  bool wants_delay_ = false;
  net::Timer timer_;  ///< Fails a hook if no program joins in time.
};

}  // namespace duckduckgoose::runner
