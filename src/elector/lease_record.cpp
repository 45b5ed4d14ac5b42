#include "elector/lease_record.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <limits>
#include <ranges>
#include <set>
#include <utility>

#include "raft/text.hpp"

namespace duckduckgoose::elector {

namespace {

constexpr std::size_t word_bytes_max = 64;
constexpr std::size_t start_digits = 8;
constexpr int hex = 16;

/// Independent of the locale, so that all machines agree.
bool is_permitted(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' ||
         c == '_' || c == '-';
}

/// The member for a string-valued key. Null: there is no such key.
std::string* word_in(LeaseRecord& record, std::string_view key) {
  if (key == "holder") return &record.holder;
  if (key == "asks") return &record.handover_to;
  if (key == "heir") return &record.successor;
  if (key == "why") return &record.end_reason;
  if (key == "from") return &record.previous_holder;
  return nullptr;
}

/// Returns false if the text is not a number or exceeds `max`.
bool parse(std::string_view text, std::uint64_t& number, std::uint64_t max, int base = 10) {
  const char* const end = text.data() + text.size();
  const auto [stopped, error] = std::from_chars(text.data(), end, number, base);
  return error == std::errc{} && stopped == end && number <= max;
}

/// Returns false if the value is invalid for this key.
bool set_field(LeaseRecord& record, std::string_view key, std::string_view value) {
  using std::chrono::milliseconds;
  if (std::string* const word = word_in(record, key)) {
    *word = value;
    return true;
  }
  if (key == "token") return parse(value, record.token.value, token_max.value);
  if (key == "nonce") {
    return parse(value, record.nonce, std::numeric_limits<std::uint64_t>::max(), hex);
  }
  // A bad value must not make the record invalid, because nothing depends on it.
  if (key == "at_ms" && !parse(value, record.written_ms, token_max.value / 1000))
    record.written_ms = 0;
  if (key == "wait_ms") {
    std::uint64_t ttl = 0;
    const bool is_good = parse(value, ttl, record_ttl_max / milliseconds{1});
    record.ttl = milliseconds{ttl};
    return is_good;
  }
  return true;  // a newer version might add keys
}

}  // namespace

std::string sanitised(std::string_view text) {
  std::string word{text.substr(0, word_bytes_max)};
  std::ranges::replace_if(word, [](char c) { return !is_permitted(c); }, '-');
  return word;
}

/// The stored reasons must not change, because other programs read them.
std::string_view display_text(std::string_view end_reason) {
  if (end_reason == "failed its health command") return "failed its health check";
  if (end_reason == "failed at its command or a hook")
    return "reported that its command or a hook failed";
  if (end_reason == "got no answer from its keeper") return "lost contact with its keeper";
  if (end_reason == "could not renew its record in time")
    return "could not renew its lease in time";
  if (end_reason == "has not undone its work") return "did not stop cleanly";
  if (end_reason == "has finished its command") return "finished its command";
  return end_reason == "was silent" ? "stopped responding" : end_reason;
}

/// The record stores disallowed characters, including spaces, as dashes.
std::string describe_end(const LeaseRecord& record) {
  if (record.previous_holder.empty() || record.end_reason.empty()) return {};
  std::string end_reason = record.end_reason;
  std::ranges::replace(end_reason, '-', ' ');
  return std::string{machine_of(record.previous_holder)} + " " +
         std::string{display_text(end_reason)};
}

std::string runner_name(std::string_view machine, std::string_view run_id) {
  return sanitised(machine) + "." + sanitised(run_id.substr(0, start_digits));
}

std::string_view machine_of(std::string_view runner) { return runner.substr(0, runner.rfind('.')); }

std::string to_text(const LeaseRecord& record) {
  const auto ttl = std::chrono::ceil<std::chrono::milliseconds>(record.ttl);
  std::string text = "holder=" + record.holder + ",token=" + std::to_string(record.token.value) +
                     ",wait_ms=" + std::to_string(ttl.count()) + ",nonce=" + hex_text(record.nonce);
  const auto add = [&text](std::string_view key, const std::string& value) {
    if (!value.empty()) text.append(key).append(value);
  };
  add(",asks=", record.handover_to);
  add(",heir=", record.successor);
  add(",why=", record.end_reason);
  add(",from=", record.previous_holder);
  if (record.written_ms != 0) add(",at_ms=", std::to_string(record.written_ms));
  return text;
}

std::optional<LeaseRecord> parse_record(std::string_view text) {
  constexpr std::array<std::string_view, 4> needed{"holder", "nonce", "token", "wait_ms"};
  const bool is_plain =
      std::ranges::all_of(text, [](char c) { return is_permitted(c) || c == ',' || c == '='; });
  if (!is_plain || text.size() > record_bytes_max) return std::nullopt;
  LeaseRecord record;
  std::set<std::string_view> keys;
  for (const auto part : std::views::split(text, ',')) {
    const std::string_view pair{part.begin(), part.end()};
    const std::size_t sign = pair.find('=');
    if (sign == std::string_view::npos) return std::nullopt;
    const bool is_new = keys.insert(pair.substr(0, sign)).second;
    if (!is_new || !set_field(record, pair.substr(0, sign), pair.substr(sign + 1)))
      return std::nullopt;
  }
  return std::ranges::includes(keys, needed) ? std::optional{std::move(record)} : std::nullopt;
}

}  // namespace duckduckgoose::elector
