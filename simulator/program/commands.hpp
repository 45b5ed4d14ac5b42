#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

/// The commands of duckduckgoose-sim. Each returns the exit code: 0, or 1 if a check failed.
namespace duckduckgoose::sim {

/// Runs `seeds` random worlds, starting at seed `from`. Stops at the first violation unless
/// `keeps_going` is set. With `with_names`, the nodes also grant names to the commands on their
/// machines.
int chaos(std::uint64_t seeds, std::uint64_t from, bool keeps_going, bool with_names);

/// Runs the random world for one seed and prints its full log.
int replay(std::uint64_t seed, bool with_names);

/// What the machines run alongside their nodes.
enum class Workload : std::uint8_t { none, names, defaults, jobs };
/// Like chaos() and replay(), but with complete nodes.
int nodes(std::uint64_t seeds, std::uint64_t from, bool keeps_going, Workload workload);
int replay_nodes(std::uint64_t seed, Workload workload);

/// Like chaos() and replay(), but with runners whose machines share a record in a store.
int stores(std::uint64_t seeds, std::uint64_t from, bool keeps_going);
int replay_stores(std::uint64_t seed);
/// The same for work that fails on two machines out of three.
int placement(std::uint64_t seeds, std::uint64_t from, bool keeps_going);
int replay_placement(std::uint64_t seed);

/// Runs every graph in docs/internals/testing.md with every possible goose. `only` selects a single
/// case and prints its trace.
int graphs(const std::optional<std::string>& only);

/// Explores each small world exhaustively, up to `states_max` states per world. `only` selects a
/// single world.
int search(std::size_t states_max, const std::optional<std::string>& only);

/// Plays scenario files and compares the results with their transcripts. With `regenerate`, it
/// rewrites the transcripts instead.
int run(const std::vector<std::string>& files, bool regenerate);

}  // namespace duckduckgoose::sim
