"""Checks if answers that clients got from nodes can be true.

A history is a list of answers. Each has the times of the client's own clock before the request and
after the answer. check() finds the contradictions to what docs/api.md says about `mode`, `token`
and `held_for_ms`. It does not know how the nodes make their answers.
"""

import dataclasses


@dataclasses.dataclass(frozen=True)
class Answer:
    """One answer to GET /status?hold=MS. All times are seconds of one clock."""
    node: str         # The id of the node that answered.
    sent: float       # Before the request was sent.
    heard: float      # After the answer was read.
    is_goose: bool
    token: int        # That of the goose that it knows. 0: it knows none.
    held: float = 0   # For so many seconds after `sent` no other node is the goose.

    def __str__(self):
        what = "goose" if self.is_goose else "duck"
        hold = f", held for {1000 * self.held:.0f} ms" if self.held else ""
        return (f"{self.node}: {what}, token {self.token}{hold} "
                f"[{self.sent:.4f} .. {self.heard:.4f}]")


def tokens_go_back(claims):
    """If one goose has answered before another one was asked, its token is lower, or it is the same
    goose.
    """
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
    """Each token belongs to one tenure, and so to one node."""
    owners = {}
    for claim in claims:
        owner = owners.setdefault(claim.token, claim)
        if owner.node != claim.node:
            yield f"two nodes have one token:\n  {owner}\n  {claim}"


def another_inside_a_hold(claims):
    """During a hold no other node is the goose.

    The hold begins when its answer is heard, or earlier, and ends `held` after the request was
    sent. A claim was true at some instant between its two times. If both times are inside the hold
    of another node, the claim contradicts that hold.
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
    """All contradictions as text. Empty: the history can be true."""
    claims = [it for it in answers if it.is_goose]
    return [*tokens_go_back(claims), *one_token_for_two(claims), *another_inside_a_hold(claims),
            *held_by_a_duck(answers)]
