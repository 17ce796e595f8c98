"""debian.py: fresh Debian systems of several releases, started as machines in a network of their own.

A base system is made with debootstrap once, from the mirror that this machine's own apt uses (or DEBIAN_MIRROR), and kept in
KVD_SYSTEMS_CACHE (/var/cache/kvd-test-systems) between runs. Everything else is a layer on top of it, and goes with the test.
"""
from __future__ import annotations

import contextlib
import functools
import os
import shutil
import signal
import subprocess
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from typing import IO, Any

TREE = Path(__file__).resolve().parents[2]
CACHE = Path(os.environ.get("KVD_SYSTEMS_CACHE", "/var/cache/kvd-test-systems"))
INCLUDE = "systemd-sysv,dbus,man-db,bash-completion"  # what a server has, and debootstrap's smallest system has not
NOT_OURS = ("KVD_", "KVCLI_", "DEB_", "MAKE", "PYTHON", "AWS_", "RCLONE_")
SECONDS_TO_BOOT = 120


def why_not() -> str | None:
    """None if such systems can run here, else the reason."""
    if os.geteuid() != 0:
        return "not root"
    missing = [name for name in ("debootstrap", "systemd-nspawn", "ip", "nsenter") if shutil.which(name) is None]
    return f"not installed: {', '.join(missing)}" if missing else None


def environment() -> dict[str, str]:
    kept = {name: value for name, value in os.environ.items() if not name.startswith(NOT_OURS)}
    return {**kept, "DEBIAN_FRONTEND": "noninteractive", "LC_ALL": "C.UTF-8", "HOME": "/root", "TERM": "dumb",
            "PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"}


def run(*command: str | Path, stdin: str | IO[str] = "", check: bool = True, seconds: float = 900) -> subprocess.CompletedProcess:
    source: dict[str, Any] = {"input" if isinstance(stdin, str) else "stdin": stdin}
    result = subprocess.run([str(word) for word in command], capture_output=True, text=True, errors="replace",
                            env=environment(), timeout=seconds, check=False, **source)
    if check and result.returncode != 0:
        raise AssertionError(f"{' '.join(map(str, command))} ended with {result.returncode}:\n{result.stdout[-3000:]}{result.stderr[-3000:]}")
    return result


def mirror() -> str:
    """Any release's: a mirror has them all."""
    named = os.environ.get("DEBIAN_MIRROR")
    listed = run("apt-get", "indextargets", "--format", "$(REPO_URI) $(RELEASE)", "Created-By: Packages").stdout.split("\n")
    found = [line.split()[0] for line in listed if line and "-" not in line.split()[1]]
    return named or found[0]


@contextlib.contextmanager
def layer(*below: Path, above: Path | None = None) -> Iterator[Path]:
    """A system on top of others, the uppermost first. What is changed goes to `above`, or is forgotten."""
    with tempfile.TemporaryDirectory(prefix="kvd-system-", dir="/var/tmp") as directory:
        changes = above or Path(directory, "changes")
        work, root = changes.parent / (changes.name + ".work"), Path(directory, "root")
        for folder in (changes, work, root):
            folder.mkdir(parents=True, exist_ok=True)
        run("mount", "-t", "overlay", "overlay", "-o", f"lowerdir={':'.join(map(str, below))},upperdir={changes},workdir={work}", root)
        try:
            yield root
        finally:
            run("umount", "--recursive", "--lazy", root)  # whoever was killed may be in it still, and nothing may be deleted through it
            shutil.rmtree(work)


def inside(root: Path, *command: str, **options: Any) -> subprocess.CompletedProcess:
    """In a system that does not run, with this machine's network: to install what others need later."""
    return run("systemd-nspawn", "--quiet", "--register=no", "--keep-unit", "--pipe", "--resolv-conf=copy-host", f"--directory={root}",
               *(f"--setenv={name}={value}" for name, value in environment().items() if name in ("DEBIAN_FRONTEND", "LC_ALL")),
               *command, **options)


def base(release: str) -> Path:
    root = CACHE / release
    if not root.exists():
        part = CACHE / f"{release}.part"
        shutil.rmtree(part, ignore_errors=True)
        CACHE.mkdir(parents=True, exist_ok=True)
        run("debootstrap", "--variant=minbase", f"--include={INCLUDE}", release, part, mirror(), seconds=3000)
        inside(part, "apt-get", "update", "-qq")
        part.rename(root)
    return root


def build_package(release: str, version: str) -> Path:
    """A package of this tree, made by that release. What was compiled stays in the cache."""
    sources = run("git", "-C", TREE, "ls-files", "--cached", "--others", "--exclude-standard", "-z").stdout
    existing = "\0".join(name for name in sources.split("\0") if name and (TREE / name).exists())
    with layer(base(release), above=CACHE / f"{release}-build") as root:
        target = root / "src"
        target.mkdir(exist_ok=True)
        for old in target.iterdir():
            if not old.name.startswith("build"):
                shutil.rmtree(old) if old.is_dir() else old.unlink()
        shutil.rmtree(target / "build", ignore_errors=True)
        archive = Path(root, "sources.tar")
        run("tar", "--create", f"--file={archive}", f"--directory={TREE}", "--null", "--files-from=-", stdin=existing)
        run("tar", "--extract", f"--file={archive}", f"--directory={target}")
        inside(root, "/src/tests/install-packages", "package", seconds=3000)
        inside(root, "make", "-C", "/src", "deb", f"RELEASE={version}", "BUILD_NAME=test", seconds=3000)
        assert any(target.glob("build-package/training/counts/**/*.gcda")), "the package has no profile"
        built, = (target / "build").glob("kvd_*.deb")
        kept = CACHE / f"{release}-packages"
        kept.mkdir(exist_ok=True)
        return Path(shutil.copy(built, kept / built.name))


