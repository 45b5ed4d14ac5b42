#include "base/password.hpp"

#include <algorithm>

namespace duckduckgoose {
namespace {

constexpr std::size_t nowhere = std::string_view::npos;

/// A URL can have a password in its user part or in its parameters.
std::size_t start_in_url(std::string_view text) {
  constexpr std::string_view after_scheme = "://";
  const std::size_t url = text.find(after_scheme);
  return text.find_first_of("@?;", url) == nowhere ? nowhere : url + after_scheme.size();
}

/// Matches "app:secret@tcp(db)" and "app/secret@db", but not a path such as "/etc/app@1" or a
/// virtual IP such as "fd00::7/64@eth0", even an invalid one such as "web/24@eth0".
std::size_t start_after_user(std::string_view text) {
  const std::size_t host = text.rfind('@');
  if (host == nowhere) return nowhere;
  const std::string_view login = text.substr(0, host);
  const std::string_view address = text.substr(0, text.find('@'));
  const bool is_v6 = address.find_first_not_of("0123456789abcdefABCDEF:./") == nowhere &&
                     std::ranges::count(address, ':') > 1;
  if (is_v6) return nowhere;
  const bool is_path_or_v4 = login.find_first_of("0123456789./") == 0;
  const std::size_t mark = login.find_first_of(is_path_or_v4 ? ":" : ":/");
  if (mark == nowhere) return nowhere;
  const std::string_view rest = login.substr(mark + 1);
  const bool is_prefix_length =
      login[mark] == '/' && rest.size() <= 3 && rest.find_first_not_of("0123456789") == nowhere;
  if (is_prefix_length) return nowhere;
  return login.substr(mark).starts_with("://") ? start_in_url(text) : mark + 1;
}

/// Matches the "password = secret" of libpq, and the "Password=secret" or "PWD=secret" of ODBC.
std::size_t start_after_key(std::string_view text) {
  std::string lower{text};
  for (char& c : lower) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  for (std::size_t sign = lower.find('='); sign != nowhere; sign = lower.find('=', sign + 1)) {
    std::string_view key = std::string_view{lower}.substr(0, sign);
    key = key.substr(0, key.find_last_not_of(' ') + 1);  // npos + 1 is 0
    if (key.ends_with("password") || key.ends_with("passwd") || key.ends_with("pwd"))
      return sign + 1;
  }
  return nowhere;
}

}  // namespace

std::string without_password(std::string_view text) {
  const std::size_t start =
      std::min({start_in_url(text), start_after_user(text), start_after_key(text)});
  return std::string{text.substr(0, start)} + (start < text.size() ? "..." : "");
}

std::string message_without_password(std::string_view message) {
  const std::size_t mark = std::min(message.find("://"), message.find('@'));
  const std::size_t word = message.rfind(' ', mark) + 1;  // npos + 1 is 0
  if (const std::size_t start = start_after_key(message); start <= word)
    return std::string{message.substr(0, start)} + "...";
  // Only a password that precedes an "@" can span several words.
  const std::size_t end = message.contains('@') ? nowhere : message.find(' ', word);
  const std::string_view suspect = message.substr(word, end - word);
  const std::string shown = without_password(suspect);
  const bool has_more = end != nowhere && shown == suspect;
  return std::string{message.substr(0, word)} + shown +
         (has_more ? message_without_password(message.substr(end)) : "");
}

}  // namespace duckduckgoose
