#include "systemd/unit_order.hpp"

#include <algorithm>
#include <string>
#include <string_view>

#include "os/text_file.hpp"
#include "systemd/drop_in.hpp"
#include "wire/input.hpp"

namespace duckduckgoose::systemd {
namespace {

void replace_all(std::string& text, std::string_view part, std::string_view with) {
  for (auto at = text.find(part); at != std::string::npos; at = text.find(part, at + with.size())) {
    text.replace(at, part.size(), with);
  }
}

/// True if a `key`= line in one of these files of `unit` names `other`. See systemd.syntax(7).
bool files_list(const std::vector<std::string>& paths, const UnitProperties& unit,
                std::string_view key, const UnitProperties& other) {
  const std::string id = property_of(unit, "Id");
  const std::string stem = id.substr(0, id.rfind('.'));
  const auto aliases = list_items(other, {"Id", "Names"});
  for (const std::string& path : paths) {
    std::string text = os::read_or_empty(path, os::settings_bytes_max);
    replace_all(text, "\\\n", " ");
    replace_all(text, "%i", stem.substr(stem.find('@') + 1));
    for (const std::string_view line : config::split_lines(text)) {
      const auto setting = config::split_key_value(line);
      if (!setting || wire::normalize(setting->first) != key) continue;
      if (std::ranges::find_first_of(aliases, wire::split_list(setting->second)) != aliases.end())
        return true;
    }
  }
  return false;
}

std::vector<std::string> own_files_of(const UnitProperties& unit) {
  auto paths = list_items(unit, {"FragmentPath", "DropInPaths"});
  for (const std::string& ours : drop_in_paths(unit)) std::erase(paths, ours);
  return paths;
}

bool must_follow(const UnitProperties& unit, const UnitProperties& other) {
  if (std::ranges::count(list_items(unit, {"After"}), property_of(other, "Id")) == 0) return false;
  if (files_list(own_files_of(unit), unit, "After", other) ||
      files_list(own_files_of(other), other, "Before", unit))
    return true;
  // No file lists the dependency, so either it is implicit or it was removed after the last reload.
  const bool is_outdated = property_of(unit, "NeedDaemonReload") == "yes" ||
                           property_of(other, "NeedDaemonReload") == "yes";
  return !is_outdated && !files_list(drop_in_paths(unit), unit, "After", other);
}

}  // namespace

std::vector<UnitProperties> with_native_order(const std::vector<UnitProperties>& units) {
  std::vector<UnitProperties> reduced = units;
  for (UnitProperties& unit : reduced) {
    std::string after;
    for (const UnitProperties& other : units) {
      if (must_follow(unit, other)) after += " " + property_of(other, "Id");
    }
    unit["After"] = after;
  }
  return reduced;
}

}  // namespace duckduckgoose::systemd
