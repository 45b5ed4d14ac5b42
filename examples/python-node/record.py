"""A node's persistent state and its clock."""

import json
import os
import pathlib
import secrets
import time

MS, S = 1_000, 1_000_000  # all times are in microseconds


def now():
    """A clock that keeps running during suspend and cannot be stepped or slewed."""
    boot = time.clock_gettime_ns(time.CLOCK_BOOTTIME)
    # A stall between the two reads can only underestimate the time suspended, so keep the maximum.
    now.asleep = max(now.asleep, boot - time.clock_gettime_ns(time.CLOCK_MONOTONIC))
    return (time.clock_gettime_ns(time.CLOCK_MONOTONIC_RAW) + now.asleep) // 1_000


now.asleep = 0


def stamp_of(config):
    """The stamp of a configuration or message. A higher stamp means a newer configuration."""
    return config["term"], config["version"]


class Record:
    """The state file, replaced atomically. It must be on disk before the node sends anything that
    depends on it.
    """

    def __init__(self, folder, cluster, may_lead):
        self.path = pathlib.Path(folder, "duck.json")
        self.path.parent.mkdir(parents=True, exist_ok=True)
        if self.path.exists():
            self.data = json.loads(self.path.read_text())
        else:
            self.data = {"id": secrets.token_hex(8), "starts": 0, "saves": 0, "may_lead": may_lead,
                         "cluster": cluster, "cluster_id": None, "term": 0, "voted_for": None,
                         "promise_max": 0, "config": None, "seen": {}}
        self.data["starts"] += 1
        self.save()

    def __getattr__(self, name):
        return self.data[name]

    def vitals(self):
        """The fields that must be persisted before any message is sent. The stamp stands in for the
        whole configuration.
        """
        config = self.data["config"]
        return (self.cluster_id, self.term, self.voted_for, self.promise_max,
                config and stamp_of(config))

    def save(self):
        self.data["saves"] += 1
        new = self.path.with_suffix(".new")
        with open(new, "w", encoding="utf-8") as file:
            json.dump(self.data, file)
            file.flush()
            os.fsync(file.fileno())
        os.replace(new, self.path)
        folder = os.open(self.path.parent, os.O_RDONLY)
        os.fsync(folder)
        os.close(folder)
