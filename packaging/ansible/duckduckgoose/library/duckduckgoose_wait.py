#!/usr/bin/python3
"""Waits for a condition of the node or of runners, and explains a timeout. Changes nothing."""

from __future__ import annotations

import time

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.duckduckgoose import BINARY, Node, service_of

POLL_INTERVAL_S = 0.5
# A command that exits right after its start is also `running` for a moment.
STABLE_POLLS = 4


def why_not_joined(node: Node, service: str) -> str | None:
    status = node.status(service)
    if not status:
        return "it is not responding"
    if service:
        # A failing service is not the fault of its runner, and must not block the fix.
        is_missing = status.get("state", "stopped") in ("failed", "stopped")
        return status.get("why", "the node does not see it") if is_missing else None
    is_member = status.get("goose") and status["role"] not in ("joining", "restarting", "removed")
    return None if is_member else f"it has not joined the cluster: {status.get('cause')}"


def why_not_running(node: Node, service: str) -> str | None:
    if not service:
        return why_not_joined(node, service)
    if "disabled" in node.status(service):
        return None
    return None if node.is_running(service) else "the service is not running on any machine"


def why_not_restartable(node: Node, service: str) -> str | None:
    status = node.status()
    if not status.get("goose") or status.get("tolerates", 0) < 1:
        return "it was not restarted, because the cluster cannot survive a failure"
    if service or status["mode"] != "goose":
        return None
    eligible = {it["id"] for it in node.record()["config"]["members"] if it["may_lead"]}
    if any(it["connected"] and it["id"] in eligible - {status["id"]} for it in status["members"]):
        return None
    return "it was not restarted, because no other node can become the goose"


CONDITIONS = {"joined": why_not_joined, "running": why_not_running,
              "restartable": why_not_restartable}


def wait(module: AnsibleModule, unit: str) -> None:
    until, timeout, service = module.params["until"], module.params["timeout"], service_of(unit)
    deadline = time.monotonic() + timeout
    polls_left = polls = STABLE_POLLS if service and until == "running" else 1
    while True:
        why = CONDITIONS[until](Node(module), service)
        polls_left = polls if why else polls_left - 1
        if polls_left == 0:
            return
        if why and time.monotonic() > deadline:
            _, output, errors = module.run_command([str(BINARY), "status", "--all"])
            module.fail_json(
                msg=f"gave up on {unit} after {timeout} s: {why}; see `journalctl -u {unit}`",
                status=(output + errors).splitlines())
        time.sleep(POLL_INTERVAL_S)


def main() -> None:
    module = AnsibleModule(supports_check_mode=True, argument_spec={
        "units": {"type": "list", "elements": "str", "required": True},
        "until": {"choices": list(CONDITIONS), "required": True},
        "timeout": {"type": "int", "required": True},
    })
    for unit in module.params["units"]:
        wait(module, unit)
    module.exit_json()


if __name__ == "__main__":
    main()
