#pragma once

#include <optional>

#include "cli/args/values.hpp"

namespace duckduckgoose::cli {

inline constexpr const char* file_of_machine = "/etc/duckduckgoose/secret";

/// The secret file to use. First comes --secret-file, then `secret` among the credentials that
/// systemd gives to a service (systemd.exec(5), LoadCredential=), then the default file of the
/// machine. None: no file is named, and the others do not exist. `is_loopback_only`: skips the
/// default file, because a node that only this machine can reach needs no secret.
[[nodiscard]] std::optional<SettingValue> find_secret_file(const Values& values,
                                                           bool is_loopback_only);

}  // namespace duckduckgoose::cli
