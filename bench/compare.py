"""This program beside another one of this project, measured in turns.

The clusters of both programs rest at the same time and fail one after the other. So a machine that
is busier at some times than at others is equally unfair to both.
"""

import contextlib
import shutil
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from statistics import median

from cluster import KILL, TERM, Kind
from costs import IDLE_S, Idle
from flock import Flock
from measures import ms, requests_a_second, stripped_mb
from ddg import PROGRAM, ROOT, DdgCluster, secret
from table import figure, quantile

COMPARED = ROOT / "build" / "compared"
OBSERVERS = 1000


class NoProgram(Exception):
    """There is no program to compare with. The text says why."""


@dataclass(frozen=True)
class Comparison:
    """One measurement of two programs."""

    what: str
    unit: str
    digits: int
    these: list[float]
    others: list[float]

    def cells(self) -> list[str]:
        """Medians, then lower quartiles, which other work on the machine changes less."""
        cells = [self.what]
        for this, other in ((median(self.these), median(self.others)),
                            (quantile(self.these, 0.25), quantile(self.others, 0.25))):
            ratio = f"{this / other:.2f}" if other else ""
            cells += [figure(this, self.unit, self.digits), figure(other, self.unit, self.digits),
                      ratio]
        return cells

    def markdown(self) -> str:
        return f"| {' | '.join(self.cells())} |"


def program_of(text: str) -> Path:
    """The program that `text` names: the path of a program, or a commit. That of a commit is built
    once and kept in build/compared/.
    """
    if Path(text).is_file():
        return Path(text).resolve()
    found = git("rev-parse", "--verify", "--quiet", "--short", f"{text}^{{commit}}")
    if found.returncode != 0:
        raise NoProgram(f"{text} is neither a program nor a commit")
    commit = found.stdout.strip()
    program = COMPARED / f"duckduckgoose-{commit}"
    if not program.exists():
        build(commit, program)
    return program


