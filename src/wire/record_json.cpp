#include "wire/record_json.hpp"

#include "wire/described_core.hpp"
#include "wire/json_writer.hpp"

namespace duckduckgoose {

BOOST_DESCRIBE_STRUCT(SeenPeer, (), (who, saves))
BOOST_DESCRIBE_STRUCT(Record::Node, (), (id, born, may_lead))
BOOST_DESCRIBE_STRUCT(Record::Cluster, (), (name, id))
BOOST_DESCRIBE_STRUCT(Record, (),
                      (saves, node, starts, cluster, term, voted_for, promise_max, config, seen,
                       slot, addresses))

namespace wire {

// A fresh record has no cluster id and no configuration.
template <>
inline constexpr bool json::omit_if_default<&Record::Cluster::id> = true;
template <>
inline constexpr bool json::omit_if_default<&Record::config> = true;

std::string to_json(const Record& record) { return json::stringify(record); }

}  // namespace wire
}  // namespace duckduckgoose
