#include "cli/commands/record_commands.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <span>
#include <thread>

#include "cli/args/terminal.hpp"
#include "cli/client/status_text.hpp"
#include "cli/commands/store_client.hpp"
#include "store/fresh.hpp"
#include "wire/duration.hpp"

namespace duckduckgoose::cli {
namespace {

using namespace std::chrono_literals;

constexpr Duration read_interval = 100ms;

/// Refuses an option that would change nothing, because no node is asked.
Expected<std::unique_ptr<StoreClient>> open_store(const ParsedCommand& call,
                                                  std::span<const Opt> options) {
  for (const Opt opt : call.command.options) {
    if (!call.values.has_flag(opt) || std::ranges::find(options, opt) != options.end()) continue;
    return refuse(exit_code::usage, std::string{spec_of(opt).flag} +
                                        " is about nodes, and with --elector none is asked: leave "
                                        "it out");
  }
  return StoreClient::open(call);
}

std::string machine_in(const elector::ReadResult& read_result) {
  return read_result.record ? std::string{elector::machine_of(read_result.record->holder)} : "";
}

/// The record, with the question for another machine: see elector::LeaseRecord::asks.
Expected<elector::CompareAndSwap> question(const elector::ReadResult& read_result,
                                           const std::string& to) {
  const auto nonce = store::random_bits();
  if (!nonce) return refuse(exit_code::disk, nonce.error().message);
  elector::CompareAndSwap swap{.version = read_result.version, .record = *read_result.record};
  swap.record.asks = to;
  swap.record.nonce = *nonce;
  return swap;
}

/// Asks the holder to look for another machine, and waits until that one has the record. `to`: a
/// machine, or elector::anybody.
Expected<std::string> hand_over(StoreClient& store, const std::string& to, Duration timeout) {
  const Instant end = net::Loop::now() + timeout;
  const std::string& name = store.name();
  const auto before = store.read();
  if (!before) return std::unexpected(before.error());
  const std::string from = machine_in(*before);
  if (from.empty()) return refuse(exit_code::no, record_text(name, *before));
  if (from == to) return name + " is on " + to + " already";
  auto now = before;
  bool has_begun_to_stop = false;
  for (bool is_asked = false; net::Loop::now() < end; now = store.read()) {
    if (!now) return std::unexpected(now.error());
    const std::string machine = machine_in(*now);
    const bool is_over = !machine.empty() && now->record->holder != before->record->holder;
    // After a failed hook the holder frees the record at the end of its time, or the heir is first.
    const std::string_view why = is_over ? std::string_view{now->record->why} : "";
    if (why == elector::not_undone || (why == elector::was_silent && has_begun_to_stop)) {
      return refuse(
          exit_code::no,
          fmt::format("{} is on {}, but {} has not confirmed its stop. If its on-duck hook "
                      "has failed, what that undoes may be on both machines: look at {} at once",
                      name, machine, from, from));
    }
    has_begun_to_stop = has_begun_to_stop || (machine == from && !now->record->heir.empty());
    if (is_over && (to == elector::anybody || machine == to)) {
      return fmt::format("{} is on {}", name, machine);
    }
    if (is_over) {
      return refuse(exit_code::no, fmt::format("{} is on {}, and not on {}", name, machine, to));
    }
    if (machine.empty() || !now->record->asks.empty() || !now->record->heir.empty()) {
      is_asked = true;
      std::this_thread::sleep_for(read_interval);
    } else if (is_asked) {  // the holder has looked in vain
      const std::string who = to == elector::anybody ? "no other machine waits for it"
                                                     : fmt::format("{} does not wait for it", to);
      return refuse(exit_code::no, fmt::format("{} stays on {}, because {}", name, from, who));
    } else {  // also if another write was earlier than the last question
      const auto swap = question(*now, to);
      if (!swap) return std::unexpected(swap.error());
      store.swap(*swap);
    }
  }
  return refuse(exit_code::try_again, "the handover has not ended within " +
                                          wire::to_text(timeout) +
                                          (now ? ": " + record_text(name, *now) : ""));
}

}  // namespace

std::string record_text(const std::string& name, const elector::ReadResult& read_result) {
  if (!read_result.record) {
    return "the store has no record of " + name +
           (read_result.version.empty() ? "" : ", but other text") +
           ": the first `duckduckgoose run --elector` writes one";
  }
  const elector::LeaseRecord& record = *read_result.record;
  const std::string cause = elector::cause_of(record);
  const std::string because = cause.empty() ? "" : ", because " + cause;
  if (!record.holder.empty()) {
    const auto since = std::chrono::milliseconds{record.token.value / 1000};
    return name + " is on " + machine_in(read_result) + " since " +
           local_text(wire::WallTime{since}) + because;
  }
  if (!record.heir.empty()) {
    return name + " moves to " + std::string{elector::machine_of(record.heir)} + because;
  }
  if (record.wait == Duration{0}) return name + " is on no machine" + because;
  return "the record of " + name + " is new, so all machines wait for " +
         wire::format_duration(record.wait) + ": an earlier holder may still run";
}

Expected<int> run_status_of_record(const ParsedCommand& call) {
  const auto store = open_store(call, std::array{Opt::elector, Opt::name, Opt::quiet});
  if (!store) return std::unexpected(store.error());
  const auto read_result = (*store)->read();
  if (!read_result) return std::unexpected(read_result.error());
  const bool is_quiet = call.values.has_flag(Opt::quiet);
  if (!is_quiet) print_line(record_text((*store)->name(), *read_result));
  const std::string machine = machine_in(*read_result);
  if (machine.empty()) return exit_code::try_again;
  return is_quiet && machine != (*store)->machine() ? exit_code::no : exit_code::success;
}

Expected<int> run_handover_of_record(const ParsedCommand& call) {
  const auto store =
      open_store(call, std::array{Opt::elector, Opt::name, Opt::to, Opt::timeout, Opt::quiet});
  if (!store) return std::unexpected(store.error());
  const auto timeout = call.values.duration(Opt::timeout);
  if (!timeout) return std::unexpected(timeout.error());
  const auto to = call.values.find(Opt::to);
  const std::string machine = to ? to->text : call.arguments.front();
  const auto done = hand_over(
      **store, machine.empty() ? std::string{elector::anybody} : elector::word_of(machine),
      timeout->value_or(call.command.timeout));
  if (!done) return std::unexpected(done.error());
  if (!call.values.has_flag(Opt::quiet)) print_line(*done);
  return exit_code::success;
}

}  // namespace duckduckgoose::cli
