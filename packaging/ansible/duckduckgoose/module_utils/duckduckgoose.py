"""Queries the local node for the modules of this role."""

from __future__ import annotations

import calendar
import http.client
import json
import pathlib
import time
from typing import Any

from ansible.module_utils.basic import AnsibleModule

BINARY = pathlib.Path("/usr/bin/duckduckgoose")
DATA = pathlib.Path("/var/lib/duckduckgoose")
JOBS_FILE = pathlib.Path("/etc/cron.d/duckduckgoose")
NODE_FILE = pathlib.Path("/etc/default/duckduckgoose")
SECRET = pathlib.Path("/etc/duckduckgoose/secret")
SERVICE_FILES = pathlib.Path("/etc/duckduckgoose/names.d")
DEFAULT_PORT = 4001
WILDCARDS = ("", "::", "0.0.0.0")
REQUEST_LIMIT_S = 10
POLL_INTERVAL_S = 0.5


def service_of(unit: str) -> str:
    """`mail` for the runner `duckduckgoose@mail`, and an empty string for the node."""
    return unit.partition("@")[2]


def has_changed_since_start(path: pathlib.Path, properties: dict[str, str]) -> bool:
    started = time.strptime(properties["ExecMainStartTimestamp"], "%a %Y-%m-%d %H:%M:%S UTC")
    return path.exists() and int(path.stat().st_mtime) > calendar.timegm(started)


def has_runner(machine: dict[str, Any]) -> bool:
    """Whether the runner is up, for an entry of `machines` in GET /names."""
    return machine.get("state") not in ("failed", "stopped")


class Node:
    def __init__(self, module: AnsibleModule) -> None:
        self._module = module

    def properties(self, unit: str) -> dict[str, str]:
        _, output, _ = self._module.run_command(
            ["systemctl", "show", "--property=ActiveState,UnitFileState,MainPID",
             "--property=ExecMainStartTimestamp,User,DynamicUser", f"{unit}.service"],
            environ_update={"TZ": "UTC"})
        return dict(line.split("=", 1) for line in output.splitlines())

    def endpoint(self) -> tuple[str, int] | None:
        """The running node's address, even if its file has changed since. None if it is stopped."""
        process = self.properties("duckduckgoose").get("MainPID", "0")
        try:
            text = pathlib.Path(f"/proc/{process}/environ").read_text(errors="replace")
        except OSError:
            return None
        variables = dict(it.split("=", 1) for it in text.split("\0") if "=" in it)
        host = variables.get("DUCK_LISTEN", "").strip("[]")
        return ("localhost" if host in WILDCARDS else host,
                int(variables.get("DUCK_PORT") or DEFAULT_PORT))

    def status(self) -> dict[str, Any]:
        """The response to GET /status, or {} if the node did not respond."""
        return self._get("/status")

    def services(self) -> list[dict[str, Any]] | None:
        """The entries of GET /names, or None if there is no goose."""
        return self._get("/names").get("names")

    def service(self, name: str) -> dict[str, Any]:
        """The service's entry in GET /names, or {} if there is no entry or no goose."""
        return next((it for it in self.services() or [] if it["name"] == name), {})

    def is_leader(self, service: str) -> bool:
        """True on the service's active machine or, without a service, on the goose."""
        path = f"/names/{service}/status" if service else "/status"
        return self._get(path).get("mode") == "goose"

    def record(self) -> dict[str, Any]:
        """The contents of the state file, or {} if it is missing or unreadable."""
        if not BINARY.exists():
            return {}
        code, output, _ = self._module.run_command(
            [str(BINARY), "record", "--json", "--data", str(DATA)])
        return json.loads(output) if code == 0 else {}

    def survey(self, *options: str) -> tuple[str, str]:
        """The standard output and standard error of `status --all`."""
        host, port = self.endpoint() or ("localhost", DEFAULT_PORT)
        address = f"[{host}]:{port}" if ":" in host else f"{host}:{port}"
        return self._module.run_command([str(BINARY), "status", address, "--all", *options])[1:]

    def _get(self, path: str) -> dict[str, Any]:
        endpoint = self.endpoint()
        if not endpoint:
            return {}
        connection = http.client.HTTPConnection(*endpoint, timeout=REQUEST_LIMIT_S)
        try:
            connection.request("GET", path)
            response = connection.getresponse()
            return json.load(response) if response.status == 200 else {}
        except (OSError, http.client.HTTPException):
            return {}
        finally:
            connection.close()
