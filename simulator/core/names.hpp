#pragma once

#include <cstddef>
#include <string>

#include "core/clock.hpp"
#include "raft/text.hpp"

namespace duckduckgoose::sim {

/// The id of the process at place `place` (0, 1, ...) after its disk was lost `wiped` times.
[[nodiscard]] NodeId id_of(std::size_t place, std::size_t wiped);

/// The place that an id was generated for.
[[nodiscard]] std::size_t place_of(NodeId id);

/// "n1" for the first id of place 0, and "n1.2" for the id that it gets after losing its disk.
[[nodiscard]] std::string name_of(NodeId id);

/// Lists the members, as in "n1 n2 n3".
[[nodiscard]] std::string names_of(const Configuration& config);

/// The version as text, such as "3.2" for term 3, version 2.
[[nodiscard]] std::string name_of(ConfigVersion stamp);

/// Makes the core's own messages refer to nodes by name_of().
class PlaceNames final : public NodeNamer {
 public:
  [[nodiscard]] std::string name_of(NodeId id) const override { return sim::name_of(id); }
};

/// The duration as text: "12.345 ms".
[[nodiscard]] std::string in_ms(Duration duration);

}  // namespace duckduckgoose::sim
