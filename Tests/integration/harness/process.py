"""A program that runs in the background and writes to a log."""
import os
import signal
import subprocess
from collections.abc import Mapping, Sequence
from pathlib import Path

from .waiting import DEADLINE

Command = Sequence[str | Path]


class Process(subprocess.Popen[bytes]):
    def __init__(self, command: Command, log: Path, folder: Path | None = None,
                 environment: Mapping[str, str] | None = None) -> None:
        """Appends to `log`, runs in `folder`, and adds `environment` to that of this process."""
        self.log = log
        with log.open("ab") as output:
            super().__init__(command, stdin=subprocess.DEVNULL, stdout=output, stderr=output, cwd=folder,
                             env={**os.environ, **(environment or {})})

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
        fields = Path(f"/proc/{self.pid}/stat").read_text().rsplit(")", 1)[1].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

    def memory(self, field: str = "RssAnon") -> float:
        """MiB, by a field of /proc/PID/status."""
        lines = Path(f"/proc/{self.pid}/status").read_text().splitlines()
        return next(int(line.split()[1]) for line in lines if line.startswith(f"{field}:")) / 1024
