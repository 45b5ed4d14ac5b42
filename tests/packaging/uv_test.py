"""Adds the Python library to a project with uv, using the commands in docs/library.md.

usage: uv_test.py; needs micromamba
"""

import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

from tests.support import ROOT, conda, skips

PAGE = (ROOT / "docs/library.md").read_text(encoding="utf-8")
LEAD = """python -c 'import duckduckgoose; assert duckduckgoose.join("mail", "memory").wait(60)'"""


class Uv(unittest.TestCase):
    def setUp(self):
        self.tools = conda.prefix_with("uv", "python=3.14", "setuptools") / "bin"
        self.project = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(ROOT / "library", self.project / "library",
                        ignore=shutil.ignore_patterns("build"))
        # Use the installed setuptools, so that no package index is needed.
        self.shell("uv init --bare --name mailer && uv venv --system-site-packages")

    def shell(self, command, code=0):
        variables = {"PATH": f"{self.tools}:{os.environ['PATH']}", "PYTHONDONTWRITEBYTECODE": "1",
                     "UV_PYTHON": self.tools / "python", "UV_OFFLINE": "1", "UV_NO_CACHE": "1",
                     "UV_NO_BUILD_ISOLATION": "1"}
        done = subprocess.run(command, shell=True, cwd=self.project, env=variables, text=True,
                              check=False, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout

    def test_adds_a_directory_inside_the_project(self):
        self.shell(f"uv add ./library && uv run {LEAD}")
        self.shell(f"uv add --no-editable ./library && rm -r library/build && uv run {LEAD}")

    def test_marker_installs_the_package_only_on_linux(self):
        self.shell(re.search(r"`(uv add [^`]*--marker[^`]*)`", PAGE)[1])
        self.shell(f"uv run {LEAD}")
        self.shell("uv sync --python-platform macos")
        self.assertIn("ModuleNotFoundError", self.shell(f".venv/bin/{LEAD}", code=1))


if __name__ == "__main__":
    skips.main()
