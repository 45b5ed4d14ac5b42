#include "node/http/findings_endpoint.hpp"

#include <algorithm>
#include <utility>

#include "health/findings.hpp"
#include "health/text.hpp"

namespace duckduckgoose::node {

namespace {

Examiner::Verdict verdict_in(Result result, const std::string& goose) {
  if (result.status == 404 || is_older_goose(result)) {
    return wire::FindingsPage{
        .findings = {{.code = std::string{health::unchecked_code},
                      .nodes = {goose},
                      .what = goose + " is the goose, but its version cannot check the cluster; "
                                      "upgrade it",
                      .command = std::string{health::unchecked_command}}}};
  }
  if (result.status != 200) return std::unexpected{std::move(result)};
  auto page = wire::parse_findings(json_of(std::move(result)));
  if (page) return *std::move(page);
  return std::unexpected{
      unavailable("no_goose", "Cannot parse the goose's response: " + page.error().reason)};
}

}  // namespace

void FindingsEndpoint::get(const net::Request& /*request*/, net::Responder responder) {
  find([responder = std::move(responder)](Result result) mutable {
    responder.answer(response_of(std::move(result)));
  });
}

/// A call is never forwarded twice, or two ducks that each take the other for the goose would keep
/// asking each other.
void FindingsEndpoint::serve(OnResult on_result) {
  if (!inputs_.engine.leads(net::Loop::now())) return on_result(not_goose());
  find(std::move(on_result));
}

std::optional<Term> FindingsEndpoint::current_term() const {
  const Leadership leadership = inputs_.engine.leadership();
  const bool has_lapsed = leadership.own_tenure && !inputs_.engine.leads(net::Loop::now());
  return leadership.leader && !has_lapsed ? std::optional{leadership.term} : std::nullopt;
}

void FindingsEndpoint::find(OnResult on_result) {
  const Instant now = net::Loop::now();
  const auto term = current_term();
  if (term && std::exchange(term_, *term) != *term) {
    latest_ = {};
    is_refreshing_ = false;
  }
  if (!term || now < latest_.due_at || waiting_.size() >= waiting_max) return on_result(response());
  waiting_.push_back(std::move(on_result));
  if (!timer_.was_set()) {
    const Duration wait = now + short_wait < latest_.usable_until ? short_wait : long_wait;
    timer_ = inputs_.context.loop.timer_at(now + wait, [this] { answer_waiting(); });
  }
  if (std::exchange(is_refreshing_, true)) return;
  if (inputs_.engine.leadership().own_tenure) return examine();
  ask_goose();
}

void FindingsEndpoint::examine() {
  examiner_.examine([this, term = term_, began = net::Loop::now()](Examiner::Verdict verdict) {
    const Duration interval = examiner_.interval();
    // The callers that have waited for a slow round must get its result.
    const Instant usable_until =
        std::max(began + intervals_usable * interval, net::Loop::now() + short_wait);
    finish(term, {std::move(verdict), began, began + interval, usable_until});
  });
}

void FindingsEndpoint::ask_goose() {
  const std::string goose = inputs_.names.name_of(inputs_.engine.leadership().leader->id);
  forwarder_.run({"GET", std::string{path}}, [this, term = term_, goose](Result result) {
    const Instant now = net::Loop::now();
    Examiner::Verdict verdict = verdict_in(std::move(result), goose);
    const Duration age = health::capped_duration(verdict ? verdict->age_ms : 0);
    finish(term, {std::move(verdict), now - age, now + duck_cache_time, now + duck_cache_time});
  });
}

void FindingsEndpoint::finish(Term term, Latest latest) {
  if (term != term_) return;  // Another refresh has begun.
  is_refreshing_ = false;
  latest_ = std::move(latest);
  answer_waiting();
}

void FindingsEndpoint::answer_waiting() {
  timer_.cancel();
  const Result result = response();
  for (OnResult& it : std::exchange(waiting_, {})) it(result);
}

Result FindingsEndpoint::response() const {
  const Instant now = net::Loop::now();
  const auto term = current_term();
  if (!term) return unavailable("no_goose", explain_cause(inputs_, now).message + ".");
  if (*term != term_ || now >= latest_.usable_until)
    return unavailable("not_ready", "The goose has not finished checking the cluster; try again.");
  if (!latest_.verdict) return latest_.verdict.error();
  wire::FindingsPage page = *latest_.verdict;
  page.age_ms = ms_of(now - latest_.examined_at);
  return {200, wire::to_json(page)};
}

}  // namespace duckduckgoose::node
