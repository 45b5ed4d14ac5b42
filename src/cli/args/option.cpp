#include "cli/args/option.hpp"

#include <algorithm>
#include <array>

namespace duckduckgoose::cli {
namespace {

// In the order of OptionSpec: option, flag, variable, value, summary, details, default, allowed
// values, short flag.
constexpr auto table = std::to_array<OptionSpec>({
    {Opt::port, "--port", "DUCK_PORT", "PORT", "Port for clients and other nodes",
     "Use 0 to pick any free port.", "4001"},
    {Opt::listen, "--listen", "DUCK_LISTEN", "HOST", "Address or host name to listen on",
     "If --join names another host, the default is all addresses.", "localhost"},
    {Opt::join, "--join", "DUCK_JOIN", "HOST:PORT,...", "Addresses of nodes in the cluster to join",
     "At least one of them must respond."},
    {Opt::expect, "--expect", "DUCK_EXPECT", "N", "Number of nodes to bootstrap with: 1, 3 or 5",
     "The cluster is created as soon as all N nodes in --join respond."},
    {Opt::alone, "--alone", "DUCK_ALONE", "ANSWER",
     "Whether to allow bootstrapping alone: yes or no",
     "With no, which the packaged systemd unit uses, a node without --join does not create its "
     "own cluster.",
     "", "yes no"},
    {Opt::cluster, "--cluster", "DUCK_CLUSTER", "NAME", "Name of the cluster", "", "default"},
    {Opt::advertise, "--advertise", "DUCK_ADVERTISE", "HOST:PORT",
     "Address that other nodes use to reach this node",
     "Set it if they cannot detect the address themselves."},
    {Opt::data, "--data", "DUCK_DATA", "DIR", "Data directory", "",
     "the first available of $STATE_DIRECTORY, $XDG_STATE_HOME/duckduckgoose/PORT and "
     "~/.local/state/duckduckgoose/PORT"},
    {Opt::promise, "--promise", "DUCK_PROMISE", "TIME", "Election timeout, from 50ms to 60s",
     "The cluster waits this long for an unresponsive goose. Ignored unless this node creates "
     "the cluster.",
     "1s"},
    {Opt::witness, "--witness", "DUCK_WITNESS", "", "Vote, but never become the goose"},
    {Opt::host, "--host", "DUCK_HOST", "NAME",
     "Failure domain of this node (machine, rack or site)",
     "Voters are spread across failure domains.", "the host of its address"},
    {Opt::priority, "--priority", "DUCK_PRIORITY", "N",
     "Priority for becoming the goose, from 1 to 255",
     "Of the nodes that can do the work, the one with the highest priority becomes the next "
     "goose.",
     "100"},
    {Opt::observer, "--observer", "DUCK_OBSERVER", "",
     "Observe only: never vote or become the goose"},
    {Opt::allowed_hosts, "--allowed-hosts", "DUCK_ALLOWED_HOSTS", "HOST,...",
     "Extra host names that clients can use for this node"},
    {Opt::log_level, "--log-level", "DUCK_LOG_LEVEL", "LEVEL",
     "Log level: debug, info, warn, error or off", "", "info", "debug info warn error off"},
    {Opt::log_format, "--log-format", "DUCK_LOG_FORMAT", "FORMAT",
     "Log format: auto, logfmt, terminal, systemd or json", "", "auto",
     "auto logfmt terminal systemd json"},
    {Opt::leave_on_stop, "--leave-on-stop", "DUCK_LEAVE_ON_STOP", "",
     "Leave the cluster permanently when stopped", "Use this on machines that will not come back."},
    {Opt::no_keeper, "--no-keeper", "DUCK_NO_KEEPER", "",
     "Run without the keeper (watchdog process)",
     "If this node crashes, the other nodes then wait for the full election timeout."},
    {Opt::insecure, "--insecure", "DUCK_INSECURE", "",
     "Trust everyone on the network (for testing only)", "No shared secret is needed."},
    {Opt::secret_file, "--secret-file", "DUCK_SECRET_FILE", "FILE",
     "File that contains the shared secret", "All nodes in the cluster must have the same secret.",
     "$CREDENTIALS_DIRECTORY/secret or /etc/duckduckgoose/secret, whichever is found first"},
    {Opt::role, "--for", "", "ROLE", "Role to issue a certificate for: operator or node", "", "",
     "operator node"},
    {Opt::vip, "--vip", "DUCK_VIP", "ADDRESS@INTERFACE,...", "Virtual IPs that move with the goose",
     "Use the same value on all nodes, such as 10.0.0.5@eth0. If the interface has no other "
     "address, add the prefix length: 10.0.0.5/24@eth0."},
    {Opt::on_goose, "--on-goose", "DUCK_ON_GOOSE", "CMD",
     "Hook to run when this node becomes the goose",
     "This shell command runs before anything else is started."},
    {Opt::on_duck, "--on-duck", "DUCK_ON_DUCK", "CMD",
     "Hook to run when this node stops being the goose",
     "This shell command also runs when the node starts, and is retried until it succeeds."},
    {Opt::health, "--health", "DUCK_HEALTH", "CHECK", "Health check to run on the goose",
     "CHECK is a shell command, or an http://, https:// or tcp:// URL. If it keeps failing, the "
     "goose hands over."},
    {Opt::health_interval, "--health-interval", "DUCK_HEALTH_INTERVAL", "TIME",
     "Time between checks, from 100ms to 1h",
     "Applies to --health and --ready. Until a check first succeeds, it runs more often.", "2s"},
    {Opt::health_retries, "--health-retries", "DUCK_HEALTH_RETRIES", "N",
     "Failed checks before a handover, from 1 to 100",
     "The failures must be consecutive. Does not apply to --ready.", "3"},
    {Opt::health_timeout, "--health-timeout", "DUCK_HEALTH_TIMEOUT", "TIME",
     "Time limit for each health or readiness check",
     "A --health or --ready check that takes longer is killed and counts as failed.", "2s"},
    {Opt::on_change, "--on-change", "DUCK_ON_CHANGE", "CMD",
     "Hook to run on every node when the goose changes",
     "This shell command also runs when there has been no goose for a while. DUCK_GOOSE "
     "identifies the goose."},
    {Opt::grace, "--grace", "DUCK_GRACE", "TIME",
     "Grace period for stopping CMD after losing quorum",
     "A goose that has lost contact with the other voters starts to stop CMD this long before "
     "its lease expires, and --on-duck must also finish within this time. The maximum is half "
     "the election timeout.",
     "a quarter of the election timeout"},
    {Opt::stop_timeout, "--stop-timeout", "DUCK_STOP_TIMEOUT", "TIME",
     "Time limit for CMD to exit, and for each hook",
     "For CMD, the limit applies when the node stops or hands over.", "8s"},
    {Opt::start_timeout, "--start-timeout", "DUCK_START_TIMEOUT", "TIME",
     "Time limit for passing the first health check",
     "CMD or --on-goose has this long to make --health succeed. The limit doubles after each "
     "unsuccessful start on this machine, up to 90s.",
     "10s"},
    {Opt::kill_mode, "--kill-mode", "DUCK_KILL_MODE", "MODE",
     "Which processes get SIGTERM: control-group or mixed",
     "With control-group, all of CMD's processes get the signal. With mixed, only the main "
     "process gets it and is responsible for stopping the others.",
     "control-group", "control-group mixed"},
    {Opt::contain, "--contain", "DUCK_CONTAIN", "HOW",
     "Containment method: pidns, cgroup, pid1 or sweep",
     "It determines how all the processes that CMD has started are found and killed.",
     "the best available of cgroup, pid1 and sweep", "pidns cgroup pid1 sweep"},
    {Opt::on_exit, "--on-exit", "DUCK_ON_EXIT", "WHAT",
     "Action when CMD exits: restart, handover or stop", "Applies only when CMD exits on its own.",
     "restart", "restart handover stop"},
    {Opt::once, "--once", "DUCK_ONCE", "", "Run CMD once, then hand over and exit",
     "The exit code is that of CMD, or 75 if CMD could not finish."},
    {Opt::warm, "--warm", "DUCK_WARM", "", "Keep CMD running on every machine (warm standby)",
     "The hooks or the library tell CMD when its machine is the active one."},
    {Opt::elector, "--elector", "DUCK_ELECTOR", "WHERE", "External store to use instead of nodes",
     "Must be kubernetes:LEASE, kubernetes:NAMESPACE/LEASE or script:FILE. A lease record in "
     "the store determines which machine runs the service."},
    {Opt::lease, "--lease", "DUCK_LEASE", "TIME", "Lease duration, from 5s to 10m",
     "With --elector, the other machines wait this long for an unresponsive machine. Use the "
     "same value on all machines.",
     "60s"},
    {Opt::probe_port, "--probe-port", "DUCK_PROBE_PORT", "PORT",
     "Port for /healthz, /readyz and /metrics",
     "Requires --elector. The endpoints are served on all addresses."},
    {Opt::kubernetes_service, "--kubernetes-service", "DUCK_KUBERNETES_SERVICE", "NAME:PORT,...",
     "Kubernetes Service for the active pod",
     "The Service, which must have no selector, is routed to this port of the pod that runs "
     "CMD. Examples: mail:8080 or mail:http=8080,dns=53/udp."},
    {Opt::kubernetes_node, "--kubernetes-node", "DUCK_KUBERNETES_NODE", "NAME",
     "Name of the Kubernetes node that runs this pod",
     "With --kubernetes-service, it becomes the endpoint's nodeName."},
    {Opt::kubernetes_pod, "--kubernetes-pod", "DUCK_KUBERNETES_POD", "NAME", "Name of this pod",
     "With --kubernetes-service, it becomes the endpoint's targetRef."},
    {Opt::unit, "--unit", "", "UNIT,...", "One or more systemd units to run instead of CMD",
     "They start in the order given and stop in reverse order."},
    {Opt::takeover_delay, "--takeover-delay", "DUCK_TAKEOVER_DELAY", "TIME",
     "Extra time for a partitioned service to stop",
     "The service gets this much longer to stop when its machine is isolated, and the next "
     "machine waits for the same time. The maximum is 5m; use the same value on all machines.",
     "0s"},
    {Opt::ready, "--ready", "DUCK_READY", "CHECK", "Readiness check to run on each spare",
     "CHECK is a shell command or a URL, as for --health. A machine can get the service only while "
     "the check is passing."},
    {Opt::expect_spare, "--expect-spare", "DUCK_EXPECT_SPARE", "ANSWER",
     "Whether the service needs a ready spare: yes or no",
     "With no, `status --all` and the alerts do not report a missing spare.", "yes", "yes no"},
    {Opt::exit_code, "--exit-code", "", "N", "Exit code to return on a duck, from 0 to 255", "",
     "0", "", "-E"},
    {Opt::node, "--node", "DUCK_NODE", "HOST:PORT", "Address of the node to contact", "",
     "localhost:$DUCK_PORT"},
    {Opt::name, "--name", "", "NAME", "Name of a service, such as mail",
     "A service runs on one machine at a time."},
    {Opt::all, "--all", "", "", "Check all nodes, and report problems and their fixes"},
    {Opt::timeout, "--timeout", "", "TIME", "Maximum time to wait for a response"},
    {Opt::json, "--json", "", "", "Print the result as a single line of JSON"},
    {Opt::quiet, "--quiet", "", "", "Print nothing; report the result in the exit code"},
    {Opt::goose, "--goose", "", "", "Wait until the contacted node is the goose"},
    {Opt::any, "--any", "", "", "Wait until the contacted node sees a goose (default)"},
    {Opt::running, "--running", "", "", "Wait until the service is running and healthy"},
    {Opt::to, "--to", "", "NODE", "Node to hand over to: an ID, ID prefix or address"},
    {Opt::because, "--because", "", "TEXT", "Reason for the change, at most 200 bytes",
     "The reason is shown by `duckduckgoose history`."},
    {Opt::limit, "--limit", "", "COUNT", "Number of tenures to show, from 1 to 100", "", "20", "",
     "-n"},
    {Opt::since, "--since", "", "TIME", "How far back to show tenures, such as 24h"},
    {Opt::nodes, "--nodes", "", "COUNT", "Number of nodes to start, from 1 to 9", "", "3", "",
     "-n"},
    {Opt::show_once, "--once", "", "",
     "Start the nodes, kill the goose, show the failover and exit"},
    {Opt::confirm, "--confirm", "", "NAME", "Name of the cluster, to skip the confirmation prompt"},
    {Opt::help, "--help", "", "", "Print help (-h for a summary, --help for details)", "", "", "",
     "-h"},
});

consteval bool has_one_row_per_option() {
  for (int i = 0; i < int(Opt::count); ++i) {
    if (std::ranges::count(table, Opt(i), &OptionSpec::opt) != 1) return false;
  }
  return true;
}
static_assert(has_one_row_per_option());

constexpr auto of_the_node = std::to_array<Opt>(
    {Opt::port,      Opt::listen,     Opt::join,      Opt::expect,        Opt::alone,
     Opt::cluster,   Opt::advertise,  Opt::data,      Opt::promise,       Opt::witness,
     Opt::host,      Opt::priority,   Opt::observer,  Opt::allowed_hosts, Opt::leave_on_stop,
     Opt::log_level, Opt::log_format, Opt::no_keeper, Opt::secret_file,   Opt::insecure});
constexpr auto of_work =
    std::to_array<Opt>({Opt::vip, Opt::on_goose, Opt::on_duck, Opt::health, Opt::health_interval,
                        Opt::health_retries, Opt::health_timeout, Opt::on_change, Opt::grace,
                        Opt::stop_timeout, Opt::start_timeout, Opt::kill_mode, Opt::contain});
constexpr auto of_run = std::to_array<Opt>({Opt::on_exit, Opt::once, Opt::warm, Opt::elector,
                                            Opt::lease, Opt::probe_port, Opt::kubernetes_service,
                                            Opt::kubernetes_node, Opt::kubernetes_pod});
constexpr auto of_service =
    std::to_array<Opt>({Opt::unit, Opt::takeover_delay, Opt::ready, Opt::expect_spare});
constexpr auto hooks =
    std::to_array<Opt>({Opt::on_goose, Opt::on_duck, Opt::on_change, Opt::health, Opt::ready});
constexpr auto verbatim = std::to_array<Opt>(
    {Opt::cluster, Opt::data, Opt::secret_file, Opt::on_goose, Opt::on_duck, Opt::health,
     Opt::ready, Opt::on_change, Opt::elector, Opt::because, Opt::confirm});

}  // namespace

std::span<const OptionSpec> all_options() { return table; }

const OptionSpec& spec_of(Opt opt) { return *std::ranges::find(table, opt, &OptionSpec::opt); }

std::span<const Opt> node_options() { return of_the_node; }

std::span<const Opt> work_options() { return of_work; }

std::span<const Opt> run_options() { return of_run; }
std::span<const Opt> service_options() { return of_service; }
std::span<const Opt> hook_options() { return hooks; }

bool is_verbatim(Opt opt) { return std::ranges::find(verbatim, opt) != verbatim.end(); }

}  // namespace duckduckgoose::cli
