"""Checks the documentation that the package installs.

The pages must have no dead links and no test annotations, and each command must have a manual page.
manual_test.py checks the contents of the manual pages.

usage: installed_test.py PROGRAM FOLDER-OF-THE-PACKAGE
"""

import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

from tests.lint import tree
from tests.support import ROOT, help_text


class Installed(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = cls.enterClassContext(tempfile.TemporaryDirectory(prefix="ddg-test-"))
        subprocess.run(["dpkg-deb", "--extract", PACKAGE, folder], check=True)
        cls.share = pathlib.Path(folder, "usr/share")

    def test_pages_have_no_dead_links_or_test_annotations(self):
        pages = sorted((self.share / "doc/duckduckgoose").rglob("*.md"))
        self.assertGreater(len(pages), 15)
        for page in pages:
            with self.subTest(page.name):
                self.assertEqual(list(tree.dead_links(page)), [])
                self.assertNotIn("<!--", page.read_text(encoding="utf-8"))

    def test_every_page_is_installed_and_keeps_its_links_to_other_pages(self):
        def links(page):
            return re.findall(r"\]\(([^()\s#:]+\.md)[#)]", page.read_text(encoding="utf-8"))

        pages = {ROOT / it for it in ("README.md", "CHANGELOG.md", "SECURITY.md")}
        pages.update((ROOT / "docs").rglob("*.md"))
        for page in pages:
            name = page.relative_to(ROOT)
            with self.subTest(name):
                kept = [it for it in links(page) if (page.parent / it).resolve() in pages]
                self.assertEqual(links(self.share / "doc/duckduckgoose" / name), kept)

    def test_ansible_role_is_complete(self):
        source, installed = (
            {str(it.relative_to(role)) for it in role.glob("*/*") if it.is_file()}
            for role in (ROOT / "packaging/ansible/duckduckgoose",
                         self.share / "duckduckgoose/ansible/duckduckgoose"))
        self.assertEqual(installed, source | {"meta/main.yml"})

    def test_each_command_has_a_manual_page(self):
        commands = help_text.commands_of(PROGRAM)
        manuals = {it.name for it in (self.share / "man/man1").iterdir()}
        self.assertEqual(manuals, {"duckduckgoose.1.gz",
                                   *(f"duckduckgoose-{it}.1.gz" for it in commands)})


if __name__ == "__main__":
    PROGRAM = sys.argv.pop(1)
    PACKAGE, = pathlib.Path(sys.argv.pop(1)).glob("*.deb")
    unittest.main()
