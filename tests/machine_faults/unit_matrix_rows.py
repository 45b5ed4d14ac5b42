"""The units for unit_matrix.py: a covering array that has every pair of settings at least once."""

import itertools
import random

from tests.machine_faults.unit_matrix_work import DIRECTORY

WORK = "/usr/local/bin/work %N"
STOPS = {
    "none": [],
    "synchronous": [f"{WORK} stop"],
    "asynchronous": [f"{WORK} terminate"],
    "two commands": ["true", f"{WORK} stop"],
    "dash on first": ["-true", f"{WORK} stop"],
    "dash on last": ["true", f"-{WORK} stop"],
    "fails": ["false"],
    "fails with dash on first": ["-false", "true"],
    "fails with dash on last": ["true", "-false"],
    "fails by timeout": ["sleep infinity"]}
SHORT = "TimeoutStopSec=3"
PID_FILE = f"PIDFile={DIRECTORY}/%N.%H.pid"


def directive(name, *values):
    return ["", *(f"{name}={it}" for it in values)]


# The first value of each factor is the default. The values of these two tables are unit file lines.
UNIT_LINES = {
    "manual start": directive("RefuseManualStart", "yes"),
    "manual stop": directive("RefuseManualStop", "yes"),
    "unneeded": directive("StopWhenUnneeded", "yes"),
    "collect": directive("CollectMode", "inactive-or-failed"),
    "start limit": ["", "StartLimitIntervalSec=1h\nStartLimitBurst=1"],
    "job timeout": directive("JobTimeoutSec", 3)}
SERVICE_LINES = {
    "type": [f"Type={it}" for it in ("simple", "exec", "forking", "notify", "oneshot")],
    "exit type": directive("ExitType", "cgroup"),
    "main pid": ["", "GuessMainPID=no", PID_FILE],
    "kill mode": directive("KillMode", "mixed", "process", "none"),
    "kill signal": directive("KillSignal", "SIGINT", "SIGCONT"),
    "sigkill": directive("SendSIGKILL", "no"),
    "final signal": directive("FinalKillSignal", "SIGUSR1"),
    "sighup": directive("SendSIGHUP", "yes"),
    "stop timeout": ["", SHORT, "TimeoutStopSec=infinity"],
    "timeout mode": directive("TimeoutStopFailureMode", "abort", "kill"),
    "success": directive("SuccessExitStatus", 143, "0 1", 255, "1 2 255 SIGKILL"),
    "restart": directive("Restart", "on-failure", "always"),
    "forced restart": directive("RestartForceExitStatus", "0 1 143 SIGTERM SIGKILL"),
    "user": ["", "User=daemon", "DynamicUser=yes"],
    "sandbox": ["", "ProtectSystem=strict", "PrivateNetwork=yes", "PrivateTmp=yes"],
    "delegate": directive("Delegate", "yes"),
    "condition": directive("ExecCondition", "true", f"{WORK} fail_once"),
    "start pre": directive("ExecStartPre", "true", f"{WORK} fail_once"),
    "start post": directive("ExecStartPost", "true", f"{WORK} fail_once daemon"),
    "stop post": directive("ExecStopPost", "true", "false")}
# Units that depend on the unit under test, {0}. The test starts them on every machine.
NEIGHBOURS = {
    "dependent": "[Unit]\nRequires={0}\nAfter={0}\n[Service]\nRemainAfterExit=yes\n"
                 "ExecStop=sleep 1\n",
    "upholder": "[Unit]\nUpholds={0}\n[Service]\nRemainAfterExit=yes\nExecStart=true\n"}
FACTORS = UNIT_LINES | SERVICE_LINES | {
    # With RemainAfterExit=yes, the daemon runs inside or outside the unit's control group.
    "remains": ["", "inside", "outside"],
    "stop": list(STOPS),
    "status": ["0", "1", "143", "signal"],
    "leftover": ["none", "slow", "stubborn"],
    "neighbour": ["", *NEIGHBOURS],
    "delay": ["", "yes"]}
DEFAULTS = {factor: values[0] for factor, values in FACTORS.items()}

ONESHOT = "type", "Type=oneshot"
INSIDE, OUTSIDE = ("remains", "inside"), ("remains", "outside")
# Pairs of settings that no row can have, because its other settings would then go untested.
EXCLUDED = {frozenset(it) for it in (
    # systemd rejects these.
    (ONESHOT, ("exit type", "ExitType=cgroup")), (ONESHOT, ("restart", "Restart=always")),
    (ONESHOT, ("forced restart", SERVICE_LINES["forced restart"][1])),
    # systemd 252 fails to start these even without a runner. With the first pair, it sometimes
    # stops the unit when an earlier command leaves the control group empty. With the second, it can
    # wait indefinitely for the PID file.
    (("type", "Type=forking"), ("exit type", "ExitType=cgroup")), (ONESHOT, ("main pid", PID_FILE)),
    # The runner rejects these: see REFUSED.
    (ONESHOT, ("remains", "")), (ONESHOT, ("stop", "none")), (ONESHOT, ("delay", "")),
    *itertools.product((INSIDE, OUTSIDE), (("stop", "none"), ("delay", ""))),
    # With these pairs, it is impossible to tell when the unit has stopped, or which process is its
    # main process.
    (OUTSIDE, ("stop", "asynchronous")), (OUTSIDE, ("main pid", PID_FILE)),
    *((("stop", "fails by timeout"), ("stop timeout", it))
      for it in SERVICE_LINES["stop timeout"] if it != SHORT),
    # A row can use `fail_once` only once, because a second use would never fail.
    *itertools.combinations(
        [(it, SERVICE_LINES[it][2]) for it in ("condition", "start pre", "start post")], 2))}

