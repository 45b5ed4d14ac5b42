#!/usr/bin/python3
"""Shows the findings of `status --all` as warnings. Changes nothing.

A finding does not fail the play, because people also run the role to repair a part of a cluster.
"""

from __future__ import annotations

import json
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.duckduckgoose import Node


def describe(finding: dict[str, Any]) -> str:
    if not finding.get("command"):
        return finding["what"]
    machines = ", ".join(finding.get("on", [])) or "any machine"
    return f"{finding['what']}; on {machines}, run `{finding['command']}`"


def main() -> None:
    module = AnsibleModule(argument_spec={}, supports_check_mode=True)
    output, errors = Node(module).survey("--json")
    try:
        findings = [describe(it) for it in json.loads(output)["findings"]]
    except (ValueError, KeyError):
        findings = [(output + errors).strip()]
    for finding in findings:
        module.warn(f"status --all: {finding}")
    module.exit_json()


if __name__ == "__main__":
    main()
