"""Builds the binary or the package of an earlier commit from this repository's history.

When run as a script, it builds the previous release's package, which `scripts/test --all` needs,
unless that is already cached.
"""

import fcntl
import hashlib
import os
import re
import shutil
import subprocess

from tests.support import CACHE, ROOT, debian, skips

SAMPLES = ROOT / "tests/released"
# The samples of the previous release, which is the only one that has more than its stored data.
PREVIOUS, = (it.parent for it in SAMPLES.glob("*/commit"))
PREVIOUS_COMMIT = (PREVIOUS / "commit").read_text(encoding="ascii").strip()


def digest_of(example):
    """Hashes an example without its version number, which changes in every release."""
    return hashlib.sha256(re.sub(rb"(?m)^VERSION = .*", b"", example.read_bytes())).hexdigest()


def git(*words, **more):
    return subprocess.run(["git", "-C", ROOT, *words], capture_output=True, check=False, **more)


def full_name_of(commit):
    """Returns the commit's full hash. A shallow clone fetches the commit from `origin` first."""
    if git("rev-parse", "--git-dir").returncode != 0:
        skips.skip_all(f"needs a git clone, to build commit {commit}")
    if git("cat-file", "-e", f"{commit}^{{commit}}").returncode != 0:
        print(f"this clone has no commit {commit}: fetching it", flush=True)
        fetched = git("fetch", "--quiet", "--no-tags", "--depth=1", "origin", commit, text=True,
                      env=os.environ | {"GIT_TERMINAL_PROMPT": "0"})
        if fetched.returncode != 0:
            skips.skip_all(f"needs commit {commit}, which git cannot fetch: "
                           f"{fetched.stderr.strip()}; run `git fetch --unshallow`")
    return git("rev-parse", f"{commit}^{{commit}}", text=True).stdout.strip()


def sources_of(commit):
    """Extracts the commit under build/released/, and returns that directory."""
    folder = ROOT / "build" / "released" / commit[:7]
    if not (folder / "CMakePresets.json").exists():
        folder.mkdir(parents=True, exist_ok=True)
        subprocess.run(["tar", "x", "-C", folder], input=git("archive", commit).stdout, check=True)
    return folder


def built(commit, *targets):
    """Builds these targets, and returns the build directory."""
    folder = sources_of(commit)
    subprocess.run(["scripts/build", "release", *targets], cwd=folder, check=True)
    return folder / "build" / "release"


def packaged(commit):
    """Returns a directory with the commit's `package` and `docs`, cached for all clones."""
    debian.mirror()  # This skips the test on a newer Debian, where the old commits do not compile.
    done = CACHE / "released" / commit
    done.parent.mkdir(parents=True, exist_ok=True)
    with open(done.with_suffix(".lock"), "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if done.exists():
            return done
        sources = sources_of(full_name_of(commit))
        subprocess.run(["scripts/package"], cwd=sources, check=True,
                       env=os.environ | {"DDG_SKIP_BOOTSTRAP": "1"})
        partial = done.with_suffix(".partial")
        shutil.rmtree(partial, ignore_errors=True)
        shutil.copytree(sources / "build/release/package", partial / "package")
        shutil.copytree(sources / "docs", partial / "docs")
        return partial.rename(done)


def packaged_program(commit):
    """Returns the binary that the commit's Debian package installs."""
    return packaged(commit) / "package/root/usr/bin/duckduckgoose"


if __name__ == "__main__":
    print(packaged(PREVIOUS_COMMIT))
