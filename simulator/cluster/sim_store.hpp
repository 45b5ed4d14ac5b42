#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/prng.hpp"
#include "elector/store.hpp"
#include "fake/world.hpp"
#include "net/loop.hpp"

namespace duckduckgoose::sim {

/// A store with one record, to which all machines of a World can speak. It compares and swaps in
/// one step. All else may go wrong. It must outlive its connections.
class SimStore {
 public:
  /// The faults of the store. All chances are in thousandths.
  struct FaultProfile {
    bool is_away = false;  ///< No request arrives.
    /// The longest delay of a message, one way.
    Duration delay_max = std::chrono::milliseconds{20};
    std::uint32_t lost = 0;   ///< The request arrives, perhaps very late, and the answer does not.
    std::uint32_t stale = 0;  ///< A read shows an earlier record.
    std::uint32_t doubled = 0;  ///< A write arrives once more, perhaps very late.
    std::uint32_t unseen = 0;   ///< `watch` does not report a change.
  };
  SimStore(fake::World& world, Prng prng) : world_{world}, prng_{prng} {}

  /// A connection of the running process. Each request ends after `limit`.
  [[nodiscard]] std::unique_ptr<elector::Store> open(net::Loop& loop, Duration limit);

  /// Writes the record as an outsider would. An empty text removes the record.
  void put(std::string text);
  /// The store has lost its last writes: those after a random one with the same holder, so that no
  /// turn is forgotten.
  void restore();
  /// All machines reach the store again, and so do the writes that were on their way.
  void come_back();

  [[nodiscard]] const std::string& text() const { return texts_.back(); }
  FaultProfile faults;
  std::set<fake::MachineIndex> cut_off;  ///< The machines that do not reach the store.
  std::function<void(const std::string& text)> on_change = [](const std::string&) {};

 private:
  class Connection;
  [[nodiscard]] std::string seen_text();

  fake::World& world_;
  Prng prng_;
  /// All records so far. The last one is the present record, and is empty if there is none.
  std::vector<std::string> texts_{""};
  std::vector<Connection*> connections_;
  std::vector<std::function<void()>> held_;  ///< Writes that wait for come_back().
};

}  // namespace duckduckgoose::sim
