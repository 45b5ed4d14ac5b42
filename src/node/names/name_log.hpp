#pragma once

#include <map>
#include <set>
#include <string>

#include "log/log.hpp"
#include "names/name_agent.hpp"

namespace duckduckgoose::node {

/// Logs when this machine acquires a name, and why it loses one.
class NameLog {
 public:
  explicit NameLog(Log& log) : log_{log} {}

  /// Call this after any change to this machine's names. `promise` is the cluster's promise.
  void update(const names::NameAgent& agent, const std::set<std::string>& jobs, Duration promise,
              Instant now);

 private:
  /// The state of a name on this machine at the last update().
  struct Turn {
    Token token{};
    bool must_end = false;     ///< The goose wants to move the name to another machine.
    bool is_orphaned = false;  ///< The runner disconnected without confirming that it had stopped.
    Instant until{};           ///< When the grant expires.
  };
  void log_acquired(const std::string& name, const names::NameAgent::Entry& entry, Instant now);
  void log_released(const std::string& name, const Turn& turn, bool was_late, Instant now);

  Log& log_;
  std::map<std::string, Turn> held_;  ///< The names that this machine holds.
};

}  // namespace duckduckgoose::node
