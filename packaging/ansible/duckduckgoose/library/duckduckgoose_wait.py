#!/usr/bin/python3
"""Waits for a condition of the node or of runners, and explains a timeout. Changes nothing."""

from __future__ import annotations

import time
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.duckduckgoose import POLL_INTERVAL_S, Node, has_runner, service_of

# A command that exits right after its start is also `running` for a moment.
STABLE_POLLS = 4
# A runner also considers a command to have exited early if it did not stay up for this long.
STABLE_S = 10


def why_not_joined(node: Node, service: str) -> str | None:
    status = node.status()
    if not status:
        return "the node is not responding"
    if not status["goose"] or status["role"] in ("joining", "restarting", "removed"):
        return f"the node has not joined the cluster: {status['cause']}"
    if not service:
        return None
    # `failing` is accepted, because a broken service must not block the change that fixes it.
    states = {it["id"]: it["state"] for it in node.service(service).get("machines", [])}
    is_missing = states.get(status["id"], "stopped") in ("failed", "stopped")
    return "the runner has not connected to the node" if is_missing else None


def why_not_running(node: Node, service: str) -> str | None:
    if not service:
        return why_not_joined(node, service)
    entry = node.service(service)
    if "disabled" in entry or entry.get("state") == "running":
        return None
    return "the service is not running on any machine"


class Stability:
    """A service is stable once it has run for a while without failing. It can exit with 0 in that
    time, and be restarted or handed over. After any other exit, polls see the service `failing`,
    its runner down, or the machine that it has left standing aside.
    """

    def __init__(self) -> None:
        self._since: float | None = None
        self._holders: set[str] = set()  # The machines that have run the service since then.

    def why_not(self, node: Node, service: str) -> str | None:
        if not service:
            return why_not_joined(node, service)
        entry = node.service(service)
        if "disabled" in entry or self._is_stable(entry):
            return None
        return f"the service did not stay up for {STABLE_S} s on any machine"

    def _is_stable(self, entry: dict[str, Any]) -> bool:
        states = {it["id"]: it["state"] for it in entry.get("machines", []) if has_runner(it)}
        if entry.get("state") == "failing" or not self._holders.issubset(states):
            self._since, self._holders = None, set()
        if entry.get("state") != "running":
            return False
        now, uptime = time.monotonic(), entry.get("state_ms", 0) / 1000
        if self._since is None:
            self._since = now - uptime
        self._holders.add(entry["goose"]["id"])
        has_failed_over = any(states.get(it) not in ("running", "waiting") for it in self._holders)
        return uptime >= STABLE_S or (now - self._since >= STABLE_S and not has_failed_over)


def has_spare_voter(status: dict[str, Any]) -> bool:
    """A slow voter must not block the play, which might bring the change that fixes it."""
    if any(it.get("slow") for it in status["members"]):
        return bool(2 * (status["voters_connected"] - 1) > status["voters"])
    return bool(status["tolerates"] > 0)


def why_not_restartable(node: Node, service: str) -> str | None:
    status = node.status()
    if not status.get("goose") or not has_spare_voter(status):
        return "it was not restarted, because the cluster cannot survive a failure"
    if not node.is_leader(service):
        return None
    if service:
        # A spare that has just restarted might need a long time to warm up.
        entry = node.service(service)
        needs_spare = (entry.get("state") == "running" and len(entry["machines"]) > 1
                       and not entry.get("spare_optional"))
        has_successor = not needs_spare or bool(entry["waiting"])
    else:
        eligible = {it["id"] for it in node.record()["config"]["members"] if it["may_lead"]}
        has_successor = any(it["connected"] and it["id"] in eligible - {status["id"]}
                            for it in status["members"])
    return None if has_successor else "it was not restarted, because no machine can take over"


CONDITIONS = {"joined": why_not_joined, "running": why_not_running,
              "restartable": why_not_restartable}


def require_updated_spares(module: AnsibleModule, service: str) -> None:
    """Otherwise, the restart would interrupt the service only to start it with an old file."""
    node = Node(module)
    entry = node.service(service)
    # A broken service must not block the change that fixes it.
    if not node.is_leader(service) or entry.get("state") == "failing":
        return
    cordoned = [it["id"] for it in node.status().get("members", []) if it.get("cordoned")]
    outdated = [it["address"] for it in entry.get("machines", [])
                if has_runner(it) and it["id"] not in module.params["updated_ids"] + cordoned]
    if outdated:
        absent = ", ".join(module.params["absent_hosts"])
        advice = (f"run the playbook on the missing hosts too: {absent}" if absent
                  else "add each such machine to the inventory, or stop its runner")
        module.fail_json(msg=f'cannot restart the active runner of "{service}": the service might '
                             f'start with an old file on {", ".join(outdated)}; {advice}')


def wait(module: AnsibleModule, unit: str) -> None:
    until, timeout, service = module.params["until"], module.params["timeout"], service_of(unit)
    if service and until == "stable":
        timeout += STABLE_S
    deadline = time.monotonic() + timeout
    polls_left = polls = STABLE_POLLS if service and until == "running" else 1
    why_not = Stability().why_not if until == "stable" else CONDITIONS[until]
    while True:
        why = why_not(Node(module), service)
        polls_left = polls if why else polls_left - 1
        if polls_left == 0:
            return
        if why and time.monotonic() > deadline:
            output, errors = Node(module).survey()
            module.fail_json(
                msg=f"gave up on {unit} after {timeout} s: {why}; see `journalctl -u {unit}`",
                status=(output + errors).splitlines())
        time.sleep(POLL_INTERVAL_S)


def main() -> None:
    module = AnsibleModule(supports_check_mode=True, argument_spec={
        "units": {"type": "list", "elements": "str", "required": True},
        "until": {"choices": [*CONDITIONS, "stable"], "required": True},
        "timeout": {"type": "int", "required": True},
        "updated_ids": {"type": "list", "elements": "str"},
        "absent_hosts": {"type": "list", "elements": "str", "default": []},
    })
    for unit in module.params["units"]:
        wait(module, unit)
        if service_of(unit) and module.params["updated_ids"] is not None:
            require_updated_spares(module, service_of(unit))
    module.exit_json()


if __name__ == "__main__":
    main()
