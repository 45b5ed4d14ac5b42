"""Checks what python.py says about small trees."""

import contextlib
import io
import pathlib
import tempfile
import unittest

from tests.lint import python

UNTYPED = "def double(number):\n    return 2 * number\n"
TYPED = "def double(number: int) -> int:\n    return 2 * number\n"
UNUSED = "import sys\n"


def is_clean(files, unchecked=""):
    with tempfile.TemporaryDirectory() as folder:
        root = pathlib.Path(folder)
        for name, text in {**files, str(python.LIST): unchecked}.items():
            path = root / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
        with contextlib.redirect_stdout(io.StringIO()):
            return python.main(root) == 0


class Python(unittest.TestCase):
    def test_tools_have_types_and_tests_need_none(self):
        self.assertTrue(is_clean({"bench/it.py": TYPED, "tests/it.py": UNTYPED}))
        self.assertFalse(is_clean({"bench/it.py": UNTYPED}))

    def test_types_are_right(self):
        self.assertFalse(is_clean({"examples/it.py": TYPED + "\n\ndouble(\"2\")\n"}))

    def test_a_script_without_a_suffix_is_python_too(self):
        self.assertFalse(is_clean({"scripts/it": "#!/usr/bin/env python3\n" + UNUSED}))

    def test_tests_are_checked_as_well(self):
        self.assertFalse(is_clean({"tests/it.py": UNUSED}))

    def test_old_files_are_left_as_they_are(self):
        self.assertTrue(is_clean({"bench/it.py": UNUSED + UNTYPED}, "bench/it.py\n"))

    def test_the_list_of_old_files_shrinks(self):
        self.assertFalse(is_clean({}, "bench/it.py\n"))


if __name__ == "__main__":
    unittest.main()
