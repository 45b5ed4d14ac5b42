#include <algorithm>
#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "cli/dispatch/dispatch.hpp"
#include "config/did_you_mean.hpp"
#include "wire/error.hpp"
#include "wire/input.hpp"

/// Suggests our equivalent of a command that the user knows from another tool.
namespace duckduckgoose::cli {
namespace {

/// Commands from etcdctl, consul, pcs, crm, patronictl, repmgr, kubectl, systemctl and similar
/// tools, and their equivalents here.
struct ForeignCommand {
  std::string_view words;
  std::string_view message;
};
constexpr auto foreign_commands = std::to_array<ForeignCommand>({
    {"man", "`duckduckgoose COMMAND --help` explains a command"},
    {"start up agent serve daemon bootstrap",
     "run `duckduckgoose` without a command to start a node; with systemd, use `systemctl start "
     "duckduckgoose` for the node or `systemctl start duckduckgoose@NAME` for the service NAME on "
     "this machine"},
    {"stop down shutdown halt",
     "use `systemctl stop duckduckgoose` to stop the node, or `systemctl stop duckduckgoose@NAME` "
     "to stop the service NAME on this machine; without systemd, send SIGTERM"},
    {"restart reload",
     "use `systemctl restart duckduckgoose` to restart the node, or `systemctl restart "
     "duckduckgoose@NAME` to restart the local runner of the service NAME; if the service is "
     "active on this machine and has a spare, it then moves to the spare"},
    {"join add register follow invite",
     "`duckduckgoose --join HOST:PORT` starts a node and joins it to a cluster"},
    {"list ls node nodes member peers list-peers hosts machines",
     "`duckduckgoose members` lists the nodes"},
    {"ps info show get describe watch monitor top topology leader goose master primary who whoami "
     "cluster endpoint resource resources service services name names vip crm_mon",
     "`duckduckgoose status` shows which node is the goose and where each service is running"},
    {"health healthcheck check doctor diagnose debug ping verify test",
     "`duckduckgoose status --all` reports problems and how to fix them"},
    {"log logs event events audit journal",
     "`duckduckgoose history` shows which nodes have been the goose, and `journalctl -u "
     "duckduckgoose` shows the log"},
    {"move migrate relocate transfer failover switchover takeover promote demote move-leader "
     "step-down stepdown",
     "`duckduckgoose handover` makes another node the goose, and `duckduckgoose handover --name "
     "NAME` moves a service to another machine"},
    {"drain maintenance maint standby",
     "`duckduckgoose cordon` keeps a node from being the goose or running services until you run "
     "`duckduckgoose uncordon`"},
    {"undrain unstandby online", "`duckduckgoose uncordon` returns a cordoned node to service"},
    {"balance rebalance distribute",
     "`duckduckgoose spread` distributes the services evenly across the machines"},
    {"exec lock cron", "`duckduckgoose only -- CMD` runs CMD only if the local node is the goose"},
    {"config configure settings property edit-config show-config",
     "`duckduckgoose set --help` lists the cluster settings; per-machine settings are in "
     "/etc/default/duckduckgoose"},
    {"keygen cert certificate",
     "`duckduckgoose secret --help` explains how to generate a secret or a certificate"},
});

/// Other tools put these words before a command: `pcs resource move`, `etcdctl member list`.
constexpr std::string_view groups =
    "cluster endpoint member name node operator property raft resource service standby witness";

bool has_word(std::string_view words, const std::string& word) {
  const std::vector<std::string> items = wire::split_list(words);
  return std::ranges::find(items, word) != items.end();
}

std::string advice_for_word(const std::string& word) {
  const auto* const found = std::ranges::find_if(
      foreign_commands, [&word](const ForeignCommand& it) { return has_word(it.words, word); });
  if (found != foreign_commands.end()) return std::string{found->message};
  std::vector<std::string_view> names;
  for (const Command& it : all_commands()) names.push_back(it.name);
  const std::string_view meant = config::closest_match(word, names);
  return meant.empty() ? "" : "did you mean " + wire::quoted(meant) + "?";
}

}  // namespace

std::string suggest_command(const std::vector<std::string>& args) {
  const std::string first = wire::to_lower(args.front());
  std::string advice;
  if (args.size() > 1 && has_word(groups, first)) {
    advice = advice_for_word(wire::to_lower(args[1]));
  }
  return advice.empty() ? advice_for_word(first) : advice;
}

}  // namespace duckduckgoose::cli
