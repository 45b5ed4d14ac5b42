"""The rules in section 8 of docs/protocol.md. The comments cite them by number."""

import random
import secrets
import sys
import time

from election import Election, key_of, majority, none_yet, nonce_of
from leading import Leading
from record import MS, S, now, stamp_of

TERM_JUMP_MAX = 1 << 32
EVERY_TERM = 1 << 64
OLD_COPY = (1 << 64) - 1  # a value of `saves` that no later start of the node can exceed


def say(text):
    print(time.strftime("%H:%M:%S"), text, file=sys.stderr, flush=True)


class Rules(Election, Leading):
    """A node without any I/O. Each event is a method call. Messages are queued in `out` until the
    state has been saved. `linked` returns the ids of the connected nodes.
    """

    def __init__(self, record, votes, linked):
        self.record, self.votes, self.linked = record, votes, linked
        self.me = {"id": record.id, "starts": record.starts, "nonce": secrets.token_hex(16)}
        self.out = []  # (to, type, body, with configuration)
        self.free_at = now() + record.promise_max  # rule 6: earlier promises are forgotten
        self.promises = {}  # incarnation -> (term, until): rule 4
        self.released = {}  # incarnation -> the highest term: rule 8
        self.last_release = None
        self.cloned = set()  # ids that two processes have used: rule 9
        self.counter = 0
        self.stagger = 0
        self.role, self.goose, self.cause = "follower", None, none_yet()
        self.campaign_at = self.free_at + self.draw()
        self.round = self.granted = self.refused = None
        self.rounds, self.deadlines, self.acknowledged = {}, {}, {}
        self.aside, self.notice_at = {}, 0  # id -> until when that voter declines to lead

    # Values from the record.

    @property
    def config(self):
        return self.record.config or {"term": 0, "version": 0, "members": [], "promise_us": S}

    @property
    def promise(self):
        return self.config["promise_us"]

    def member(self, node):
        return next((it for it in self.config["members"] if it["id"] == node), None)

    def may_lead(self, node):
        member = self.member(node)
        return member is not None and member["may_lead"]

    def others(self):
        return [it["id"] for it in self.config["members"] if it["id"] != self.me["id"]]

    def is_majority(self, nodes):
        voters = [it["id"] for it in self.config["members"]]
        return len([it for it in voters if it in nodes]) >= majority(len(voters))

    def draw(self):
        """A fresh random delay for each attempt. With equal delays, two candidates could split the
        vote indefinitely.
        """
        return random.randrange(min(self.promise // 4, 250 * MS) + 1)

    def turn(self):
        """The extra delay for each further successor, which is longer than a save takes."""
        return max(2 * MS, self.promise // 20)

    def barred_until(self, candidate):
        """When the last promise to any incarnation other than `candidate` expires."""
        key = candidate and key_of(candidate)
        ends = [until for to, (_, until) in self.promises.items() if to != key]
        return max([now(), *ends])

    def token(self):
        return self.config["token_base"] + self.record.term

    # Messages to send.

    def send(self, to, kind, body, with_config=False):
        self.out.append((to, kind, body, with_config))

    def frame(self, kind, body, with_config):
        frame = {"type": kind, "saves": self.record.saves, "term": self.record.term,
                 "stamp": {"term": self.config["term"], "version": self.config["version"]}}
        if with_config:
            frame["config"] = self.config
        return frame | {"body": body}

    # Rule 9: which messages are refused.

    def refusal(self, who, saves):
        node, starts, nonce = key_of(who)
        if node == self.me["id"]:
            return "clone"
        known = self.record.seen.get(node)
        if known is None:
            return None
        if known["saves"] == OLD_COPY and (starts, nonce) != (known["starts"], known["nonce"]):
            return "old_copy"
        if starts < known["starts"]:
            return "old_incarnation"
        if starts == known["starts"] and (nonce != known["nonce"] or node in self.cloned):
            self.cloned.add(node)
            return "clone"
        if starts > known["starts"] and saves <= known["saves"]:
            known["saves"] = OLD_COPY
            return "old_copy"
        return None

    def met(self, who, saves):
        known = self.record.seen.setdefault(who["id"], dict(who, saves=0))
        if who["starts"] > known["starts"]:
            self.cloned.discard(who["id"])
        known.update(who, saves=max(saves, known["saves"]))

    def takes(self, who, frame):
        """Applies rule 9 to a message. Returns False if the message was rejected."""
        body, furthest = frame["body"], frame["term"]
        furthest = max(furthest, body.get("asked", 0), (frame.get("config") or {}).get("term", 0))
        why = self.refusal(who, frame["saves"])
        if why is None and furthest > self.record.term + TERM_JUMP_MAX:
            why = "term_jump"
        if why is not None:
            self.send(who["id"], "rejected", {"refusal": why})
            return False
        self.met(who, frame["saves"])
        return True

    # Rule 0: a message is handled in this order: release, configuration, term, body.

    def receive(self, who, frame):
        kind, body = frame["type"], frame["body"]
        if kind == "rejected":
            return say(f"refused by {who['id']}: {body['refusal']}")
        if kind == "release":  # identifies its own incarnation, so any node can relay it
            if self.hear(body):
                self.succeed()
            return None
        if not self.takes(who, frame):
            return None
        if body.get("release"):
            self.hear(body["release"])
        if frame.get("config"):
            self.install(frame)
        if kind != "vote_request":
            self.adopt(who, frame["term"])
        return getattr(self, "on_" + kind)(who, frame, body)

    def hear_death(self, who, proof):
        """Section 5.8: a keeper proves that its node is dead."""
        if self.hear({"incarnation": who, "term": 0, "reason": "dead", "proof": proof}):
            self.succeed()

    def knows(self, who):
        """Rule 8: whether this node has seen exactly this incarnation or promised it its vote."""
        known = self.record.seen.get(who["id"])
        return key_of(who) in self.promises or (known and key_of(known) == key_of(who))

    def hear(self, release):
        """Handles a release. Returns True if this node is the first successor."""
        who, until = release["incarnation"], release["term"]
        if release["reason"] == "dead":
            until = EVERY_TERM
            is_proven = nonce_of(release.get("proof") or "") == who["nonce"]
            if not is_proven or release.get("successor"):
                return False  # another node cannot prove a death
        key = key_of(who)
        is_of_use = who["id"] != self.me["id"] and self.knows(who)
        if not is_of_use or self.released.get(key, -1) >= until:
            return False
        self.released[key], self.last_release = until, release
        if key in self.promises and self.promises[key][0] <= until:
            del self.promises[key]
        if self.role != "follower" or self.goose != who or until < self.record.term:
            return False
        dead = release["reason"] == "dead"
        self.follow(None, none_yet() | {"code": "proof_of_death" if dead else "handover",
                                        "previous": who["id"], "release": release["reason"]})
        first = release.get("successor")
        before = [it for it in self.linked() if self.may_lead(it) and it != who["id"]
                  and (it == first or it < self.me["id"])]
        before = 0 if first == self.me["id"] else len(before)
        self.campaign_at = now() + before * self.turn()
        is_called = first == self.me["id"] or dead
        return before == 0 and is_called and self.member(who["id"]) is not None

    def install(self, frame):
        """Rule 7. A leader accepts a configuration only from a message that deposes it."""
        config = frame["config"]
        is_newer = stamp_of(config) > stamp_of(self.config)
        if not is_newer or (self.role == "leader" and frame["term"] <= self.record.term):
            return
        if self.role == "candidate":
            self.lose()  # its votes belong to the older configuration
        self.record.data["config"] = config
        if config["term"] > self.record.term:
            self.raise_term(config["term"])

    def adopt(self, who, term):
        """Rule 1: adopts a voter's higher term."""
        if term > self.record.term and self.member(who["id"]):
            self.raise_term(term)

    def raise_term(self, term):
        if self.role == "leader":
            self.step_down("newer_term")
        elif self.role == "candidate":
            self.lose()
        self.record.data.update(term=term, voted_for=None)
        self.follow(None, self.cause)

    def follow(self, goose, cause):
        self.role, self.goose, self.cause = "follower", goose, cause
        self.campaign_at = max(self.barred_until(self.me),
                               now() + self.promise if goose else now()) + self.stagger

    def tick(self):
        """Handles timeouts. A later event must not renew an expired lease."""
        self.promises = {who: it for who, it in self.promises.items() if it[1] > now()}
        if now() >= self.free_at and self.barred_until(None) <= now() + self.promise:
            self.record.data["promise_max"] = min(self.record.promise_max, self.promise)  # rule 6
        if self.role == "leader" and not self.leads():
            self.lapse()
        if now() < self.campaign_at or not self.config["members"]:
            return
        if self.role == "leader":
            self.send_round()
        elif self.role == "candidate":
            self.lose()
        else:
            self.ask()

    def enrol(self, cluster, cluster_id, config):
        self.record.data.update(cluster=cluster, cluster_id=cluster_id, config=config,
                                term=max(self.record.term, config["term"]))
        self.campaign_at = now() + self.draw()
