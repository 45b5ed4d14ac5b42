"""Draws the README's chart of failover times from the first table of docs/benchmarks.md."""

import math
import re

SYSTEMS = ("duckduckgoose", "etcd", "ZooKeeper")  # with their defaults
# Maps each fault to its table columns. The first column that has a value for a system is used.
CASES = {
    "Planned stop": ["SIGTERM"],
    "Process crash": ["kill -9 of the node"],
    "Process hang": ["SIGSTOP of the node"],
    "All processes killed": ["kill -9 of both", "kill -9 of the node"],
}
TICKS = {"1 ms": 1, "10 ms": 10, "100 ms": 100, "1 s": 1e3, "10 s": 1e4}
LONGEST_MS = 6e4
LEFT, WIDTH, LINE = 130, 700, 17  # the bars begin at LEFT
STYLE = """text{font:13px sans-serif;fill:#1f2328;stroke:#fff;stroke-width:4px;paint-order:stroke}
.b{font-weight:bold}.r{text-anchor:end}
.m{text-anchor:middle}rect{fill:#8c959f}.p{fill:#fff}.us{fill:#bf5b00}path{stroke:#d1d9e0}
@media(prefers-color-scheme:dark){text{fill:#e6edf3;stroke:#0d1117}.p{fill:#0d1117}.us{fill:#f0883e}
path{stroke:#3d444d}}"""

Figures = dict[str, dict[str, str]]


def figures(page: str) -> Figures:
    """{fault: {system: median}}"""
    head, *rows = [[cell.strip() for cell in line.split("|")[1:-1]]
                   for line in page.split("<!-- end -->")[0].splitlines() if line.startswith("| ")]
    cells = {row[0]: dict(zip(head, row)) for row in rows}
    return {fault: {system: next(filter(None, map(cells[system].get, columns))).split(" (")[0]
                    for system in SYSTEMS if system in cells}
            for fault, columns in CASES.items()}


def told(found: Figures) -> str:
    """The chart's alt text."""
    return "Median time without a leader. " + " ".join(
        f"{fault}: {', '.join(map(' '.join, times.items()))}."
        for fault, times in found.items())


def place(ms: float) -> int:
    share = math.log10(min(max(ms, 1), LONGEST_MS)) / math.log10(LONGEST_MS)
    return LEFT + round((WIDTH - LEFT) * share)


def drawn(found: Figures) -> str:
    """Returns an SVG that needs no embedded font and follows the reader's colour scheme."""
    parts, y = [], 8
    for fault, times in found.items():
        y += LINE + 6
        parts.append(f'<text class="b" x="{LEFT}" y="{y}">{fault}</text>')
        for system, median in times.items():
            y += LINE
            number = re.match(r"([\d.]+) (m?s)$", median)
            ms = float(number[1]) * (1 if number[2] == "ms" else 1000) if number else LONGEST_MS
            us = ' class="us"' if system == SYSTEMS[0] else ""
            parts.append(f'<text class="r" x="{LEFT - 8}" y="{y}">{system}</text><rect{us} '
                         f'x="{LEFT}" y="{y - 10}" width="{place(ms) - LEFT}" height="11"/>'
                         f'<text x="{place(ms) + 6}" y="{y}">{median}</text>')
    lines = "".join(f"M{place(ms)} 12V{y + 6}" for ms in TICKS.values())
    parts += [f'<text class="m" x="{place(ms)}" y="{y + 22}">{tick}</text>'
              for tick, ms in TICKS.items()]
    return "\n".join([
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {y + 32}" width="{WIDTH}">',
        f"<style>{STYLE}</style>", f'<rect class="p" width="{WIDTH}" height="{y + 32}"/>',
        f'<path d="{lines}"/>', *parts, "</svg>\n"])
