"""A PostgreSQL server in a temporary directory, for testing the recipes.

Needs root and the Debian package postgresql.
"""

import os
import pathlib
import shutil
import subprocess

from . import harness

AS_USER = ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups", "--pdeathsig=KILL"]


class ServerTest(harness.ClusterTest):
    """A test with a database that is initialised but not yet started."""

    settings = "listen_addresses=''"

    def setUp(self):
        super().setUp()
        shutil.chown(self.folder, "postgres")
        programs, = pathlib.Path("/usr/lib/postgresql").glob("*/bin")
        self.environment = {"PATH": f"{programs}:{os.environ['PATH']}", "PGDATABASE": "postgres",
                            "PGHOST": self.folder, "PGDATA": f"{self.folder}/data"}
        self.run_as_user("initdb --no-sync >/dev/null")
        with open(f"{self.folder}/data/postgresql.conf", "a", encoding="utf-8") as file:
            file.write(f"unix_socket_directories='{self.folder}'\nfsync=off\n{self.settings}\n")

    def run_as_user(self, script, **variables):
        return subprocess.run(
            [*AS_USER, "sh", "-c", script], env=self.environment | variables, cwd=self.folder,
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
            check=False)

    def start_as_user(self, *command, **more):
        """Starts a process as the postgres user. It is killed when the test finishes."""
        process = subprocess.Popen([*AS_USER, *command], cwd=self.folder, **{
            "env": self.environment, "stdin": subprocess.DEVNULL, "stdout": subprocess.DEVNULL,
            "stderr": subprocess.DEVNULL} | more)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process
