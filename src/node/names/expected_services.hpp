#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/context/context.hpp"
#include "node/engine/engine.hpp"
#include "node/history/background_file.hpp"
#include "node/peers/peers.hpp"
#include "wire/expected_services.hpp"

namespace duckduckgoose::node {

/// Remembers the services of library programs that mean to stay (names::RunnerHello::stays).
/// Nothing else on their machines shows that they should run, so a release that crashes at startup
/// would otherwise look healthy.
///
/// Only the goose changes an entry. It exchanges all entries with the voters, which save them, and
/// the higher version of each wins. A retired service keeps its entry, so that a node that was down
/// cannot bring it back. No lease depends on any of this.
class ExpectedServices {
 public:
  /// For each service that any machine lists, the takeover delay of its programs that mean to stay.
  /// None: it has no such program.
  using Listed = std::map<std::string, std::optional<Duration>>;

  /// `list` is called only on the goose.
  ExpectedServices(const Context& context, const Engine& engine, Peers& peers,
                   std::function<Listed()> list);

  /// Call this when the machines' lists have changed. `stays`: a program that means to stay is new.
  void on_runners(bool stays);
  /// Call this after each step of the core.
  void on_step();
  void on_goose_change();
  void on_link_up(NodeId who);
  /// Handles a call from another node. False: the call is about something else.
  [[nodiscard]] bool handle_call(const wire::Call& call);

  /// The service's entry. Null: it is unknown or retired.
  [[nodiscard]] const wire::ExpectedService* find(const std::string& name) const;
  /// The names of all services that are not retired.
  [[nodiscard]] std::vector<std::string> all() const;

  /// A deployment can leave a service without any program for this long.
  static constexpr Duration absence_max = std::chrono::seconds{60};

 private:
  void on_change();
  void update();
  [[nodiscard]] std::optional<Instant> judge(Instant now);
  void change(const std::string& name, wire::ExpectedState state, Duration delay);
  void merge(const wire::ExpectedService& service);
  [[nodiscard]] bool make_room(wire::ExpectedState state);
  void share(const std::string& json);

  const Context& context_;
  const Engine& engine_;
  Peers& peers_;
  std::function<Listed()> list_;
  BackgroundFile file_;
  std::map<std::string, wire::ExpectedService> entries_;  ///< At most names::names_max.
  bool is_saved_ = true;
  std::set<NodeId> informed_;  ///< The nodes to which the current entries have been sent.
  std::map<std::string, Instant> absent_since_;  ///< As far as this goose has seen.
  ConfigVersion config_;                         ///< The configuration at the last step.
  net::Timer update_timer_;
  net::Timer absence_timer_;
};

}  // namespace duckduckgoose::node
