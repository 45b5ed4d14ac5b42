"""Tests `run --elector` with --vip, as seen by other machines on the host's network.

usage: store_addresses.py PROGRAM; needs root
"""

import pathlib
import signal
import socket
import time

from tests.faults.neighbours import PORT, SHARED, AddressTest, text_of
from tests.support import harness, namespaces

ADDRESS = SHARED[0]
# A file-based store that is safe for only one runner. Removing the file simulates an outage.
SCRIPT = """#!/bin/sh
record=$(cat "$STORE") || exit
case $1 in
read) echo "$record" ;;
swap) [ "$record" != "$2" ] || echo "$3" >"$STORE" ;;
esac
"""


class StoreAddresses(AddressTest):
    def run_with(self, record, lease, command):
        script = pathlib.Path(self.folder, "store.sh")
        script.write_text(SCRIPT)
        script.chmod(0o755)
        self.store = pathlib.Path(self.folder, "store", "record")
        self.store.parent.mkdir()
        self.store.write_text(f"{record},token=7,nonce=0000000000000001\n")
        host = self.nodes[0]
        self.serve(host)
        self.addCleanup(host.wait)
        self.addCleanup(host.signal, signal.SIGTERM)
        return host.start_as(
            [harness.PROGRAM, "run", "--elector", f"script:{script}", "--name", "mail", "--lease",
             lease, "--vip", f"{ADDRESS}@net0", "--", "sh", "-c", command],
            DUCK_DATA=host.data, DUCK_PROBE_PORT=host.port, STORE=self.store)

    @staticmethod
    def has_address():
        return ADDRESS in text_of("ip -n duck1 address")

    def test_keeps_the_vip_until_the_command_is_killed_during_a_store_outage(self):
        host = self.run_with("holder=,wait_ms=0", "15s",
                             "trap 'echo told to end' TERM; echo begun; while :; do sleep 1; done")
        self.assert_says(host, "begun")
        self.until_reached(ADDRESS)
        away = self.store.parent.rename(self.store.parent.with_name("away"))
        self.assert_says(host, "told to end")  # The command is killed 3.7 s later.
        socket.create_connection((ADDRESS, PORT), 2).close()
        harness.until("the VIP is removed", lambda: not self.has_address())
        away.rename(self.store.parent)
        self.until_reached(ADDRESS)

    def test_grants_a_hold_only_if_both_ends_of_the_connection_are_on_loopback(self):
        """Istio relays the requests of other pods from 127.0.0.6 to the pod's own address."""
        host = self.run_with("holder=,wait_ms=0", "15s", "echo begun; exec sleep 1000")
        self.assert_says(host, "begun")

        def code_of(source, destination, query="?hold=1"):
            return text_of(f"{' '.join(host.wrapper[:2])} curl --silent --noproxy * "
                           f"--output /dev/null --write-out %{{http_code}} --interface {source} "
                           f"{destination}:{host.port}/names/mail/status{query}")
        self.assertEqual(code_of("127.0.0.1", "127.0.0.1"), "200")
        self.assertEqual(code_of("127.0.0.6", host.ip), "403")
        self.assertEqual(code_of(host.ip, host.ip), "403")
        self.assertEqual(code_of("127.0.0.6", host.ip, query=""), "200")

    def test_delays_taking_the_vip_while_the_previous_holder_still_responds_on_it(self):
        namespaces.do(f"ip -n duck2 address add {ADDRESS}/32 dev net0")
        self.addCleanup(namespaces.do, f"ip -n duck2 address del {ADDRESS}/32 dev net0")
        began = time.monotonic()
        self.run_with("holder=duck2.1,wait_ms=100", "60s", "exec sleep 1000")
        harness.until("the runner adds the VIP", self.has_address)
        self.assertGreater(time.monotonic() - began, 5.5)  # keeper::address_linger_max is 6 s.


if __name__ == "__main__":
    namespaces.enter(2)
    harness.main()
