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

/// A store with one record, reachable from all machines of a World. Compare-and-swap is atomic, but
/// anything else can go wrong. The store must outlive its connections.
class SimStore {
 public:
  /// The store's faults. All probabilities are in thousandths.
  struct FaultProfile {
    bool is_away = false;  ///< No request arrives.
    /// The maximum one-way delay.
    Duration delay_max = std::chrono::milliseconds{20};
    std::uint32_t lost = 0;  ///< The request arrives, possibly very late, but the response is lost.
    std::uint32_t stale = 0;    ///< A read returns an earlier record.
    std::uint32_t doubled = 0;  ///< A write is duplicated, possibly very late.
    std::uint32_t unseen = 0;   ///< `watch` does not report a change.
  };
  SimStore(fake::World& world, Prng prng) : world_{world}, prng_{prng} {}

  /// Opens a connection for the running process. Requests time out after `limit`.
  [[nodiscard]] std::unique_ptr<elector::Store> open(net::Loop& loop, Duration limit);

  /// Writes the record as an unrelated program would. An empty text removes the record.
  void overwrite(std::string text);
  /// Rolls the store back to a random earlier record with the same holder, so that no turn is
  /// forgotten. Does nothing if a machine has read nothing since that record: it could not know
  /// that the lease was renewed, so two commands might run (docs/external-stores.md).
  void restore();
  /// Makes the store reachable from all machines again, and delivers the writes that were held up.
  void come_back();

  [[nodiscard]] const std::string& text() const { return texts_.back(); }
  FaultProfile faults;
  std::set<fake::MachineIndex> cut_off;  ///< The machines that cannot reach the store.
  std::function<void(const std::string& text)> on_change = [](const std::string&) {};

 private:
  class Connection;
  [[nodiscard]] std::string seen_text();

  fake::World& world_;
  Prng prng_;
  /// All records so far. The last one is current, and is empty if there is no record.
  std::vector<std::string> texts_{""};
  std::vector<Connection*> connections_;
  std::vector<std::function<void()>> held_;  ///< Writes that are waiting for come_back().
};

}  // namespace duckduckgoose::sim
