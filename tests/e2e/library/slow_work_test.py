"""Takes lead() through a handover, a partition and SIGTERM with work that outlasts the lease.

usage: slow_work_test.py PROGRAM LIBRARY; needs root
"""

import signal

from tests.faults.cluster import Cluster
from tests.support import harness, namespaces, overlap
from tests.support.library_fixture import SlowWorkersTest

LEASE_S = 2 * harness.PROMISE_S
DELAY_S = 3 * LEASE_S


class SlowWork(SlowWorkersTest):
    def work_for_longer_than_a_lease(self):
        def latest_s():
            return max(it.at for it in overlap.parse(self.book("mail").read_text())) / 1e9
        end = latest_s() + LEASE_S + 1
        harness.until("the work has outlasted a lease", lambda: latest_s() > end)

    def test_work_within_the_delay_is_neither_killed_nor_overlapped(self):
        cluster = Cluster(self.folder, harness.PROMISE_S * 1000)
        self.nodes += cluster.hosts
        cluster.bootstrap()
        goose = self.until_voters(cluster.hosts, 3)
        a, b = (it for it in cluster.hosts if it is not goose)
        on_a = self.start(a, takeover_delay=DELAY_S)
        # Two controls without a delay show what the same partition would otherwise do.
        killed, overlapped = self.start(b, "killed"), self.start(b, "overlapped", kill=False)
        for worker in killed, overlapped, on_a:
            worker.until_line("begin")
        on_b = self.start(b, takeover_delay=DELAY_S)
        self.start(a, "overlapped", kill=False)

        self.until_service(goose, "waiting")
        self.ask(goose, "/names/mail/handover", b"{}")
        self.work_for_longer_than_a_lease()
        self.finish(on_a)
        on_b.until_line("begin")

        namespaces.do(f"ip link set {b.link} master away")
        self.assertEqual(killed.wait(), -signal.SIGKILL)
        self.assertEqual(len(killed.lines("duckduckgoose: about to kill")), 1, killed.words())
        harness.until("the control overlaps", lambda: self.overlaps("overlapped"))
        self.work_for_longer_than_a_lease()
        self.finish(on_b)
        on_a.until_line("begin", 2)
        namespaces.do(f"ip link set {b.link} master net0")

        self.until_service(goose, "waiting")
        on_a.signal(signal.SIGTERM)
        self.work_for_longer_than_a_lease()
        self.finish(on_a)
        self.assertEqual(on_a.wait(), 0)
        on_b.until_line("begin", 2)
        self.assertEqual([it.lines("duckduckgoose:") for it in (on_a, on_b, overlapped)], [[]] * 3)


if __name__ == "__main__":
    namespaces.enter()
    harness.main()
