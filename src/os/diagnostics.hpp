#pragma once

#include <string>

namespace duckduckgoose::os {

/// Returns "CALL failed: REASON", based on errno.
[[nodiscard]] std::string last_error(const std::string& call);

/// Writes "duckduckgoose: MESSAGE" to standard error in one system call, so it works even just
/// before exec. It can block if nothing is reading, so the node and the keeper use their
/// non-blocking log instead.
void print_error(const std::string& message);

}  // namespace duckduckgoose::os
