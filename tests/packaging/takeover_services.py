"""The three services of takeover_rounds.py, which all need time to stop, and their observer."""

import collections

from tests.packaging import unit_faults

# The first argument is the number of seconds that the program needs to stop. The process has the
# name of the file.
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
# As long as this file exists, the hook of the database and ExecStop= of the stack fail.
OBSTACLE = "/run/obstacle"
# The unit is like one for `docker compose`: its work lives in another control group.
STACK = f"""[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=systemctl start container
ExecStop=test ! -e {OBSTACLE}
ExecStop=systemctl stop container
"""

# The name, the lines of its file in names.d, and the programs that run for it.
Service = collections.namedtuple("Service", "name lines programs")
SERVICES = [
    # Only the hook ends the exporter. So the observer sees it if a failed hook is passed over.
    Service("db", "UNIT=database\nDUCK_ON_GOOSE=systemctl start exporter\n"
            f"DUCK_ON_DUCK=test ! -e {OBSTACLE} && systemctl stop exporter",
            ("database", "exporter")),
    Service("group", "UNIT=cache shop", ("cache", "shop")),
    Service("oneshot", "UNIT=stack", ("container",))]


def set_up(services, delay):
    """The commands that give a machine these services."""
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


class Watch(unit_faults.Watch):
    """A service is on each machine where any of its programs lives. So the cache on a beside the
    shop on b is an overlap, too.
    """

    @staticmethod
    def processes_of(machine, program):
        return unit_faults.Watch.processes(machine, unit_faults.Service(
            program, program, f"system.slice/{program}.service", program))

    def processes(self, machine, service):
        return set().union(*(self.processes_of(machine, it) for it in service.programs))

    def home(self, service, without=None):
        """A machine on which all programs of the service run. None: there is none."""
        return next((machine for machine in self.machines if machine is not without and all(
            self.processes_of(machine, it) for it in service.programs)), None)
