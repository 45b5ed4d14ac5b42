#!/usr/bin/python3
"""Asks the goose for services that the inventory does not list. Changes nothing.

A machine that was dropped from the inventory can rejoin with its runners, and a new service might
be one of those under another name. In any other case, an unlisted service causes only a warning,
because programs that use the library are never listed.
"""

from __future__ import annotations

import time
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.duckduckgoose import POLL_INTERVAL_S, Node, has_runner

# A service's lease lasts this many election timeouts, so a new goose has heard of it by then.
LEASE_PROMISES = 2


def all_services(module: AnsibleModule) -> list[dict[str, Any]]:
    """Waits until the goose knows all services, because the play might just have restarted it."""
    node, began = Node(module), time.monotonic()
    while True:
        status, services = node.status(), node.services()
        lease_ms = LEASE_PROMISES * status.get("promise_ms", 0)
        if services is not None and status.get("goose") and status["since_ms"] >= lease_ms:
            return services
        if time.monotonic() > began + lease_ms / 1000 + module.params["timeout"]:
            module.fail_json(msg="cannot add a service: the cluster has no stable goose to list "
                                 "the existing services; run `duckduckgoose status --all`")
        time.sleep(POLL_INTERVAL_S)


def main() -> None:
    module = AnsibleModule(supports_check_mode=True, argument_spec={
        "wanted": {"type": "list", "elements": "str", "required": True},  # This host's services.
        "machines": {"type": "dict", "required": True},  # The results of duckduckgoose_machine.
        "timeout": {"type": "int", "required": True},
    })
    hosts = module.params["machines"].values()
    ids = {it["id"] for it in hosts}
    # The role has already checked that the inventory lists all of these.
    existing = {name for it in hosts for name in it["services"]}
    added = sorted(set(module.params["wanted"]) - existing)
    services = all_services(module) if added and not module.check_mode else Node(module).services()

    conflicts = []
    for service in services or []:
        if service["name"] in existing.union(added):
            continue
        for machine in service.get("machines", []):
            fact = (f'{machine["address"]} has the service "{service["name"]}", '
                    "which the inventory does not list")
            if added and machine["id"] not in ids and has_runner(machine):
                conflicts.append(fact)
            else:
                module.warn(f"{fact}; if it is obsolete, remove it from that machine")
    if conflicts:
        module.fail_json(msg=[
            f'cannot add the service "{added[0]}": {it}, and a renamed service could run twice; '
            "remove it from that machine, or add the machine to the inventory" for it in conflicts])
    module.exit_json()


if __name__ == "__main__":
    main()
