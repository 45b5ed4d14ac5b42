#include "cli/args/option.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace duckduckgoose::cli {
namespace {

// In the order of OptionSpec: option, flag, variable, value, summary, default, the words to choose
// from, short flag.
constexpr auto table = std::to_array<OptionSpec>({
    {Opt::port, "--port", "DUCK_PORT", "PORT",
     "the port for clients and other nodes; 0: any free port", "4001"},
    {Opt::listen, "--listen", "DUCK_LISTEN", "HOST",
     "the address or name to listen on; all addresses if --join names another host", "localhost"},
    {Opt::join, "--join", "DUCK_JOIN", "HOST:PORT,...",
     "nodes of the cluster to join; one of them has to answer"},
    {Opt::expect, "--expect", "DUCK_EXPECT", "N",
     "found a cluster as soon as all N nodes of --join answer; 1, 3 or 5"},
    {Opt::alone, "--alone", "DUCK_ALONE", "ANSWER",
     "yes or no: whether this node may found a cluster alone, without --join; no for the service "
     "of the package",
     "", "yes no"},
    {Opt::cluster, "--cluster", "DUCK_CLUSTER", "NAME", "the name of the cluster", "default"},
    {Opt::advertise, "--advertise", "DUCK_ADVERTISE", "HOST:PORT",
     "the address at which other nodes reach this one, if they cannot see it themselves"},
    {Opt::data, "--data", "DUCK_DATA", "DIR", "the data directory",
     "$STATE_DIRECTORY, else $XDG_STATE_HOME/duckduckgoose/PORT, else "
     "~/.local/state/duckduckgoose/PORT"},
    {Opt::promise, "--promise", "DUCK_PROMISE", "TIME",
     "how long the cluster waits for a silent goose (election timeout), 50ms to 60s; only counts "
     "if this node founds the cluster",
     "1s"},
    {Opt::witness, "--witness", "DUCK_WITNESS", "", "vote, but never be the goose"},
    {Opt::host, "--host", "DUCK_HOST", "NAME",
     "the machine, rack or site that this node fails with; the votes go to different ones",
     "the host of its address"},
    {Opt::priority, "--priority", "DUCK_PRIORITY", "N",
     "1 to 255; of the nodes that can do the work, the one with the highest follows the goose",
     "100"},
    {Opt::observer, "--observer", "DUCK_OBSERVER", "", "only watch: neither vote nor be the goose"},
    {Opt::allowed_hosts, "--allowed-hosts", "DUCK_ALLOWED_HOSTS", "HOST,...",
     "more host names that clients may use for this node"},
    {Opt::log_level, "--log-level", "DUCK_LOG_LEVEL", "LEVEL", "debug, info, warn, error or off",
     "info", "debug info warn error off"},
    {Opt::log_format, "--log-format", "DUCK_LOG_FORMAT", "FORMAT",
     "auto, logfmt, terminal, systemd or json", "auto", "auto logfmt terminal systemd json"},
    {Opt::leave_on_stop, "--leave-on-stop", "DUCK_LEAVE_ON_STOP", "",
     "leave the cluster for ever when stopped; for machines that do not come back"},
    {Opt::no_keeper, "--no-keeper", "DUCK_NO_KEEPER", "",
     "run without the keeper process; after a crash the others then wait for the whole promise"},
    {Opt::insecure, "--insecure", "DUCK_INSECURE", "",
     "trust everybody on the network, without a secret; for tests only"},
    {Opt::secret_file, "--secret-file", "DUCK_SECRET_FILE", "FILE",
     "the file with the secret that all nodes of the cluster have",
     "$CREDENTIALS_DIRECTORY/secret, else /etc/duckduckgoose/secret, if it is there"},
    {Opt::role, "--for", "", "ROLE", "operator or node", "", "operator node"},
    {Opt::vip, "--vip", "DUCK_VIP", "ADDRESS@INTERFACE,...",
     "addresses that only the goose's machine has, like 10.0.0.5@eth0; the same on all nodes. If "
     "eth0 has no other address: 10.0.0.5/24@eth0"},
    {Opt::on_goose, "--on-goose", "DUCK_ON_GOOSE", "CMD",
     "a shell command to run when this node becomes the goose, before anything else"},
    {Opt::on_duck, "--on-duck", "DUCK_ON_DUCK", "CMD",
     "a shell command to run when this node starts, and when it stops being the goose; repeated "
     "until it succeeds"},
    {Opt::health, "--health", "DUCK_HEALTH", "CMD",
     "a shell command to run every 2 s on the goose; after three failures it hands over"},
    {Opt::health_timeout, "--health-timeout", "DUCK_HEALTH_TIMEOUT", "TIME",
     "time for each run of --health or --ready; then it is killed, and has failed", "2s"},
    {Opt::on_change, "--on-change", "DUCK_ON_CHANGE", "CMD",
     "a shell command to run on every node when there is a new goose, or none for a while; "
     "DUCK_GOOSE names the goose"},
    {Opt::grace, "--grace", "DUCK_GRACE", "TIME",
     "how long before the end of its lease a goose that has lost the other voters begins to stop "
     "CMD; --on-duck has to end in this time, too; at most half of the promise",
     "a quarter of the promise"},
    {Opt::stop_timeout, "--stop-timeout", "DUCK_STOP_TIMEOUT", "TIME",
     "time for CMD to end when the node stops or hands over, and for each hook", "8s"},
    {Opt::start_timeout, "--start-timeout", "DUCK_START_TIMEOUT", "TIME",
     "time for CMD or --on-goose until --health succeeds; twice as long each time they start here "
     "again in vain, up to 90 s",
     "10s"},
    {Opt::kill_mode, "--kill-mode", "DUCK_KILL_MODE", "MODE",
     "control-group or mixed: all processes of CMD get SIGTERM, or only the first one, which ends "
     "the others",
     "control-group", "control-group mixed"},
    {Opt::contain, "--contain", "DUCK_CONTAIN", "HOW",
     "pidns, cgroup, pid1 or sweep: how to find and kill all processes that CMD has started",
     "the best of the last three", "pidns cgroup pid1 sweep"},
    {Opt::on_exit, "--on-exit", "DUCK_ON_EXIT", "WHAT",
     "restart, handover or stop: what this node does when CMD ends by itself", "restart",
     "restart handover stop"},
    {Opt::once, "--once", "DUCK_ONCE", "",
     "run CMD once, hand over, and exit with its exit code; 75 if CMD could not finish"},
    {Opt::warm, "--warm", "DUCK_WARM", "",
     "run CMD on all machines all the time; the hooks, or the library, tell it when it is its "
     "turn"},
    {Opt::elector, "--elector", "DUCK_ELECTOR", "WHERE",
     "kubernetes:LEASE, kubernetes:NAMESPACE/LEASE or script:FILE: a record there says which "
     "machine runs CMD, and no node runs"},
    {Opt::lease, "--lease", "DUCK_LEASE", "TIME",
     "how long the others wait for a silent machine with --elector, 5s to 10m; the same on all "
     "machines",
     "60s"},
    {Opt::probe_port, "--probe-port", "DUCK_PROBE_PORT", "PORT",
     "with --elector: answer /healthz, /readyz and /metrics on this port, on all addresses"},
    {Opt::kubernetes_service, "--kubernetes-service", "DUCK_KUBERNETES_SERVICE", "NAME:PORT,...",
     "a Service without a selector that is to lead to this port of the pod that runs CMD, like "
     "mail:8080 or mail:http=8080,dns=53/udp"},
    {Opt::unit, "--unit", "", "UNIT,...",
     "services of systemd to run in place of CMD; they start in this order, and stop in the "
     "reverse order"},
    {Opt::takeover_delay, "--takeover-delay", "DUCK_TAKEOVER_DELAY", "TIME",
     "more time for a service to stop when its machine is cut off, up to 5m; the next machine "
     "waits so long; the same on all machines",
     "0s"},
    {Opt::ready, "--ready", "DUCK_READY", "CMD",
     "a shell command to run every 2 s on each machine that waits; a machine gets the service "
     "only while it succeeds"},
    {Opt::exit_code, "--exit-code", "", "N", "the exit code on a duck, 0 to 255", "0", "", "-E"},
    {Opt::node, "--node", "DUCK_NODE", "HOST:PORT", "the node to ask", "localhost:$DUCK_PORT"},
    {Opt::name, "--name", "", "NAME", "a service such as mail, which is on one machine at a time"},
    {Opt::all, "--all", "", "", "ask all nodes, and say what is wrong and what to type"},
    {Opt::timeout, "--timeout", "", "TIME", "how long to wait for the answer"},
    {Opt::json, "--json", "", "", "print the node's answer as one line of JSON"},
    {Opt::quiet, "--quiet", "", "", "print nothing; the exit code is the answer"},
    {Opt::goose, "--goose", "", "", "wait until the asked node is the goose itself"},
    {Opt::any, "--any", "", "", "wait until the asked node knows a goose (the default)"},
    {Opt::to, "--to", "", "NODE", "the next goose: an id, the beginning of an id, or an address"},
    {Opt::because, "--because", "", "TEXT",
     "why you do this, for `duckduckgoose history`; at most 200 bytes"},
    {Opt::limit, "--limit", "", "COUNT", "how many tenures to print, 1 to 100", "20", "", "-n"},
    {Opt::since, "--since", "", "TIME", "only tenures within this time, such as 24h"},
    {Opt::nodes, "--nodes", "", "COUNT", "how many nodes to start, 1 to 9", "3", "", "-n"},
    {Opt::show_once, "--once", "", "",
     "start the nodes, kill the goose, show how the next one follows, and end"},
    {Opt::confirm, "--confirm", "", "NAME",
     "the name of the cluster; without this the command asks for it"},
    {Opt::help, "--help", "", "", "print this", "", "", "-h"},
});

constexpr auto of_the_node = std::to_array<Opt>(
    {Opt::port,      Opt::listen,     Opt::join,      Opt::expect,        Opt::alone,
     Opt::cluster,   Opt::advertise,  Opt::data,      Opt::promise,       Opt::witness,
     Opt::host,      Opt::priority,   Opt::observer,  Opt::allowed_hosts, Opt::leave_on_stop,
     Opt::log_level, Opt::log_format, Opt::no_keeper, Opt::secret_file,   Opt::insecure});
constexpr auto of_work = std::to_array<Opt>(
    {Opt::vip, Opt::on_goose, Opt::on_duck, Opt::health, Opt::health_timeout, Opt::on_change,
     Opt::grace, Opt::stop_timeout, Opt::start_timeout, Opt::kill_mode, Opt::contain});
constexpr auto of_run = std::to_array<Opt>({Opt::on_exit, Opt::once, Opt::warm, Opt::elector,
                                            Opt::lease, Opt::probe_port, Opt::kubernetes_service});
constexpr auto of_service = std::to_array<Opt>({Opt::unit, Opt::takeover_delay, Opt::ready});
constexpr auto hooks =
    std::to_array<Opt>({Opt::on_goose, Opt::on_duck, Opt::on_change, Opt::health, Opt::ready});
constexpr auto verbatim = std::to_array<Opt>(
    {Opt::cluster, Opt::data, Opt::secret_file, Opt::on_goose, Opt::on_duck, Opt::health,
     Opt::ready, Opt::on_change, Opt::elector, Opt::because, Opt::confirm});

}  // namespace

std::span<const OptionSpec> all_options() { return table; }

const OptionSpec& spec_of(Opt opt) {
  const auto* const found = std::ranges::find(table, opt, &OptionSpec::opt);
  if (found == table.end()) std::unreachable();
  return *found;
}

std::span<const Opt> node_options() { return of_the_node; }

std::span<const Opt> work_options() { return of_work; }

std::span<const Opt> run_options() { return of_run; }
std::span<const Opt> service_options() { return of_service; }
std::span<const Opt> hook_options() { return hooks; }

bool is_verbatim(Opt opt) { return std::ranges::find(verbatim, opt) != verbatim.end(); }

}  // namespace duckduckgoose::cli
