#include "cli/commands/commands.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <thread>
#include <utility>

#include "cli/base/terminal.hpp"
#include "cli/client/status_text.hpp"
#include "config/elector_store.hpp"
#include "config/kubernetes.hpp"
#include "datadir/fresh.hpp"
#include "kubernetes/lease_script.hpp"
#include "net/loop.hpp"
#include "net/wall_clock.hpp"
#include "runner/library_server.hpp"
#include "systemd/unit_record.hpp"
#include "wire/duration.hpp"
#include "wire/error.hpp"

namespace duckduckgoose::cli {
namespace {

/// A blocking client for the store of --elector.
class StoreClient {
 public:
  /// Fails like Elector. Must be called before any thread is started.
  [[nodiscard]] static Expected<std::unique_ptr<StoreClient>> open(const ParsedCommand& call) {
    auto elector = config::Elector::from_command(call);
    if (!elector) return std::unexpected(elector.error());
    std::unique_ptr<StoreClient> client{new StoreClient{*std::move(*elector)}};
    if (const auto named = config::read_trusted_store(client->name())) {
      client->elector_.add_store_variables(*named, call.values.environment());
    }
    auto settings = client->elector_.start();
    if (!settings) return std::unexpected(settings.error());
    client->machine_ = elector::sanitised(settings->machine);
    client->place_ = settings->location;
    client->store_ = settings->open(
        client->loop_,
        {.on_error = [it = client.get()](const std::string& message) { it->trouble_ = message; },
         .on_dead = [] {}});  // requests still time out in that case
    return client;
  }

  /// Reads the record. Fails with exit code 69 if the store does not respond.
  [[nodiscard]] Expected<elector::ReadResult> read() {
    std::optional<elector::ReadResult> shown;
    store_->read([this, &shown](const std::optional<elector::ReadResult>& read_result) {
      shown = read_result;
      loop_.stop();
    });
    loop_.run();
    if (shown) return *std::move(shown);
    return refuse(exit_code::no_node, "{} is not responding: {}", place_, trouble_);
  }

  /// Tries to replace the record. Only the next read shows whether it succeeded.
  void swap(const elector::CompareAndSwap& swap) {
    store_->swap(swap, [this] { loop_.stop(); });
    loop_.run();
  }

  [[nodiscard]] const std::string& name() const { return elector_.name(); }
  /// This machine's name as it appears in a record.
  [[nodiscard]] const std::string& machine() const { return machine_; }
  /// The reason for the most recent failed request. Empty: no request has failed.
  [[nodiscard]] const std::string& trouble() const { return trouble_; }

 private:
  explicit StoreClient(config::Elector elector) : elector_{std::move(elector)} {}

