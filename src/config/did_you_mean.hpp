#pragma once

#include <string_view>
#include <vector>

namespace duckduckgoose::config {

/// The entry of `candidates` that the user probably meant by `word`, for "did you mean". Empty: no
/// entry is similar, or the closest one is dangerous, such as `remove`.
[[nodiscard]] std::string_view closest_match(std::string_view word,
                                             const std::vector<std::string_view>& candidates);

}  // namespace duckduckgoose::config
