#pragma once

#include <cstddef>
#include <expected>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/types.hpp"
#include "os/descriptor.hpp"
#include "os/process/program.hpp"

namespace duckduckgoose::os {

/// A SideProcess's report on a program that it runs.
struct ProgramReport {
  std::string request_id;  ///< The number of the request that started the program.
  /// The exit code as text, or a special value. Empty: the program is still running, and this
  /// report only signals that the program printed something. "late": the program timed out and was
  /// killed. "dropped": the backlog was full. "left": a spared leftover timed out. "cut": it or the
  /// program was killed at exit.
  std::string exit_code;
  std::string error;  ///< The tail of standard error, or why the program could not be started.
  /// Standard output, truncated to `output_bytes_max` + 1 bytes. The extra byte signals overflow.
  std::string output;

  static constexpr std::size_t output_bytes_max = 1000;
};

/// Settings for a helper process that runs one program per request, so that its parent never has to
/// wait for a program. When a program exits, the helper kills any processes that it left behind.
struct SideProcess {
  std::string name;  ///< The name of the process in `ps`.
  /// Identifies the processes of all programs: see Containment::choose().
  std::string run_id;
  std::span<char* const> main_args{};  ///< The arguments of main(), for set_title().
  /// The timeout after which a program is killed. None: it can run indefinitely, and a report is
  /// sent whenever it prints something. The output itself is discarded.
  std::optional<Duration> timeout{};
  /// Builds the program to run from a request.
  std::function<Program(const std::vector<std::string>& request)> make_program;
  /// Called in the helper process for each report. If empty, the helper sends the reports,
  /// including the programs' output, to its parent over the socket.
  std::function<void(const ProgramReport& report)> on_report{};
  /// If true, ProgramReport::output is the tail of standard output and standard error combined.
  bool merges_output = false;
  /// How many requests can be queued. 0: a new request replaces the pending one.
  std::size_t backlog_max = 0;
  /// If true, processes that a program leaves behind can run until its `timeout`.
  bool spares_leftovers = false;

  /// A request with this number makes the helper exit once all earlier requests have finished.
  static constexpr std::string_view last_request = "last";
};

/// Starts the helper process and returns the socket for requests. Once all copies of the socket are
/// closed, the helper kills its program and exits. `other` is an inherited descriptor that the
/// helper must close, or -1.
///
/// Call this before starting any thread, and before Containment::choose() for the goose's command,
/// so that the Containment ignores the helper. Otherwise a program that survives SIGKILL would
/// delay releasing the lease.
[[nodiscard]] std::expected<Descriptor, std::string> start(const SideProcess& side, int other = -1);

/// Encodes a request to a SideProcess.
[[nodiscard]] std::string encode_request(std::string request_id,
                                         const std::vector<std::string>& words);
/// Splits a packet into at most `most` null-terminated words. The last word can itself contain null
/// bytes.
[[nodiscard]] std::vector<std::string> split_packet(std::string_view packet, std::size_t most);
[[nodiscard]] ProgramReport parse_report(std::string_view packet);

}  // namespace duckduckgoose::os
