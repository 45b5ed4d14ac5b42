#pragma once

#include <string_view>
#include <vector>

namespace duckduckgoose::cli {

/// The word of `words` that the user probably meant. Empty: none is similar, or it would take
/// something away for good.
[[nodiscard]] std::string_view closest(std::string_view word,
                                       const std::vector<std::string_view>& words);

}  // namespace duckduckgoose::cli
