"""The wall clock of one process, by libfaketime. Its monotonic clock stays as it is, as on a real machine."""
from pathlib import Path

from harness import Missing

from .system import library, run

# libfaketime shifts the absolute deadline of every timer, even on the monotonic clock. `Task.sleep` would then spin or never end.
UNSHIFTED_TIMERS = """
    #include <sys/syscall.h>
    #include <unistd.h>
    int timerfd_settime(int timer, int flags, const void *next, void *last) { return syscall(SYS_timerfd_settime, timer, flags, next, last); }
"""


def with_dynamic_libraries(binary: str) -> str:
    """A static binary ignores LD_PRELOAD, so the same objects are linked a second time. Any other binary is returned as it is."""
    with Path(binary).open("rb") as file:
        # The path of the dynamic linker comes right after the headers.
        if b"/ld-linux" in file.read(4096):
            return binary
    dynamic = Path(f"{binary}-dynamic")
    if not dynamic.exists() or dynamic.stat().st_mtime < Path(binary).stat().st_mtime:
        raise Missing(f"{dynamic} is missing or outdated: run `make dynamic`")
    return str(dynamic)


class Clock:
    def __init__(self, file: Path) -> None:
        self._file = file
        self.set(0)

    @property
    def library(self) -> str:
        """The value for LD_PRELOAD."""
        timers = self._file.with_suffix(".so")
        if not timers.exists():
            run("clang", "-shared", "-fPIC", "-x", "c", "-o", timers, "-", stdin=UNSHIFTED_TIMERS)
        return f"{timers}:{library('faketime/libfaketimeMT.so.1', 'libfaketime')}"

    @property
    def environment(self) -> dict[str, str]:
        return {"FAKETIME_TIMESTAMP_FILE": str(self._file), "FAKETIME_CACHE_DURATION": "1", "NO_FAKE_STAT": "1",
                "FAKETIME_DONT_FAKE_MONOTONIC": "1", "FAKETIME_FORCE_MONOTONIC_FIX": "0"}

    def set(self, seconds_ahead: int) -> None:
        """The process notices it within two seconds."""
        new = self._file.with_suffix(".new")
        new.write_text(f"{seconds_ahead:+d}\n")
        new.replace(self._file)
