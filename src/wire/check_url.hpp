#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "wire/address.hpp"
#include "wire/error.hpp"

namespace duckduckgoose::wire {

/// The URL of a built-in health or readiness check.
struct CheckUrl {
  enum class Scheme : std::uint8_t { http, https, tcp };
  Scheme scheme{};
  Address address{};
  /// The value of the Host header: the host and port as written, but without an IPv6 zone.
  std::string authority{};
  std::string server_name{};  ///< The name for TLS (SNI). Empty: the host is an IP address.
  std::string target{};       ///< The path and the query, such as "/healthz?full=1".
};

/// Parses "http://localhost:8080/healthz", "https://[::1]" or "tcp://localhost:5432". The error
/// does not quote the path or any credentials.
[[nodiscard]] std::expected<CheckUrl, WireError> parse_check_url(std::string_view text);

/// The ways in which a built-in check fails. The values are the exit codes of its process.
enum class ProbeFailure : std::uint8_t { bad_status = 1, no_connection = 3, no_response = 4 };

/// The exit code of a built-in check that has received the HTTP status `status`.
[[nodiscard]] int exit_code_for_status(unsigned status);

/// The line that a built-in check prints as soon as it has the HTTP status. The line gives the
/// result to the parent process, even if the check is killed while it waits for the rest of the
/// response.
[[nodiscard]] std::string probe_status_line(unsigned status);
/// Finds probe_status_line() in the output of a built-in check. None: no status has arrived.
[[nodiscard]] std::optional<unsigned> find_probe_status(std::string_view output);

}  // namespace duckduckgoose::wire
