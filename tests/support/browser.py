"""Drives headless Chromium through the DevTools protocol, over two pipes.

No driver or library is needed: https://chromedevtools.github.io/devtools-protocol/
"""

import base64
import contextlib
import json
import os
import select
import shutil
import subprocess
import time

LIMIT = 50  # Timeout for each response, in seconds.


class CommandError(AssertionError):
    """Chromium answered a command with an error."""


def program():
    """Returns the path of the browser, or None if none is installed."""
    return shutil.which("chromium") or shutil.which("google-chrome")


class Browser:
    """A browser with one tab. `folder` is an empty directory for the profile."""

    def __init__(self, folder):
        words = [program(), "--headless", "--remote-debugging-pipe", f"--user-data-dir={folder}",
                 "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-sync",
                 "--disable-background-networking", "--disable-component-update",
                 "--hide-scrollbars", "about:blank"]
        if os.geteuid() == 0:
            words.append("--no-sandbox")  # Without it Chromium refuses to run as root.
        their_input, self.output = os.pipe()
        self.input, their_output = os.pipe()
        # Chromium reads from descriptor 3 and writes to 4.
        redirected = f'exec "$@" 3<&{their_input} 4>&{their_output}'
        self.process = subprocess.Popen(["bash", "-c", redirected, "bash", *words],
                                        pass_fds=(their_input, their_output),
                                        stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
                                        stderr=subprocess.DEVNULL, start_new_session=True)
        os.close(their_input)
        os.close(their_output)
        self.rest, self.number, self.session = b"", 0, None
        self.events = []
        target = self.call("Target.createTarget", url="about:blank")["targetId"]
        attached = self.call("Target.attachToTarget", targetId=target, flatten=True)
        self.session = attached["sessionId"]
        for domain in "Page", "Runtime", "Log":
            self.call(f"{domain}.enable")
        # The web UI makes no requests while it is hidden, so it must always count as visible.
        self.call("Emulation.setFocusEmulationEnabled", enabled=True)

    def close(self):
        with contextlib.suppress(OSError, AssertionError):
            self.session = None
            self.call("Browser.close")
        self.process.wait(LIMIT)
        os.close(self.input)
        os.close(self.output)

    def read(self, seconds):
        """Returns the next message, or None on timeout."""
        end = time.monotonic() + seconds
        while b"\0" not in self.rest:
            if not select.select([self.input], [], [], max(0, end - time.monotonic()))[0]:
                return None
            data = os.read(self.input, 1 << 20)
            if not data:
                raise AssertionError("expected chromium to keep running, but it closed the pipe")
            self.rest += data
        message, self.rest = self.rest.split(b"\0", 1)
        return json.loads(message)

    def call(self, method, **parameters):
        """Sends one DevTools command and returns its result."""
        self.number += 1
        message = {"id": self.number, "method": method, "params": parameters}
        if self.session:
            message["sessionId"] = self.session
        text = json.dumps(message).encode() + b"\0"
        while text:
            text = text[os.write(self.output, text):]
        while True:
            answer = self.read(LIMIT)
            if answer is None:
                raise AssertionError(f"expected a response to {method} within {LIMIT} s")
            if answer.get("id") == self.number:
                if "error" in answer:
                    raise CommandError(f"{method}: {answer['error']['message']}")
                return answer["result"]
            self.events.append(answer)

    def event(self, method, fits=lambda _: True):
        """Waits for an event for which `fits` is true, and returns its parameters."""
        end = time.monotonic() + LIMIT
        while True:
            for event in self.events:
                if event.get("method") == method and fits(event["params"]):
                    self.events.remove(event)
                    return event["params"]
            event = self.read(max(0, end - time.monotonic()))
            if event is None:
                raise AssertionError(f"expected the event {method} within {LIMIT} s")
            self.events.append(event)

    def open(self, url):
        if error := self.call("Page.navigate", url=url).get("errorText"):
            raise AssertionError(f"cannot open {url}: {error}")

    def run(self, script):
        """Evaluates a JavaScript expression. Returns None while another page is loading."""
        try:
            answer = self.call("Runtime.evaluate", expression=script, returnByValue=True,
                               awaitPromise=True, userGesture=True)
        except CommandError:
            return None
        return answer["result"].get("value")

    def text(self):
        """Returns the visible text of the page."""
        return self.run("document.body?.innerText") or ""

    def errors(self):
        """Returns the logged errors, such as CSP violations, and the uncaught exceptions."""
        self.run("0")
        logged = [event["params"]["entry"]["text"] for event in self.events
                  if event.get("method") == "Log.entryAdded"]
        thrown = [event["params"]["exceptionDetails"] for event in self.events
                  if event.get("method") == "Runtime.exceptionThrown"]
        return logged + thrown

    def look_like(self, width, height, dark=False, scale=1):
        self.call("Emulation.setDeviceMetricsOverride", width=width, height=height,
                  deviceScaleFactor=scale, mobile=width < 600)
        scheme = {"name": "prefers-color-scheme", "value": "dark" if dark else "light"}
        self.call("Emulation.setEmulatedMedia", features=[scheme])

    def picture(self, path, whole=False):
        """Saves a PNG screenshot of the viewport, or of the whole page."""
        data = self.call("Page.captureScreenshot", format="png", captureBeyondViewport=whole)
        with open(path, "wb") as file:
            file.write(base64.b64decode(data["data"]))
