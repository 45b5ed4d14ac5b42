#!/usr/bin/env python3
"""An example node in Python, written using only docs/protocol.md.

usage: duck.py --port PORT --data DIR --join HOST:PORT[,HOST:PORT...] [--cluster NAME]
               [--certificate FILE] [--voter]

Joins a cluster and prints every change of the goose (the leader). Without --voter it only observes
(section 9). With --voter it follows the rules of section 8: it votes, persists its state, and can
become the goose. It serves GET /status with a subset of the usual keys. With --certificate it
accepts only TLS. Keepers do not use TLS to reach it, so it then learns of a death only when another
voter requests its vote. Requires Debian's python3-websockets, and works on loopback only. The rules
are in rules.py.
"""

import argparse
import asyncio
import contextlib
import functools
import http
import json
import os
import random
import signal
import socket as sockets
import ssl

import websockets
from websockets.legacy.client import connect
from websockets.legacy.http import read_headers
from websockets.legacy.server import WebSocketServerProtocol, serve

from election import nonce_of
from frames import FRAME_BYTES_MAX, MESSAGES, fault_in
from record import MS, S, Record, now
from rules import Rules, say

VERSION = "0.11.0"
HURRY = 0.1  # Seconds between connection attempts while a voter has no goose.
ATTEMPTS_MAX = 10


class Link:
    """A WebSocket connection on which the hellos have been exchanged."""

    def __init__(self, socket, number, theirs, dialled):
        self.socket, self.number, self.theirs, self.dialled = socket, number, theirs, dialled

    @property
    def who(self):
        return self.theirs["incarnation"]


class Port(WebSocketServerProtocol):
    """An incoming connection. Adds POST, which keepers use, to the GET-only websockets library."""

    def __init__(self, duck, *arguments, **settings):
        super().__init__(*arguments, **settings)
        self.duck, self.method, self.body = duck, None, b""

    async def read_http_request(self):
        try:
            line = await self.reader.readline()
            self.method, self.path, _ = line.decode("latin-1").split(" ")
            self.request_headers = await read_headers(self.reader)
            length = int(self.request_headers.get("Content-Length", 0))
            self.body = await self.reader.readexactly(min(length, FRAME_BYTES_MAX))
        except (EOFError, ValueError) as error:
            raise websockets.InvalidMessage("invalid HTTP request") from error
        return self.path, self.request_headers

    async def process_request(self, path, _headers):
        return self.duck.answer(self.method, path, self.body)


