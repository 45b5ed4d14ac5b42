"""Checks that the responses that clients received from nodes are consistent with each other.

A history is a list of responses, each timestamped by the client before the request and after the
response. check() finds violations of what docs/api.md guarantees about `mode`, `token` and
`held_for_ms`. It treats the nodes as black boxes.
"""

import dataclasses


@dataclasses.dataclass(frozen=True)
class Answer:
    """One response to GET /status?hold=MS. All times are in seconds, from the same clock."""
    node: str         # The ID of the node that responded.
    sent: float       # Taken before the request was sent.
    heard: float      # Taken after the response was read.
    is_goose: bool
    token: int        # The token of the goose that this node sees, or 0 if it sees none.
    held: float = 0   # No other node is the goose for this many seconds after `sent`.

    def __str__(self):
        what = "goose" if self.is_goose else "duck"
        hold = f", held for {1000 * self.held:.0f} ms" if self.held else ""
        return (f"{self.node}: {what}, token {self.token}{hold} "
                f"[{self.sent:.4f} .. {self.heard:.4f}]")


def tokens_go_back(claims):
    """Finds responses from a goose whose token is lower than that of an earlier response."""
    by_sent = sorted(claims, key=lambda it: it.sent)
    by_heard = sorted(claims, key=lambda it: it.heard)
    newest, ended = None, 0
    for later in by_sent:
        while ended < len(by_heard) and by_heard[ended].heard < later.sent:
            earlier = by_heard[ended]
            if newest is None or earlier.token > newest.token:
                newest = earlier
            ended += 1
        if newest is not None and later.token < newest.token:
            yield f"the token goes back:\n  {newest}\n  {later}"


def one_token_for_two(claims):
    """Finds tokens that two nodes have claimed. A token must belong to only one node."""
    owners = {}
    for claim in claims:
        owner = owners.setdefault(claim.token, claim)
        if owner.node != claim.node:
            yield f"two nodes have one token:\n  {owner}\n  {claim}"


def another_inside_a_hold(claims):
    """No other node can be the goose during a hold.

    A hold begins no later than the arrival of its response, and ends `held` seconds after the
    request was sent. A claim to be the goose was true at some instant between `sent` and `heard`.
    If both times fall within another node's hold, the claim violates that hold.
    """
    holds = sorted((it for it in claims if it.sent + it.held > it.heard), key=lambda it: it.heard)
    by_sent = sorted(claims, key=lambda it: it.sent)
    running, begun = [], 0
    for claim in by_sent:
        while begun < len(holds) and holds[begun].heard <= claim.sent:
            running.append(holds[begun])
            begun += 1
        running = [it for it in running if it.sent + it.held > claim.sent]
        for hold in running:
            if hold.node != claim.node and claim.heard < hold.sent + hold.held:
                yield f"another goose inside a hold:\n  {hold}\n  {claim}"


def held_by_a_duck(answers):
    for answer in answers:
        if answer.held and not answer.is_goose:
            yield f"a duck holds:\n  {answer}"


def check(answers):
    """Returns a description of each violation. The list is empty if the history is consistent."""
    claims = [it for it in answers if it.is_goose]
    return [*tokens_go_back(claims), *one_token_for_two(claims), *another_inside_a_hold(claims),
            *held_by_a_duck(answers)]
