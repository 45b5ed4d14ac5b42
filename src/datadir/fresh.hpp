#pragma once

#include <cstdint>
#include <expected>
#include <string>

#include "datadir/error.hpp"
#include "raft/record.hpp"

namespace duckduckgoose::datadir {

/// Returns 64 unpredictable random bits, for ids, nonces and seeds. The error has the kind `disk`
/// if getrandom(2) fails.
[[nodiscard]] std::expected<std::uint64_t, Error> random_bits();

/// Creates the record for a brand-new node, with a random id and no cluster. The caller must pass
/// it through count_start() and Directory::save() before the node does anything else.
///
/// `cluster_name` is the cluster to create or join. `now_unix_ms` is used only for `born`, the time
/// of the first start. The id depends on neither the clock nor an address.
/// Errors: as for random_bits().
[[nodiscard]] std::expected<Record, Error> fresh_record(std::string cluster_name, bool may_lead,
                                                        std::uint64_t now_unix_ms);

}  // namespace duckduckgoose::datadir
