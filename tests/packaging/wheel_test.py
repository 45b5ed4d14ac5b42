"""Builds the wheels, checks their tags, and leads with the oldest and a recent version of Python.

usage: wheel_test.py PROGRAM; needs micromamba and musl-gcc
"""

import pathlib
import platform
import re
import subprocess
import tempfile
import zipfile

from tests.support import ROOT, conda, harness
from tests.support.library_fixture import Worker
from tests.support.processes import output_of

ELF_MACHINES = {"x86_64": "X86-64", "aarch64": "AArch64"}


class Wheels(harness.ClusterTest):
    @classmethod
    def setUpClass(cls):
        cls.wheels = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        subprocess.run([ROOT / "scripts/wheel", cls.wheels], check=True)

    def test_tags_match_the_architecture_and_glibc_of_the_library(self):
        for machine in {platform.machine(), "aarch64"}:
            wheel, = self.wheels.glob(f"*_{machine}.whl")
            with zipfile.ZipFile(wheel) as files:
                self.assertIn("duckduckgoose/py.typed", files.namelist())
                library = files.extract("duckduckgoose/libduckduckgoose.so", self.folder)
            elf = output_of("readelf", "--all", "--wide", library)
            self.assertRegex(elf, f"Machine: .*{ELF_MACHINES[machine]}")
            self.assertEqual(re.findall(r"NEEDED.*\[(lib.*)\]", elf), ["libc.so.6"])
            minor = max(map(int, re.findall(r"@GLIBC_2\.(\d+)", elf)))
            self.assertIn(f"-py3-none-manylinux_2_{minor}_{machine}.", wheel.name)

    def test_installs_and_leads_without_a_compiler(self):
        node = self.first()
        for version in "3.9", "3.14":
            python = conda.prefix_with(f"python={version}", "pip") / "bin/python"
            target = pathlib.Path(self.folder, version)
            subprocess.run([python, "-B", "-m", "pip", "install", "--no-index", "--target", target,
                            "--find-links", self.wheels, "duckduckgoose"],
                           env={"PATH": "/nonexistent"}, check=True)
            worker = self.node(Worker)
            worker.start_as([python, "-B", ROOT / "examples/library/worker.py"],
                            DUCK_PORT=node.port, DUCK_DATA=node.data, PYTHONPATH=target)
            worker.until_line("sending mail")
            worker.stop()

    def test_library_compiles_with_the_libc_of_alpine(self):
        subprocess.run(["musl-gcc", "-Wall", "-Werror", "-shared", "-fPIC", "-Wl,--no-undefined",
                        ROOT / "library/duckduckgoose.c"], cwd=self.folder, check=True)


if __name__ == "__main__":
    harness.main()
