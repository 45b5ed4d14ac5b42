"""Detects overlapping commands in the log that their processes (worker.cpp) write.

check() finds violations of this invariant: all processes of a command are dead before a command
with a newer token starts. It knows nothing about leases.
"""

import dataclasses


@dataclasses.dataclass(frozen=True)
class Line:
    """A log line, which proves that a process was alive at a given time."""
    token: int
    owner: str  # The node that started the process.
    pid: int
    kind: str   # "start" (the command started), "beat" (still alive) or "term" (got SIGTERM).
    at: int     # Nanoseconds of CLOCK_BOOTTIME, read before the line was written.
    word: str = "plain"  # The behaviour of the command.

    def __str__(self):
        return (f"token {self.token} of {self.owner}: {self.kind} of {self.word}, "
                f"process {self.pid} [{self.at / 1e9:.4f}]")


@dataclasses.dataclass(frozen=True)
class Contradiction:
    what: str
    token: int
    lines: tuple

    def __eq__(self, other):
        """An overlap that continues is still the same overlap."""
        return (self.token, self.lines[0]) == (other.token, other.lines[0])

    def __hash__(self):
        return hash(self.token)

    def __str__(self):
        return "\n  ".join([self.what, *map(str, self.lines)])


def parse(text):
    """Yields the complete lines of a log, ignoring a partial last line."""
    for line in text.split("\n")[:-1]:
        token, owner, pid, kind, at, word = line.split(" ")
        yield Line(int(token), owner, int(pid), kind, int(at), word)


def ends(lines):
    """Reduces a log to the lines that check() needs, in chronological order.

    For each token and owner, these are the first line, the last line and the last start. A
    long-running test only has to keep these lines to check them against later ones.
    """
    first, last, started = {}, {}, {}
    for line in lines:
        key = line.token, line.owner
        if key not in first or line.at < first[key].at:
            first[key] = line
        if key not in last or line.at >= last[key].at:
            last[key] = line
        if line.kind == "start" and (key not in started or line.at >= started[key].at):
            started[key] = line
    kept = {*first.values(), *last.values(), *started.values()}
    return sorted(kept, key=lambda it: it.at)


def beside_a_newer_one(tokens):
    """Finds overlaps: all lines logged under a token must precede those under newer tokens."""
    newer = None  # The earliest line logged under any newer token.
    for lines in reversed(tokens):
        first, last = lines[0], lines[-1]
        if newer is not None and last.at >= newer.at:
            late = [it for it in lines if it.kind == "start" and it.at >= newer.at]
            what = ("a start after a command with a newer token had started" if late else
                    f"an overlap of {(last.at - max(first.at, newer.at)) / 1e6:.1f} ms or more")
            yield Contradiction(what, last.token, (first, newer, *late[:1], last))
        if newer is None or first.at < newer.at:
            newer = first


def one_token_for_two(tokens):
    """Finds tokens that two nodes have used. A token must belong to only one node."""
    for lines in tokens:
        other = next((it for it in lines if it.owner != lines[0].owner), None)
        if other is not None:
            yield Contradiction("two nodes used the same token", other.token, (lines[0], other))


def check(lines):
    """Returns a list of all violations."""
    by_token = {}
    for line in ends(lines):
        by_token.setdefault(line.token, []).append(line)
    tokens = [by_token[token] for token in sorted(by_token)]
    return [*beside_a_newer_one(tokens), *one_token_for_two(tokens)]
