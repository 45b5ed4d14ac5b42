#pragma once

#include <initializer_list>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Asks systemd, by systemctl(1). All calls block until it answers, or their time is over.
namespace duckduckgoose::cli {

/// How systemctl has ended.
struct Reply {
  bool is_ok = false;
  bool is_late = false;  ///< It was killed, because its time was over.
  std::string output;
};
/// `words` are for a shell. An output of more than 16 MiB is a failure.
[[nodiscard]] Reply systemctl(const std::string& words, int seconds = 3);

/// The properties of a unit, as systemd tells them: "ActiveState" and its value. A property that
/// systemd tells several times, such as "ExecStopPost", has a line for each.
using UnitProperties = std::map<std::string, std::string, std::less<>>;

/// Empty: the unit has no such property.
[[nodiscard]] std::string value_of(const UnitProperties& unit, std::string_view key);
/// The words of properties that are lists, such as "Wants".
[[nodiscard]] std::vector<std::string> words_of(const UnitProperties& unit,
                                                std::initializer_list<std::string_view> keys);

/// None: systemd does not answer.
[[nodiscard]] std::optional<UnitProperties> ask_systemd(const std::string& unit);
/// The same for several units, in one call.
[[nodiscard]] std::optional<std::vector<UnitProperties>> ask_systemd_for_all(
    const std::vector<std::string>& units);

}  // namespace duckduckgoose::cli