  config::Elector elector_;
  std::string machine_;
  std::string place_;
  std::string trouble_;
  net::Loop loop_;
  std::unique_ptr<elector::Store> store_;
};

using namespace std::chrono_literals;

constexpr Duration read_interval = 100ms;

/// Opens the store. Rejects any flag outside `options`, as it would have no effect without a node.
Expected<std::unique_ptr<StoreClient>> open_store(const ParsedCommand& call,
                                                  std::span<const Opt> options) {
  for (const Opt opt : call.command.options) {
    if (!call.values.has_flag(opt) || std::ranges::find(options, opt) != options.end()) continue;
    return refuse(exit_code::usage,
                  "{} applies only to a cluster of nodes and cannot be used with --elector",
                  spec_of(opt).flag);
  }
  return StoreClient::open(call);
}

std::string machine_in(const elector::ReadResult& read_result) {
  return read_result.record ? std::string{elector::machine_of(read_result.record->holder)} : "";
}

runner::SidecarState describe_local_runner(const ParsedCommand& call, const std::string& name) {
  const auto socket = call.values.find(Opt::library_socket);
  return socket ? runner::describe_sidecar(socket->text, name)
                : runner::SidecarState{systemd::describe_store_runner(name)};
}

/// The write that asks the holder to hand over to `to`: see elector::LeaseRecord::handover_to.
Expected<elector::CompareAndSwap> handover_write(const elector::ReadResult& read_result,
                                                 const std::string& to) {
  const auto nonce = datadir::random_bits();
  if (!nonce) return refuse(exit_code::disk, nonce.error().message);
  elector::CompareAndSwap swap{.version = read_result.version, .record = *read_result.record};
  swap.record.handover_to = to;
  swap.record.nonce = *nonce;
  return swap;
}

/// Returns the next record after `before`. Every write makes the spares wait for a whole lease
/// again, so a request to a dead holder would delay the failover. A live holder renews ten times
/// per lease duration.
Expected<elector::ReadResult> await_renewal(StoreClient& store, const elector::ReadResult& before) {
  const Instant end = net::Loop::now() + before.record->ttl / 5;
  for (bool is_last = false; !is_last;) {
    std::this_thread::sleep_for(read_interval);
    is_last = net::Loop::now() >= end;
    auto now = store.read();
    if (!now || now->record != before.record) return now;
  }
  return refuse(exit_code::try_again,
                "{} is not renewing its lease on {}; any spare takes over when the lease expires",
                machine_in(before), store.name());
}

/// A record outlives its holder. The Lease of another elector, which has no nonce, does not show
/// its renewals.
bool needs_proof_of_life(const elector::ReadResult& read_result) {
  if (machine_in(read_result).empty() || read_result.record->nonce == 0) return false;
  const wire::WallTime written{std::chrono::milliseconds{read_result.record->written_ms}};
  const auto age = wall_now() - written;
  return age < Duration{0} || age > read_result.record->ttl / 5;
}

/// Asks the holder to hand over, and waits until another machine holds the record. `to` is a
/// machine or elector::any_machine. `is_patient`: the holder must renew its lease before it is
/// asked, and once there is a successor, it gets one lease duration to finish its work. Both waits
/// are on top of `timeout`.
Expected<std::string> hand_over(StoreClient& store, const std::string& to, Duration timeout,
                                bool is_patient) {
  Instant began = net::Loop::now();
  const std::string& name = store.name();
  const auto before = store.read();
  if (!before) return std::unexpected(before.error());
  const std::string from = machine_in(*before);
  if (from.empty()) return refuse(exit_code::no, "cannot hand over: " + record_text(name, *before));
  if (from == to) return name + " is on " + to + " already; nothing to do";
  // Such a record is only our summary of a Lease. Writing it back could change the holder's name.
  if (before->record->nonce == 0) {
    return refuse(exit_code::no,
                  "cannot move {0} from {1}: its lease was written by another elector, such as "
                  "client-go, which cannot hand over; stop {1} instead",
                  name, from);
  }
  auto now = is_patient ? await_renewal(store, *before) : before;
  if (is_patient) began = net::Loop::now();
  bool has_begun_to_stop = false;
  for (bool is_asked = false; net::Loop::now() < began + timeout; now = store.read()) {
    if (!now) return std::unexpected(now.error());
    const std::string machine = machine_in(*now);
    const bool is_over = !machine.empty() && now->record->holder != before->record->holder;
    // After a failed hook, the holder frees the record when its lease expires, unless its successor
    // takes the record first.
    const std::string_view end_reason = is_over ? std::string_view{now->record->end_reason} : "";
    if (end_reason == elector::reason_stop_failed ||
        (end_reason == elector::reason_expired && has_begun_to_stop)) {
      return refuse(
          exit_code::no,
          "{0} is on {1}, but {2} has not confirmed that it stopped the service; check {2} "
          "immediately: if its on-duck hook failed, resources might be active on both machines",
          name, machine, from);
    }
    if (!has_begun_to_stop && machine == from && !now->record->successor.empty()) {
      has_begun_to_stop = true;
      if (is_patient) timeout += now->record->ttl;
    }
    if (is_over && (to == elector::any_machine || machine == to)) {
      return fmt::format("{} is on {}", name, machine);
    }
    if (is_over) {
      return refuse(exit_code::no, "{} did not take over; {} is on {} instead", to, name, machine);
    }
    // The holder's own request for an unfailed machine can fail where ours would succeed.
    if (machine.empty() || !now->record->successor.empty() ||
        (!now->record->handover_to.empty() &&
         now->record->handover_to != elector::unfailed_machine)) {
      is_asked = true;
      std::this_thread::sleep_for(read_interval);
    } else if (is_asked) {  // the holder found no successor
      const std::string who = to == elector::any_machine
                                  ? "there is no spare"
                                  : fmt::format("{} is not a spare for this service", to);
      return refuse(exit_code::no, "cannot move {} from {}: {}", name, from, who);
    } else {  // the first request, or a retry if another write beat the previous one
      const auto swap = handover_write(*now, to);
      if (!swap) return std::unexpected(swap.error());
      store.swap(*swap);
    }
  }
  return refuse(exit_code::try_again,
                "the handover did not finish within {}{}; to limit how long a stop can take, set "
                "DUCK_STOP_TIMEOUT",
                wire::to_text(timeout), now ? ": " + record_text(name, *now) : "");
}

/// The number of races to run. A script that does not compare and write atomically usually fails
/// within the first five.
constexpr int races = 30;

elector::LeaseRecord new_record() {
  return {.holder = "try",
          .token = Token{net::Loop::unix_ms() * 1000},
          .nonce = datadir::random_bits().value_or(0)};
}

/// One attempt to replace the record, and the read that shows whether it succeeded.
struct SwapAttempt {
  elector::LeaseRecord written = new_record();
  Expected<elector::ReadResult> seen{};

