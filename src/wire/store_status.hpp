#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "wire/error.hpp"
#include "wire/status.hpp"

namespace duckduckgoose::wire {

/// The machine that holds a service's lease in an external store.
struct StoreHolder {
  std::string address{};  ///< The machine's name in the record.
};

/// The response of a runner with an external store to GET /names/NAME/status. Each member has the
/// meaning that it has in NameStatus, so that one client works with both.
struct StoreStatus {
  Mode mode = Mode::duck;
  std::string name{};
  std::optional<Token> token{};
  std::optional<std::uint64_t> lease_ms{};
  std::optional<StoreHolder> goose{};
  std::optional<std::string> cause{};  ///< Why `goose` is none.
  std::string version{};
  std::optional<std::uint64_t> held_for_ms{};
};

[[nodiscard]] std::string to_json(const StoreStatus& status);
[[nodiscard]] std::expected<StoreStatus, WireError> parse_store_status(std::string_view json);

}  // namespace duckduckgoose::wire
