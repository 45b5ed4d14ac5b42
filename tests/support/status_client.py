"""Reads and interprets the status of nodes, allowing for a busy test host."""

import http.client
import json
import urllib.request

from .waiting import LIMIT, Timeout, until

ATTEMPT_S = 5  # After a partition, a new connection gets through sooner than a retransmission.
BUSY_HOST_FINDINGS = {"busy", "short_lease", "slow_answers", "slow_disk"}


def get(address, query="", limit=None):
    """Returns the parsed body of GET /status, or None if the node is down or refuses the request.

    Waits for a slow node. A test of whether the node responds passes `limit`, and gets None after
    that many seconds.
    """
    url = f"http://{address}/status{query}"
    for _ in range(LIMIT // ATTEMPT_S):
        try:
            with urllib.request.urlopen(url, timeout=limit or ATTEMPT_S) as response:
                return json.load(response)
        except (OSError, ValueError, http.client.HTTPException) as error:
            if limit or not isinstance(getattr(error, "reason", error), TimeoutError):
                return None
    raise Timeout(f"timed out after {LIMIT} s waiting until {url} responds; last seen: nothing")


def parse(output):
    """Returns the object that a command printed, or None if it printed only an error."""
    return json.loads(output.partition("\n")[0]) if output.startswith("{") else None


def printed_by(command):
    """Retries `command`, which returns a line of JSON or an error, until the node responds."""
    return until("the node responds with a JSON object", lambda: parse(command()))


def problems(survey):
    """The findings of `status --all`, apart from those that a busy test host can cause."""
    return [it for it in survey["findings"] if it["code"] not in BUSY_HOST_FINDINGS]


def problem_codes(survey):
    return {it["code"] for it in problems(survey)}


def are_connected(statuses, voters=3):
    """Whether every node sees a goose and this many connected voters."""
    return all(it and it.get("goose") and it.get("voters_connected") == voters for it in statuses)


def agreed_goose(statuses):
    """The status of the goose, if there is exactly one and all nodes follow it. Otherwise None."""
    if not all(it and it["goose"] for it in statuses):
        return None
    geese = [it for it in statuses if it["mode"] == "goose"]
    followed = {it["goose"]["id"] for it in statuses}
    return geese[0] if len(geese) == 1 and followed == {geese[0]["id"]} else None


def describe(nodes):
    """Summarises the status of each node, for a failure message."""
    keys = "mode", "goose", "voters", "voters_connected"
    return {node.address: (status := node.status(1)) and {key: status.get(key) for key in keys}
            for node in nodes}
