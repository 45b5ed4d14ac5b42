#!/usr/bin/python3
"""Decides which of the node's and the runners' systemd units to start or restart. Changes nothing.

The decision depends only on the files and the running processes, so the next play completes one
that was interrupted between a change and its restart.
"""

from __future__ import annotations

import os
import pathlib
import pwd
import re
import stat
import time
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.duckduckgoose import (
    DEFAULT_PORT, NODE_FILE, POLL_INTERVAL_S, SECRET, SERVICE_FILES, WILDCARDS, Node,
    has_changed_since_start, service_of)

ELECTION_LIMIT_S = 10
# Runs its arguments, and removes the quoted parts of their errors.
WITHOUT_QUOTATIONS = r"""sh -c 'text=$("$@" 2>&1) && exit
printf "%%s\n" "$text" | LC_ALL=C sed "s/\".*\"/(hidden)/" >&2; exit 1' sh """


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


def has_custom_endpoint(text: str) -> bool:
    """Whether commands have to read the node's file to find the node."""
    settings = dict(re.findall(r"(?m)^(\w+)=(.*)$", text))
    return ((settings.get("DUCK_PORT") or str(DEFAULT_PORT)) != str(DEFAULT_PORT)
            or settings.get("DUCK_LISTEN", "").strip("[]") not in WILDCARDS)


def reader_of(unit: str, properties: dict[str, str]) -> int | None:
    """The ID of the user who has to read the unit's file. None: that user has no fixed ID."""
    if not service_of(unit):
        return 0  # systemd reads the node's file.
    user = properties.get("User") or "0"
    if properties.get("DynamicUser") == "yes":
        return None
    try:
        return int(user) if user.isdigit() else pwd.getpwnam(user).pw_uid
    except KeyError:
        return None


def protection(module: AnsibleModule, unit: str, path: pathlib.Path, text: str,
               reader: int | None) -> dict[str, Any]:
    """Chooses the file's mode and owner, and whether the play must avoid printing its text."""
    old_mode = path.stat().st_mode & 0o777 if path.exists() else 0o644
    old_owner = path.stat().st_uid if path.exists() else 0
    old_text = path.read_text("utf-8", errors="replace") if path.exists() else ""
    secrets = [text[start:end] for start, end in module.params["vault_spans"][unit]]
    # Someone might rely on the mode of a file that already has these values.
    has_new_secret = any(it not in old_text for it in secrets)
    is_needed = not service_of(unit) and has_custom_endpoint(text)
    is_private = module.params["private"] or (has_new_secret and not is_needed)
    mode = 0o600 if is_private and old_mode & stat.S_IROTH and reader is not None else old_mode
    owner = reader if reader and not mode & (stat.S_IRGRP | stat.S_IROTH) else old_owner
    if is_private and mode & stat.S_IROTH:
        module.warn(f"all users can read {path}, because the user of {unit} has no fixed ID; "
                    "create that user to make the file private")
    elif secrets and mode & stat.S_IROTH:
        kind = "services" if service_of(unit) else "settings"
        price = ", but then only root's commands find the node without --node" if is_needed else ""
        module.warn(f"all users can read a Vault value in {path}; to prevent that, add `{kind}` to "
                    f"duckduckgoose_private{price}")
    return {"mode": f"{mode:04o}", "owner": str(owner),
            "needs_chmod": path.exists() and (mode, owner) != (old_mode, old_owner),
            "is_hidden": is_private or bool(secrets) or not mode & stat.S_IROTH}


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
    access = protection(module, unit, path, text, reader_of(unit, properties))
    option = f"--name {service}" if service else "--node-file"
    wrapper = WITHOUT_QUOTATIONS if access["is_hidden"] else ""
    return {
        **access,
        "name": unit,
        "action": "none" if not is_outdated else "restart" if is_serving else "start",
        "has_new_file": has_new_file,
        "is_leader": node.is_leader(service),
        "is_enabled": properties.get("UnitFileState") == "enabled",
        "path": str(path),
        "validate": f"{wrapper}duckduckgoose validate --strict {option} %s",
        "workloads": workloads(text) if service else [],
    }


def main() -> None:
    module = AnsibleModule(supports_check_mode=True, argument_spec={
        # The files might contain passwords, which must not reach the journal.
        "files": {"type": "dict", "required": True, "no_log": True},
        "vault_spans": {"type": "dict", "required": True},
        "private": {"type": "bool", "required": True},
        "upgrade_runners": {"type": "bool", "required": True},
        "assume_upgrade": {"type": "bool", "required": True},
    })
    module.exit_json(units=[plan(module, *it) for it in sorted(module.params["files"].items())],
                     id=Node(module).status().get("id"))


if __name__ == "__main__":
    main()
