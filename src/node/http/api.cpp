#include "node/http/api.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

#include "node/context/hosts.hpp"
#include "node/http/page.hpp"
#include "node/names/name_exchange.hpp"
#include "node/status/names_view.hpp"
#include "wire/ids.hpp"
#include "wire/input.hpp"
#include "wire/request.hpp"

namespace duckduckgoose::node {

namespace {

using namespace std::chrono_literals;
using net::Method;
using net::value_of;
using trust::Action;

net::Response plain(std::string text) {
  return {.body = std::move(text), .content_type = "text/plain; charset=utf-8"};
}

/// The number of items that `limit` in the query asks for. Without `limit`: as many as there may
/// be.
std::expected<std::size_t, Result> limit_in(std::string_view target, std::size_t max) {
  std::size_t limit = max;
  const auto text = value_of(target, "limit");
  if (!text) return limit;
  const auto [end, error] = std::from_chars(text->begin(), text->end(), limit);
  if (error == std::errc{} && end == text->end() && limit > 0 && limit <= max) return limit;
  return std::unexpected{bad_request("limit is \"" + std::string{*text} + "\"; it must be 1 to " +
                                     std::to_string(max) + ".")};
}

/// The `hold` in the query of a GET, in milliseconds. None: there is none, or the request is a HEAD
/// or OPTIONS. These must change nothing, and strangers may send them.
std::expected<std::optional<std::uint64_t>, Result> hold_in(const net::Request& request) {
  const auto hold = value_of(request.target, "hold");
  if (!hold || request.method != Method::get) return std::nullopt;
  std::uint64_t wanted_ms = 0;
  const auto [end, error] = std::from_chars(hold->begin(), hold->end(), wanted_ms);
  if (error == std::errc{} && end == hold->end()) return wanted_ms;
  return std::unexpected{bad_request("hold is \"" + std::string{*hold} +
                                     "\"; it must be a whole number of milliseconds.")};
}

/// The name that the request is about. Empty: it is about the leadership of the cluster.
std::string name_in(const net::Request& request) {
  const auto path = wire::parse_name_path(request.path());
  return path ? std::string{path->name} : std::string{};
}

/// No machine surely has the name now, or there is no goose.
Result on_no_machine(const wire::NameStatus& status) {
  if (status.name.empty()) return unavailable("no_goose", status.cause + ".");
  return unavailable("no_goose", status.name + " is on no machine" +
                                     (status.cause.empty() ? "" : ": " + status.cause) + ".");
}

constexpr std::string_view names_begin = "/names/NAME";

}  // namespace

struct Api::Path {
  std::string_view path;  ///< "/names/NAME/status" also stands for "/status".
  Method method;
  Respond respond;
  std::string_view allow;
  Action action = Action::read;

