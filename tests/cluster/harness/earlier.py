"""earlier.py: the servers that were released, built from the repository's history. A clone without it has none."""

import fcntl
import os
import shutil
import subprocess
import sys
import tempfile

import pytest

import kvd_cluster
from kvd_cluster import REPOSITORY

FIRST_RELEASE = "146d653"
SECOND_RELEASE = "05271df"
THIRD_RELEASE = "c43f43a2"
FOURTH_RELEASE = "bc410ea1"  # 0.4.0
FIFTH_RELEASE = "eaefe2ce"  # 0.5.0
SIXTH_RELEASE = "cc0a0854"  # 0.6.0
LAST_RELEASE = "ea2527d8"  # 0.7.0
RELEASES = (FIRST_RELEASE, SECOND_RELEASE, THIRD_RELEASE, FOURTH_RELEASE, FIFTH_RELEASE, SIXTH_RELEASE, LAST_RELEASE)


def git(*arguments):
    done = subprocess.run(["git", *arguments], cwd=REPOSITORY, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.PIPE, text=True)
    return done.stdout.strip() if done.returncode == 0 else None


def find_commit(name):
    """None: not in this clone."""
    if shutil.which("git") is None or git("rev-parse", "--show-toplevel") != os.path.realpath(REPOSITORY):
        return None
    return git("rev-parse", "--verify", "--quiet", name + "^{commit}")


def build(commit, path):
    """Puts its server there, and its kvcli beside it."""
    folder = tempfile.mkdtemp(prefix="kvd-earlier-", dir=kvd_cluster.test_directory_root())
    try:
        archive = subprocess.Popen(["git", "archive", commit], cwd=REPOSITORY, stdout=subprocess.PIPE)
        subprocess.run(["tar", "-x", "--touch", "-C", folder], stdin=archive.stdout, check=True)
        archive.stdout.close()
        assert archive.wait() == 0
        environment = {name: value for name, value in os.environ.items()
                       if name not in ("MAKEFLAGS", "MFLAGS", "MAKELEVEL", "V", "B")}
        for name in "together.mk", "compile-together":  # the repository's path may have a blank, which make cannot take
            shutil.copy(os.path.join(REPOSITORY, "tests", name), os.path.join(folder, "tests"))
        together = ["-f", "tests/together.mk", "-f", "Makefile"] if commit.startswith((FIFTH_RELEASE, SIXTH_RELEASE, LAST_RELEASE)) else []
        done = subprocess.run(["make", "-j2", *together, "build/kvd", "build/kvcli", "BUILD_NAME=released", "OPTIMISE_release=-O0 -g0",
                               "LTO=", "say="],
                              cwd=folder, env=environment, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=3000)
        assert done.returncode == 0, "commit %s does not compile:\n%s" % (commit, done.stdout[-4000:])
        shutil.copy(os.path.join(folder, "build", "kvcli"), path + "-cli")
        shutil.copy(os.path.join(folder, "build", "kvd"), path + ".new")
    finally:
        shutil.rmtree(folder, ignore_errors=True)
    os.rename(path + ".new", path)


def released(name):
    """The path of its server, which is built once. A clone without that commit skips the test."""
    path = os.path.join(REPOSITORY, "build", "kvd-" + name)
    os.makedirs(os.path.dirname(path), exist_ok=True)  # a clone may have only another variant
    with open(path + ".lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # another test file may be building it
        if not os.path.exists(path) or name in (FOURTH_RELEASE, FIFTH_RELEASE, SIXTH_RELEASE, LAST_RELEASE) and not os.path.exists(path + "-cli"):
            commit = find_commit(name)
            if commit is None:
                pytest.skip("this clone does not have the released commit " + name)
            build(commit, path)
    return path


if __name__ == "__main__":  # tests/run builds them first, so that no build counts against a test's time limit
    for release in filter(find_commit, RELEASES if "--all" in sys.argv else [LAST_RELEASE]):
        print("building release", release, flush=True)
        released(release)
