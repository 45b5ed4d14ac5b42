"""Tests python.py on small source trees."""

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
    def test_tools_need_type_annotations_but_tests_do_not(self):
        self.assertTrue(is_clean({"bench/it.py": TYPED, "tests/it.py": UNTYPED}))
        self.assertFalse(is_clean({"bench/it.py": UNTYPED}))

    def test_type_error_is_reported(self):
        self.assertFalse(is_clean({"examples/it.py": TYPED + "\n\ndouble(\"2\")\n"}))

    def test_script_without_a_py_extension_is_linted(self):
        self.assertFalse(is_clean({"scripts/it": "#!/usr/bin/env python3\n" + UNUSED}))

    def test_flake8_also_checks_files_in_the_tests_directory(self):
        self.assertFalse(is_clean({"tests/it.py": UNUSED}))

    def test_command_line_must_not_be_read_on_import(self):
        read = "print(sys.argv[1])\n"
        self.assertFalse(is_clean({"tests/it.py": UNUSED + read}))
        guarded = f"if __name__ == '__main__':\n    {read}"
        self.assertTrue(is_clean({"tests/it.py": UNUSED + guarded}))

    def test_files_on_the_unchecked_list_are_skipped(self):
        self.assertTrue(is_clean({"bench/it.py": UNUSED + UNTYPED}, "bench/it.py\n"))

    def test_missing_file_on_the_unchecked_list_is_an_error(self):
        self.assertFalse(is_clean({}, "bench/it.py\n"))


if __name__ == "__main__":
    unittest.main()
