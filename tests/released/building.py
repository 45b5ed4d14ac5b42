"""Builds the program of an earlier commit, from the history of this repository."""

import os
import subprocess
import sys

from tests.support import ROOT


def git(*words, **more):
    return subprocess.run(["git", "-C", ROOT, *words], capture_output=True, check=False, **more)


def full_name_of(commit):
    """The 40 digits of the commit. A clone without history gets this one commit from `origin`."""
    if git("rev-parse", "--git-dir").returncode != 0:
        sys.exit(f"{ROOT} is no clone of the repository, so it has no commit {commit} to build")
    if git("cat-file", "-e", f"{commit}^{{commit}}").returncode != 0:
        print(f"this clone has no commit {commit}: fetching it", flush=True)
        fetched = git("fetch", "--quiet", "--no-tags", "--depth=1", "origin", commit, text=True,
                      env=os.environ | {"GIT_TERMINAL_PROMPT": "0"})
        if fetched.returncode != 0:
            sys.exit(f"this clone has no commit {commit}, and git cannot fetch it: "
                     f"{fetched.stderr.strip()}\nType `git fetch --unshallow`, and try again")
    return git("rev-parse", f"{commit}^{{commit}}", text=True).stdout.strip()


def sources_of(commit):
    """The folder below build/released/ that has the files of the commit."""
    folder = ROOT / "build" / "released" / commit[:7]
    if not (folder / "CMakePresets.json").exists():
        folder.mkdir(parents=True, exist_ok=True)
        subprocess.run(["tar", "x", "-C", folder], input=git("archive", commit).stdout, check=True)
    return folder


def built(commit, *targets):
    """Builds these targets, and returns the folder that has them."""
    folder = sources_of(commit)
    subprocess.run(["scripts/build", "release", *targets], cwd=folder, check=True)
    return folder / "build" / "release"


def packaged(commit):
    """Makes the package as that commit did, once, and returns the folder that has it."""
    folder = sources_of(commit)
    packages = folder / "build" / "release" / "package"
    if not packages.exists():
        # Other tests run beside this build, and installed packages are not its business.
        subprocess.run(["nice", "scripts/package"], cwd=folder, check=True,
                       env=os.environ | {"DDG_SKIP_BOOTSTRAP": "1"})
    return packages
