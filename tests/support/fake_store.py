"""A fake external store for `run --elector` that can be down, be slow or replay writes."""

import contextlib
import pathlib
import random
import socketserver
import threading
import time

SCRIPT = """#!/bin/bash
exec 3<>/dev/tcp/HOST/PORT && (IFS='|' && echo "$*") >&3 || exit
[ "$1" != watch ] || exec cat <&3
read -r record <&3 && echo "$record"
"""
FILE_SCRIPT = """#!/bin/sh
case $1 in
read) cat "$0.record" ;;
swap) [ "$(cat "$0.record")" != "$2" ] || { echo "$3" >"$0.new"; mv "$0.new" "$0.record"; } ;;
esac
"""


def in_a_file(folder):
    """Creates a minimal store that cannot `watch`, and returns its value for --elector."""
    script = pathlib.Path(folder, "store.sh")
    script.write_text(FILE_SCRIPT)
    script.chmod(0o755)
    script.with_suffix(".sh.record").write_text("holder=,token=7,wait_ms=0,nonce=1\n")
    return f"script:{script}"


def held_record(holder, number):
    """Returns the text of a lease record that `holder` holds."""
    return f"holder={holder}.1,token={number},wait_ms=60000,nonce={number:016x}"


class FakeStore(socketserver.ThreadingTCPServer):
    """Holds one lease record. Writes can be delayed or replayed, even after the client exits."""
    daemon_threads = True

    def __init__(self, folder, host="127.0.0.1"):
        super().__init__((host, 0), Request)
        script = pathlib.Path(folder, "store.sh")
        script.write_text(SCRIPT.replace("HOST/PORT", f"{host}/{self.server_address[1]}"))
        script.chmod(0o755)
        self.elector = f"script:{script}"
        self.record = "holder=,token=7,wait_ms=0,nonce=0000000000000001"
        self.changed = threading.Condition()
        threading.Thread(target=self.serve_forever, daemon=True).start()
        self.clear_faults()

    def clear_faults(self):
        self.is_away, self.late_s, self.again_s = False, 0, None
        self.drops_writes = False

    def take_time(self):
        time.sleep(random.random() * self.late_s)

    def swap(self, old, new):
        with self.changed:
            if self.record == old and not self.drops_writes:
                self.record = new
                self.changed.notify_all()

    def report_change(self):
        """Sends a spurious change notification, which `watch` is allowed to do."""
        with self.changed:
            self.changed.notify_all()


class Request(socketserver.StreamRequestHandler):
    def handle(self):
        store = self.server
        call, *records = self.rfile.readline().decode().rstrip("\n").split("|")
        if store.is_away:
            return
        store.take_time()
        if call == "swap":
            store.swap(*records)
            if store.again_s is not None:
                threading.Timer(random.random() * store.again_s, store.swap, records).start()
        record = store.record
        store.take_time()
        with contextlib.suppress(ConnectionError):
            self.wfile.write(f"{record}\n".encode())
            while call == "watch" and not store.is_away:
                with store.changed:
                    has_changed = store.changed.wait(1)
                self.wfile.write(b"changed\n" * has_changed)
