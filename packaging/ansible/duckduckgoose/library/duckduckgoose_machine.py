#!/usr/bin/python3
"""Reports what a machine already has. Changes nothing, and does not return the shared secret."""

from __future__ import annotations

import os

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.duckduckgoose import (
    BINARY, DATA, JOBS_FILE, SECRET, SERVICE_FILES, Node, has_changed_since_start, service_of)


def services(module: AnsibleModule) -> list[str]:
    """Includes running runners, because they keep their service if its file is deleted."""
    _, output, _ = module.run_command(
        ["systemctl", "list-units", "--plain", "--no-legend", "--state=active,activating",
         "duckduckgoose@*.service"], check_rc=True)
    runners = {service_of(line.split()[0]).rpartition(".")[0] for line in output.splitlines()}
    return sorted(runners | {it.name for it in SERVICE_FILES.glob("[!.]*")})


def loaded_hash(module: AnsibleModule, service: str) -> str | None:
    """The hash of the service's file, or None unless the runner is running with that file."""
    path, properties = SERVICE_FILES / service, Node(module).properties(f"duckduckgoose@{service}")
    if properties.get("ActiveState") != "active" or has_changed_since_start(path, properties):
        return None
    return module.sha256(str(path))


def has_cluster(node: Node) -> bool:
    """A corrupt state file counts as a cluster."""
    if not (DATA / "record").exists():
        return False
    record = node.record()
    return not record or bool(record.get("config", {}).get("members"))


def main() -> None:
    module = AnsibleModule(argument_spec={}, supports_check_mode=True)
    if os.geteuid() != 0:
        module.fail_json(msg="the role must run as root; set `become: true` in the play")
    node = Node(module)
    endpoint, names = node.endpoint(), services(module)
    module.exit_json(machine={
        "is_installed": BINARY.exists(),
        "secret_hash": module.sha256(str(SECRET)),
        "has_cluster": has_cluster(node),
        "port": endpoint and endpoint[1],
        "id": node.record().get("node", {}).get("id"),
        "services": names,
        "loaded_hashes": {it: loaded_hash(module, it) for it in names},
        "has_cron": any(map(module.get_bin_path, ("cron", "crond"))),
        # jobs.j2 writes this comment.
        "has_private_jobs": JOBS_FILE.exists() and b"\n# Private:" in JOBS_FILE.read_bytes(),
        "is_debian": os.path.exists("/etc/debian_version"),
    })


if __name__ == "__main__":
    main()
