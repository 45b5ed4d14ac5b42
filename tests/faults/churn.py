"""Checks that there is nearly always a goose while nodes come and go, as in an autoscaling group.

usage: churn.py PROGRAM [--seconds N] [--share PERCENT] [--seed N] [--logs FOLDER]

There are three to seven nodes. Each runs for a few seconds and never returns: its replacement
starts with an empty data directory and joins through two running nodes. Half of the nodes are
stopped by SIGTERM with --leave-on-stop, and the others by SIGKILL. Usually only the node is killed,
and its keeper provides proof of death. Sometimes both are killed together, so there is no proof.

One client polls the nodes in turn, as fast as it can. The last line of output is a summary. The
exit code is 1 if there was a goose for less than PERCENT (default 99) of the time, or if the
responses contradict each other.

No cluster survives losing a majority of its voters before the first one is replaced, so crashes are
at least CALM_S apart. SIGTERM can arrive at any time, even at several nodes simultaneously. After a
death without proof, the other nodes wait for the promise to expire. In a short run, that wait alone
can exceed 1% of the time, so it is allowed.
"""

import dataclasses
import pathlib
import shutil
import signal
import sys
import time

from tests.support import driver, faults, harness, watch

PROMISE_S = 0.4
UNPROVEN_S = 1.5 * PROMISE_S  # The failover time if there is no proof of death.
REPLACE_AFTER_S = 1     # The minimum, because dead nodes never come back.
SHRINK_AFTER_S = 2
CALM_S = 2.5            # Long enough for a new node to replace a dead voter.
SIZES = (3, 7)
LIFE_S = (6, 24)        # The range of a node's lifetime.
RESIZE_S = (5, 12)      # The time between changes of the target size.
PAUSE_S = 0.02          # The polling interval.
STOP_S = harness.LIMIT     # The time allowed for a node to leave.
CRASHES = (*["node_killed"] * 11, "both_killed_at_once")
ENDS = (*CRASHES, *["leave"] * len(CRASHES))


@dataclasses.dataclass(eq=False)
class Member:
    node: faults.Kept
    ends_at: float
    asked_at: float | None = None  # When the node was sent SIGTERM.


