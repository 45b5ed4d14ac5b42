"""Checks that cmake/cached_compiler shares objects between clones only if they are identical."""

import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

CODE = '#include "here.hpp"\n#include "made.hpp"\nconst char* file() { return __FILE__ NAME; }\n'


class Clones(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="ddg-test-")
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name).resolve()
        # Ignore the user's own ccache settings.
        others = {name: it for name, it in os.environ.items() if not name.startswith("CCACHE_")}
        self.environment = others | {"CCACHE_DIR": str(self.folder / "cache")}

    def clone(self, name):
        """Creates a clone whose one source file is included by absolute path in a unity build."""
        root = self.folder / name
        build = root / "build" / "dev"
        (root / "src").mkdir(parents=True)
        (build / "made").mkdir(parents=True)
        (root / "src" / "here.hpp").write_text("")
        (root / "src" / "file.cpp").write_text(CODE)
        (build / "made" / "made.hpp").write_text("")
        (build / "joined.cxx").write_text(f'#include "{root}/src/file.cpp"\n')
        return root

    def run_launcher(self, root, source, result, *options):
        build = root / "build" / "dev"
        subprocess.run(
            [LAUNCHER, root, "g++", f"-I{root}/src", f"-I{build}/made", *options,
             "-MD", "-MT", result, "-MF", "joined.d", "-o", result, "-c",
             f"{build}/{source}"],
            cwd=build, check=True, env=self.environment)

    def compile(self, root, *options):
        """Returns the contents of the object file, and the set of its dependencies."""
        build = root / "build" / "dev"
        self.run_launcher(root, "joined.cxx", "joined.o",
                          *(options or [f'-DNAME="{root}/src"']))
        needs = (build / "joined.d").read_text().replace("\\\n", "").partition(": ")[2]
        return (build / "joined.o").read_bytes(), set(needs.split())

    def hits(self):
        told = subprocess.run(["ccache", "--print-stats"], stdout=subprocess.PIPE, text=True,
                              env=self.environment,
                              check=True).stdout
        counts = dict(line.split("\t") for line in told.splitlines())
        return int(counts["direct_cache_hit"]) + int(counts["preprocessed_cache_hit"])

    def test_share_objects_built_from_identical_sources(self):
        for name in "a", "b":
            root = self.clone(name)
            file = root / "src" / "file.cpp"
            file.write_text(CODE.replace(" NAME", ""))
            code, needs = self.compile(root)
            self.assertIn(b"src/file.cpp\0", code)
            self.assertNotIn(bytes(root), code)
            # These are the paths under which Ninja tracks the files.
            self.assertLessEqual({"../../src/file.cpp", "../../src/here.hpp", "made/made.hpp"},
                                 needs)
        self.assertEqual(self.hits(), 1)
        file.write_text(CODE.replace("file()", "other()"))
        self.assertIn(b"other", self.compile(root)[0])

    def test_share_objects_only_if_the_precompiled_header_matches(self):
        for name, variable, hits in ("a", "one", 0), ("b", "one", 1), ("c", "two", 1):
            root = self.clone(name)
            build = root / "build" / "dev"
            (root / "src" / "file.cpp").write_text("int* use() { return &it; }\n")
            (build / "common.hxx").write_text(f"extern int {variable};\n#define it {variable}\n")
            (build / "empty.cxx").write_text("")
            options = "-fpch-preprocess", "-Winvalid-pch", "-include", f"{build}/common.hxx"
            self.run_launcher(root, "empty.cxx", "common.hxx.gch", "-x", "c++-header", *options)
            self.compile(root, *options)
            self.assertEqual(self.hits(), hits, name)

    def test_do_not_share_objects_that_embed_an_absolute_path(self):
        for name in "a", "b":
            root = self.clone(name)
            self.assertIn(bytes(root / "src"), self.compile(root)[0])
        self.assertEqual(self.hits(), 0)

    def test_compile_in_directories_with_spaces_or_other_unusual_names(self):
        for name in "src", "a clone", "a#b", "build/dev":
            self.assertIn(b"file", self.compile(self.clone(name))[0], name)


if __name__ == "__main__":
    LAUNCHER = pathlib.Path(sys.argv.pop(1), "cmake", "cached_compiler").resolve()
    unittest.main(verbosity=2)
