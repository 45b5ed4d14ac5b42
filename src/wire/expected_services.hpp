#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/types.hpp"
#include "wire/error.hpp"

namespace duckduckgoose::wire {

/// Of two entries with the same version, the one with the later state wins.
enum class ExpectedState : std::uint8_t { present, missing, retired };

/// What the cluster remembers about a service whose programs mean to stay.
struct ExpectedService {
  std::string name{};
  std::uint64_t version = 0;  ///< The goose increments this with every change.
  ExpectedState state = ExpectedState::present;
  Duration delay{0};  ///< The programs' takeover delay, for `disable`.
  bool operator==(const ExpectedService&) const = default;
};

/// The body of the call POST /expected, and the contents of the file `expected`.
struct ExpectedList {
  ClusterId cluster_id{};
  std::vector<ExpectedService> services{};
};

[[nodiscard]] std::optional<std::string> validate(const ExpectedService& service);
[[nodiscard]] std::string to_json(const ExpectedList& list);
[[nodiscard]] std::expected<ExpectedList, WireError> parse_expected_list(std::string_view json);

}  // namespace duckduckgoose::wire
