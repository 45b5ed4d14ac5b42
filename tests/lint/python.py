"""Runs flake8 on the repository's Python code, and also mypy on the tools.

    python.py ROOT

It also checks that no module reads the command line when it is imported.

The files in python_unchecked.txt predate this check and are skipped. That list must only shrink.
"""

import ast
import collections
import pathlib
import re
import subprocess
import sys

FOLDERS = ["bench", "examples", "library", "packaging", "scripts", "tests"]
# Tests do not need type annotations.
WITH_TYPES = {"bench", "examples", "library", "scripts"}
LIST = pathlib.Path("tests/lint/python_unchecked.txt")
ARGUMENTS = re.compile(r"\b(argv|parse_args|path_arguments?|harness\.PROGRAM)$")


def is_python(path: pathlib.Path) -> bool:
    if path.suffix or not path.is_file():
        return path.suffix == ".py"
    with path.open("rb") as file:
        return b"python3" in file.readline()


def python_files(root: pathlib.Path) -> list[pathlib.Path]:
    found = [path.relative_to(root) for folder in FOLDERS for path in (root / folder).rglob("*")
             if is_python(path)]
    return sorted(found)


def is_clean(root: pathlib.Path, folder: pathlib.Path, tool: list[str],
             files: list[pathlib.Path]) -> bool:
    """Runs the tool from `folder`, because scripts import their sibling modules from there."""
    names = [str(it.relative_to(folder)) for it in files]
    return subprocess.run([*tool, *names], cwd=root / folder, check=False).returncode == 0


def argument_reads(node: ast.AST) -> list[int]:
    """The lines below `node` that depend on the command line and run on import."""
    if isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef, ast.Lambda)):
        children = [node.args, *getattr(node, "decorator_list", [])]
    elif isinstance(node, ast.If) and ast.unparse(node.test) == "__name__ == '__main__'":
        children = node.orelse
    elif isinstance(node, (ast.Attribute, ast.Name)) and ARGUMENTS.search(ast.unparse(node)):
        return [node.lineno] if isinstance(node.ctx, ast.Load) else []
    else:
        children = list(ast.iter_child_nodes(node))
    return [line for child in children for line in argument_reads(child)]


def main(root: pathlib.Path) -> int:
    files = python_files(root)
    unchecked = {pathlib.Path(line) for line in (root / LIST).read_text().splitlines()}
    gone = sorted(unchecked - set(files))
    for path in gone:
        print(f"{LIST}: {path} no longer exists; remove it from the list")
    new = [path for path in files if path not in unchecked]
    reads = [f"{path}:{line}" for path in new
             for line in argument_reads(ast.parse((root / path).read_bytes()))]
    for place in reads:
        print(f"{place}: reads the command line on import; move this into main()")
    results = [not gone, not reads]
    if new:
        flake8 = ["flake8", "--isolated", "--max-line-length=100"]
        results.append(is_clean(root, pathlib.Path("."), flake8, new))
    typed = collections.defaultdict(list)
    for path in new:
        if path.parts[0] in WITH_TYPES:
            typed[path.parent].append(path)
    mypy = ["mypy", "--disallow-untyped-defs", "--ignore-missing-imports",
            "--follow-imports=silent", "--scripts-are-modules", "--cache-dir=/dev/null"]
    results += [is_clean(root, folder, mypy, paths) for folder, paths in typed.items()]
    print(f"{len(new)} files are checked, {len(unchecked)} are not")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main(pathlib.Path(sys.argv[1])))
