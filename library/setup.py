"""For pip: makes a package of duckduckgoose.py, with the C library beside it.

Type checkers believe only a package with the file py.typed (PEP 561), and no single module.
"""

import pathlib

from setuptools import Extension, setup
from setuptools.command.build_ext import build_ext


class BuildPackage(build_ext):
    def get_ext_filename(self, fullname: str) -> str:
        """ctypes loads the library, so its name has no version of Python."""
        return fullname.replace(".", "/") + ".so"

    def run(self) -> None:
        super().run()
        package = pathlib.Path(self.build_lib, "duckduckgoose")
        self.copy_file("duckduckgoose.py", str(package / "__init__.py"))
        (package / "py.typed").touch()


# A thread runs in the library, so dlclose() must not unload it.
LIBRARY = Extension("duckduckgoose.libduckduckgoose", ["duckduckgoose.c"],
                    depends=["duckduckgoose.h"], libraries=["rt"], extra_compile_args=["-pthread"],
                    extra_link_args=["-pthread", "-Wl,-z,nodelete"])

setup(ext_modules=[LIBRARY], packages=[], cmdclass={"build_ext": BuildPackage})
