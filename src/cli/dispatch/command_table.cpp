#include "cli/dispatch/dispatch.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <initializer_list>

#include "cli/commands/commands.hpp"

namespace duckduckgoose::cli {
namespace {

using namespace std::chrono_literals;

/// A node answers questions at once. A change may take 5 s; after that the goose answers that it is
/// not in force yet.
constexpr Duration query_timeout = 5s;
constexpr Duration change_timeout = 15s;
constexpr Duration wait_timeout = 30s;

constexpr std::array name_option{Opt::name};
/// The options that most commands have that ask a node.
constexpr std::array client_options{Opt::node,    Opt::secret_file, Opt::insecure,
                                    Opt::timeout, Opt::json,        Opt::quiet};

std::vector<Opt> options_in(std::initializer_list<std::span<const Opt>> groups) {
  std::vector<Opt> all;
  for (const auto& group : groups) all.insert(all.end(), group.begin(), group.end());
  return all;
}

/// The argument that read-only commands take in place of --node.
constexpr Argument asked_node{.name = "NODE", .is_optional = true};

const std::vector<Command> command_table{
    {.name = "",
     .summary = "be a node",
     .details =
         "Runs a node. The nodes of a cluster agree on exactly one goose. If the goose dies, a\n"
         "duck becomes the goose; if the old goose comes back, it is a duck.\n\n"
         "A new node without --join founds a cluster of its own, which only this machine can\n"
         "reach. A node that has data goes on in its cluster and ignores --join. On SIGTERM or\n"
         "SIGINT the node hands over, if it is the goose, and ends.",
     .options = options_in({node_options(), work_options()}),
     .examples = {{"duckduckgoose --port 4001", "founds a cluster, and is the goose"},
                  {"DUCK_PORT=4002 DUCK_JOIN=localhost:4001 duckduckgoose", "joins it"},
                  {"curl localhost:4002/status", "asks either of them"},
                  {"duckduckgoose demo", "shows a cluster in this terminal"}},
     .run = run_node},
    {.name = "run",
     .takes_program = true,
     .summary = "be a node, and run CMD while goose",
     .details =
         "Runs a node like `duckduckgoose` without a command, and runs CMD while this node is\n"
         "the goose. CMD and all processes that it has started are dead before another node\n"
         "becomes the goose. CMD gets DUCK_TOKEN, DUCK_TERM, DUCK_ID, DUCK_CLUSTER, DUCK_CAUSE\n"
         "and DUCK_RUN_ID in its environment, and an empty standard input. The signals HUP,\n"
         "QUIT, USR1, USR2 and WINCH are passed on to it. See docs/services.md.\n\n"
         "With --name this is no node. It uses the node that runs on this machine (--port), and\n"
         "waits until the machine has that service. A cluster can have many, each on one\n"
         "machine at a time. Without CMD it runs what /etc/duckduckgoose/names.d/NAME says.\n\n"
         "With --elector no node is needed: a record in a store that you have already says which\n"
         "machine runs CMD. Two machines are enough.",
     .options = options_in(
         {node_options(), work_options(), run_options(), name_option, service_options()}),
     .examples = {{"duckduckgoose run --port 4001 -- worker --queue mail", "one worker for all"},
                  {"duckduckgoose run --once --port 4002 --join localhost:4001 -- ./migrate",
                   "once"},
                  {"duckduckgoose run --on-exit stop -- sh -c 'prepare && exec worker'",
                   "a shell only where you ask for one"},
                  {"duckduckgoose run --name mail -- mailer --queue mail",
                   "on one of the machines whose node runs already"},
                  {"duckduckgoose run --elector kubernetes:mail -- mailer",
                   "on one of the pods that share this Lease"}},
     .run = run_node},
    {.name = "only",
     .takes_program = true,
     .summary = "run CMD if the node of this machine is the goose; for cron",
     .details =
         "Asks the node that runs on this machine. If it is a duck, this does nothing and\n"
         "exits with 0, or with the code of -E. If it is the goose, this runs CMD and exits\n"
         "with its exit code. Another node becomes the goose only after CMD has ended.\n\n"
         "CMD may take as long as it needs while its node stays the goose. A handover or a stop\n"
         "waits for CMD for one promise at most (1 s by default). Then CMD gets SIGTERM and soon\n"
         "after SIGKILL, and the exit code is 75. The exit code is also 75 if CMD was not run,\n"
         "because the node has no contact with a goose, or is the goose and hands over.\n\n"
         "Processes that CMD leaves in the background are killed. Two runs on the goose may\n"
         "overlap, unless CMD begins with `flock -n FILE`. The shell of a crontab also acts on\n"
         "> and && behind CMD on a duck, so put them inside of `sh -c '...'`.\n\n"
         "With --name this runs CMD if this machine has that service, and no other machine gets\n"
         "it before CMD has ended. `duckduckgoose run --name` must wait for the service on some\n"
         "machines. CMD also gets DUCK_NAME.",
     .options = {Opt::exit_code, Opt::name, Opt::node, Opt::secret_file, Opt::insecure,
                 Opt::contain},
     .examples =
         {{"duckduckgoose only -- /usr/local/bin/nightly-report", "in the crontab of every node"},
          {"duckduckgoose only -- flock -n /run/lock/dump sh -c 'dump >FILE && ping-monitor'",
           "one run at a time, and nothing on a duck"},
          {"duckduckgoose only -E 75 --node localhost:4002 -- sh -c 'date >>log'", ""},
          {"duckduckgoose only --name report -- /usr/local/bin/nightly-report",
           "on the machine that has the service report"}},
     .run = run_only},
    {.name = "status",
     .arguments = {asked_node},
     .summary = "show which node is the goose, since when and why",
     .details =
         "Prints the cluster as the asked node sees it. `*` marks that node. NODE is the same\n"
         "as --node. The exit code is 75 if the node knows no goose. With --quiet it is 0 if\n"
         "the node is the goose, and 1 if it is a duck.\n\n"
         "A table says where each service of the cluster is, and whether it runs. With --name\n"
         "this prints one. The exit code is 75 if no machine has it, and with --quiet 0 if\n"
         "the machine of the asked node has it, and 1 if another one has.\n\n"
         "With --all this asks all nodes at the same time, for 3 s or --timeout. It prints who\n"
         "is the goose, then what is wrong and what to type, the worst first, and then the\n"
         "nodes. The exit code is 0 if nothing is wrong, 1 if there is a goose and something is\n"
         "wrong, 75 if there is no goose, and 69 if no node answers.\n\n"
         "With --elector this asks the store of `run --elector`, and no node.",
     .options = options_in({std::array{Opt::all, Opt::name, Opt::elector}, client_options}),
     .examples = {{"duckduckgoose status", ""},
                  {"duckduckgoose status --all", "what is wrong, and what to type?"},
                  {"duckduckgoose status b", "asks the node on the host b"},
                  {"duckduckgoose status --node localhost:4002 --json", ""},
                  {"duckduckgoose status --name mail", "where is mail, and which machines wait?"},
                  {"duckduckgoose status --elector kubernetes:mail", "which pod has mail?"},
                  {"duckduckgoose status --quiet && echo 'This is the goose.'",
                   "a job for the goose is safer with `duckduckgoose only`"}},
     .timeout = query_timeout,
     .run = run_status},
    {.name = "wait",
     .arguments = {asked_node},
     .summary = "wait until there is a goose",
     .details =
         "Returns as soon as the asked node knows a goose. A voter that has just restarted must\n"
         "also be free to vote again, which takes up to one promise. With --goose: as soon as\n"
         "the node is the goose itself. If the node does not answer yet, this asks again. Exit\n"
         "code 75: not in time; 69: the node never answered; 1: it was removed.\n\n"
         "With --name: as soon as a machine has that service. With --goose also: as soon as\n"
         "the machine of the asked node has it.",
     .options = options_in({std::array{Opt::goose, Opt::any, Opt::name}, client_options}),
     .examples = {{"duckduckgoose wait --timeout 10s", ""},
                  {"duckduckgoose wait --goose --node localhost:4002", ""},
                  {"duckduckgoose wait --name mail", ""}},
     .timeout = wait_timeout,
     .run = run_wait},
    {.name = "members",
     .arguments = {asked_node},
     .summary = "list all nodes, also those that do not vote",
     .details =
         "Prints all nodes of the cluster. A node without a vote knows only the voters, so this\n"
         "asks the goose instead of it. --json prints one line for each 500 nodes.",
     .options = options_in({client_options}),
     .examples = {{"duckduckgoose members", ""}},
     .timeout = query_timeout,
     .run = run_members},
    {.name = "history",
     .arguments = {asked_node},
     .summary = "show who was the goose, for how long and why",
     .details =
         "Prints the last tenures, the newest first. Each node keeps the last 100 that it saw.\n"
         "This asks all nodes, and names those that do not answer. If the node of this machine\n"
         "does not answer, another one lists the nodes. GAP is how long there was no goose\n"
         "before. \"about\", \"up to\" and \"before\" mark guesses. The reasons of\n"
         "`handover --because` are only shown to users who can read the secret. --json prints\n"
         "one line like GET /history, with times in UTC.\n\n"
         "With --name this prints which machines have had that service, and why it moved.",
     .options = {Opt::limit, Opt::since, Opt::name, Opt::node, Opt::secret_file, Opt::insecure,
                 Opt::timeout, Opt::json},
     .examples = {{"duckduckgoose history --since 24h", "who was the goose last night at three?"},
                  {"duckduckgoose history --name mail", "on which machines was mail?"}},
     .timeout = query_timeout,
     .run = run_history},
    {.name = "handover",
     .arguments = {{.name = "NODE", .is_optional = true}},
     .summary = "make another node the goose",
     .details =
         "Makes NODE the goose, which is the same as --to NODE. Without it the goose chooses\n"
         "the next one. NODE is a host, an address, an id, or at least its first 4 digits.\n\n"
         "With --name another machine gets that service, and the goose stays. Its command\n"
         "ends first. A machine gets the service only if it waits for it.\n\n"
         "With --elector this asks the store of `run --elector`, and no node. NODE is a machine\n"
         "then, as `status --elector` names it.",
     .options =
         options_in({std::array{Opt::to, Opt::because, Opt::name, Opt::elector}, client_options}),
     .examples = {{"duckduckgoose handover", ""},
                  {"duckduckgoose handover --to localhost:4003 --because upgrade", ""},
                  {"duckduckgoose handover --name mail b", "mail moves to the machine b"},
                  {"duckduckgoose handover --elector kubernetes:mail", ""}},
     .timeout = change_timeout,
     .run = run_handover},
    {.name = "spread",
     .summary = "spread the services evenly over the machines",
     .details =
         "Moves services from machines with many to those with few, one after the other, until\n"
         "the numbers differ by one at most. It says what it moves. The command of each ends\n"
         "on one machine before it starts on the next, so do this when a short pause does no\n"
         "harm. Services never move back: a machine that comes back gets none, and the\n"
         "machine that was set up first has all of them. One stays on a machine with another\n"
         "`run --priority` than the next one. --timeout counts for each move. Exit code 75: a\n"
         "service has not moved in time.",
     .options = {Opt::node, Opt::secret_file, Opt::insecure, Opt::timeout, Opt::quiet},
     .examples = {{"duckduckgoose spread", ""}},
     .timeout = wait_timeout,
     .run = run_spread},
    {.name = "cordon",
     .arguments = {{.name = "NODE", .is_optional = true}},
     .summary = "keep a node from being the goose until you uncordon it",
     .details =
         "For the day on which you patch a machine. If the node is the goose, it hands over. It\n"
         "keeps its vote, and is not the goose again before `duckduckgoose uncordon`, also after\n"
         "a restart. Without NODE this is the asked node. NODE is a host, an address, an id, or\n"
         "at least its first 4 digits. `duckduckgoose status` names the cordoned nodes.\n\n"
         "Its machine also gives up its services, and gets none. This returns once they moved,\n"
         "so you can type `duckduckgoose cordon && reboot`. A service for which no other machine\n"
         "waits stays, and this says so. Exit code 75: a command has not ended within --timeout.",
     .options = options_in({client_options}),
     .examples = {{"duckduckgoose cordon", "the node of this machine"},
                  {"duckduckgoose cordon b", "the node on the host b, asked from any machine"}},
     .timeout = change_timeout,
     .run = run_cordon},
    {.name = "uncordon",
     .arguments = {{.name = "NODE", .is_optional = true}},
     .summary = "let a cordoned node be the goose again",
     .details =
         "Ends a cordon. The present goose stays; `duckduckgoose handover NODE` replaces it.",
     .options = options_in({client_options}),
     .examples = {{"duckduckgoose uncordon b", ""}},
     .timeout = change_timeout,
     .run = run_cordon},
    {.name = "remove",
     .arguments = {{"NODE"}},
     .summary = "take a node out of the cluster for ever",
     .details =
         "Removes a node from its cluster. You can ask any node, and remove any node. If it is\n"
         "the goose, it hands over first. A removed node never votes again. To come back as a\n"
         "new node it needs `duckduckgoose reset`.\n\n"
         "NODE is a host, an address, an id, or at least its first 4 digits. If the remaining\n"
         "voters would survive no failure, this asks you to type the name of the cluster;\n"
         "scripts use --confirm. Exit code 2: not confirmed, so the node was not removed.",
     .options = options_in({std::array{Opt::confirm}, client_options}),
     .examples = {{"duckduckgoose remove localhost:4003", ""},
                  {"duckduckgoose remove 9f3c --node localhost:4002 --confirm default",
                   "without a question"}},
     .timeout = change_timeout,
     .run = run_remove},
    {.name = "leave",
     .summary = "remove the asked node from its cluster",
     .details =
         "Like `remove` for the node that you ask. That node still runs and answers; stop it\n"
         "afterwards.",
     .options = options_in({std::array{Opt::confirm}, client_options}),
     .examples = {{"duckduckgoose leave --node localhost:4003", ""}},
     .timeout = change_timeout,
     .run = run_remove},
    {.name = "set",
     .arguments = {{"SETTING", "promise voters replace-after shrink-after"}, {"VALUE"}},
     .summary = "change a setting of the cluster while it runs",
     .details =
         "You can ask any node. All nodes of the cluster keep the setting in their records.\n"
         "  promise        how long the cluster waits for a silent goose: 50ms to 60s\n"
         "  voters         how many nodes vote at most: an odd number, 1 to 63\n"
         "  replace-after  when a silent voter is replaced by another node: 1s to 720h\n"
         "  shrink-after   when it is dropped, if there is no other node: 1s to 720h",
     .options = options_in({client_options}),
     .examples = {{"duckduckgoose set promise 500ms", ""},
                  {"duckduckgoose set voters 3 --node localhost:4002", ""}},
     .timeout = change_timeout,
     .run = run_set},
    {.name = "try-elector",
     .arguments = {{"SCRIPT"}},
     .summary = "find out if a script can be used for `run --elector`",
     .details =
         "SCRIPT is script:FILE. Two machines race for the record `try`. The exit code is 0 if\n"
         "the script can be used, 1 if not, and 69 if it does not answer.",
     .examples = {{"duckduckgoose try-elector script:/etc/duckduckgoose/etcd.sh", ""}},
     .run = run_try_elector},
    {.name = "secret",
     .arguments = {{.name = "FILE", .is_optional = true}},
     .summary = "make the secret that lets nodes on several machines trust each other",
     .details =
         "Writes a new secret to FILE, which must not exist yet. Copy this file to all\n"
         "machines of the cluster, like an SSH key.\n\n"
         "With --for instead of FILE this prints a certificate for another program, such as\n"
         "curl: the certificate, its key, and the authorities to trust, all in PEM. An\n"
         "operator may change the cluster; a node may also vote in it. Certificates never\n"
         "expire. To make one invalid, replace the secret (see docs/security.md).",
     .options = {Opt::role, Opt::secret_file},
     .examples = {{"duckduckgoose secret /etc/duckduckgoose/secret", "once for a cluster"},
                  {"(umask 077; duckduckgoose secret --for operator >operator.pem)", ""},
                  {"curl --cert operator.pem --cacert operator.pem --json '{}' "
                   "https://n1:4001/handover",
                   "uses it"}},
     .run = run_secret},
    {.name = "init",
     .summary = "found a cluster of one in the data directory",
     .details =
         "Writes the record of a new cluster into the data directory. The node that you start\n"
         "there next is the only voter of that cluster. Do this once, on the first node only,\n"
         "and only if other machines can reach that node. A node that only its own machine can\n"
         "reach founds its cluster without this command.",
     .options = {Opt::port, Opt::listen, Opt::cluster, Opt::advertise, Opt::data, Opt::promise,
                 Opt::witness, Opt::secret_file, Opt::insecure},
     .examples = {{"duckduckgoose init --port 4001", ""},
                  {"duckduckgoose init --cluster mail --listen :: --advertise a.example:4001",
                   "then start the node with the same options, and the others with --join"}},
     .run = run_init},
    {.name = "reset",
     .summary = "start over as a new node in the data directory",
     .details =
         "Renames the record in the data directory, also a damaged one, and prints its new\n"
         "name. The next node that you start there is a new node. The old node must not run\n"
         "(exit code 73). The cluster still counts the old node as a voter until it replaces\n"
         "or removes it.\n\n"
         "Without --data and --port this is the node of the service, if you may change it.",
     .options = {Opt::port, Opt::data},
     .examples = {{"duckduckgoose reset --port 4001", ""},
                  {"duckduckgoose reset --data /var/lib/duckduckgoose", ""}},
     .run = run_reset},
    {.name = "recover",
     .summary = "go on alone when the majority of the voters is lost for ever",
     .details =
         "Makes a new cluster with the same name, whose only voter is the node of this data\n"
         "directory. Its tokens are higher than all tokens of the old cluster. This is the\n"
         "only way to go on when the majority of the voters is lost.\n\n"
         "Without --data and --port this is the node of the service, if you may change it.\n\n"
         "The node must not run (exit code 73). This command asks the other voters first. It\n"
         "refuses (78) if enough of them answer, or if one of them knows a goose. Then you\n"
         "have to type the name of the cluster. All this takes 10 s, so that the services\n"
         "on other machines have ended. Other nodes of the old cluster join the new one by\n"
         "themselves, or need `duckduckgoose reset`.",
     .options = {Opt::port, Opt::data, Opt::confirm},
     .examples = {{"duckduckgoose recover --port 4001", ""},
                  {"duckduckgoose recover --data /var/lib/duckduckgoose --confirm default",
                   "without a question"}},
     .run = run_recover},
    {.name = "record",
     .summary = "print the durable record",
     .details = "Checks and prints the record on the disk: the node's id, term, vote and\n"
                "configuration. The node may run meanwhile. --json prints one line of JSON with\n"
                "durations in microseconds.\n\n"
                "Without --data and --port this is the node of the service, if you may change it.",
     .options = {Opt::port, Opt::data, Opt::json},
     .examples = {{"duckduckgoose record --port 4001", ""}},
     .run = run_record},
    {.name = "store",
     .arguments = {{"STORE"},
                   {"CALL", "read swap watch"},
                   {.name = "OLD", .is_optional = true},
                   {.name = "NEW", .is_optional = true}},
     .summary = "read or replace the record of `run --elector` in a Lease of Kubernetes",
     .details =
         "STORE is kubernetes:NAME or kubernetes:NAMESPACE/NAME. This works in a pod that may "
         "get,\n"
         "watch and patch that Lease. It does the same as a script of your own for another store:\n"
         "  read   prints the record\n"
         "  swap   replaces it by NEW, but only if it is still OLD, as `read` has printed it. "
         "The\n"
         "         exit code does not say if it was: read again\n"
         "  watch  prints a line whenever the record may have changed",
     .examples = {{"duckduckgoose store kubernetes:mail read", "who has mail?"}},
     .run = run_store},
    {.name = "copy-to",
     .arguments = {{"DIR"}},
     .summary = "copy this program into a folder; for an init container",
     .details = "Writes DIR/duckduckgoose. So the image of your application needs no change.",
     .examples = {{"duckduckgoose copy-to /program", "into a volume of the pod"}},
     .run = run_copy_to},
    {.name = "demo",
     .summary = "show a cluster in this terminal",
     .details =
         "Starts several nodes in a temporary folder and on free ports of this machine, and\n"
         "shows which node is the goose, why, and which nodes hear each other. With keys you\n"
         "kill, stop, cut off and bring back a node. Without a terminal this prints a line for\n"
         "each event, and reads the same keys from its input. It removes everything at the\n"
         "end.",
     .options = {Opt::nodes, Opt::show_once},
     .examples = {{"duckduckgoose demo", ""},
                  {"duckduckgoose demo -n 5", ""},
                  {"duckduckgoose demo --once",
                   "kills the goose, and says how long there was none"}},
     .run = run_demo},
    {.name = "version",
     .summary = "print the versions of program, protocol and record",
     .details =
         "Prints the version of the program, of the protocol that it speaks, and of the record\n"
         "that it writes.",
     .examples = {{"duckduckgoose version", ""}},
     .run = run_version},
    {.name = "completion",
     .arguments = {{"SHELL", "bash zsh fish"}},
     .summary = "print a script that completes these words in bash, zsh or fish",
     .details = "Prints the script for the SHELL bash, zsh or fish.",
     .examples = {{"source <(duckduckgoose completion bash)", "in ~/.bashrc"},
                  {"source <(duckduckgoose completion zsh)", "in ~/.zshrc, after compinit"},
                  {"duckduckgoose completion fish | source", "in config.fish"}},
     .run = run_completion},
};

}  // namespace

std::span<const Command> all_commands() { return command_table; }

const Command* find_command(std::string_view name) {
  const auto found = std::ranges::find(command_table, name, &Command::name);
  return found == command_table.end() ? nullptr : &*found;
}

std::vector<Opt> options_of(const Command& command) {
  std::vector<Opt> options = command.options;
  options.push_back(Opt::help);
  return options;
}

std::string words_of(const Command& command) {
  return command.name.empty() ? "duckduckgoose" : "duckduckgoose " + std::string{command.name};
}

}  // namespace duckduckgoose::cli
