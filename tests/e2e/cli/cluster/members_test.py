"""`members` follows pagination, and rejects a list that never ends."""

import json
import unittest
import urllib.parse

from tests.support import fake_node, harness


def member(number):
    return {"id": f"{number:016x}", "address": f"localhost:{number}", "voter": number == 1,
            "mode": "duck", "connected": True, "version": "0.1.0"}


class Members(unittest.TestCase):
    def fake(self, count, page, next_of=None):
        """Starts a fake node with many members. `next_of(last)` returns the next page's cursor."""
        next_of = next_of or (lambda last: last if last < count else None)

        def answer(_, path, __):
            url = urllib.parse.urlsplit(path)
            if url.path != "/members":
                return fake_node.STATUS | server.more
            after = int(urllib.parse.parse_qs(url.query).get("after", ["0"])[0], 16)
            last = after + page
            follows = next_of(last)
            return {"members": [member(it) for it in range(after + 1, min(last, count) + 1)]} | (
                {"next": f"{follows:016x}"} if follows is not None else {})
        server = fake_node.start(self, answer)
        server.more = {}
        return server, ("members", "--node", server.address)

    def test_are_fetched_page_by_page(self):
        server, command = self.fake(1050, 500)
        code, out, err = harness.call(*command)
        self.assertEqual(code, 0, err)
        lines = out.splitlines()
        self.assertEqual(len(lines), 1 + 1050, "expected a heading and one line per member")
        for number in (1, 500, 501, 1000, 1001, 1050):
            self.assertIn(f"localhost:{number} ", lines[number])
        self.assertEqual([path for _, path in server.asked[:3]],
                         ["/members", f"/members?after={500:016x}", f"/members?after={1000:016x}"])

    def test_json_output_has_one_line_per_page(self):
        _, command = self.fake(7, 3)
        code, out, err = harness.call(*command, "--json")
        self.assertEqual(code, 0, err)
        pages = [json.loads(line) for line in out.splitlines()]
        self.assertEqual([len(page["members"]) for page in pages], [3, 3, 1])

    def test_list_from_an_observer_warns_that_it_might_be_incomplete(self):
        server, command = self.fake(3, 3)
        goose = f"127.0.0.1:{harness.free_port()}"  # Nothing listens on this port.
        server.more = {"role": "observer", "goose": {"id": member(2)["id"], "address": goose}}
        code, out, err = harness.call(*command)
        self.assertEqual(code, 0, err)
        self.assertEqual(len(out.splitlines()), 4)
        self.assertIn("might be missing", err)
        # With an incomplete list, `remove` cannot conclude that a node does not exist.
        code, out, err = harness.call("remove", "nowhere.invalid", *command[1:])
        self.assertEqual((code, out), (harness.TRY_AGAIN, ""))
        self.assertIn("might be missing", err)

    def test_list_that_repeats_a_page_is_rejected(self):
        server, command = self.fake(9, 3, next_of=lambda last: min(last, 6))
        code, out, err = harness.call(*command)
        self.assertEqual((code, out), (76, ""))
        self.assertIn("has too many pages or repeats itself", err)
        self.assertLess(len(server.asked), 5)

    def test_endless_list_is_rejected(self):
        server, command = self.fake(10**9, 1, next_of=lambda last: last)
        code, out, err = harness.call(*command)
        self.assertEqual((code, out), (76, ""))
        self.assertIn("has too many pages or repeats itself", err)
        self.assertLess(len(server.asked), 200)

    def test_can_be_selected_by_an_ipv6_address_without_brackets(self):
        there = member(2) | {"address": "[fd00::2]:4001"}

        def answer(method, path, said):
            if method == "POST":
                return {"in_force": True, "detail": said["to"]}
            return {"members": [member(1), there]} if path == "/members" else fake_node.STATUS
        node = fake_node.start(self, answer)
        code, out, _ = harness.call("handover", "fd00::2", "--node", node.address)
        self.assertEqual((code, out.strip()), (0, there["id"]))


class Service(unittest.TestCase):
    """Users sometimes pass a service name where a NODE is expected."""

    def test_name_given_in_place_of_a_node_suggests_the_name_option(self):
        names = {"names": [{"name": "mail", "runners": 1, "waiting": [],
                            "goose": {"id": member(2)["id"], "address": "localhost:2"}}]}
        node = fake_node.start(self, lambda _, path, __: {
            "/members": {"members": [member(1), member(2)]}, "/names": names}.get(
                path, fake_node.STATUS))
        own = harness.environment(DUCK_PORT=node.server_port)
        for words in ("status mail", "wait mail", "history mail", "members mail", "handover mail",
                      "handover --to mail", "cordon mail", "remove mail", "status --node mail",
                      "status MAIL"):
            with self.subTest(words=words):
                code, out, err = harness.call(*words.split(), env=own)
                self.assertEqual((code, out), (1, ""))
                self.assertIn("mail is a service (currently on localhost:2), not a node", err)
                self.assertIn("`duckduckgoose status --name mail`", err)
        code, _, err = harness.call("status", "web", env=own)
        self.assertEqual(code, 1)
        self.assertIn('the cluster has no node "web"', err)
        self.assertNotIn("POST", [method for method, _ in node.asked])


if __name__ == "__main__":
    harness.main()
