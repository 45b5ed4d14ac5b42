#include "runner/store_permit.hpp"

#include <algorithm>
#include <utility>

#include "os/exit_code.hpp"
#include "wire/duration.hpp"

namespace duckduckgoose::runner {

namespace {

/// Why a turn is over, for people. The words follow the name of the machine.
std::string why_over(ReleaseReason reason) {
  switch (reason) {
    case ReleaseReason::stopped:
    case ReleaseReason::removed:
      return "was stopped";
    case ReleaseReason::unhealthy:
      return "failed its health command";
    case ReleaseReason::command_failed:
      return "failed at its command or a hook";
    case ReleaseReason::command_ended:
      return "has finished its command";
    case ReleaseReason::keeper_silent:
    case ReleaseReason::keeper_dead:
      return "got no answer from its keeper";
    case ReleaseReason::lease_ran_low:
    case ReleaseReason::lost_election:
      return "could not renew its record in time";
    case ReleaseReason::handover:
      return "handed over";
    case ReleaseReason::dead:
      return "died";
  }
  std::unreachable();
}

}  // namespace

StorePermit::StorePermit(net::Loop& loop, node::Log& log, const Settings& settings,
                         Listener listener)
    : loop_{loop},
      log_{log},
      settings_{settings},
      store_settings_{*settings.store},
      listener_{std::move(listener)},
      store_{store_settings_.open(
          loop,
          {.say =
               [this](const std::string& sentence) {
                 log_.repeat(node::LogLevel::warn, "store", "store", sentence, net::Loop::now());
               },
           .on_dead =
               [this] {
                 listener_.on_end({exit_code::try_again, "the processes that ask " +
                                                             store_settings_.place + " are dead"});
               }})} {}

void StorePermit::start(std::string_view last_run) {
  const std::string& machine = store_settings_.machine;
  const std::string& run_id = settings_.job->job.containment.run_id();
  claim_.emplace(elector::Claim::Settings{
      .me = elector::name_of_start(machine, run_id),
      .former = last_run.empty() ? "" : elector::name_of_start(machine, last_run),
      .wait = store_settings_.wait});
  look();
}

/// Tells the Claim what this machine wants, and asks the store at once.
void StorePermit::look() {
  if (!claim_) return;
  const bool is_ready = aside_until_ != Instant::max();
  if (!requests_ && is_ready && !is_stopping_) {
    requests_.emplace(loop_, *claim_, *store_, [this](bool has_answered) { heard(has_answered); });
  }
  claim_->wants(!is_stopping_ && net::Loop::now() >= aside_until_);
  if (requests_ && !is_undone_) requests_->go_on();
  arm();
}

void StorePermit::heard(bool has_answered) {
  is_answered_ = has_answered;
  const bool began = has_turn() && !had_turn_;
  had_turn_ = has_turn();
  if (began) {
    addresses_free_ = {};
    if (claim_->is_late()) {
      addresses_free_ = guard::take_addresses_after(net::Loop::now(), promise());
    }
  }
  if (has_turn() && !ends_) look_for_heir();
  arm();
  listener_.on_change();
}

/// Ends the turn when there is an heir. If none comes in time, the turn goes on.
void StorePermit::look_for_heir() {
  if (claim_->has_heir()) return end_with(on_answer_ ? why_ : ReleaseReason::handover);
  if (claim_->looks_for().empty() || heir_timer_.was_set()) return;
  const Duration patience = std::min(elector::heirs_time, store_settings_.wait);
  heir_timer_ = loop_.timer_at(net::Loop::now() + patience, [this] {
    heir_timer_.cancel();
    claim_->looks_for_heir({});
    requests_->go_on();
    if (on_answer_) std::exchange(on_answer_, {})(false);
  });
}

void StorePermit::end_with(ReleaseReason why) {
  ends_ = ends_.value_or(why);
  heir_timer_.cancel();
  if (!works_ && !is_undone_) end_turn();
}

std::optional<node::Permit::Turn> StorePermit::turn() const {
  if (!has_turn()) return std::nullopt;
  Turn turn{.until = *claim_->until()};
  if (ends_) turn.end = End{.why = *ends_};
  return turn;
}

bool StorePermit::work_begins() {
  works_ = has_turn();
  return works_;
}

void StorePermit::work_ended(bool well) {
  works_ = false;
  if (!has_turn()) return;
  if (on_answer_ && claim_->has_heir()) std::exchange(on_answer_, {})(true);
  if (!well) {
    is_undone_ = true;
    requests_->pause();  // a write would prolong the turn
    end_with(ReleaseReason::command_failed);
    arm();
    return listener_.on_change();
  }
  if (ends_ || net::Loop::now() >= *claim_->until()) return end_turn();
  arm();
}

/// All processes of the turn are dead, so another machine may take the record at once.
void StorePermit::end_turn() {
  const ReleaseReason why =
      std::exchange(ends_, std::nullopt).value_or(ReleaseReason::lease_ran_low);
  claim_->turn_is_over(is_undone_ ? std::string{elector::not_undone} : why_over(why));
  had_turn_ = false;
  is_undone_ = false;
  on_answer_ = {};
  heir_timer_.cancel();
  look();
  listener_.on_change();
}

void StorePermit::stand_aside(Instant until) {
  aside_until_ = until;
  look();
}

/// If another machine should try, this one looks for an heir, and the turn goes on until there is
/// one. In all other cases this machine cannot go on, and the record is free when all is dead.
void StorePermit::give_back(ReleaseReason why, OnAnswer on_answer) {
  if (!has_turn() || ends_) return;
  if (on_answer) {
    if (on_answer_) return;
    why_ = why;
    on_answer_ = std::move(on_answer);
    claim_->looks_for_heir(elector::anybody);
    return requests_->go_on();
  }
  on_answer_ = {};  // this machine cannot wait for another one
  end_with(why);
  listener_.on_change();
}

void StorePermit::stop(ReleaseReason why) {
  is_stopping_ = true;
  on_answer_ = {};
  look();
  if (!has_turn()) return;
  end_with(why);
  listener_.on_change();
}

bool StorePermit::is_heard() const {
  return !claim_ || !claim_->seen() || !claim_->may_hold(net::Loop::now());
}

Duration StorePermit::last_words_time() const { return elector::request_time(promise()); }

guard::Proof StorePermit::last_words() const {
  if (!requests_) return {};
  return {.request = {}, .answer = {}, .voters = {{store_settings_.mailbox}}};
}

void StorePermit::arm() {
  timer_.cancel();
  std::optional<Instant> at;
  if (has_turn()) {
    if (!works_) at = claim_->until();
  } else if (!is_stopping_ && net::Loop::now() < aside_until_ && aside_until_ != Instant::max()) {
    at = aside_until_;
  }
  if (!at) return;
  timer_ = loop_.timer_at(*at, [this] { has_turn() ? end_turn() : look(); });
}

std::string StorePermit::trouble() const {
  if (!requests_) return {};
  const std::string& place = store_settings_.place;
  if (!is_answered_) {
    return has_turn() ? place + " does not answer" : "waits for an answer from " + place;
  }
  if (!requests_->are_writes_lost()) return {};
  const bool is_script = place.starts_with("script:");
  return place + " does not replace the record, although no other machine writes it" +
         (is_script ? ": type `duckduckgoose try-elector " + place + "`" : "");
}

/// The first start ever takes one wait, and people ask why.
std::string StorePermit::waits_for() const {
  const std::string& name = settings_.name;
  const auto& sight = claim_ ? claim_->seen() : std::nullopt;
  if (!sight || !sight->record) return "waits for " + name;
  const elector::Record& record = *sight->record;
  if (!record.holder.empty()) {
    return "waits for " + name + ", which is on " + std::string{elector::machine_of(record.holder)};
  }
  if (record.wait == Duration{0} || !record.heir.empty()) return "waits for " + name;
  return "the record of " + name + " is new, so this machine waits for " +
         wire::rough_text(record.wait) + ": an earlier holder may still run";
}

std::vector<std::string> StorePermit::variables() const {
  std::vector<std::string> variables;
  if (!claim_ || !claim_->seen()) return variables;
  const auto& record = claim_->seen()->record;
  const std::string cause = record ? elector::cause_of(*record) : "";
  variables.push_back("DUCK_TOKEN=" + std::to_string(claim_->token().value));
  variables.push_back("DUCK_CAUSE=" + (cause.empty() ? "no machine had it before" : cause));
  return variables;
}

std::string StorePermit::why_it_ends(ReleaseReason why) const {
  return store_settings_.machine + " " + why_over(why);
}

}  // namespace duckduckgoose::runner
