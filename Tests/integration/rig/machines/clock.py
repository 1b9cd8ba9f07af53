"""The wall clock of one process, by libfaketime. Its monotonic clock stays as it is, as on a real machine.

The first process that loads the library gets a new variable, after which a Swift program cannot find its arguments. So another
program has to come first, as `nsenter` does.
"""
from pathlib import Path

from .system import library


class Clock:
    def __init__(self, file: Path) -> None:
        self._file = file
        self.set(0)

    @property
    def library(self) -> str:
        return library("faketime/libfaketimeMT.so.1", "libfaketime")

    @property
    def environment(self) -> dict[str, str]:
        return {"FAKETIME_TIMESTAMP_FILE": str(self._file), "FAKETIME_CACHE_DURATION": "1", "NO_FAKE_STAT": "1",
                "FAKETIME_DONT_FAKE_MONOTONIC": "1", "FAKETIME_FORCE_MONOTONIC_FIX": "0"}

    def set(self, seconds_ahead: int) -> None:
        """The process notices it within two seconds."""
        new = self._file.with_suffix(".new")
        new.write_text(f"{seconds_ahead:+d}\n")
        new.replace(self._file)
