#pragma once

#include <cstdint>
#include <expected>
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
  std::string authority{};  ///< The value of the Host header: the host and port as written.
  std::string target{};     ///< The path and the query, such as "/healthz?full=1".
};

/// Parses "http://localhost:8080/healthz", "https://[::1]" or "tcp://localhost:5432". The error
/// does not quote the path or any credentials.
[[nodiscard]] std::expected<CheckUrl, WireError> parse_check_url(std::string_view text);

/// The ways in which a built-in check fails. The values are the exit codes of its process.
enum class ProbeFailure : std::uint8_t { bad_status = 1, no_connection = 3, no_response = 4 };

}  // namespace duckduckgoose::wire
