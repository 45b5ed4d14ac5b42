#pragma once

#include <string>
#include <string_view>

namespace duckduckgoose {

/// Returns `text` for use in a message. If it contains a URL or a connection string that might have
/// a password, "..." replaces that password and everything after it.
[[nodiscard]] std::string without_password(std::string_view text);

}  // namespace duckduckgoose