class Group:
    """Maintains the target number of nodes, and stops each one at the end of its lifetime."""

    def __init__(self, rounds):
        self.folder, self.random = rounds.folder, rounds.chance
        self.faults = faults.Faults(rounds, PROMISE_S)
        self.ends = faults.deck(self.random, ENDS)
        self.members = []
        self.came = self.size = self.refused = 0
        self.went = dict.fromkeys((*ENDS, "hung"), 0)
        self.resizes_at = self.calm_at = 0
        self.postponed = []  # Crashes that must wait until calm_at.

    def begin(self):
        first = self.come(DUCK_PROMISE=f"{1000 * PROMISE_S:.0f}ms")
        harness.until("the first node is the goose", first.is_goose)
        for setting, seconds in (("replace-after", REPLACE_AFTER_S),
                                 ("shrink-after", SHRINK_AFTER_S)):
            code, out, err = first.command("set", setting, f"{seconds}s")
            assert code == 0, out + err
        self.size = SIZES[0]
        while len(self.members) < self.size:
            self.come(DUCK_JOIN=first.address)
        harness.until(f"the first node reports {self.size} voters",
                      lambda: (first.status() or {}).get("voters") == self.size)
        self.resizes_at = self.calm_at = time.monotonic()

    def come(self, **variables):
        self.came += 1
        node = faults.Kept(self.folder, harness.free_port())
        node.data = pathlib.Path(self.folder, f"data-{self.came}")
        node.log = pathlib.Path(self.folder, f"{self.came}-{node.port}.log")
        ends_at = time.monotonic() + self.random.uniform(*LIFE_S)
        self.members.append(Member(node, ends_at))
        return node.start(DUCK_LEAVE_ON_STOP=1, **variables)

    def living(self):
        """The running nodes, including those that are leaving."""
        return [it.node for it in list(self.members) if it.node.runs()]

    def staying(self):
        return [it for it in self.members if it.asked_at is None]

    def look(self):
        now = time.monotonic()
        self.bury(now)
        if now >= self.resizes_at:
            self.size = self.random.randint(*SIZES)
            self.resizes_at = now + self.random.uniform(*RESIZE_S)
        for it in self.staying():
            if now >= it.ends_at and len(self.staying()) >= SIZES[0]:
                self.end(it, now)
        staying = self.staying()
        if len(staying) < self.size:
            through = self.random.sample(staying, 2)
            self.come(DUCK_JOIN=",".join(it.node.address for it in through))
        elif len(staying) > self.size:
            self.end(self.random.choice(staying), now)

    def end(self, member, now):
        how = self.how(now)
        if how == "leave":
            member.asked_at = now
            member.node.signal(signal.SIGTERM)
        else:
            self.calm_at = now + CALM_S
            getattr(self.faults, how)(member.node)
            self.forget(member, how)

    def how(self, now):
        """Chooses how to stop the next node. A crash that would follow the previous one too soon is
        postponed, and the node leaves gracefully instead.
        """
        if self.postponed and now >= self.calm_at:
            return self.postponed.pop(0)
        how = next(self.ends)
        while how != "leave" and now < self.calm_at:
            self.postponed.append(how)
            how = next(self.ends)
        return how

    def bury(self, now):
        for it in list(self.members):
            if it.node.runs():
                assert it.asked_at is None or now < it.asked_at + STOP_S, (
                    f"expected the node to exit within {STOP_S} s of SIGTERM:\n{it.node.words()}")
                continue
            words = it.node.words()
            if it.node.was_killed_as_hung():
                self.forget(it, "hung")
                continue
            assert it.asked_at is not None, f"expected no node to exit on its own:\n{words}"
            assert it.node.wait() == 0, f"expected exit code 0, got {it.node.wait()}:\n{words}"
            self.refused += "left the cluster" not in words
            self.forget(it, "leave")

    def __str__(self):
        ends = ", ".join(f"{count} {how.replace('_', ' ')}" for how, count in self.went.items())
        return (f"{self.came} nodes came, {sum(self.went.values())} went ({ends}; {self.refused} "
                "could not leave)")

    def forget(self, member, how):
        self.members.remove(member)
        self.went[how] += 1
        shutil.rmtree(member.node.data)


class Churn(driver.Rounds):
    fault_names = ["churn"]

    def setUp(self):
        super().setUp()
        self.group = Group(self)
        self.group.begin()
        self.client = self.observe(watch.Watch(self.group.living, self.options.seed))

    def restart_hung_bystanders(self):
        """Restarts nothing, because nodes never return. Group.bury() checks why each one exited."""

    def inject(self, _fault):
        while time.monotonic() < self.began + self.options.seconds:
            self.group.look()
            self.nodes = self.group.living()
            time.sleep(PAUSE_S)

    def finish(self):
        self.client.stop()
        for since, to in self.client.gaps:
            at = time.strftime("%H:%M:%S", time.gmtime(time.time() - time.monotonic() + since))
            print(f"no goose for {1000 * (to - since):.0f} ms, from {at}", file=sys.stderr)
        print(f"{self.client}; {self.group}")
        watched_s = self.client.watched_s()
        allowed_s = max((1 - self.options.share / 100) * watched_s, UNPROVEN_S)
        self.assertLessEqual((1 - self.client.share()) * watched_s, allowed_s,
                             f"expected at most {allowed_s:.2f} s in total without a goose")


if __name__ == "__main__":
    parser = driver.parser(__doc__)
    parser.add_argument("--seconds", type=int, default=60)
    parser.add_argument("--share", type=float, default=99, metavar="PERCENT")
    parser.add_argument("--logs", help="an empty directory in which to keep the nodes' logs")
    driver.main("churn", Churn, parser.parse_args())