@functools.cache
def build_tarball(architecture: str) -> Path:
    """Or the one in the folder KVD_TARBALLS, such as build/dist."""
    if "KVD_TARBALLS" in os.environ:
        return next(Path(os.environ["KVD_TARBALLS"]).resolve().glob(f"kvd-*-linux-{architecture}.tar.gz"))
    folder = CACHE / f"tarball-{architecture}"
    run(TREE / "deploy/make-tarball", "test", architecture, folder, seconds=3000)
    return folder / f"kvd-test-linux-{architecture}.tar.gz"


def control_group(name: str) -> Path:
    """Two systemds in one would remove each other's services."""
    mounts = [line.split() for line in Path("/proc/mounts").read_text().splitlines()]
    group = next(Path(place) for _, place, kind, *_ in mounts if kind == "cgroup2") / name
    group.mkdir()
    return group


class Machine:
    """A system that runs: with its own systemd, processes, name and network."""

    def __init__(self, root: Path, name: str, namespace: str, address: str, log: Path) -> None:
        self.root, self.name, self.address, self.namespace = root, name, address, namespace
        (root / "etc/hostname").write_text(name + "\n")
        (root / "etc/machine-id").write_text("uninitialized\n")
        state = root.parent / "state"  # kvd keeps no data on an overlay
        run("cp", "--archive", root / "var/lib", state)
        self.state, self.log = state, log
        self.boot()

    def boot(self) -> None:
        root, name, namespace, state, log = self.root, self.name, self.namespace, self.state, self.log
        self.group = control_group(namespace)
        with open(log, "a") as file:
            self.process = subprocess.Popen(
                ["sh", "-c", 'echo $$ > "$0/cgroup.procs" && exec "$@"', self.group, "systemd-nspawn", "--quiet", "--boot",
                 "--register=no", "--keep-unit", "--console=read-only", f"--directory={root}", f"--bind={state}:/var/lib",
                 f"--machine={name}", f"--network-namespace-path=/run/netns/{namespace}"],
                env={**environment(), "SYSTEMD_NSPAWN_UNIFIED_HIERARCHY": "1"}, stdin=subprocess.DEVNULL, stdout=file, stderr=file)
        self.leader = self._wait_for_leader()
        said = self.run("systemctl", "is-system-running", "--wait", check=False, seconds=SECONDS_TO_BOOT).stdout.strip()
        assert said in ("running", "degraded"), f"{name} does not boot: {said}; see {log}"

    def _wait_for_leader(self) -> str:
        deadline = time.monotonic() + SECONDS_TO_BOOT
        while time.monotonic() < deadline and self.process.poll() is None:
            children = Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children").read_text().split()
            if children and Path(f"/proc/{children[0]}/root/run/systemd/private").exists():
                return children[0]
            time.sleep(0.1)
        raise AssertionError(f"{self.name} does not boot")

    def run(self, *command: str, **options: Any) -> subprocess.CompletedProcess:
        return run("nsenter", "--target", self.leader, "--mount", "--uts", "--ipc", "--net", "--pid", "--", *command, **options)

    def shell(self, script: str, **options: Any) -> str:
        return self.run("sh", "-c", script, **options).stdout

    def stop(self) -> None:
        if self.process.poll() is None:
            self.process.send_signal(signal.SIGTERM)  # an orderly shutdown
            try:
                self.process.wait(60)
            except subprocess.TimeoutExpired:
                self.process.kill()
                self.process.wait()
        for folder, _, _ in os.walk(self.group, topdown=False):
            with contextlib.suppress(OSError):  # somebody who was killed is in it still
                os.rmdir(folder)


@contextlib.contextmanager
def machines(below: list[Path], count: int, log_directory: Path) -> Iterator[list[Machine]]:
    """So many machines of the same system, that reach each other and nobody else."""
    hub = f"kvdpackage-{os.getpid()}"
    with contextlib.ExitStack() as stack:
        def namespace(name: str) -> str:
            run("ip", "netns", "add", name)
            stack.callback(run, "ip", "netns", "del", name)
            run("ip", "-n", name, "link", "set", "lo", "up")
            return name

        namespace(hub)
        run("ip", "-n", hub, "link", "add", "bridge0", "type", "bridge")
        run("ip", "-n", hub, "link", "set", "bridge0", "up")
        started = []
        for number in range(1, count + 1):
            name, address = namespace(f"{hub}-{number}"), f"10.215.0.{number}"
            run("ip", "-n", name, "link", "add", "lan0", "type", "veth", "peer", "name", f"port{number}", "netns", hub)
            run("ip", "-n", hub, "link", "set", f"port{number}", "master", "bridge0", "up")
            run("ip", "-n", name, "addr", "add", f"{address}/24", "dev", "lan0")
            run("ip", "-n", name, "link", "set", "lan0", "up")
            root = stack.enter_context(layer(*below))
            started.append(Machine(root, f"node{number}", name, address, log_directory / f"node{number}.log"))
            stack.callback(started[-1].stop)
        yield started
