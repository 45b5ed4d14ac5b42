#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "cli/args/terminal.hpp"
#include "cli/client/client.hpp"
#include "cli/client/name_status.hpp"
#include "cli/client/status_text.hpp"
#include "cli/commands/change_commands.hpp"
#include "cli/commands/commands.hpp"
#include "wire/ids.hpp"
#include "wire/request.hpp"

namespace duckduckgoose::cli {
namespace {

using Clock = std::chrono::steady_clock;
using NameList = std::vector<wire::SharedName>;

constexpr Duration names_poll_interval = std::chrono::milliseconds{100};
/// A user who reads nothing for longer begins to wonder.
constexpr Duration silence_max = std::chrono::seconds{1};

/// The names that may still be on the machine of `node`, and go to another one. Just after a change
/// of the goose nobody knows yet which machine has a name.
NameList leaving(NameList names, NodeId node) {
  std::erase_if(names, [node](const wire::SharedName& it) {
    const bool may_be_there = it.goose      ? it.goose->id == node
                              : it.stopping ? it.stopping->id == node
                                            : it.free_in_ms.has_value();
    return !may_be_there || it.waiting.empty();
  });
  return names;
}

/// "mail and web are still there"
std::string still_there_text(const NameList& left) {
  std::vector<std::string> names(left.size());
  std::ranges::transform(left, names.begin(), &wire::SharedName::name);
  return few_of(names) + (left.size() == 1 ? " is" : " are") + " still there";
}

std::string why_still_there(const TargetNode& asked, const NameList& names, NodeId node) {
  if (const auto why = why_no_names(names)) return *why;
  const auto status = ask_status(asked);
  const bool is_cordoned =
      !status || std::ranges::any_of(status->status.members, [&](const auto& it) {
        return it.id == node && it.cordoned.value_or(false);
      });
  if (is_cordoned) {
    return "the command has not ended. To go on waiting, type the same command again";
  }
  return "an older release cordons no node that is never the goose. `duckduckgoose handover "
         "--name " +
         leaving(names, node).front().name + "` moves that service";
}

/// Returns when the machine has no name left that another one waits for. An operator may turn the
/// machine off then.
Expected<int> await_names(const ParsedCommand& call, TargetNode asked, NodeId node,
                          Clock::time_point end) {
  asked.timeout = std::min(asked.timeout, goose_query_timeout);
  const bool is_quiet = call.values.has_flag(Opt::quiet);
  const bool is_json = call.values.has_flag(Opt::json);
  Clock::time_point silent_until = Clock::now() + silence_max;
  Duration extra{0};
  for (;; std::this_thread::sleep_for(names_poll_interval)) {
    const auto names = ask_names(asked);
    if (names) extra = std::max(extra, extra_wait(call.values, leaving(*names, node)));
    const bool is_over = Clock::now() >= end + extra;
    if (!names) {
      const int code = names.error().exit_code;
      const bool may_answer_later = code == exit_code::try_again || code == exit_code::nobody;
      if (!may_answer_later) return exit_code::success;  // a release without names
      if (!is_over) continue;
      return refuse(exit_code::try_again, "nobody says which services are still there: {}",
                    names.error().message);
    }
    const auto left = leaving(*names, node);
    if (left.empty()) {
      for (const std::string& line : staying_lines(*names, node)) {
        if (!is_quiet) is_json ? print_error(line) : print_line(line);
      }
      return exit_code::success;
    }
    if (auto can = check_blocks(call.values, left); !can) return std::unexpected(can.error());
    const std::string what = still_there_text(left);
    if (is_over) {
      return refuse(exit_code::try_again, "{}, because {}", what,
                    why_still_there(asked, *names, node));
    }
    if (!is_quiet && !is_json && Clock::now() >= silent_until) {
      const bool has_delay =
          std::ranges::any_of(left, [](const auto& it) { return it.delay_ms.has_value(); });
      print_line(what + ". This waits until the command has ended" +
                 (has_delay ? ", up to " + time_until(end + extra) : ""));
      silent_until = Clock::time_point::max();
    }
  }
}

/// A goose hands over before it is cordoned. Its command may need longer to end than a node waits
/// with its answer. So this asks again, which changes nothing more.
Expected<net::ClientResponse> ask_until_cordoned(TargetNode asked, std::string_view target,
                                                 const std::string& body, Clock::time_point end) {
  auto answer = ask(asked, "POST", only_for(asked, std::string{target}), body);
  while (answer && answer->status == http_accepted && Clock::now() < end) {
    asked.timeout = std::chrono::duration_cast<Duration>(end - Clock::now());
    auto next = ask(asked, "POST", only_for(asked, std::string{target}), body);
    if (!next && next.error().exit_code == exit_code::try_again) break;
    answer = std::move(next);
  }
  return answer;
}

/// The goose or a name, and the address of the node that has it.
struct Held {
  std::string name;  ///< Empty: the goose.
  std::string address;
};
std::vector<Held> held_by(TargetNode asked, NodeId node) {
  asked.timeout = std::min(asked.timeout, goose_query_timeout);
  std::vector<Held> held;
  const auto add = [&](const std::string& name, const std::optional<wire::GooseStatus>& holder) {
    if (holder && holder->id == node) held.push_back({name, place_of(*holder)});
  };
  const auto own = ask_status(asked);
  if (!own || !own->status.goose) return held;
  add({}, own->status.goose);
  for (const wire::SharedName& it : ask_names(asked).value_or(NameList{})) add(it.name, it.goose);
  return held;
}

}  // namespace

Expected<int> run_cordon(const ParsedCommand& call) {
  const auto asked = target_node(call.values, call.command.timeout);
  if (!asked) return std::unexpected(asked.error());
  const Clock::time_point end = Clock::now() + asked->timeout;
  const auto id = node_in_argument(call, *asked);
  if (!id) return std::unexpected(id.error());
  const NodeId node = *id;
  const auto by_operator = as_operator(call.values, *asked);
  if (!by_operator) return std::unexpected(by_operator.error());
  const std::string body = wire::to_json(wire::CordonRequest{.node = wire::to_text(node)});
  const bool is_cordon = call.command.name == "cordon";
  const std::vector<Held> held = is_cordon ? held_by(*asked, node) : std::vector<Held>{};
  auto done = show_change(
      call, *by_operator,
      ask_until_cordoned(*by_operator, "/" + std::string{call.command.name}, body, end));
  if (done && is_cordon) done = await_names(call, *asked, node, end);
  if (!done) return done;
  for (const Held& it : held) {
    const auto undone = check_on_duck_hook(call.values, it.address, it.name);
    if (!undone) return std::unexpected(undone.error());
  }
  return done;
}

}  // namespace duckduckgoose::cli
