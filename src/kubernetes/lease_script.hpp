#pragma once

#include <expected>
#include <functional>
#include <string>
#include <string_view>

#include "kubernetes/api_client.hpp"

/// The calls of `duckduckgoose store`, which does for a Lease what an elector::Script does for
/// another store. Each function blocks.
namespace duckduckgoose::kubernetes {

/// Returns the text of the record with `version=` as the last key. For a Lease that has no record
/// yet, the text has only that key.
[[nodiscard]] std::expected<std::string, ApiError> read_lease(const ApiAccess& access,
                                                              const ObjectName& lease);

/// Compare-and-swap: replaces the record by `after` if the Lease still has the version in `before`,
/// a result of read_lease(). If the version differs, nothing changes, and that is no error.
[[nodiscard]] std::expected<void, ApiError> swap_lease(const ApiAccess& access,
                                                       const ObjectName& lease,
                                                       std::string_view before,
                                                       const std::string& after);

/// Calls `on_change` whenever the Lease may have changed, until the watch fails. Returns the error.
[[nodiscard]] ApiError watch_lease(const ApiAccess& access, const ObjectName& lease,
                                   std::function<void()> on_change);

}  // namespace duckduckgoose::kubernetes
