"""Queries the local node for the modules of this role."""

from __future__ import annotations

import json
import pathlib
from typing import Any

from ansible.module_utils.basic import AnsibleModule

BINARY = pathlib.Path("/usr/bin/duckduckgoose")
NODE_FILE = pathlib.Path("/etc/default/duckduckgoose")
SECRET = pathlib.Path("/etc/duckduckgoose/secret")
SERVICE_FILES = pathlib.Path("/etc/duckduckgoose/names.d")


def service_of(unit: str) -> str:
    """`mail` for the runner `duckduckgoose@mail`, and an empty string for the node."""
    return unit.partition("@")[2]


class Node:
    def __init__(self, module: AnsibleModule) -> None:
        self._module = module

    def properties(self, unit: str) -> dict[str, str]:
        _, output, _ = self._module.run_command(
            ["systemctl", "show", "--property=ActiveState,UnitFileState,MainPID",
             "--property=ExecMainStartTimestamp", f"{unit}.service"],
            environ_update={"TZ": "UTC"})
        return dict(line.split("=", 1) for line in output.splitlines())

    def port(self) -> str | None:
        """The port that the running node was started with. None: it is not running."""
        process = self.properties("duckduckgoose").get("MainPID", "0")
        try:
            variables = pathlib.Path(f"/proc/{process}/environ").read_bytes().split(b"\0")
        except OSError:
            return None
        ports = [it.partition(b"=")[2] for it in variables if it.startswith(b"DUCK_PORT=")]
        return ports[0].decode() if ports and ports[0] else "4001"

    def status(self, service: str = "") -> dict[str, Any]:
        """The status of the node or of a service. Empty: the node did not respond."""
        port = self.port()
        words = ["--name", service] if service else []
        return self._json("status", f"localhost:{port}", *words) if port else {}

    def is_running(self, service: str) -> bool:
        """True if any machine has started the service, and its health check has passed."""
        return bool(self._json("wait", f"localhost:{self.port()}", "--name", service, "--running",
                               "--timeout", "500ms").get("goose"))

    def record(self) -> dict[str, Any]:
        """The state file. Empty: it is missing or unreadable."""
        return self._json("record", "--data", "/var/lib/duckduckgoose")

    def _json(self, *words: str) -> dict[str, Any]:
        if not BINARY.exists():
            return {}
        _, output, _ = self._module.run_command([str(BINARY), *words, "--json"])
        try:
            return json.loads(output)
        except ValueError:
            return {}
