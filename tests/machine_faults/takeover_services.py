"""The three slow-stopping services that takeover_rounds.py uses."""

import collections

from tests.packaging import observers

# A stand-in server. Its first argument is how many seconds it takes to stop, and its process name
# is the name of the file that it is installed as.
SERVER = """#!/usr/bin/python3
import os, signal, socket, sys, time
def note(event):
    with open("/shared/notes", "a") as notes:
        notes.write(f"{os.path.basename(sys.argv[0])} {event} {socket.gethostname()}\\n")
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
note("started")
socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM).sendto(b"READY=1", os.environ["NOTIFY_SOCKET"])
signal.sigwait([signal.SIGTERM])
time.sleep(float(sys.argv[1]))
note("finished")
"""
STOP_S = {"database": 5, "exporter": 0, "cache": 1, "shop": 1, "container": 3}
# While this file exists, the database's hook and the stack's ExecStop= fail.
OBSTACLE = "/run/obstacle"
# Like a unit for `docker compose`: its workload runs in another control group.
STACK = f"""[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=systemctl start container
ExecStop=test ! -e {OBSTACLE}
ExecStop=systemctl stop container
"""

# A service's name, the contents of its file in names.d, and the programs that it runs.
Service = collections.namedtuple("Service", "name lines programs")
SERVICES = [
    # Only the hook stops the exporter, so the observer sees an overlap if a failed hook is ignored.
    Service("db", "UNIT=database\nDUCK_ON_GOOSE=systemctl start exporter\n"
            f"DUCK_ON_DUCK=test ! -e {OBSTACLE} && systemctl stop exporter",
            ("database", "exporter")),
    Service("group", "UNIT=cache shop", ("cache", "shop")),
    Service("oneshot", "UNIT=stack", ("container",))]


def set_up(services, delay):
    """Returns a script that installs and starts these services on a machine."""
    files = {"/etc/systemd/system/stack.service": STACK}
    for program, seconds in STOP_S.items():
        files[f"/usr/local/bin/{program}"] = SERVER
        files[f"/etc/systemd/system/{program}.service"] = (
            f"[Service]\nType=notify\nExecStart=/usr/local/bin/{program} {seconds}\n")
    for it in services:
        files[f"/etc/duckduckgoose/names.d/{it.name}"] = (
            f"{it.lines}\nDUCK_TAKEOVER_DELAY={delay}\n")
    return "".join(f"cat >{path} <<'END'\n{text}END\n" for path, text in files.items()) + (
        "chmod +x /usr/local/bin/*; systemctl daemon-reload\n"
        f"systemctl enable --now {runners(services)}")


def runners(services):
    return " ".join(f"duckduckgoose@{it.name}" for it in services)


def home(service, machines):
    """Returns a machine that is running all of the service's programs, or None."""
    return next((machine for machine in machines if set(service.programs) <= {
        it.name for it in observers.processes_on(machine)}), None)