def git(*words: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(["git", "-C", str(ROOT), *words], capture_output=True, text=True,
                          check=False)


def build(commit: str, program: Path) -> None:
    tree = COMPARED / commit
    print(f"building the program of {commit} (some minutes) ...", file=sys.stderr)

    def remove() -> None:
        git("worktree", "remove", "--force", str(tree))
        shutil.rmtree(tree, ignore_errors=True)
        git("worktree", "prune")

    remove()  # an earlier build may have been killed
    try:
        made = git("worktree", "add", "--detach", str(tree), commit)
        if made.returncode != 0:
            raise NoProgram(made.stderr.strip())
        done = subprocess.run(["scripts/build", "release", "duckduckgoose"], cwd=tree, check=False,
                              stdout=sys.__stderr__)
        if done.returncode != 0:
            raise NoProgram(f"the program of {commit} cannot be built here")
        (tree / "build" / "release" / "duckduckgoose").replace(program)
    finally:
        remove()


def knows_secrets(program: Path) -> bool:
    return subprocess.run([program, "secret", "--help"], capture_output=True,
                          check=False).returncode == 0


def with_and_without_secret(other: Path, measure: Callable[[str], Iterator[Comparison]]
                            ) -> Iterator[Comparison]:
    yield from measure("")
    if knows_secrets(other):
        with secret():
            yield from measure(", with a secret")


def in_turn(other: Path, number: int) -> tuple[Path, Path]:
    """The order of the two programs in round `number`."""
    return (PROGRAM, other) if number % 2 else (other, PROGRAM)


def failover(kind: Kind, other: Path, rounds: int) -> Iterator[Comparison]:
    def measured(how: str) -> Iterator[Comparison]:
        taken: dict[Path, list[float]] = {PROGRAM: [], other: []}
        for number in range(rounds):
            with contextlib.ExitStack() as undo:
                clusters = {it: undo.enter_context(DdgCluster(3, program=it)) for it in taken}
                for program in in_turn(other, number):
                    taken[program].append(clusters[program].fail(kind))
                    clusters[program].close()  # its survivors would disturb the other cluster
        yield Comparison(f"{kind.title}{how}", "ms", 2, ms(taken[PROGRAM]), ms(taken[other]))
    yield from with_and_without_secret(other, measured)


def idle(other: Path, rounds: int) -> Iterator[Comparison]:
    def measured(how: str) -> Iterator[Comparison]:
        # A goose's wake-ups depend on how its timers happen to line up, and that does not change
        # while its cluster runs. Each round therefore has its own clusters.
        costs: dict[Path, list[Idle]] = {PROGRAM: [], other: []}
        with contextlib.ExitStack() as undo:
            for number in range(rounds):
                for program in in_turn(other, number):
                    costs[program].append(Idle(undo.enter_context(DdgCluster(3, program=program))))
            time.sleep(DdgCluster.RESTS_AFTER_S)
            for it in costs[PROGRAM] + costs[other]:
                it.begin()
            time.sleep(IDLE_S)
            for it in costs[PROGRAM] + costs[other]:
                it.end()
        for what, unit, digits, of in (
                ("private memory of a node", "kB", 0, lambda it: it.private),
                ("private memory of its keeper", "kB", 0, lambda it: it.keepers),
                ("resident memory of a node", "MB", 1, lambda it: it.resident),
                ("idle goose and its keeper, of one core", "%", 2, lambda it: it.goose_share),
                ("idle duck and its keeper, of one core", "%", 2, lambda it: it.duck_share),
                ("wake-ups of an idle goose and its keeper", "/s", 1, lambda it: it.goose_wakes),
                ("wake-ups of an idle duck and its keeper", "/s", 1, lambda it: it.duck_wakes)):
            these, others = ([value for it in costs[program] for value in of(it)]
                             for program in (PROGRAM, other))
            yield Comparison(f"{what}{how}", unit, digits, these, others)
    yield from with_and_without_secret(other, measured)


def status(other: Path, rounds: int) -> Iterator[Comparison]:
    if not shutil.which("wrk"):
        print("leaving out GET /status, because wrk is not installed", file=sys.stderr)
        return
    rates: dict[Path, list[float]] = {PROGRAM: [], other: []}
    for number in range(rounds):
        for program in in_turn(other, number):
            with DdgCluster(1, program=program) as cluster:
                url = f"http://127.0.0.1:{cluster.members[0].port}/status"
                rates[program].append(requests_a_second(url))
    yield Comparison("GET /status per second, 16 connections", "/s", 0, rates[PROGRAM],
                     rates[other])


def observers(other: Path, rounds: int) -> Iterator[Comparison]:
    """Only the voters differ. The observers always run this build's duckduckgoose-flock."""
    joined: dict[Path, list[float]] = {PROGRAM: [], other: []}
    told: dict[Path, list[float]] = {PROGRAM: [], other: []}
    for number in range(max(1, rounds // 5)):
        for program in in_turn(other, number):
            with Flock(OBSERVERS, program=program) as flock:
                joined[program].append(flock.hatch())
                time.sleep(DdgCluster.RESTS_AFTER_S)
                told[program] += [flock.lose_goose(KILL)[1] for _ in range(5)]
    yield Comparison(f"until {OBSERVERS:,} observers have joined", "s", 2, joined[PROGRAM],
                     joined[other])
    yield Comparison(f"{KILL.title}, until {OBSERVERS:,} observers know the next goose", "ms", 1,
                     told[PROGRAM], told[other])


def size(other: Path, _: int) -> Iterator[Comparison]:
    yield Comparison("the program, stripped", "MB", 2, [stripped_mb(PROGRAM)], [stripped_mb(other)])


ALL: dict[str, Callable[[Path, int], Iterator[Comparison]]] = {
    "crash": lambda other, rounds: failover(KILL, other, rounds),
    "stop": lambda other, rounds: failover(TERM, other, rounds),
    "idle": idle,
    "status": status,
    "observers": observers,
    "size": size,
}
