#include "cli/commands/commands.hpp"
#include "cli/dispatch/command_table.hpp"

namespace duckduckgoose::cli {
namespace {

const std::vector<Command> occasional_table{
    {.name = "validate",
     .group = "Maintenance",
     .arguments = {{.name = "FILE...", .is_optional = true, .is_file_list = true}},
     .summary = "Check service files or this machine's configuration",
     .details =
         "Report the errors and warnings that a runner would report for each service FILE, without "
         "starting or changing anything. A file can be anywhere and have any name; use --name to "
         "say which service it is for, so that it can be compared with the other services.\n\n"
         "Without FILE, check /etc/default/duckduckgoose and every file in "
         "/etc/duckduckgoose/names.d, or only the file of the service given by --name.\n\n"
         "The exit code is 78 if there is an error, or a warning with --strict, and 0 otherwise.",
     .options = {Opt::name, Opt::node_file, Opt::strict},
     .examples = {{"duckduckgoose validate", "Check the whole configuration of this machine"},
                  {"duckduckgoose validate --name web /tmp/web.new",
                   "Check a file before installing it as the service web"}},
     .run = run_validate},
    {.name = "secret",
     .group = "Cluster",
     .arguments = {{.name = "FILE", .is_optional = true}},
     .summary = "Generate the shared secret or a client certificate",
     .details =
         "Write a new shared secret to FILE, which must not exist yet. Nodes on different "
         "machines use the secret to authenticate each other, so copy the file to every "
         "machine in the cluster, as you would an SSH key.\n\n"
         "With --for instead of FILE, print a certificate for another program, such as curl. "
         "The output contains the certificate, its key and the certificate authorities to "
         "trust, all in PEM format. An operator certificate allows changes to the cluster; a "
         "node certificate also allows voting. Certificates never expire. To revoke one, "
         "rotate the secret (see docs/security.md).",
     .options = {Opt::role, Opt::secret_file},
     .examples = {{"duckduckgoose secret /etc/duckduckgoose/secret",
                   "Generate the secret (once per cluster)"},
                  {"(umask 077; duckduckgoose secret --for operator >operator.pem)",
                   "Issue an operator certificate"},
                  {"curl --cert operator.pem --cacert operator.pem --json '{}' \\\n"
                   "  https://n1:4001/handover",
                   "Use that certificate with curl"}},
     .run = run_secret},
    {.name = "init",
     .group = "Cluster",
     .summary = "Bootstrap a single-node cluster in the data directory",
     .details =
         "Write the state file of a new cluster to the data directory. The next node that you "
         "start with that directory is the cluster's only voter.\n\n"
         "Run this command once, on the first node only, and only if other machines can reach "
         "that node. A node that is reachable only from its own machine creates its cluster "
         "automatically.",
     .options = {Opt::port, Opt::listen, Opt::cluster, Opt::advertise, Opt::data, Opt::promise,
                 Opt::witness, Opt::secret_file, Opt::insecure},
     .examples = {{"duckduckgoose init --port 4001",
                   "Bootstrap a cluster for the node on port 4001"},
                  {"duckduckgoose init --cluster mail --listen :: \\\n"
                   "  --advertise a.example:4001",
                   "Bootstrap a cluster that other machines can reach. Then start this\n"
                   "node with the same options, and the other nodes with --join"}},
     .run = run_init},
    {.name = "set",
     .group = "Cluster",
     .arguments = {{"SETTING", "promise voters replace-after shrink-after"}, {"VALUE"}},
     .summary = "Change a setting of the running cluster",
     .details =
         "Change a setting while the cluster is running. You can send the request to any "
         "node, and every node saves the new value in its state file. SETTING is one of the "
         "following:\n\n"
         "  promise        Election timeout: how long the cluster waits for an unresponsive "
         "goose, from 50ms to 60s\n"
         "  voters         Maximum number of voters: an odd number from 1 to 63\n"
         "  replace-after  Time after which an unreachable voter is replaced by another node, "
         "from 1s to 720h\n"
         "  shrink-after   Time after which an unreachable voter is dropped if no other node "
         "can replace it, from 1s to 720h",
     .options = concat_options({client_options}),
     .examples = {{"duckduckgoose set promise 500ms", "Shorten the election timeout"},
                  {"duckduckgoose set voters 3 --node localhost:4002",
                   "Allow at most three voters, using the node on port 4002"}},
     .timeout = change_timeout,
     .run = run_set},
    {.name = "remove",
     .group = "Cluster",
     .arguments = {{"NODE"}},
     .summary = "Remove a node from the cluster permanently",
     .details = "Remove a node from its cluster. You can remove any node, and send the request to "
                "any node. If NODE is the goose (the leader), it hands over first. A removed node "
                "never votes again; to rejoin as a new node, it needs `duckduckgoose reset`.\n\n"
                "NODE is a host, an address, a node ID or an ID prefix of at least 4 digits.\n\n"
                "If the remaining voters could not survive any failure, you are prompted for the "
                "name of the cluster. In scripts, use --confirm. The exit code is 2 if you do not "
                "confirm, in which case the node is not removed. Any reachable observer counts as "
                "a replacement for this purpose, even one that cannot vote.\n\n"
                "Removing a node does not move the services on its machine, so cordon it first.",
     .options = concat_options({std::array{Opt::confirm}, client_options}),
     .examples = {{"duckduckgoose remove localhost:4003", "Remove the node on port 4003"},
                  {"duckduckgoose remove 9f3c --node localhost:4002 --confirm default",
                   "Remove a node by ID prefix, without a prompt"}},
     .timeout = change_timeout,
     .run = run_remove},
    {.name = "leave",
     .group = "Cluster",
     .summary = "Remove the contacted node from the cluster permanently",
     .details = "Remove the contacted node from its cluster, as `duckduckgoose remove` does. The "
                "node keeps running and responding to requests, so stop it afterwards.",
     .options = concat_options({std::array{Opt::confirm}, client_options}),
     .examples = {{"duckduckgoose leave --node localhost:4003",
                   "Make the node on port 4003 leave its cluster"}},
     .timeout = change_timeout,
     .run = run_remove},
    {.name = "recover",
     .group = "Recovery",
     .summary = "Recover from permanent quorum loss",
     .details =
         "Create a new cluster with the same name, in which the node in this data directory "
         "is the only voter. Its fencing tokens are higher than all those of the old cluster. "
         "This is the only way to continue after a majority of the voters has been lost "
         "permanently.\n\n"
         "The node must be stopped; otherwise the exit code is 73. The command first contacts "
         "the other voters, and refuses with exit code 78 if enough of them respond or if any "
         "of them sees a goose (a leader). It then prompts for the name of the cluster, and "
         "waits 10 seconds so that services on other machines can stop. Meanwhile, it listens "
         "for voters behind NAT. Other nodes of the old cluster either join the new one "
         "automatically or need `duckduckgoose reset`.\n\n"
         "Without --data and --port, the command uses the node that duckduckgoose.service "
         "runs, provided you have permission to modify it.",
     .options = {Opt::port, Opt::data, Opt::confirm},
     .examples = {{"duckduckgoose recover --port 4001",
                   "Recover with the node on port 4001 as the only voter"},
                  {"duckduckgoose recover --data /var/lib/duckduckgoose --confirm default",
                   "Recover without a prompt"}},
     .run = run_recover},
    {.name = "reset",
     .group = "Recovery",
     .summary = "Reset the data directory to start over as a new node",
     .details = "Rename the state file in the data directory, even if it is corrupt, and print its "
                "new name. The next node that you start with that directory is a new node.\n\n"
                "The old node must be stopped; otherwise the exit code is 73. The cluster still "
                "counts the old node as a voter until it is replaced or removed.\n\n"
                "Without --data and --port, the command uses the node that duckduckgoose.service "
                "runs, provided you have permission to modify it.",
     .options = {Opt::port, Opt::data},
     .examples = {{"duckduckgoose reset --port 4001", "Reset the node on port 4001"},
                  {"duckduckgoose reset --data /var/lib/duckduckgoose",
                   "Reset the node in a specific data directory"}},
     .run = run_reset},
    {.name = "demo",
     .group = "General",
     .summary = "Run an interactive demo cluster in this terminal",
     .details =
         "Start several nodes on free ports of this machine, with their data in a temporary "
         "directory. The display shows which node is the goose (the leader), why, and which "
         "nodes can reach each other. Use the keyboard to kill, stop, isolate or restore a "
         "node.\n\n"
         "Without a terminal, the demo prints one line per event and reads the same keys from "
         "standard input. It removes everything when it exits.",
     .options = {Opt::nodes, Opt::show_once},
     .examples = {{"duckduckgoose demo", "Start three nodes"},
                  {"duckduckgoose demo -n 5", "Start five nodes"},
                  {"duckduckgoose demo --once",
                   "Kill the goose, and report how long the failover took"}},
     .run = run_demo},
    {.name = "help",
     .group = "General",
     .arguments = {{.name = "COMMAND", .is_optional = true}},
     .summary = "Show detailed help for a command",
     .details = "Show the same help as `duckduckgoose COMMAND --help`. Without COMMAND, list all "
                "commands, the node options and the exit codes.",
     .examples = {{"duckduckgoose help status", "Show the help for the status command"}},
     .run = run_help},
    {.name = "version",
     .group = "General",
     .summary = "Print version information",
     .details = "Print the version of the binary, the protocol versions that it supports, and the "
                "format version of the state file that it writes.",
     .examples = {{"duckduckgoose version", "Print the versions"}},
     .run = run_version},
    {.name = "completion",
     .group = "General",
     .arguments = {{"SHELL", "bash zsh fish"}},
     .summary = "Print a completion script for bash, zsh or fish",
     .details = "Print a tab completion script for SHELL, which must be bash, zsh or fish.",
     .examples = {{"source <(duckduckgoose completion bash)", "For bash, add this to ~/.bashrc"},
                  {"source <(duckduckgoose completion zsh)",
                   "For zsh, add this to ~/.zshrc, after compinit"},
                  {"duckduckgoose completion fish | source", "For fish, add this to config.fish"}},
     .run = run_completion},
    {.name = "try-elector",
     .group = "Advanced",
     .arguments = {{"SCRIPT"}},
     .summary = "Test whether a script works as an external store",
     .details =
         "Test whether a script is suitable for `run --elector`, by having two simulated "
         "machines race for the lease record `try`. SCRIPT has the form script:FILE.\n\n"
         "The exit code is 0 if the script is suitable, 1 if it is not, and 69 if it does not "
         "respond.",
     .examples = {{"duckduckgoose try-elector script:/etc/duckduckgoose/etcd.sh",
                   "Test a script for etcd"}},
     .run = run_try_elector},
    {.name = "store",
     .group = "Advanced",
     .arguments = {{"STORE"},
                   {"CALL", "read swap watch"},
                   {.name = "OLD", .is_optional = true},
                   {.name = "NEW", .is_optional = true}},
     .summary = "Read or replace a lease record in Kubernetes",
     .details =
         "Access the lease record that `run --elector` keeps in a Kubernetes Lease. The "
         "command offers the same operations as a custom script for another store, and must "
         "run in a pod that is allowed to get, watch and patch the Lease.\n\n"
         "STORE is kubernetes:NAME or kubernetes:NAMESPACE/NAME. CALL is one of the "
         "following:\n\n"
         "  read   Print the record\n"
         "  swap   Replace the record with NEW, but only if it still equals OLD, as printed "
         "by `read`. The exit code does not show whether the record was replaced, so read it "
         "again\n"
         "  watch  Print a line whenever the record might have changed",
     .examples = {{"duckduckgoose store kubernetes:mail read",
                   "Show which pod has the service mail"}},
     .run = run_store},
    {.name = "record",
     .group = "Advanced",
     .summary = "Verify and print the state file of a node",
     .details = "Verify the state file on disk, and print the node's ID, term, vote and "
                "configuration. You can do this while the node is running. With --json, the output "
                "is a single line of JSON, with durations in microseconds.\n\n"
                "Without --data and --port, the command uses the node that duckduckgoose.service "
                "runs, provided you have permission to modify it.",
     .options = {Opt::port, Opt::data, Opt::json},
     .examples = {{"duckduckgoose record --port 4001",
                   "Print the state file of the node on port 4001"}},
     .run = run_record},
    {.name = "copy-to",
     .group = "Advanced",
     .arguments = {{"DIR"}},
     .summary = "Copy this binary to a directory (for init containers)",
     .details = "Copy this binary to DIR/duckduckgoose. Run the command in an init container, so "
                "that you do not have to change your application's image.",
     .examples = {{"duckduckgoose copy-to /program",
                   "Copy the binary to one of the pod's volumes"}},
     .run = run_copy_to},
};

}  // namespace

std::span<const Command> occasional_commands() { return occasional_table; }

}  // namespace duckduckgoose::cli
