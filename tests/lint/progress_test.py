"""Checks that show_progress in scripts/lib.sh weights each translation unit by its source size."""

import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

SOURCE_BYTES = {"small": 0, "medium": 40_000, "large": 100_000}
RULE = "rule compile\n  command = touch $out\n  description = Building CXX object $out\n"


class Progress(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="ddg test ")))
        self.build = self.root / "build" / "release"
        self.build.mkdir(parents=True)
        for name, size in SOURCE_BYTES.items():
            (self.root / f"{name}.cpp").write_text(" " * size)
            (self.build / f"{name}.cxx").write_text(f'#include "{self.root}/{name}.cpp"\n')
        edges = "".join(f"build {name}.cxx.o: compile\n" for name in SOURCE_BYTES)
        objects = " ".join(f"{name}.cxx.o" for name in SOURCE_BYTES)
        (self.build / "build.ninja").write_text(f"{RULE}{edges}build all: phony {objects}\n")

    def percentages(self, *lines):
        script = 'source "$0" && cd "$1" && show_progress release all'
        done = subprocess.run(["bash", "-c", script, LIBRARY, self.root], text=True, check=True,
                              input="".join(f"{it}\n" for it in lines), capture_output=True)
        return [int(it) for it in re.findall(r"(\d+) % built after \d+ s, about \d+ s left",
                                             done.stderr)]

    def after_compiling(self, *names):
        return self.percentages(*(f"[1/3] Building CXX object {it}.cxx.o" for it in names))

    def test_larger_translation_unit_adds_more_to_the_percentage(self):
        self.assertEqual(self.after_compiling("small", "medium", "large"), [10, 40])
        self.assertEqual(self.after_compiling("large", "medium", "small"), [60, 90])

    def test_up_to_date_translation_unit_is_not_counted(self):
        subprocess.run(["ninja", "--quiet", "large.cxx.o"], cwd=self.build, check=True)
        self.assertEqual(self.after_compiling("small", "medium"), [25])

    def test_percentages_from_make_are_passed_through(self):
        (self.build / "build.ninja").unlink()
        self.assertEqual(self.percentages("[  5%] Building CXX object a.o", "[ 31%] Linking"), [31])


if __name__ == "__main__":
    LIBRARY = pathlib.Path(sys.argv.pop(1), "scripts", "lib.sh").resolve()
    unittest.main()
