#!/usr/bin/python3
"""Decides which of the node's and the runners' systemd units to start or restart. Changes nothing.

The decision depends only on the files and the running processes, so the next play completes one
that was interrupted between a change and its restart.
"""

from __future__ import annotations

import os
import re
import time
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.duckduckgoose import (
    NODE_FILE, POLL_INTERVAL_S, SECRET, SERVICE_FILES, Node, has_changed_since_start, service_of)

ELECTION_LIMIT_S = 10


def runs_old_binary(properties: dict[str, str]) -> bool:
    return os.readlink(f"/proc/{properties['MainPID']}/exe").endswith(" (deleted)")


def sees_goose(node: Node) -> bool:
    """Waits for an election that is in progress."""
    deadline = time.monotonic() + ELECTION_LIMIT_S
    while not node.status().get("goose"):
        if time.monotonic() > deadline:
            return False
        time.sleep(POLL_INTERVAL_S)
    return True


def workloads(text: str) -> list[str]:
    """The systemd units in the UNIT= of a service file."""
    lines = re.findall(r"(?im)^\s*UNIT\s*=([^#\n]*)", text)
    return re.findall(r"[^\s,\"']+", lines[-1]) if lines else []


def plan(module: AnsibleModule, unit: str, text: str) -> dict[str, Any]:
    node, service = Node(module), service_of(unit)
    path = SERVICE_FILES / service if service else NODE_FILE
    properties = node.properties(unit)
    is_running = properties.get("ActiveState") == "active"

    has_new_file = (not is_running or not path.exists() or path.read_bytes() != text.encode()
                    or has_changed_since_start(path, properties))
    is_outdated = has_new_file
    if not service:
        is_outdated = is_outdated or has_changed_since_start(SECRET, properties)
    if not service or module.params["upgrade_runners"]:
        is_outdated = is_outdated or module.params["assume_upgrade"] or runs_old_binary(properties)
    # A node without a goose does not have to wait for its turn. Otherwise, the role could never
    # correct the setting that keeps the node out of the cluster.
    is_serving = is_running and (bool(service) or sees_goose(node))
    return {
        "name": unit,
        "action": "none" if not is_outdated else "restart" if is_serving else "start",
        "has_new_file": has_new_file,
        "is_leader": node.is_leader(service),
        "is_enabled": properties.get("UnitFileState") == "enabled",
        "path": str(path),
        "mode": f"{path.stat().st_mode & 0o777:04o}" if path.exists() else "0644",
        "validate_option": f"--name {service}" if service else "--node-file",
        "workloads": workloads(text) if service else [],
    }


def main() -> None:
    module = AnsibleModule(supports_check_mode=True, argument_spec={
        # The files might contain passwords, which must not reach the journal.
        "files": {"type": "dict", "required": True, "no_log": True},
        "upgrade_runners": {"type": "bool", "required": True},
        "assume_upgrade": {"type": "bool", "required": True},
    })
    module.exit_json(units=[plan(module, *it) for it in sorted(module.params["files"].items())],
                     id=Node(module).status().get("id"))


if __name__ == "__main__":
    main()
