#include "cli/commands/commands.hpp"
#include "cli/dispatch/command_table.hpp"

namespace duckduckgoose::cli {
namespace {

const std::vector<Command> everyday_table{
    {.name = "",
     .summary = "Leader election and automatic failover. Run without a command to start a node",
     .details = "DuckDuckGoose provides leader election and automatic failover. The nodes of a "
                "cluster elect exactly one goose (the leader); every other node is a duck. If the "
                "goose fails, a duck takes over, and the old goose rejoins as a duck.\n\n"
                "Without a command, duckduckgoose starts a node. A new node without --join creates "
                "its own cluster, which is reachable only from the local machine. A node that "
                "already has data stays in its existing cluster and ignores --join. On SIGTERM or "
                "SIGINT, the node hands over if it is the goose, and then exits.\n\n"
                "Run `duckduckgoose help COMMAND` for details of a command.",
     .options = config::settings_in_scopes({Scope::node, Scope::node_or_runner, Scope::workload}),
     .examples = {{"duckduckgoose --port 4001", "Create a cluster, with this node as the goose"},
                  {"DUCK_PORT=4002 DUCK_JOIN=localhost:4001 duckduckgoose",
                   "Join that cluster with a second node"},
                  {"curl localhost:4002/status", "Query either node"},
                  {"duckduckgoose demo", "Watch a demo cluster in this terminal"}},
     .run = run_node},
    {.name = "status",
     .group = "Status",
     .arguments = {optional_node},
     .summary = "Show which node is the goose, since when and why",
     .details =
         "Show the cluster as one node sees it. That node is marked with `*`. NODE is the "
         "node to contact, and is equivalent to --node. The exit code is 75 if the node sees "
         "no goose. With --quiet, it is 0 if the node is the goose (the leader) and 1 if it "
         "is a duck.\n\n"
         "A table shows where each service is and whether it is running. With --name, only "
         "that service is shown, and the exit code is 75 if no machine has it. With --name "
         "and --quiet, the exit code is 0 if the contacted node's machine has the service and "
         "1 if another machine has it.\n\n"
         "With --elector, query the external store of `run --elector` instead of a node. If "
         "DUCK_LIBRARY_SOCKET is set, the state of that sidecar is shown too.\n\n"
         "With --all, query all nodes in parallel, waiting up to 3 seconds (or --timeout). "
         "The output shows the goose, then any problems and how to fix them, most serious "
         "first, and then the nodes. The exit code is one of the following:\n\n"
         "  0   No problems were found\n"
         "  1   There is a goose, but a problem was found\n"
         "  69  No node responded\n"
         "  75  There is no goose",
     .options = concat_options({std::array{Opt::all, Opt::name, Opt::elector}, client_options}),
     .examples = {{"duckduckgoose status", "Show the cluster as the local node sees it"},
                  {"duckduckgoose status --all", "Check all nodes for problems"},
                  {"duckduckgoose status b", "Query the node on host b"},
                  {"duckduckgoose status --node localhost:4002 --json",
                   "Query the node on port 4002, and print JSON"},
                  {"duckduckgoose status --name mail",
                   "Show the active machine and the spares of the service mail"},
                  {"duckduckgoose status --elector kubernetes:mail", "Show which pod runs mail"},
                  {"duckduckgoose status --quiet && echo 'This is the goose.'",
                   "Test for the goose (to run a job, `duckduckgoose only` is safer)"}},
     .timeout = query_timeout,
     .run = run_status},
    {.name = "wait",
     .group = "Status",
     .arguments = {optional_node},
     .summary = "Wait until there is a goose",
     .details =
         "Wait until the contacted node sees a goose (a leader). A voter that has just "
         "restarted must also be able to vote again, which takes up to one election timeout. "
         "With --goose, wait until the node itself is the goose. If the node is not "
         "responding yet, the command keeps retrying. NODE is the node to contact, and is "
         "equivalent to --node.\n\n"
         "With --name, wait until any machine has that service. With --name and --goose, wait "
         "until the contacted node's machine has it. Add --running to also wait until the service "
         "has started and passed its health check.\n\n"
         "The exit code is 75 if the wait timed out, 69 if the node never responded, and 1 if "
         "the node has been removed from the cluster.",
     .options = concat_options(
         {std::array{Opt::goose, Opt::any, Opt::name, Opt::running}, client_options}),
     .examples = {{"duckduckgoose wait --timeout 10s", "Wait up to 10 seconds for a goose"},
                  {"duckduckgoose wait --goose --node localhost:4002",
                   "Wait until the node on port 4002 is the goose"},
                  {"duckduckgoose wait --name mail", "Wait until a machine has the service mail"},
                  {"duckduckgoose wait --name mail --running",
                   "Wait until mail is up and healthy"}},
     .timeout = wait_timeout,
     .run = run_wait},
    {.name = "members",
     .group = "Status",
     .arguments = {optional_node},
     .summary = "List all nodes, including non-voters",
     .details = "List all nodes in the cluster. NODE is the node to contact, and is equivalent to "
                "--node. A non-voting node knows only the voters, so in that case the command "
                "queries the goose (the leader) instead. With --json, it prints one line per 500 "
                "nodes.",
     .options = concat_options({client_options}),
     .examples = {{"duckduckgoose members", "List the nodes of the local node's cluster"}},
     .timeout = query_timeout,
     .run = run_members},
    {.name = "history",
     .group = "Status",
     .arguments = {optional_node},
     .summary = "Show which nodes were the goose, for how long and why",
     .details =
         "Show the most recent tenures, newest first. A tenure is a period in which one node "
         "is the goose (the leader), and each node keeps the last 100 that it has seen. The "
         "command queries all nodes and lists any that do not respond. If the local node does "
         "not respond, it gets the list of nodes from another node.\n\n"
         "GAP is the time without a goose before a tenure. Estimates are marked \"about\", "
         "\"up to\" or \"before\". Reasons given with `handover --because` are shown only to "
         "users who can read the shared secret. With --json, the output is a single line in "
         "the format of GET /history, with times in UTC.\n\n"
         "With --name, show which machines have had that service and why it moved.",
     .options = {Opt::limit, Opt::since, Opt::name, Opt::node, Opt::secret_file, Opt::insecure,
                 Opt::timeout, Opt::json},
     .examples = {{"duckduckgoose history --since 24h",
                   "Find out which node was the goose last night"},
                  {"duckduckgoose history --name mail", "Show where the service mail has run"}},
     .timeout = query_timeout,
     .run = run_history},
    {.name = "run",
     .group = "Workload",
     .takes_program = true,
     .summary = "Run CMD on one machine at a time, with failover",
     .details =
         "Start a node, as `duckduckgoose` does without a command, and run CMD while that "
         "node is the goose (the leader). CMD and every process that it started are "
         "terminated before another node becomes the goose.\n\n"
         "CMD runs with an empty standard input and with DUCK_TOKEN, DUCK_TERM, DUCK_ID, "
         "DUCK_CLUSTER, DUCK_CAUSE and DUCK_RUN_ID in its environment. The signals HUP, QUIT, "
         "USR1, USR2 and WINCH are forwarded to it. See docs/services.md.\n\n"
         "With --name, run a service instead of starting a node. The command uses the local "
         "node (see --port) and waits until the service is assigned to this machine. A "
         "cluster can have many services, each active on one machine at a time. If you omit "
         "CMD, /etc/duckduckgoose/names.d/NAME defines what to run. If there is no such file, "
         "a runner with --health, --probe-port or --library-socket runs nothing, and acts as a "
         "sidecar.\n\n"
         "With --elector, no node is needed: a lease record in an external store determines "
         "which machine runs CMD. Two machines are enough.",
     .options = concat_options(
         {std::array{Opt::name},
          config::settings_in_scopes(
              {Scope::node, Scope::node_or_runner, Scope::workload, Scope::run, Scope::service})}),
     .examples = {{"duckduckgoose run --port 4001 -- worker --queue mail",
                   "Run one worker for the whole cluster"},
                  {"duckduckgoose run --once --port 4002 --join localhost:4001 \\\n"
                   "  -- ./migrate",
                   "Run a migration once, then exit"},
                  {"duckduckgoose run --on-exit stop -- sh -c 'prepare && exec worker'",
                   "Use shell syntax (CMD does not run in a shell unless you start one)"},
                  {"duckduckgoose run --name mail -- mailer --queue mail",
                   "Run a service on one of the machines that already have a node"},
                  {"duckduckgoose run --elector kubernetes:mail -- mailer",
                   "Run on one of the pods that share a Kubernetes Lease"}},
     .run = run_node},
    {.name = "only",
     .group = "Workload",
     .takes_program = true,
     .summary = "Run CMD on only one machine (for cron)",
     .details =
         "With --job and --every, run a scheduled job once per period. Put the same line into "
         "root's crontab on any number of machines. One of them runs CMD and exits with its exit "
         "code. The others wait silently, start CMD again if it is interrupted, and exit with 0, "
         "or with the code given by -E. The exit code is 75 if the run was skipped or could not "
         "be confirmed. With --name, the job runs on the machine where that service is running. "
         "See docs/jobs.md. The rest of this text applies without --job.\n\n"
         "If the local node is the goose (the leader), run CMD and exit with its exit code. "
         "No other node becomes the goose until CMD has exited. If the local node is a duck, "
         "do nothing and exit with 0, or with the code given by -E.\n\n"
         "CMD can run for as long as its node remains the goose. If the node hands over or "
         "stops, it waits for CMD for at most one election timeout (1s by default). CMD then "
         "gets SIGTERM, soon followed by SIGKILL, and the exit code is 75. The exit code is "
         "also 75 if CMD did not run because the node has no contact with a goose, or is the "
         "goose but is handing over.\n\n"
         "Any processes that CMD leaves in the background are killed. Two runs on the goose "
         "can overlap unless CMD starts with `flock -n FILE`. In a crontab, the shell applies "
         "any > or && after CMD even on a duck, so put them inside `sh -c '...'`.\n\n"
         "With --name, run CMD only if this machine has that service. No other machine gets "
         "the service until CMD has exited, and CMD also gets DUCK_NAME in its environment. "
         "This requires `duckduckgoose run --name` to be running for the service on some of "
         "the machines.",
     .options = {Opt::job, Opt::every, Opt::now, Opt::exit_code, Opt::name, Opt::node,
                 Opt::secret_file, Opt::insecure, Opt::contain},
     .examples = {{"duckduckgoose only --job backup --every 1d -- /usr/local/bin/backup",
                   "Run a daily job on one machine (add this to every crontab)"},
                  {"duckduckgoose only --job dump --every 1d --name db -- /usr/local/bin/dump",
                   "Run a daily job on the machine where the service db is running"},
                  {"duckduckgoose only -- flock -n /run/lock/dump \\\n"
                   "  sh -c 'dump >FILE && ping-monitor'",
                   "Prevent overlapping runs, and do nothing at all on a duck"},
                  {"duckduckgoose only -E 75 --node localhost:4002 -- sh -c 'date >>log'",
                   "Exit with 75 if the node on port 4002 is a duck"},
                  {"duckduckgoose only --name report -- /usr/local/bin/nightly-report",
                   "Run a command on the machine that has the service report"}},
     .run = run_only},
    {.name = "handover",
     .group = "Maintenance",
     .arguments = {optional_node},
     .summary = "Make another node the goose, or move a service",
     .details =
         "Make NODE the goose (the leader). This is equivalent to --to NODE. If you do not "
         "specify a node, the goose chooses its successor. NODE is a host, an address, a node "
         "ID or an ID prefix of at least 4 digits.\n\n"
         "With --name, move that service to another machine; the goose does not change. The "
         "service is stopped first, and can move only to a spare (a machine that is waiting "
         "for it). If the service was running, the command then waits until it has run there for "
         "1 s. It exits with code 1 if the service fails, and with 75 if it is still starting "
         "after 2 min.\n\n"
         "With --elector, send the request to the external store of `run --elector` instead "
         "of a node. NODE is then the name of a machine, as shown by `status --elector`.",
     .options =
         concat_options({std::array{Opt::to, Opt::because, Opt::name, Opt::no_verify, Opt::elector},
                         client_options}),
     .examples = {{"duckduckgoose handover", "Let the goose choose its successor"},
                  {"duckduckgoose handover --to localhost:4003 --because upgrade",
                   "Hand over to a specific node, and record the reason"},
                  {"duckduckgoose handover --name mail b", "Move the service mail to machine b"},
                  {"duckduckgoose handover --elector kubernetes:mail", "Move mail to another pod"}},
     .timeout = change_timeout,
     .run = run_handover},
    {.name = "cordon",
     .group = "Maintenance",
     .arguments = {optional_node},
     .summary = "Drain a node for maintenance",
     .details =
         "Keep a node from being the goose (the leader), for example while you patch its "
         "machine. If the node is the goose, it hands over. It keeps its vote, but does not "
         "become the goose again until you run `duckduckgoose uncordon`, even after a "
         "restart. `duckduckgoose status` lists the cordoned nodes.\n\n"
         "NODE is a host, an address, a node ID or an ID prefix of at least 4 digits. The "
         "default is the contacted node.\n\n"
         "The node's machine also hands over its services and gets no new ones. The command "
         "returns once they have run elsewhere for 1 s, so you can run `duckduckgoose cordon && "
         "reboot`. A service that is set up on no other machine stays, and the command reports "
         "this. It does not check that the cluster keeps its quorum without this machine, so run "
         "`duckduckgoose status --all` first.\n\n"
         "The exit code is 1 if a service fails on its new machine, or if it cannot move, for "
         "example because its spare is not ready or a member is unreachable. The node then stays "
         "cordoned. The exit code is 75 if a service has not stopped or started in time. By "
         "default, the stop gets 15 s and the start 2 min, each plus any "
         "takeover delay. An explicit --timeout limits the whole command.",
     .options = concat_options({std::array{Opt::no_verify}, client_options}),
     .examples = {{"duckduckgoose cordon", "Cordon the local node"},
                  {"duckduckgoose cordon b", "Cordon the node on host b, from any machine"}},
     .timeout = change_timeout,
     .run = run_cordon},
    {.name = "uncordon",
     .group = "Maintenance",
     .arguments = {optional_node},
     .summary = "Let a cordoned node be the goose and run services again",
     .details = "Undo `duckduckgoose cordon`, so that the node can become the goose (the leader) "
                "again. The current goose does not change; to replace it, run `duckduckgoose "
                "handover NODE`.",
     .options = concat_options({client_options}),
     .examples = {{"duckduckgoose uncordon b", "Uncordon the node on host b"}},
     .timeout = change_timeout,
     .run = run_cordon},
    {.name = "disable",
     .group = "Maintenance",
     .arguments = {{.name = "NAME"}},
     .summary = "Stop a service on all machines until it is enabled",
     .details =
         "Stop the service NAME without starting it elsewhere, and keep it stopped until you run "
         "`duckduckgoose enable NAME`, even if machines restart in between. You can run this "
         "command on any machine in the cluster.\n\n"
         "The exit code is 0 once a quorum has saved the decision and the service has stopped. "
         "It is 1 if the request was refused or the stop failed, and 75 if the wait timed out. "
         "If the stop fails, the service remains disabled.",
     .options = concat_options({std::array{Opt::because}, client_options}),
     .examples = {{"duckduckgoose disable db --because migration",
                   "Stop the service db, and record the reason"}},
     .timeout = change_timeout,
     .run = run_disable},
    {.name = "enable",
     .group = "Maintenance",
     .arguments = {{.name = "NAME"}},
     .summary = "Let a disabled service start again",
     .details = "Undo `duckduckgoose disable`. The command returns once a quorum has saved the "
                "decision. To wait for the service to start, run `duckduckgoose wait --name NAME "
                "--running`.",
     .options = concat_options({client_options}),
     .examples = {{"duckduckgoose enable db", "Start the service db again"}},
     .timeout = change_timeout,
     .run = run_enable},
    {.name = "spread",
     .group = "Maintenance",
     .summary = "Rebalance services evenly across machines",
     .details =
         "Move services, one at a time, from machines that have many to machines that have "
         "few, until the counts differ by at most one. Each move is reported. A service stops "
         "on one machine before it starts on the next, so run this command when a brief "
         "outage is acceptable.\n\n"
         "Services never fail back automatically: a machine that rejoins gets none, and the "
         "machine that was set up first has all of them. A service is not moved between "
         "machines that have different values of `run --priority`.\n\n"
         "--timeout applies to each move. The command stops at the first failure. The exit code is "
         "then 1 if a service has failed on its new machine, and 75 if it has not moved or started "
         "in time.",
     .options = {Opt::node, Opt::secret_file, Opt::insecure, Opt::timeout, Opt::quiet},
     .examples = {{"duckduckgoose spread", "Rebalance all services"}},
     .timeout = wait_timeout,
     .run = run_spread},
};

}  // namespace

std::span<const Command> everyday_commands() { return everyday_table; }

}  // namespace duckduckgoose::cli
