#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "net/http.hpp"
#include "node/admin/leader_forwarder.hpp"
#include "node/http/event_stream.hpp"
#include "node/http/name_finder.hpp"
#include "node/status/status_view.hpp"
#include "os/usage.hpp"
#include "trust/access.hpp"
#include "wire/metrics.hpp"
#include "wire/request.hpp"

namespace duckduckgoose::node {

/// Answers the HTTP requests of clients (docs/api.md).
class Api {
 public:
  using GetStatusInputs = std::function<StatusInputs()>;
  using GiveHold = std::function<std::optional<Instant>(Duration wanted)>;
  using OnDeath = std::function<void(const wire::DeathRequest& request)>;
  Api(const Context& context, GetStatusInputs facts, GiveHold hold, OnDeath on_death,
      LeaderForwarder& forwarder);

  void handle(const net::Request& request, net::Responder responder);

  /// To be called when this node stops being the goose. Without this call, the /status that is kept
  /// would still say that it is the goose.
  void forget_status() { formed_ = {}; }
  /// To be called when there is another goose, or none, or when the voters have changed.
  void tell_readers() { events_.publish_changes(); }

  /// Tells a program of this machine where the name is for which it waits.
  void tell_place(const std::string& name, std::function<void(names::RunnerResponse)> on_found) {
    names_.tell_place(name, std::move(on_found));
  }

  /// A /status answers all requests that come within this time after it was formed.
  static constexpr Duration status_kept = std::chrono::milliseconds{1};
  /// How long the list of this node's hosts is kept. Any caller can make the node look for its
  /// addresses, and that costs the kernel's time.
  static constexpr Duration hosts_kept = std::chrono::seconds{1};
  /// How long the usage of memory and files is kept, for the same reason: if thousands of files are
  /// open, it takes milliseconds to count them.
  static constexpr Duration usage_kept = std::chrono::seconds{1};
  static constexpr std::size_t members_page_max = 500;

 private:
  static constexpr std::string_view join_path = "/joincluster/";
  using Respond = void (Api::*)(const net::Request&, net::Responder);
  struct Path;
  [[nodiscard]] static const Path* find(std::string_view path);

  struct Formed {
    std::string body;
    Instant until{};
    std::optional<Instant> claim_ends;
  };
  [[nodiscard]] const Formed& formed();

  void page(const net::Request& request, net::Responder responder);
  void status(const net::Request& request, net::Responder responder);
  void goose(const net::Request& request, net::Responder responder);
  void duck(const net::Request& request, net::Responder responder);
  void ping(const net::Request& request, net::Responder responder);
  void healthz(const net::Request& request, net::Responder responder);
  void readyz(const net::Request& request, net::Responder responder);
  void metrics(const net::Request& request, net::Responder responder);
  void members(const net::Request& request, net::Responder responder);
  void history(const net::Request& request, net::Responder responder);
  void events(const net::Request& request, net::Responder responder);
  void pass_on(const net::Request& request, net::Responder responder);
  void leave(const net::Request& request, net::Responder responder);
  void joincluster(const net::Request& request, net::Responder responder);
  void hold(const net::Request& request, net::Responder responder);
  void death(const net::Request& request, net::Responder responder);

  void names(const net::Request& request, net::Responder responder);

  using MakeAnswer = std::move_only_function<net::Response(const wire::NameStatus& status)>;
  void about(const std::string& name, net::Responder responder, MakeAnswer make);
  void status_of_name(const std::string& name, std::optional<std::uint64_t> held_for_ms,
                      net::Responder responder);
  [[nodiscard]] net::Response answer_of_machine(const wire::NameStatus& status) const;
  [[nodiscard]] std::uint64_t held_for(const std::string& name, std::uint64_t wanted_ms);
  [[nodiscard]] net::Response special_status(std::optional<std::uint64_t> held_for_ms,
                                             bool has_figures = false);
  [[nodiscard]] wire::Figures figures() const;
  void confirmed_status(net::Responder responder);
  [[nodiscard]] net::Response confirmed(const Result& result) const;
  [[nodiscard]] net::Response present_status();
  [[nodiscard]] net::Response present_metrics(wire::MetricsFormat format);
  [[nodiscard]] net::Response whether_goose(bool redirect);
  [[nodiscard]] net::Response where_goose_is(const wire::NameStatus& status, bool redirect) const;
  [[nodiscard]] const std::vector<std::string>& hosts();
  [[nodiscard]] std::optional<net::Response> refusal_of(const net::Request& request,
                                                        trust::Action action);
  void ask_goose(LeaderForwarder::Request request, net::Responder responder);

  GetStatusInputs facts_;
  GiveHold hold_;
  OnDeath on_death_;
  LeaderForwarder& forwarder_;
  NameFinder names_;
  EventStream events_;

  Formed formed_;
  std::vector<std::string> hosts_;  ///< The hosts at which callers reach this node.
  Instant hosts_until_;
  os::Usage usage_;
  Instant usage_until_;
};

}  // namespace duckduckgoose::node
