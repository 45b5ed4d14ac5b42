#include "datadir/fresh.hpp"

#include <utility>

namespace duckduckgoose::datadir {

std::expected<Record, Error> fresh_record(std::string cluster_name, bool may_lead,
                                          std::uint64_t now_unix_ms) {
  Record record;
  while (record.node.id == NodeId{}) {  // 0 is not a valid id
    const auto bits = random_bits();
    if (!bits) return std::unexpected(bits.error());
    record.node.id = NodeId{*bits};
  }
  record.node.born = now_unix_ms;
  record.node.may_lead = may_lead;
  record.cluster.name = std::move(cluster_name);
  return record;
}

}  // namespace duckduckgoose::datadir
