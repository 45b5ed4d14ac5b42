"""`spread` moves services one at a time and waits for each move. Uses a fake node."""

import itertools
import threading
import unittest

from tests.support import fake_node, harness

A, B = ({"id": f"{it:016x}", "address": f"localhost:{it}"} for it in (1, 2))


def name(word, machine, *waiting, **more):
    """Returns one entry of GET /names. `machine` is None if the service is not running anywhere."""
    has = {"goose": machine, "token": 1, "since_ms": 1} if machine else {}
    return {"name": word, "runners": 2, "waiting": list(waiting)} | has | more


class Spread(unittest.TestCase):
    def spread(self, *looks, on_move=lambda: {"detail": "done"}, options=()):
        """Runs `spread` against a node that returns each of these service lists in turn, and then
        repeats the last. Returns the result and the requested paths.
        """
        shown = itertools.chain(looks, itertools.repeat(looks[-1]))
        places = itertools.chain([(7, 1)] * 4, itertools.repeat((8, 2)))

        def answer(method, path, _):
            if method == "POST":
                return on_move()
            if path == "/names/x/status":
                return fake_node.status_of("x", *next(places))
            return {"names": next(shown)} if path == "/names" else fake_node.STATUS
        node = fake_node.start(self, answer)
        done = harness.call("spread", "--node", node.address, *options)
        return done, [path for _, path in node.asked if path.startswith("/names")]

    def test_waits_until_the_service_is_on_its_new_machine(self):
        before = [name("x", A, B), name("y", A, B), name("z", A, B)]
        after = [name("x", B, A), *before[1:]]
        late = 202, {"in_force": False, "detail": "x leaves localhost:1."}
        (code, out, err), asked = self.spread(before, after, on_move=lambda: late)
        self.assertEqual((code, err), (0, ""))
        self.assertEqual(out, "moving x from localhost:1 to localhost:2\n"
                              "localhost:1 has 2 services, localhost:2 has 1 service\n")
        self.assertEqual(asked.count("/names/x/handover"), 1)
        self.assertEqual(asked.count("/names/x/status"), 5,
                         "expected `spread` to poll until the service has moved")

    def test_machine_gets_no_second_service_if_its_first_fails(self):
        before = [name(it, A, B, state="running") for it in "xyzw"]
        starting = [name("x", B, A, state="starting", token=2), *before[1:]]
        failing = [name("x", B, A, state="failing", why="it crashed", token=2), *before[1:]]
        elsewhere = [name("x", A, B, state="running", token=3), *before[1:]]
        (code, out, err), _ = self.spread(before, starting, failing, elsewhere)
        self.assertEqual((code, out), (1, "moving x from localhost:1 to localhost:2\n"))
        self.assertIn("x failed on localhost:2: it crashed; it has returned", err)

    def test_last_move_is_verified_and_a_recovery_does_not_hide_its_failure(self):
        before = [name(it, A, B, state="running") for it in "xy"]
        starting, failing, running = (
            [name("x", B, A, state=it, state_ms=1000, token=2), before[1]]
            for it in ("starting", "failing", "running"))
        self.assertEqual(self.spread(before, starting, running)[0][::2], (0, ""))
        code, _, err = self.spread(before, starting, failing, running)[0]
        self.assertEqual((code, "it has recovered since" in err), (1, True), err)

    def test_reports_why_no_machine_can_take_a_service(self):
        why = "the goose b:4001 is of an older release"
        done, asked = self.spread([name("x", A, B), name("y", None, B, cause=why)])
        error = f"duckduckgoose: no machine can take over y right now: {why}\n"
        self.assertEqual(done, (harness.TRY_AGAIN, "", error))
        self.assertEqual(asked, ["/names"])

    def test_timeout_error_names_the_machine_where_the_service_is_still_stopping(self):
        is_over = threading.Event()
        self.addCleanup(is_over.set)
        (code, _, err), _ = self.spread([name("x", A, B), name("y", A, B)],
                                        on_move=lambda: is_over.wait(harness.LIMIT),
                                        options=["--timeout", harness.SHORT_PROMISE])
        self.assertEqual(code, harness.TRY_AGAIN)
        self.assertIn("x is still stopping on localhost:1", err)
        self.assertIn("`duckduckgoose status --name x`", err)


if __name__ == "__main__":
    harness.main()
