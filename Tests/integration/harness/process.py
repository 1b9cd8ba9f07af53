"""A program that runs in the background and writes to a log."""
import os
import signal
import subprocess
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import ClassVar

from .waiting import DEADLINE

Command = Sequence[str | Path]
CRASH_SIGNALS = {signal.SIGABRT, signal.SIGBUS, signal.SIGFPE, signal.SIGILL, signal.SIGSEGV, signal.SIGTRAP}


class Process(subprocess.Popen[bytes]):
    # Agents and built-in proxies whose end `new_crashes` has not seen.
    _watched: ClassVar[list["Process"]] = []

    def __init__(self, command: Command, log: Path, folder: Path | None = None,
                 environment: Mapping[str, str] | None = None) -> None:
        """Appends to `log`, runs in `folder`, and adds `environment` to that of this process."""
        self.log = log
        with log.open("ab") as output:
            super().__init__(command, stdin=subprocess.DEVNULL, stdout=output, stderr=output, cwd=folder,
                             env={**os.environ, **(environment or {})})
        if "agent" in command or "proxy" in command:
            Process._watched.append(self)

    @classmethod
    def new_crashes(cls) -> list[str]:
        """Describes the agents and built-in proxies that have crashed since the last call."""
        ended = [process for process in cls._watched if not process.is_running]
        for process in ended:
            cls._watched.remove(process)
        return [f"{process.args!r} ended with {signal.Signals(-process.returncode).name}"
                for process in ended if -process.returncode in CRASH_SIGNALS]

    @property
    def is_running(self) -> bool:
        return self.poll() is None

    def output(self) -> str:
        return self.log.read_text(errors="replace")

    def stop(self, seconds: float = DEADLINE) -> int:
        """Tells it to end, as service managers do, and returns its exit status."""
        self.terminate()
        self.send_signal(signal.SIGCONT)
        try:
            return self.wait(seconds)
        except subprocess.TimeoutExpired:
            self.kill()
            self.wait()
            raise AssertionError(f"{self.log.stem} did not end within {seconds:g} s of SIGTERM") from None

    def cpu_seconds(self) -> float:
        return cpu_seconds(self.pid)

    def memory(self, field: str = "RssAnon") -> float:
        return memory(self.pid, field)


def cpu_seconds(pid: int) -> float:
    fields = Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def memory(pid: int, field: str = "RssAnon") -> float:
    """MiB, by a field of /proc/PID/status."""
    lines = Path(f"/proc/{pid}/status").read_text().splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith(f"{field}:")) / 1024