class Duck:
    """Connects the rules to the network."""

    def __init__(self, options):
        self.options = options
        self.address = f"localhost:{options.port}"
        self.record = Record(options.data, options.cluster, options.voter)
        self.links = {}  # id -> Link
        self.greeted = 0  # The number of hellos sent, which is also the latest link's number.
        self.reached = set()  # Addresses that have accepted a connection but have no link.
        self.rules = Rules(self.record, options.voter, lambda: list(self.links))
        self.targets = options.join.split(",")
        self.told = None
        self.ended = asyncio.Event()
        self.woken = asyncio.Event()

    def hello(self, to=None):
        hello = {"type": "hello", "protocol": [1, 1], "features": [], "version": VERSION,
                 "cluster": self.record.cluster, "incarnation": self.rules.me,
                 "saves": self.record.saves, "address": self.address,
                 "may_lead": self.record.may_lead, "link": self.greeted}
        if self.record.cluster_id:
            hello["cluster_id"] = self.record.cluster_id
        return hello | ({"to": to} if to else {})

    def step(self, what, *arguments):
        """Handles one event: persists any state change, then sends the messages that depend on it,
        and finally prints any change of the goose.
        """
        before = self.record.vitals()
        if self.rules.role == "leader":
            self.rules.tick()  # this event must not renew an expired lease
        what(*arguments)
        if self.record.vitals() != before:
            try:
                self.record.save()
            except OSError as error:  # the node must not send anything after a failed save
                say(f"cannot save the state file: {error}")
                os._exit(os.EX_IOERR)
        out, self.rules.out = self.rules.out, []
        for to, kind, body, with_config in out:
            link = self.links.get(to)
            if link:
                self.post(link, self.rules.frame(kind, body, with_config))
        self.tell()
        self.woken.set()

    @staticmethod
    def post(link, frame):
        text = json.dumps(frame, separators=(",", ":"))
        asyncio.ensure_future(quietly(link.socket.send(text)))

    def tell(self):
        rules = self.rules
        seen = rules.goose and (rules.goose["id"], self.record.term)
        if seen == self.told:
            return
        self.told = seen
        if not seen:
            return say(f"there is no goose: {rules.cause['code']}")
        member = rules.member(seen[0])
        where = member["address"] if member else seen[0]
        where = "this node" if seen[0] == rules.me["id"] else where
        return say(f"{where} is the goose, term {seen[1]}, token {rules.token()}: "
                   f"{rules.cause['code']}")

    # Links.

    async def greet(self, socket, dialled, to=None):
        """Exchanges hellos, then reads from the link until it closes."""
        self.greeted = number = self.greeted + 1
        await socket.send(json.dumps(self.hello(to)))
        theirs = json.loads(await asyncio.wait_for(socket.recv(), 5))
        if theirs.get("type") != "hello":
            return await socket.close(1002, "the first frame must be a hello")
        link = Link(socket, number, theirs, dialled)
        why = self.why_not(link)
        if why:
            return await socket.close(1008, why)
        if theirs.get("cluster_id") is None or self.record.cluster_id is None:
            return await self.meet_fresh(link)
        return await self.serve(link)

    def why_not(self, link):
        """Returns the reason to reject the link (section 3), or None to accept it."""
        theirs, mine = link.theirs, self.record
        low, high = theirs["protocol"]
        if low > 1 or high < 1:
            return (f"no common protocol version: this node speaks 1, yours {low} to {high}; "
                    "upgrade this node first")
        if link.who["id"] == mine.id:
            return "this node has the same id"
        if theirs.get("to") not in (None, mine.id):
            return f"this is node {mine.id}, not {theirs['to']}"
        if mine.cluster_id and theirs.get("cluster_id") not in (None, mine.cluster_id):
            return f"this node is in cluster {mine.cluster} ({mine.cluster_id})"
        return None

    async def meet_fresh(self, link):
        """Section 4: at least one of the two nodes has not joined a cluster yet."""
        if self.record.cluster_id is None:
            if link.theirs.get("cluster_id") is None:
                await link.socket.send(json.dumps(
                    {"type": "welcome", "cluster": self.record.cluster, "fresh": True}))
            frame = json.loads(await asyncio.wait_for(link.socket.recv(), 20))
            if frame["type"] == "invite":
                self.targets.append(frame["address"])
            elif frame["type"] == "welcome" and not frame["fresh"]:
                self.consider(frame)
            return await link.socket.close(1000, "done")
        welcome = {"type": "welcome", "cluster": self.record.cluster, "fresh": False,
                   "cluster_id": self.record.cluster_id, "config": self.rules.config}
        goose = self.rules.goose and self.rules.member(self.rules.goose["id"])
        if goose:
            welcome["goose"] = {"id": goose["id"], "address": goose["address"]}
        await link.socket.send(json.dumps(welcome))
        with contextlib.suppress(asyncio.TimeoutError):
            await asyncio.wait_for(link.socket.wait_closed(), 20)
        return None

    def consider(self, welcome):
        config = welcome["config"]
        is_one_of_it = any(it["id"] == self.record.id for it in config["members"])
        if welcome["cluster"] != self.record.cluster or self.record.cluster_id:
            return
        if config["term"] > 0 or is_one_of_it:  # otherwise the cluster has never had a goose
            say(f"joining cluster {welcome['cluster']} ({welcome['cluster_id']})")
            self.step(self.rules.enrol, welcome["cluster"], welcome["cluster_id"], config)

    async def serve(self, link):
        node = link.who["id"]
        why = self.rules.refusal(link.who, link.theirs["saves"])
        if why:
            rejected = self.rules.frame("rejected", {"refusal": why}, False)
            await link.socket.send(json.dumps(rejected))
            return await link.socket.close(1008, why)
        self.rules.met(link.who, link.theirs["saves"])
        self.bind(link)
        if self.rules.role == "leader":
            self.step(self.rules.notify_others)
        try:
            async for text in link.socket:
                frame = json.loads(text)
                fault = fault_in(frame)
                if fault:
                    return await link.socket.close(1007, fault)
                await self.take(link, frame)
        finally:
            if self.links.get(node) is link:
                del self.links[node]
        return None

    def bind(self, link):
        """Registers a link. If it is a duplicate, both nodes keep the same one of the two."""
        node = link.who["id"]
        if self.options.voter and self.rules.member(node):
            self.limit_acknowledgement(link.socket)
        other = self.links.get(node)
        if other is None or other.who != link.who:
            self.links[node] = link
            if other:  # belongs to an earlier incarnation
                asyncio.ensure_future(close_late(other.socket))
        else:
            kept = link if self.is_preferred(link, other) else other
            self.links[node] = kept
            late = other if kept is link else link
            asyncio.ensure_future(close_late(late.socket))

    def is_preferred(self, link, other):
        """Section 1: prefers the link that both nodes consider newer, or failing that, the one
        dialled by the lower id.
        """
        theirs, others = link.theirs.get("link"), other.theirs.get("link")
        is_newer = link.number > other.number
        if theirs and others and is_newer == (theirs > others):
            return is_newer
        if link.dialled != other.dialled:
            return link.dialled == (self.record.id < link.who["id"])
        return is_newer if link.dialled or not (theirs and others) else theirs > others

    def limit_acknowledgement(self, socket):
        """Sets a TCP timeout so that a link to a voter drops soon after a network failure."""
        limit = min(max(self.rules.config["promise_us"] // MS, 200), 1000)
        socket.transport.get_extra_info("socket").setsockopt(
            sockets.IPPROTO_TCP, sockets.TCP_USER_TIMEOUT, limit)

    async def take(self, link, frame):
        kind = frame.get("type")
        if kind in MESSAGES:
            self.step(self.rules.receive, link.who, frame)
        elif kind == "call":  # this example does not support forwarded requests
            problem = {"type": "unknown_node", "title": "No such target", "status": 404,
                       "detail": f"This goose does not support {frame['target']}."}
            await link.socket.send(json.dumps({"type": "reply", "id": frame["id"], "status": 404,
                                               "body": json.dumps(problem)}))
        elif kind not in ("unsupported", "welcome", "invite", "reply"):
            await link.socket.send(json.dumps({"type": "unsupported", "unsupported": kind}))

    async def dial(self, address, to=None):
        socket = await self.reach(address)
        self.reached.add(address)
        try:
            await self.greet(socket, True, to)
        finally:
            await socket.close()

    async def reach(self, address):
        """Returns the first connection that succeeds. If is_in_hurry(), it starts new attempts
        while earlier ones are still pending.
        """
        attempts = []
        try:
            while True:
                attempts.append(asyncio.ensure_future(connect(
                    f"{'wss' if self.options.certificate else 'ws'}://{address}/peer",
                    ssl=trusting(self.options.certificate, ssl.PROTOCOL_TLS_CLIENT),
                    compression=None, open_timeout=2, ping_interval=15,
                    ping_timeout=15, max_size=FRAME_BYTES_MAX)))
                more = self.is_in_hurry() and len(attempts) < ATTEMPTS_MAX
                done, _ = await asyncio.wait(attempts, timeout=HURRY if more else None,
                                             return_when=asyncio.FIRST_COMPLETED)
                for attempt in done:
                    attempts.remove(attempt)
                    return attempt.result()
        finally:
            for attempt in attempts:
                if not attempt.cancel():
                    attempt.exception()  # retrieve the error so that asyncio does not log it

    def is_in_hurry(self):
        """True for a voter that has no goose or is not connected to a quorum."""
        if not self.options.voter or self.record.cluster_id is None:
            return False
        members = {it["id"] for it in self.rules.config["members"]}
        there = members & {self.record.id, *self.links}
        return self.record.id in members and (
            not self.rules.goose or 2 * len(there) <= len(members))

    async def keep_dialling(self):
        """Keeps dialling the voters, or the --join addresses until this node has joined a cluster.
        """
        waits = {}  # address -> (next backoff, time of the next attempt)
        dialling = {}
        while True:
            goals = {it: None for it in self.targets} if self.record.cluster_id is None else {
                it["address"]: it["id"] for it in self.rules.config["members"]
                if it["id"] != self.record.id and it["id"] not in self.links}
            for address, to in goals.items():
                wait, at = waits.get(address, (50 * MS, 0))
                if now() < at or (address in dialling and not dialling[address].done()):
                    continue
                dialling[address] = asyncio.ensure_future(quietly(self.dial(address, to)))
                pause = wait - random.randrange(wait // 2)
                if to and address not in self.reached and self.is_in_hurry():
                    wait, pause = 25 * MS, int(HURRY * S)
                waits[address] = min(2 * wait, 2 * S), now() + pause
            for address in [it for it in waits if it not in goals]:
                del waits[address]
                self.reached.discard(address)
            await asyncio.sleep(0.02)

    async def keep_time(self):
        while True:
            self.woken.clear()
            self.step(self.rules.tick)
            self.woken.clear()
            wake = self.rules.campaign_at
            if self.rules.role == "leader":
                wake = min(wake, self.rules.lease_end())
            wait = min(max(wake - now(), MS), S) / S
            with contextlib.suppress(asyncio.TimeoutError):
                await asyncio.wait_for(self.woken.wait(), wait)

    # The HTTP API.

    def status(self):
        rules = self.rules
        leads = rules.leads()
        goose = rules.member(rules.goose["id"]) if rules.goose else None
        known = goose and (leads or rules.role != "leader")
        return {"mode": "goose" if leads else "duck", "id": self.record.id,
                "address": self.address, "cluster": self.record.cluster,
                "cluster_id": self.record.cluster_id, "term": self.record.term,
                "token": rules.token() if leads else None,
                "held_for_ms": 0,
                "lease_ms": max(0, rules.lease_end() - now()) // MS if leads else None,
                "goose": {"id": goose["id"], "address": goose["address"]} if known else None,
                "cause_code": rules.cause["code"]}

    def answer(self, method, path, body):
        """Handles an HTTP request: a status query or a proof of death."""
        path, _, _unknown = path.partition("?")
        if path == "/peer":
            return None
        if (method, path) == ("POST", "/death"):
            try:
                death = json.loads(body)
                who = {"id": death["id"], "starts": death["starts"],
                       "nonce": nonce_of(death["proof"])}
            except (KeyError, TypeError, ValueError):
                return http.HTTPStatus.BAD_REQUEST, [], b""
            self.step(self.rules.hear_death, who, death["proof"])
            return http.HTTPStatus.NO_CONTENT, [], b""
        if path != "/status":
            return http.HTTPStatus.NOT_FOUND, [], b"{}\n"
        headers = [("Content-Type", "application/json"), ("Cache-Control", "no-store")]
        return http.HTTPStatus.OK, headers, json.dumps(self.status()).encode() + b"\n"

    async def run(self):
        loop = asyncio.get_running_loop()
        for number in (signal.SIGTERM, signal.SIGINT):
            loop.add_signal_handler(number, self.ended.set)
        async with serve(lambda socket, _path: quietly(self.greet(socket, False)),
                         "localhost", self.options.port, compression=None,
                         ssl=trusting(self.options.certificate, ssl.PROTOCOL_TLS_SERVER),
                         ping_interval=15, ping_timeout=15, max_size=FRAME_BYTES_MAX,
                         create_protocol=functools.partial(Port, self),
                         close_timeout=1):
            tasks = [asyncio.ensure_future(it) for it in (self.keep_time(), self.keep_dialling())]
            ended = asyncio.ensure_future(self.ended.wait())
            done, _ = await asyncio.wait([*tasks, ended], return_when=asyncio.FIRST_COMPLETED)
            for task in done - {ended}:
                task.result()  # re-raises; after a failed save, nothing must be sent
            self.step(self.rules.stop)
            await asyncio.sleep(0.1)  # give the release time to be sent
            for task in tasks:
                task.cancel()


@functools.cache
def trusting(certificate, side):
    """Returns a TLS context that trusts only nodes. The file contains this node's certificate and
    the CA certificates of all nodes.
    """
    if not certificate:
        return None
    context = ssl.SSLContext(side)
    context.minimum_version = ssl.TLSVersion.TLSv1_3
    context.check_hostname = False  # the CA's signature proves that the peer is a node
    context.verify_mode = ssl.CERT_REQUIRED
    context.load_cert_chain(certificate)
    context.load_verify_locations(certificate)
    return context


async def quietly(coroutine):
    """Awaits an operation on a link, ignoring connection errors."""
    with contextlib.suppress(OSError, asyncio.TimeoutError, websockets.WebSocketException,
                             json.JSONDecodeError):
        await coroutine


async def close_late(socket):
    """Closes a link after a delay, so that messages in flight are not lost."""
    await asyncio.sleep(2)
    await socket.close(4000, "duplicate connection; keeping the other one")


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--port", type=int, required=True)
    parser.add_argument("--data", required=True, help="data directory, not shared with other nodes")
    parser.add_argument("--join", required=True, help="nodes to join through, as HOST:PORT,...")
    parser.add_argument("--cluster", default="default")
    parser.add_argument("--certificate", help="file from `duckduckgoose secret --for node`; "
                                              "required if the cluster has a shared secret")
    parser.add_argument("--voter", action="store_true", help="vote, and stand for election")
    asyncio.run(Duck(parser.parse_args()).run())


if __name__ == "__main__":
    main()
