"""Builds the pip package: duckduckgoose.py with the C library next to it.

Type checkers need the py.typed marker (PEP 561), which a package can have but a module cannot.
"""

import os
import pathlib

from setuptools import Extension, setup
from setuptools.command.build_ext import build_ext

# An editable installation builds the package here, and adds this directory to sys.path.
EDITABLE = pathlib.Path("build/editable")


class BuildPackage(build_ext):
    def get_ext_filename(self, fullname: str) -> str:
        """Omits the Python version from the file name, because ctypes loads the library."""
        return fullname.replace(".", "/") + ".so"

    def run(self) -> None:
        package = pathlib.Path(EDITABLE if self.inplace else self.build_lib, "duckduckgoose")
        package.mkdir(parents=True, exist_ok=True)
        super().run()
        module = package / "__init__.py"
        module.unlink(missing_ok=True)
        if self.inplace:
            module.symlink_to(os.path.relpath("duckduckgoose.py", package))
        else:
            self.copy_file("duckduckgoose.py", str(module))
        (package / "py.typed").touch()

    def get_output_mapping(self) -> dict[str, str]:
        """Lists the files that setuptools links to in its strict editable mode."""
        files = EDITABLE.glob("duckduckgoose/*.*") if self.inplace else ()
        return {str(self.build_lib / it.relative_to(EDITABLE)): str(it) for it in files}


# The library runs a thread, so dlclose() must not unload it.
LIBRARY = Extension("duckduckgoose.libduckduckgoose", ["duckduckgoose.c"],
                    depends=["duckduckgoose.h"], libraries=["rt"], extra_compile_args=["-pthread"],
                    extra_link_args=["-pthread", "-Wl,-z,nodelete"])

EDITABLE.mkdir(parents=True, exist_ok=True)
# No syntax for the licence in pyproject.toml suits both old and new versions of setuptools.
setup(license="Apache-2.0", ext_modules=[LIBRARY], packages=[], package_dir={"": str(EDITABLE)},
      cmdclass={"build_ext": BuildPackage})