COMPOSE = {"type": "Type=oneshot", "remains": "outside", "stop": "synchronous", "delay": "yes"}
INIT_SCRIPT = COMPOSE | {"type": "Type=forking", "remains": "inside"}
# Regression cases: minimal units that used to run on two machines or on none.
KNOWN = {
    "success-status": {"success": "SuccessExitStatus=0 1"},
    "success-stop": COMPOSE | {"success": "SuccessExitStatus=0 1", "stop": "fails"},
    "dash-stop": COMPOSE | {"stop": "fails with dash on first"},
    "slow-leftover": INIT_SCRIPT | {"main pid": "GuessMainPID=no", "leftover": "stubborn"},
    "refuses-stop": COMPOSE | {"manual stop": "RefuseManualStop=yes"},
    "exit-143": INIT_SCRIPT | {"main pid": PID_FILE, "status": "143"}}
# Units that the runner must refuse, and the setting that its message must name.
REFUSED = {
    "no-remain": (COMPOSE | {"remains": ""}, "RemainAfterExit=yes"),
    "no-stop": (COMPOSE | {"stop": "none"}, "ExecStop="),
    "no-delay": (COMPOSE | {"delay": ""}, "DUCK_TAKEOVER_DELAY")}


def pairs_of(settings):
    return {frozenset(it) for it in itertools.combinations(settings, 2)}


def all_pairs():
    settings = [(factor, it) for factor, values in FACTORS.items() for it in values]
    return {it for it in pairs_of(settings) if len(dict(it)) == 2} - EXCLUDED


def candidate(seed, missing, chance):
    """A row with the pair `seed` and many of the missing pairs, or None if it hits a dead end."""
    row = dict(seed)
    for factor in chance.sample(list(FACTORS), len(FACTORS)):
        if factor in row:
            continue
        pairs = {value: {frozenset(((factor, value), it)) for it in row.items()}
                 for value in chance.sample(FACTORS[factor], len(FACTORS[factor]))}
        allowed = [it for it in pairs if not pairs[it] & EXCLUDED]
        if not allowed:
            return None
        row[factor] = max(allowed, key=lambda it: len(pairs[it] & missing))
    return row


def covering_array():
    """The greedy algorithm of AETG (Cohen et al., 1997). It always returns the same rows."""
    chance, missing, rows = random.Random(1), all_pairs(), []
    while missing:
        # The pairs of the largest factors need the most rows, so they go first.
        seed = max(map(sorted, missing),
                   key=lambda pair: (sum(len(FACTORS[it]) for it, _ in pair), pair))
        candidates = [it for _ in range(30) if (it := candidate(seed, missing, chance))]
        assert candidates, f"expected some valid unit to combine {seed}; add the pair to EXCLUDED"
        rows.append(max(candidates, key=lambda it: len(pairs_of(it.items()) & missing)))
        missing -= pairs_of(rows[-1].items())
    return rows


class Row:
    """One unit and its service, which have the same name."""

    def __init__(self, name, settings, refusal=None):
        self.name, self.settings, self.refusal = name, DEFAULTS | settings, refusal
        self.remains = self.settings["remains"]
        # A failed ExecStop= matters only with RemainAfterExit=yes. For other units, an empty
        # control group confirms the stop.
        self.stop_fails = bool(self.remains) and self.settings["stop"].startswith("fails")
        self.start_fails = any("fail_once" in it for it in self.settings.values())

    def commands(self):
        kind, status, leftover = (self.settings[it] for it in ("type", "status", "leftover"))
        place = "background" if kind in ("Type=forking", "Type=oneshot") else "foreground"
        prefix = ""
        if self.remains == "outside":
            place, prefix = "outside", "+"  # Only root can run systemd-run.
        return [f"ExecStart={prefix}{WORK} start {place} {status} {leftover}",
                *(f"ExecStop={prefix}{it}" for it in STOPS[self.settings["stop"]])]

    def unit(self):
        lines = ["[Unit]", *map(self.settings.get, UNIT_LINES),
                 "[Service]", *map(self.settings.get, SERVICE_LINES),
                 self.remains and "RemainAfterExit=yes", *self.commands()]
        if self.settings["user"] == "DynamicUser=yes" or "ProtectSystem=strict" in lines:
            lines.append(f"ReadWritePaths={DIRECTORY}")
        return "".join(f"{it}\n" for it in lines if it)

    def neighbour(self):
        return NEIGHBOURS.get(self.settings["neighbour"], "").format(f"{self.name}.service")

    def service_file(self):
        lines = [f"UNIT={self.name}", self.settings["delay"] and "DUCK_TAKEOVER_DELAY=12s",
                 # A process that ignores its signal would otherwise delay a handover for minutes.
                 self.settings["stop timeout"] != SHORT and "DUCK_STOP_TIMEOUT=8s"]
        return "".join(f"{it}\n" for it in lines if it)

    def __str__(self):
        return " | ".join("; ".join(it.splitlines())
                          for it in (self.unit(), self.service_file(), self.neighbour()) if it)


def all_rows():
    return [*(Row(f"row{number:02}", it) for number, it in enumerate(covering_array(), 1)),
            *itertools.starmap(Row, KNOWN.items()),
            *(Row(name, *it) for name, it in REFUSED.items())]