  /// HEAD and OPTIONS answer like the method, because that changes nothing.
  [[nodiscard]] bool only_reads() const { return allow.contains("HEAD"); }
  [[nodiscard]] std::string_view without_name() const {
    return path.starts_with(names_begin) ? path.substr(names_begin.size()) : path;
  }
  [[nodiscard]] bool fits(std::string_view asked) const {
    const bool is_prefix = path.size() > 1 && path.ends_with('/');
    return is_prefix ? asked.starts_with(path) && asked.size() > path.size()
                     : asked == without_name();
  }
  [[nodiscard]] Action action_of(const net::Request& request) const {
    if (request.method == Method::options) return Action::read;
    if (path == "/members" && request.method == Method::post) return Action::change;
    const std::string_view target = request.target;
    const bool holds =
        path.ends_with("/status") && (value_of(target, "hold") || value_of(target, "confirm"));
    return holds ? Action::hold : action;
  }
};

const Api::Path* Api::find(std::string_view path) {
  constexpr std::string_view read = "GET, HEAD, OPTIONS";
  constexpr std::string_view post = "OPTIONS, POST";
  static constexpr std::array<Path, 21> paths{{
      {"/", Method::get, &Api::page, read},
      {"/names/NAME/status", Method::get, &Api::status, read},
      {"/names/NAME/goose", Method::get, &Api::goose, read},
      {"/names/NAME/duck", Method::get, &Api::duck, read},
      {"/names/NAME/history", Method::get, &Api::history, read},
      {"/names/NAME/events", Method::get, &Api::events, read},
      {"/names/NAME/hold", Method::post, &Api::hold, post, Action::hold},
      {"/names/NAME/handover", Method::post, &Api::pass_on, post, Action::change},
      {"/ping", Method::get, &Api::ping, read},
      {"/healthz", Method::get, &Api::healthz, read},
      {"/readyz", Method::get, &Api::readyz, read},
      {"/metrics", Method::get, &Api::metrics, read},
      {wire::names_path, Method::get, &Api::names, read},
      {"/members", Method::get, &Api::members, "GET, HEAD, OPTIONS, POST"},
      {"/death", Method::post, &Api::death, post},
      {wire::cordon_path, Method::post, &Api::pass_on, post, Action::change},
      {wire::uncordon_path, Method::post, &Api::pass_on, post, Action::change},
      {"/settings", Method::post, &Api::pass_on, post, Action::change},
      {"/leave", Method::post, &Api::leave, post, Action::leave},
      {wire::members_path, Method::delete_, &Api::pass_on, "DELETE, OPTIONS", Action::change},
      {join_path, Method::get, &Api::joincluster, "GET, OPTIONS", Action::change},
  }};
  const auto of_name = wire::parse_name_path(path);
  const auto it = std::ranges::find_if(paths, [&](const Path& at) {
    return of_name ? at.path.starts_with(names_begin) && at.fits(of_name->rest) : at.fits(path);
  });
  return it == paths.end() ? nullptr : &*it;
}

Api::Api(const Context& context, GetStatusInputs facts, GiveHold hold, OnDeath on_death,
         LeaderForwarder& forwarder)
    : facts_{std::move(facts)},
      hold_{std::move(hold)},
      on_death_{std::move(on_death)},
      forwarder_{forwarder},
      names_{facts_, forwarder},
      events_{context.loop, context.history,
              [this](const std::string& name, EventStream::OnStatus on_status) {
                names_.find_or_say_why_not(name, std::move(on_status));
              }} {}

void Api::handle(const net::Request& request, net::Responder responder) {
  const Path* const path = find(request.path());
  if (path == nullptr) {
    std::string plain = wire::to_lower(request.path());
    while (plain.ends_with('/')) plain.pop_back();
    const bool is_known = find(plain) != nullptr;
    return responder.answer(net::problem_answer(
        404, "not_found", "No such path",
        "There is no " + std::string{request.path()} +
            (is_known ? "; did you mean " + plain + "?" : "; docs/api.md lists the paths.")));
  }
  responder.count_as(wire::parse_name_path(request.path()) ? path->path : path->without_name());
  if (auto refusal = refusal_of(request, path->action_of(request))) {
    return responder.answer(std::move(*refusal));
  }
  const bool reads = request.method == Method::head || request.method == Method::options;
  if (request.method == path->method || (reads && path->only_reads())) {
    return (this->*path->respond)(request, std::move(responder));
  }
  if (request.method == Method::post && path->respond == &Api::members) {
    return pass_on(request, std::move(responder));
  }
  if (request.method == Method::options) {
    return responder.answer(made_with(204, "Allow", std::string{path->allow}));
  }
  net::Response answer =
      net::problem_answer(405, "method_not_allowed", "The path takes other methods",
                          std::string{request.path()} + " takes " + std::string{path->allow} + ".");
  answer.headers.emplace_back("Allow", path->allow);
  responder.answer(std::move(answer));
}

const std::vector<std::string>& Api::hosts() {
  const Instant now = net::Loop::now();
  if (now >= hosts_until_) {
    hosts_ = hosts_of(facts_().context);
    hosts_until_ = now + hosts_kept;
  }
  return hosts_;
}

/// The answer if this node must not carry the request out, else none.
std::optional<net::Response> Api::refusal_of(const net::Request& request, Action action) {
  const StatusInputs facts = facts_();
  const Context& context = facts.context;
  if (auto refusal = context.keyring.refusal_of(request, action)) return refusal;
  const auto node = value_of(request.target, "node");
  if (node && !is_meant(net::decoded(*node), context, facts.engine.id(), hosts())) {
    return net::problem_answer(421, "wrong_node", "Another node was asked",
                               "This node is " + context.address + ", and not " +
                                   std::string{*node} +
                                   ": ask it by that address, or add the other name to its "
                                   "DUCK_ALLOWED_HOSTS.");
  }
  if (node || !context.keyring.needs_target(request, action)) return std::nullopt;
  return answer_of(
      bad_request("from another machine this needs node=, the id or address of the "
                  "node that you ask."));
}

void Api::page(const net::Request& request, net::Responder responder) {
  const StatusInputs facts = facts_();
  const Instant now = net::Loop::now();
  responder.answer(request.takes_html ? page_for(status_of(facts, now))
                                      : plain(list_of_paths(knows_names(facts, now))));
}

void Api::status(const net::Request& request, net::Responder responder) {
  const std::string name = name_in(request);
  const auto confirm = value_of(request.target, "confirm");
  if (confirm && request.method != Method::options) {
    if (!name.empty()) {
      return responder.answer(
          answer_of(bad_request("a name has no confirm: ask for a hold instead.")));
    }
    if (value_of(request.target, "hold"))
      return responder.answer(answer_of(bad_request("ask for confirm or for hold, not both.")));
    if (*confirm == "quorum") return confirmed_status(std::move(responder));
    return responder.answer(answer_of(
        bad_request("confirm is \"" + std::string{*confirm} + "\"; it can only be quorum.")));
  }
  const auto wanted = hold_in(request);
  if (!wanted) return responder.answer(answer_of(wanted.error()));
  const auto held_for_ms = *wanted ? std::optional{held_for(name, **wanted)} : std::nullopt;
  if (!name.empty()) return status_of_name(name, held_for_ms, std::move(responder));
  const bool has_figures = value_of(request.target, "figures").has_value();
  responder.answer(held_for_ms || has_figures ? special_status(held_for_ms, has_figures)
                                              : present_status());
}

void Api::hold(const net::Request& request, net::Responder responder) {
  const auto read = wire::parse_request<wire::HoldRequest>(request.body);
  if (!read) return responder.answer(answer_of(bad_request(read.error().reason)));
  const std::string name = name_in(request);
  const std::uint64_t held_for_ms = held_for(name, read->ms);
  if (name.empty()) return responder.answer(special_status(held_for_ms));
  status_of_name(name, held_for_ms, std::move(responder));
}

void Api::status_of_name(const std::string& name, std::optional<std::uint64_t> held_for_ms,
                         net::Responder responder) {
  about(name, std::move(responder), [this, held_for_ms](wire::NameStatus status) {
    status.held_for_ms = held_for_ms;
    return status.mode == wire::Mode::goose ? answer_of_machine(status)
                                            : made(200, wire::to_json(status));
  });
}

/// Answers as soon as the status of the name is known, or that of the cluster if it is empty.
void Api::about(const std::string& name, net::Responder responder, MakeAnswer make) {
  names_.find(
      name, [responder = std::move(responder), make = std::move(make)](const auto& status) mutable {
        responder.answer(status ? make(*status) : answer_of(status.error()));
      });
}

/// `status` is that of this machine, which has the name. The answer is true until the end of the
/// turn. If it cannot be written before that, the caller hears that the machine has lost the name.
net::Response Api::answer_of_machine(const wire::NameStatus& status) const {
  net::Response answer = made(200, wire::to_json(status));
  const Instant now = net::Loop::now();
  const StatusInputs facts = facts_();
  const auto* const turn = turn_here(facts.name_exchange.agent(), status.name, now);
  answer.valid_until = turn == nullptr ? now : turn->until;
  answer.refresh = [name = status.name] {
    return answer_of(unavailable("not_goose", "This machine has just lost " + name + "."));
  };
  return answer;
}

void Api::names(const net::Request& /*request*/, net::Responder responder) {
  names_.ask_goose([this, responder = std::move(responder)](const auto& names) mutable {
    if (!names) return responder.answer(answer_of(names.error()));
    wire::NamesPage page{.names = *names};
    const StatusInputs facts = facts_();
    for (const auto& [name, entry] : facts.name_exchange.agent().entries()) {
      const auto at = std::ranges::lower_bound(page.names, name, {}, &wire::SharedName::name);
      if (at != page.names.end() && at->name == name) continue;
      if (auto here = not_taken_here(facts, name)) page.names.insert(at, *std::move(here));
    }
    responder.answer(made(200, wire::to_json(page)));
  });
}

/// The answer does not say whether the proof is right. A keeper could do nothing about a wrong
/// proof, and no other caller has to know.
void Api::death(const net::Request& request, net::Responder responder) {
  const auto read = wire::parse_request<wire::DeathRequest>(request.body);
  if (!read) return responder.answer(answer_of(bad_request(read.error().reason)));
  on_death_(*read);
  responder.answer(made(204, {}));
}

/// Asks for a hold on the name, or else on the leadership: a time span without another goose.
/// Returns how long the client may count on it. The client counts on its own clock, from before it
/// asked. That clock may run slower than this node's, so the client is told a shorter time than the
/// node holds (docs/safety.md).
std::uint64_t Api::held_for(const std::string& name, std::uint64_t wanted_ms) {
  const Duration wanted = 1ms * std::min<std::uint64_t>(wanted_ms, promise_max / 1ms);
  if (wanted == Duration{0}) return 0;
  const Instant asked = net::Loop::now();
  const Duration to_give = wanted * 101 / 99 + 1ms;
  const auto until = name.empty() ? hold_(to_give) : facts_().name_exchange.hold(name, to_give);
  const Duration given = until.value_or(asked) - asked;
  return static_cast<std::uint64_t>(std::clamp(given * 99 / 101, Duration{0}, wanted) / 1ms);
}

/// A status with more than the one that is kept for all callers.
net::Response Api::special_status(std::optional<std::uint64_t> held_for_ms, bool has_figures) {
  const StatusInputs facts = facts_();
  const Instant now = net::Loop::now();  // one for both, or the claim could end in between
  wire::Status status = status_of(facts, now);
  status.held_for_ms = held_for_ms;
  if (has_figures && status.promise_ms) status.figures = figures();
  net::Response answer = made(200, wire::to_json(status));
  answer.valid_until = claim_ends(facts.engine, now);
  if (answer.valid_until) {
    if (held_for_ms) held_for_ms = 0;
    answer.refresh = [this, held_for_ms, has_figures] {
      return special_status(held_for_ms, has_figures);
    };
  }
  return answer;
}

const Api::Formed& Api::formed() {
  const Instant now = net::Loop::now();
  const bool is_over = formed_.claim_ends && now >= *formed_.claim_ends;
  if (now >= formed_.until || is_over) {
    const StatusInputs facts = facts_();
    wire::Status status = status_of(facts, now);
    // These bytes are sent for as long as `status_kept`. So they show a lease that is shorter by
    // that time, and it is still true for the caller that gets them last.
    const auto kept_ms = static_cast<std::uint64_t>(status_kept / std::chrono::milliseconds{1});
    if (status.lease_ms) *status.lease_ms -= std::min(*status.lease_ms, kept_ms);
    formed_ = {.body = wire::to_json(status),
               .until = now + status_kept,
               .claim_ends = claim_ends(facts.engine, now)};
  }
  return formed_;
}

net::Response Api::present_status() {
  const Formed& formed = this->formed();
  net::Response answer = made(200, formed.body);
  if (formed.claim_ends) {
    answer.valid_until = formed.claim_ends;
    answer.refresh = [this] { return present_status(); };
  }
  return answer;
}

net::Response Api::whether_goose(bool redirect) {
  if (net::Response answer = present_status(); answer.valid_until) {
    answer.refresh = [this, redirect] { return whether_goose(redirect); };
    return answer;
  }
  return where_goose_is(wire::NameStatus{status_of(facts_(), net::Loop::now())}, redirect);
}

/// For a caller that wants the goose, or the machine of a name, and has asked another node.
net::Response Api::where_goose_is(const wire::NameStatus& status, bool redirect) const {
  if (!status.goose) return answer_of(on_no_machine(status));
  const auto& address = status.goose->address;
  if (redirect && address) {
    // Without a scheme, so that a client that asked over TLS goes on over TLS (RFC 3986 4.2).
    return made_with(307, "Location", "//" + *address + wire::target_of(status.name, "/goose"));
  }
  const std::string where =
      status.name.empty()
          ? "This node is a duck; the goose is " + facts_().names.name_of(status.goose->id)
          : status.name + " is on " + address.value_or("another machine");
  return answer_of(unavailable("not_goose", where + "."));
}

void Api::goose(const net::Request& request, net::Responder responder) {
  const bool redirect = value_of(request.target, "redirect").has_value();
  const std::string name = name_in(request);
  if (name.empty()) return responder.answer(whether_goose(redirect));
  about(name, std::move(responder), [this, redirect](const wire::NameStatus& status) {
    return status.mode == wire::Mode::goose ? answer_of_machine(status)
                                            : where_goose_is(status, redirect);
  });
}

void Api::duck(const net::Request& request, net::Responder responder) {
  about(name_in(request), std::move(responder), [](const wire::NameStatus& status) {
    if (status.mode == wire::Mode::goose) {
      return answer_of(unavailable("not_duck", status.name.empty()
                                                   ? "This node is the goose."
                                                   : status.name + " is on this machine."));
    }
    if (status.role == wire::ShownRole::removed) {
      return answer_of(unavailable("removed", status.cause + "."));
    }
    return status.goose ? made(200, wire::to_json(status)) : answer_of(on_no_machine(status));
  });
}

void Api::ping(const net::Request& /*request*/, net::Responder responder) {
  responder.answer(plain("pong!"));
}

/// A node ends when its disk fails, so each node that answers is healthy.
void Api::healthz(const net::Request& /*request*/, net::Responder responder) {
  responder.answer(plain("healthy"));
}

void Api::readyz(const net::Request& /*request*/, net::Responder responder) {
  const StatusInputs facts = facts_();
  const Instant now = net::Loop::now();
  const bool is_removed = role_of(facts, now) == wire::ShownRole::removed;
  const auto why =
      is_removed ? std::optional{why_of(facts, now).message} : why_not_ready(facts, now);
  if (facts.draining) {
    responder.answer(answer_of(unavailable("not_ready", "This node is stopping.")));
  } else if (why) {
    responder.answer(answer_of(unavailable("not_ready", *why + ".")));
  } else {
    responder.answer(plain("ready"));
  }
}

void Api::members(const net::Request& request, net::Responder responder) {
  NodeId after{};
  if (const auto text = value_of(request.target, "after")) {
    const auto id = wire::parse_node_id(*text);
    if (!id) return responder.answer(answer_of(bad_request("after: " + id.error().reason)));
    after = *id;
  }
  const auto limit = limit_in(request.target, members_page_max);
  if (!limit) return responder.answer(answer_of(limit.error()));
  const StatusInputs facts = facts_();
  responder.answer(made(200, wire::to_json(members_of(facts, after, *limit, net::Loop::now()))));
}

/// An operator can give a reason for a handover. Only callers that may hand over themselves can
/// read these reasons.
void Api::history(const net::Request& request, net::Responder responder) {
  const auto limit = limit_in(request.target, History::tenures_max);
  if (!limit) return responder.answer(answer_of(limit.error()));
  const std::string name = name_in(request);
  const StatusInputs facts = facts_();
  wire::History history = facts.context.history.of(facts.engine.raft().record().cluster.id, *limit);
  if (!name.empty()) {
    history.tenures = facts.context.history.names().of(name);
    history.tenures.resize(std::min(history.tenures.size(), *limit));
  }
  history.now = wall_now();
  if (!facts.context.keyring.may(request.caller, request.from_loopback, Action::change)) {
    for (wire::PastTenure& it : history.tenures) it.because.reset();
  }
  responder.answer(made(200, wire::to_json(history)));
}

void Api::events(const net::Request& request, net::Responder responder) {
  if (request.method != Method::get) return responder.answer(EventStream::head());
  events_.add(name_in(request), std::move(responder),
              value_of(request.target, "state").has_value());
}

}  // namespace duckduckgoose::node
