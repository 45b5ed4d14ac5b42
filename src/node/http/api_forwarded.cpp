#include <optional>
#include <utility>

#include "node/http/api.hpp"
#include "wire/ids.hpp"
#include "wire/request.hpp"

/// The requests that only the goose can carry out, so each node passes them on.
namespace duckduckgoose::node {

void Api::ask_goose(LeaderForwarder::Request request, net::Responder responder) {
  forwarder_.run(std::move(request), [responder = std::move(responder)](Result result) mutable {
    responder.answer(answer_of(std::move(result)));
  });
}

/// This node reads the request first. So a wrong one is refused also while there is no goose.
void Api::pass_on(const net::Request& request, net::Responder responder) {
  const std::string_view path = request.path();
  LeaderForwarder::Request asked{
      .method = "POST", .target = std::string{path}, .body = request.body};
  std::optional<wire::WireError> flaw;
  const auto note = [&flaw](const auto& read) {
    if (!read) flaw = read.error();
    return read.has_value();
  };
  if (request.method == net::Method::delete_) {
    asked.method = "DELETE";
    asked.body.clear();
  } else if (path == "/members") {
    note(wire::parse_request<wire::InviteRequest>(request.body));
  } else if (path == "/settings") {
    // The numbers of a person may be in quotes, and those between nodes may not.
    const auto read = wire::parse_request<wire::SettingsRequest>(request.body);
    if (note(read)) asked.body = wire::to_json(*read);
  } else if (path.ends_with("/handover")) {
    const auto read = wire::parse_request<wire::HandoverRequest>(request.body);
    const bool is_free = note(read) && !read->to;
    (path == "/handover" ? asked.wants_another_goose : asked.is_once) = is_free;
  } else if (auto read = wire::parse_request<wire::CordonRequest>(request.body); note(read)) {
    // The goose must know which node is meant, also if this one passes the request on.
    if (!read->node) read->node = wire::to_text(facts_().engine.id());
    asked.body = wire::to_json(*read);
  }
  if (flaw) return responder.answer(answer_of(bad_request(flaw->reason)));
  ask_goose(std::move(asked), std::move(responder));
}

void Api::leave(const net::Request& /*request*/, net::Responder responder) {
  const StatusInputs facts = facts_();
  ask_goose({.method = "DELETE",
             .target = std::string{wire::members_path} + wire::to_text(facts.engine.id()),
             .body = {}},
            std::move(responder));
}

void Api::joincluster(const net::Request& request, net::Responder responder) {
  if (!request.from_loopback) {
    return responder.answer(net::problem_answer(403, "forbidden", "Only from this machine",
                                                "/joincluster is taken from loopback only."));
  }
  const std::string address = net::decoded(request.path().substr(join_path.size()));
  if (const auto read = wire::parse_address(address); !read) {
    return responder.answer(answer_of(bad_request(read.error().reason)));
  }
  ask_goose(
      {.method = "POST", .target = "/members", .body = wire::to_json(wire::InviteRequest{address})},
      std::move(responder));
}

/// A duck asks the goose for a confirmation. Then the duck answers with its own status, but only if
/// both name the same goose in the same term.
void Api::confirmed_status(net::Responder responder) {
  forwarder_.run({.method = "GET", .target = "/status?confirm=quorum", .body = {}},
                 [this, responder = std::move(responder)](const Result& result) mutable {
                   responder.answer(confirmed(result));
                 });
}

net::Response Api::confirmed(const Result& result) const {
  if (result.status != 200) return answer_of(result);
  const Instant now = net::Loop::now();
  const StatusInputs facts = facts_();
  const auto theirs = status_in(result);
  wire::Status mine = status_of(facts, now);
  const bool agrees = theirs && theirs->mode == wire::Mode::goose && mine.goose &&
                      theirs->id == mine.goose->id && theirs->term == mine.term;
  if (!agrees) {
    return answer_of(unavailable("no_quorum", "The goose changed while it was being confirmed."));
  }
  mine.confirmed = true;
  net::Response answer = made(200, wire::to_json(mine));
  answer.valid_until = claim_ends(facts.engine, now);
  if (answer.valid_until) {
    answer.refresh = [] {
      return answer_of(unavailable("no_quorum", "The lease ended while the answer was written."));
    };
  }
  return answer;
}

}  // namespace duckduckgoose::node