  SwapAttempt() = default;
  SwapAttempt(StoreClient& store, const std::string& version) {
    store.swap({.version = version, .record = written});
    seen = store.read();
  }
  [[nodiscard]] bool has_won() const { return seen && seen->record == written; }
};

std::unexpected<CommandError> flaw(const std::string& message) {
  return refuse(exit_code::no, "the script failed the test: {}", message);
}

/// The error for a swap that had no effect. `what` describes the record that was not replaced.
std::unexpected<CommandError> does_not_write(const StoreClient& store, const std::string& what) {
  return flaw("`swap` did not replace " + what +
              (store.trouble().empty() ? "" : ": " + store.trouble()));
}

Expected<void> race(StoreClient& a, StoreClient& b, std::string version) {
  bool has_winner = false;
  for (int i = 0; i < races; ++i) {
    SwapAttempt other;
    std::jthread thread{[&] { other = SwapAttempt{b, version}; }};
    const SwapAttempt mine{a, version};
    thread.join();
    if (mine.has_won() && other.has_won()) {
      return flaw(
          "two concurrent calls both replaced the same record; `swap` must compare and write in a "
          "single atomic operation");
    }
    const auto now = a.read();
    if (!now) return std::unexpected(now.error());
    has_winner = has_winner || now->version != version;
    version = now->version;
  }
  if (!has_winner) {
    return does_not_write(a, "the record when called twice concurrently (one call must succeed)");
  }
  return {};
}

Expected<std::string> try_script(StoreClient& a, StoreClient& b) {
  const auto before = a.read();
  if (!before) return std::unexpected(before.error());
  const Instant began = net::Loop::now();
  const SwapAttempt first{a, before->version};
  const Duration took = net::Loop::now() - began;
  if (!first.seen) return std::unexpected(first.seen.error());
  for (const elector::ReadResult& read_result : {*before, *first.seen}) {
    if (read_result.version.empty() || read_result.record) continue;
    return flaw("`read` must print only the record, but it printed " +
                wire::quoted(read_result.version));
  }
  if (!first.has_won()) return does_not_write(a, "the record");
  // The first write might have created the record, and stores use a different request for that.
  const SwapAttempt second{a, first.seen->version};
  if (!second.seen) return std::unexpected(second.seen.error());
  if (!second.has_won()) return does_not_write(a, "the record that it had just written");
  for (const std::string& version : {to_text(new_record()), std::string{}}) {
    if (!SwapAttempt{a, version}.has_won()) continue;
    return flaw(version.empty()
                    ? "when OLD is empty, `swap` must write the record only if none exists"
                    : "`swap` must replace the record only if it still equals OLD");
  }
  if (auto good = race(a, b, second.seen->version); !good) return std::unexpected(good.error());
  return "the script passed the test: in " + std::to_string(races) +
         " races between two concurrent `swap` calls, neither overwrote the other's record; a "
         "write followed by a read took " +
         wire::format_duration(took);
}

}  // namespace

std::string record_text(const std::string& name, const elector::ReadResult& read_result) {
  if (!read_result.record) {
    return "the store has no lease record for " + name +
           (read_result.version.empty() ? "" : " (the stored value is not a valid record)") +
           "; the first `duckduckgoose run --elector` will create one";
  }
  const elector::LeaseRecord& record = *read_result.record;
  const std::string cause = elector::describe_end(record);
  const std::string because = cause.empty() ? "" : " because " + cause;
  if (!record.holder.empty()) {
    return name + " is on " + machine_in(read_result) + " (since " +
           local_time_text(acquired_at(record)) + ")" + because;
  }
  if (!record.successor.empty()) {
    return name + " is moving to " + std::string{elector::machine_of(record.successor)} + because;
  }
  if (record.ttl == Duration{0}) return name + " is down" + because;
  return "the lease record for " + name + " is new, so all machines wait " +
         wire::format_duration(record.ttl) +
         " before starting the service, in case it is still running somewhere";
}

Expected<int> run_store_status(const ParsedCommand& call) {
  const auto store = open_store(call, std::array{Opt::elector, Opt::name, Opt::quiet});
  if (!store) return std::unexpected(store.error());
  auto read_result = (*store)->read();
  const bool is_quiet = call.values.has_flag(Opt::quiet);
  if (read_result && !is_quiet && needs_proof_of_life(*read_result))
    read_result = await_renewal(**store, *read_result);
  if (!read_result) {
    CommandError error = read_result.error();
    if (call.values.find(Opt::library_socket))
      error.message +=
          "; on this machine: " + describe_local_runner(call, (*store)->name()).sentence;
    return std::unexpected(error);
  }
  if (!is_quiet) print_line(record_text((*store)->name(), *read_result));
  const auto here =
      is_quiet ? runner::SidecarState{} : describe_local_runner(call, (*store)->name());
  if (!here.sentence.empty())
    print_line(Colorizer{false}(Style::plain, "on this machine: " + here.sentence));
  const std::string machine = machine_in(*read_result);
  if (machine.empty() || here.is_failing) return exit_code::try_again;
  return is_quiet && machine != (*store)->machine() ? exit_code::no : exit_code::success;
}

Expected<int> run_store_handover(const ParsedCommand& call) {
  const auto store =
      open_store(call, std::array{Opt::elector, Opt::name, Opt::to, Opt::timeout, Opt::quiet});
  if (!store) return std::unexpected(store.error());
  const auto timeout = call.values.duration(Opt::timeout);
  if (!timeout) return std::unexpected(timeout.error());
  const auto to = call.values.find(Opt::to);
  const std::string machine = to ? to->text : call.arguments.front();
  const auto done = hand_over(
      **store, machine.empty() ? std::string{elector::any_machine} : elector::sanitised(machine),
      timeout->value_or(call.command.timeout), !timeout->has_value());
  if (!done) return std::unexpected(done.error());
  if (!call.values.has_flag(Opt::quiet)) print_line(*done);
  return exit_code::success;
}

Expected<int> run_try_elector(const ParsedCommand& call) {
  const std::string& place = call.arguments.front();
  if (auto valid = config::check_not_url({.text = place, .source = "try-elector"}); !valid)
    return std::unexpected(valid.error());
  if (!place.starts_with("script:")) {
    return refuse(exit_code::usage, "invalid script {}: expected script:FILE", wire::quoted(place));
  }
  const ParsedCommand tried{
      .command = call.command,
      .values = Values{{{Opt::elector, place}, {Opt::name, "try"}}, call.values.environment()},
      .main_args = call.main_args};
  const auto a = StoreClient::open(tried);
  if (!a) return std::unexpected(a.error());
  const auto b = StoreClient::open(tried);
  if (!b) return std::unexpected(b.error());
  const auto result = try_script(**a, **b);
  if (!result) return std::unexpected(result.error());
  print_line(*result);
  return exit_code::success;
}

Expected<int> run_store(const ParsedCommand& call) {
  const auto lease = config::read_lease_name(call.arguments.front());
  if (!lease) return std::unexpected(lease.error());
  if (!*lease) {
    return refuse(exit_code::usage,
                  "invalid store {}: expected kubernetes:NAME or kubernetes:NAMESPACE/NAME, such "
                  "as kubernetes:mail",
                  wire::quoted(call.arguments.front()));
  }
  const kubernetes::ApiAccess access = config::read_api_access(call.values.environment());
  const std::string& what = call.arguments.at(1);
  std::expected<void, kubernetes::ApiError> done;
  if (what == "read") {
    const auto record = kubernetes::read_lease(access, **lease);
    if (record) print_line(*record);
    if (!record) done = std::unexpected(record.error());
  } else if (what == "swap") {
    done = kubernetes::swap_lease(access, **lease, call.arguments.at(2), call.arguments.at(3));
  } else if (what == "watch") {
    done = std::unexpected(kubernetes::watch_lease(access, **lease, [] { print_line("changed"); }));
  } else {
    return refuse(exit_code::usage, "invalid operation {}: expected read, swap or watch",
                  wire::quoted(what));
  }
  if (!done) return refuse(done.error().exit_code, std::move(done.error().message));
  return exit_code::success;
}

}  // namespace duckduckgoose::cli
