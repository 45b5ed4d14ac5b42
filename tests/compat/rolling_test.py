"""Upgrades a cluster and rolls it back, as docs/upgrading.md describes."""

import os

from tests.support import harness
from tests.support.release_fixture import AFTER_NEXT, NEXT, NOW, ReleasesTest


class Rolling(ReleasesTest):
    def test_upgrade_and_rollback_each_change_the_goose_once(self):
        nodes = self.cluster_of(NOW, NOW, NOW)
        self.ask_all_the_time(nodes)
        self.replace_all(nodes, NEXT, "next")
        self.assertIn(b"next.field 7", (nodes[0].data / "record").read_bytes())
        self.replace_all(nodes, NOW, self.until_one_goose(nodes).status()["version"])
        self.assertNotIn(b"next.field 7", (nodes[0].data / "record").read_bytes())
        self.assertEqual(len(self.tokens_told()), 3)

    def test_cluster_can_be_upgraded_by_two_releases_one_release_at_a_time(self):
        nodes = self.cluster_of(NOW, NOW, NOW)
        self.ask_all_the_time(nodes)
        self.replace_all(nodes, NEXT, "next")
        self.replace_all(nodes, AFTER_NEXT, "next")
        for node in nodes:
            self.assertEqual(node.status()["protocol"], {"min": 3, "max": 4})
        self.assertEqual(len(self.tokens_told()), 3)

    def test_state_file_in_a_newer_format_is_rejected_and_left_untouched(self):
        nodes = self.cluster_of(NOW, NOW, NOW)
        goose = self.until_one_goose(nodes)
        node = next(it for it in nodes if it is not goose)
        old_id = node.status()["id"]
        node.stop()
        node.restart_as(NEXT | {"NEXT_FORMAT": "3"})
        self.until_voters(nodes, 3)
        node.stop()
        record = node.data / "record"
        text, before = record.read_bytes(), os.stat(record)
        self.assertTrue(text.startswith(b"duckduckgoose record format 3\n"))
        node.restart_as(NOW)
        sentence = ("it uses format 3 (written by duckduckgoose next)",
                    "use the version that wrote the file", "reset --data")
        self.assert_ends(node, harness.CONFIGURATION, record, *sentence)
        self.assert_refused(harness.call("record", "--data", node.data), harness.CONFIGURATION,
                            *sentence)
        after = os.stat(record)
        self.assertEqual(record.read_bytes(), text)
        self.assertEqual((after.st_ino, after.st_mtime_ns), (before.st_ino, before.st_mtime_ns))
        # The error message suggests two fixes, and both must work.
        node.restart_as(NEXT | {"NEXT_FORMAT": "3"})
        self.until_voters(nodes, 3)
        self.assertEqual(node.status()["id"], old_id)
        node.stop()
        self.assertEqual(harness.call("reset", "--data", node.data)[0], 0)
        node.release = NOW
        node.start(DUCK_JOIN=goose.address)
        self.until_voters(nodes, 3)
        self.assertNotEqual(node.status()["id"], old_id)


if __name__ == "__main__":
    harness.main()
