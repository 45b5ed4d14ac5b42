"""Queries a runner's --probe-port as the kubelet and Prometheus would."""

import http.client
import urllib.error
import urllib.request

from . import harness, openmetrics


def probe(runner, path):
    """Returns the HTTP status and the body, or (None, "") if there is no response."""
    try:
        with urllib.request.urlopen(f"http://{runner.address}{path}",
                                    timeout=harness.LIMIT) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as error:
        with error:
            return error.code, error.read().decode()
    except (OSError, http.client.HTTPException):
        return None, ""


def until_probe(runner, path, status, part="", seconds=harness.LIMIT):
    """Waits for a response that has this status and contains `part`."""
    def is_there():
        code, text = probe(runner, path)
        return code == status and part in text
    harness.until(f"{runner.address}{path} returns status {status}"
                  + (part and f" with {part!r} in the body"), is_there, seconds)


def metrics_of(runner):
    """Returns the runner's samples, keyed like "duckduckgoose_store_up{name=mail}"."""
    request = urllib.request.Request(f"http://{runner.address}/metrics",
                                     headers={"Accept": "application/openmetrics-text"})
    with urllib.request.urlopen(request, timeout=harness.LIMIT) as answer:
        return openmetrics.samples(openmetrics.parse(answer.read().decode()))
