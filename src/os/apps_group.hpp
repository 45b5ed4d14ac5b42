#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

/// The group duckduckgoose-apps, whose members can use the library.
namespace duckduckgoose::os {

/// The ID of the group. None: this machine has no such group.
[[nodiscard]] std::optional<std::uint32_t> apps_group_id();

/// The error for a program that is not a member.
inline constexpr std::string_view not_in_apps_group =
    "this user is not allowed to use the library; add SupplementaryGroups=duckduckgoose-apps to "
    "the [Service] section of the program's systemd unit";
/// Follows `not_in_apps_group` if the group exists.
inline constexpr std::string_view dropped_group_advice =
    "; if the program changes its own user, as uWSGI and gunicorn can, also run `usermod --append "
    "--groups duckduckgoose-apps USER`, and give gunicorn --initgroups";

}  // namespace duckduckgoose::os
