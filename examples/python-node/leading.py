"""The leader's side: heartbeats, the lease, configuration and release (rules 5, 7 and 8)."""

from election import key_of, majority, none_yet
from record import MS, now, stamp_of

OBSERVERS_IN_ROUNDS = 8


def counted(promise):
    """How long a leader can rely on a promise, given that both clocks can drift by 1% (rule 5)."""
    return promise * 99 // 101 - MS


class Leading:
    """The leader's part of Rules."""

    def lead(self):
        self.role, self.goose = "leader", self.me
        self.cause = self.cause | {"electors": sorted(self.granted)}
        if self.config["term"] == 0:
            self.cause["code"] = "founded"
        self.rounds = {self.round: (self.round_at, self.promise)}
        self.deadlines, self.acknowledged, self.aside, self.notice_at = {}, {}, {}, 0
        for voter in self.granted:  # a vote counts as the first acknowledgement
            self.deadlines[voter] = self.round_at + counted(self.promise)
        if not self.leads():
            self.role, self.goose = "candidate", None
            return self.lose()
        if self.config["term"] == 0 or len(self.config["members"]) % 2 == 0 or not self.others():
            self.claim()  # rule 7 explains why this cannot wait
        return self.send_round()

    def claim(self):
        """Stamps the configuration with this leader's term, normally in the second round."""
        self.record.data["config"] = dict(self.config, term=self.record.term,
                                          version=self.config["version"] + 1)
        self.notice_at = 0

    def rounds_to(self):
        observers = [it for it in sorted(self.linked()) if not self.member(it)]
        removed = {it["id"] for it in self.config["removed"]}
        return self.others() + [it for it in observers if it not in removed][:OBSERVERS_IN_ROUNDS]

    def send_round(self):
        if len(self.rounds) > 1 and self.config["term"] != self.record.term:
            self.claim()
        number = self.new_round()
        self.rounds[number] = now(), self.promise  # timestamp taken before sending
        self.deadlines[self.me["id"]] = now() + counted(self.promise)
        while len(self.rounds) > 64:
            del self.rounds[min(self.rounds)]
        self.campaign_at = now() + self.promise // 10
        self.record.data["promise_max"] = max(self.record.promise_max, self.promise)
        self.bind_self()
        for node in self.rounds_to():
            behind = self.acknowledged.get(node) != stamp_of(self.config)
            self.send(node, "heartbeat", {"round": number, "promise_us": self.promise,
                                          "cause": self.cause}, behind)
        if now() >= self.notice_at:
            self.notice_at = now() + self.promise
            self.notify_others()

    def bind_self(self):
        """Rule 4: a leader promises its vote to itself until its lease expires, even if it is
        deposed.
        """
        self.promises[key_of(self.me)] = self.record.term, self.lease_end()

    def notify_others(self):
        """Tells the nodes that receive no heartbeats who the leader is, or that there is none."""
        body = {"cause": self.cause} | ({"leader": self.me} if self.role == "leader" else {})
        for node in set(self.linked()) - set(self.rounds_to()):
            self.send(node, "notice", body, True)

    def on_heartbeat(self, who, frame, body):
        reply = {"round": body["round"]}
        if self.released.get(key_of(who), -1) >= frame["term"]:
            reply["refused"] = "incarnation_was_released"
        elif frame["term"] < self.record.term:
            reply["refused"] = "term_is_old"
        elif frame["term"] > self.record.term or not self.may_lead(who["id"]):
            return  # the sender is not a voter in this node's configuration
        else:
            if self.role == "candidate":
                self.lose()
            if self.votes:
                self.give_promise(who, frame["term"], body["promise_us"])
            self.follow(who, body["cause"])
        if self.votes:  # without --voter it must not reply, or it would be promoted to voter
            self.send(who["id"], "heartbeat_reply", reply)

    def on_heartbeat_reply(self, who, frame, body):
        sent = self.rounds.get(body["round"])
        is_mine = self.role == "leader" and frame["term"] == self.record.term
        if not is_mine or body.get("refused") or sent is None:
            return
        stamped, promise = sent
        deadline = stamped + counted(promise)
        self.deadlines[who["id"]] = max(deadline, self.deadlines.get(who["id"], 0))
        stamp = stamp_of(frame["stamp"])
        self.acknowledged[who["id"]] = max(stamp, self.acknowledged.get(who["id"], stamp))
        self.aside[who["id"]] = now() + (body.get("aside") or 0)
        self.bind_self()

    def on_notice(self, who, frame, body):
        if self.member(self.me["id"]) or frame["term"] < self.record.term:
            return  # voters follow heartbeats, not notices
        if body.get("leader"):
            self.follow(body["leader"], body["cause"])
            self.campaign_at = now() + 2 * self.promise  # the notice is valid until then
        elif self.goose == who:
            self.follow(None, body["cause"])

    def step_down(self, code):
        self.follow(None, none_yet() | {"code": code, "previous": self.me["id"]})
        self.campaign_at = now() + self.promise + self.draw()
        self.notify_others()

    def stop(self):
        """Hands over leadership."""
        if self.role != "leader":
            return
        present = [it for it in self.others() if self.may_lead(it)
                   and self.acknowledged.get(it) == stamp_of(self.config)
                   and self.deadlines.get(it, 0) > now() >= self.aside.get(it, 0)]
        self.give_up("handover", "stopped", present[0] if present else None)

    def lapse(self):
        """Steps down after the lease has expired. It still sends a release, because delayed
        heartbeats could otherwise bind the voters (rule 8).
        """
        self.give_up("lost_majority", "lease_ran_low", None)

    def give_up(self, code, reason, successor):
        """Steps down first, and then releases the voters from their promises."""
        to = self.rounds_to()
        release = {"incarnation": self.me, "term": self.record.term, "reason": reason,
                   "successor": successor}
        self.step_down(code)
        self.promises.pop(key_of(self.me), None)
        self.released[key_of(self.me)] = self.record.term
        for node in to:
            self.send(node, "release", release)

    def lease_end(self):
        """Rule 5: the time until which a quorum, including the leader itself, has promised."""
        if self.role != "leader":
            return 0
        needed = majority(len(self.config["members"])) - 1
        if needed == 0:
            return self.deadlines.get(self.me["id"], 0)
        ends = sorted((self.deadlines.get(it, 0) for it in self.others()), reverse=True)
        return ends[needed - 1]

    def leads(self):
        return now() < self.lease_end()
