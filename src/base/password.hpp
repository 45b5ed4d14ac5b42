#pragma once

#include <string>
#include <string_view>

namespace duckduckgoose {

/// Returns `text` for use in a message. If it contains a URL or a connection string that might have
/// a password, "..." replaces that password and everything after it.
[[nodiscard]] std::string without_password(std::string_view text);

/// The same for another program's error message. The colons and slashes of the sentence itself, as
/// in "psql: no user app@corp", are not mistaken for the start of a password.
[[nodiscard]] std::string message_without_password(std::string_view message);

}  // namespace duckduckgoose
