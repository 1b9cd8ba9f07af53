"""Namespaces and a control group in which systemd or a container runtime can run without changing this machine."""
import contextlib
import os
import shutil
import signal
import subprocess
import uuid
from pathlib import Path
from typing import Self

from harness import Missing, Process, namespaces, wait_until

ENVIRONMENT = {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "DEBIAN_FRONTEND": "noninteractive", "HOME": "/run"}
JOIN_GROUP = 'echo $$ > "$0/cgroup.procs" && exec "$@"'


def _own_control_group() -> Path:
    mounts = [line.split() for line in Path("/proc/self/mounts").read_text().splitlines()]
    folders = [mount[1] for mount in mounts if mount[2] == "cgroup2"]
    if not folders:
        raise Missing("this machine has no unified hierarchy of control groups")
    return Path(folders[0] + Path("/proc/self/cgroup").read_text().rpartition("0::")[2].strip())


class Sandbox:
    """It shares the test's network. Without `debian` it sees this machine's files; with it, a copy of that system under systemd."""

    def __init__(self, folder: Path, debian: Path | None = None) -> None:
        if not namespaces.is_in_own_network():
            raise Missing("a sandbox needs a network namespace: that takes root")
        self._ready = folder / "sandbox-ready"
        self._group = _own_control_group() / f"test-{uuid.uuid4()}"
        self._group.mkdir()
        unshare = ["unshare", "--mount", "--pid", "--uts", "--ipc", "--cgroup", "--kill-child"]
        init = [Path(__file__).with_name("sandbox.sh"), self._ready, *([debian] if debian else [])]
        self._process = Process(["sh", "-c", JOIN_GROUP, self._group, *unshare, *init], folder / "sandbox.log")
        self._init = 0

    def __enter__(self) -> Self:
        try:
            wait_until("the sandbox", lambda: not self._process.is_running or self._ready.exists() and self._ready.read_text())
            assert self._process.is_running, self._process.output()
            self._init = int(Path(f"/proc/{self._process.pid}/task/{self._process.pid}/children").read_text())
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        # The end of process 1 ends all others.
        with contextlib.suppress(ProcessLookupError):
            os.kill(self._init or self._process.pid, signal.SIGKILL)
        self._process.wait()
        wait_until("an empty control group", lambda: "populated 0" in (self._group / "cgroup.events").read_text())
        for folder, _folders, _files in os.walk(self._group, topdown=False):
            os.rmdir(folder)

    def command(self, script: str) -> list[str]:
        """The words that run a shell script inside, as root."""
        group = self._group / "commands"
        group.mkdir(exist_ok=True)
        enter = ["nsenter", f"--target={self._init}", "--net", "--mount", "--pid", "--uts", "--ipc", "--cgroup", "--root", "--wd"]
        variables = [f"{name}={value}" for name, value in ENVIRONMENT.items()]
        return ["sh", "-c", JOIN_GROUP, str(group), *enter, "env", "-i", *variables, "sh", "-ec", script]

    def attempt(self, script: str) -> subprocess.CompletedProcess[str]:
        """Nobody answers the script's questions."""
        return subprocess.run(self.command(script), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True, check=False)

    def run(self, script: str) -> str:
        done = self.attempt(script)
        assert done.returncode == 0, f"{script}\n{done.stdout}"
        return done.stdout.strip()

    def path(self, inside: str) -> Path:
        """Absolute symbolic links in it lead out of the sandbox."""
        return Path(f"/proc/{self._init}/root{inside}")

    def write(self, inside: str, text: str) -> None:
        self.path(inside).parent.mkdir(parents=True, exist_ok=True)
        self.path(inside).write_text(text)

    def copy_in(self, file: Path | str, inside: str) -> None:
        shutil.copyfile(file, self.path(inside))
