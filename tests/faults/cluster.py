"""Nodes on the hosts that namespaces.enter() creates, and a cluster of three such nodes."""

import pathlib

from tests.support import faults, harness, namespaces, status_client


class Host(faults.Kept):
    """A node or a runner in the network namespace of host `number`.

    Every start uses `arguments` and `variables`. Anything passed to start() applies only once.
    """

    def __init__(self, folder, number, name="node", arguments=(), port=namespaces.PORT):
        super().__init__(folder, port)
        self.number, self.link = number, f"duck{number}"
        self.program, self.arguments, self.variables = harness.PROGRAM, arguments, {}
        self.wrapper = ("nsenter", f"--net=/run/netns/{self.link}")
        self.data = pathlib.Path(folder, f"data-{number}")
        self.log = pathlib.Path(folder, f"{name}-{number}.log")
        self.be_at(f"10.0.0.{number}")

    def be_at(self, ip):
        self.ip, self.address = ip, f"{ip}:{self.port}"

    def start(self, *words, **variables):
        defaults = {"DUCK_PORT": self.port, "DUCK_DATA": self.data, "DUCK_PROMISE": harness.PROMISE}
        return self.start_as([self.program, *self.arguments, *words],
                             **defaults | self.variables | variables)


def three_hosts(folder, promise_ms, name="node", arguments=()):
    """Nodes or runners on hosts 1 to 3, without a secret and not started yet."""
    # The hosts share /run, where a node's socket is named after its port, so the ports must differ.
    hosts = [Host(folder, number, name, arguments, 4000 + number) for number in (1, 2, 3)]
    for host in hosts:
        host.variables = {"DUCK_LISTEN": host.ip, "DUCK_ADVERTISE": host.address,
                          "DUCK_INSECURE": "yes", "DUCK_PROMISE": f"{promise_ms}ms"}
    return hosts


def start_runner(folder, host, words):
    """Starts `run --name NAME ...`, given as `words`, beside the node on this host."""
    # The hosts share /run, where a runner locks a directory named after its service.
    runner = Host(folder, host.number, words[2], words, host.port)
    runner.wrapper += ("unshare", "--mount", "sh", "-c",
                       'mount -t tmpfs none /run/duckduckgoose-names && exec "$0" "$@"')
    return runner.start_as([harness.PROGRAM, *words], DUCK_PORT=host.port)


def three_local_nodes(folder, promise_ms):
    """Starts a cluster on loopback, which needs no namespaces."""
    first, *others = (faults.Kept(folder, harness.free_port()) for _ in range(3))
    first.start(DUCK_PROMISE=f"{promise_ms}ms")
    return [first, *(it.start(DUCK_JOIN=first.address) for it in others)]


class Cluster:
    """Three nodes, each on its own host."""

    def __init__(self, folder, promise_ms):
        self.promise_ms = promise_ms
        self.hosts = three_hosts(folder, promise_ms)

    def bootstrap(self, **variables):
        """Starts all nodes with --expect 3. The variables also apply to later starts."""
        join = ",".join(host.variables["DUCK_ADVERTISE"] for host in self.hosts)
        for host in self.hosts:
            host.variables |= {"DUCK_JOIN": join, "DUCK_EXPECT": 3} | variables
            host.start()

    def is_whole(self):
        """Whether every node sees a goose and three connected voters."""
        return status_client.are_connected(host.status() for host in self.hosts)
