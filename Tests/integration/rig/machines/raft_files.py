"""Finds things in a server's folder `raft`, and damages them in place, as a disk does."""
import os
import shutil
import struct
from pathlib import Path
from typing import NamedTuple

# Bytes.
SECTOR = 512
BLOCK = 4096
# The layout of Sources/Core/Raft/Storage/LogRecord.swift: length, kind and index. Records begin in a segment's second block.
RECORD_HEADER = struct.Struct("<I8xB3xQQ16x")
FIRST_CONTROL_KIND = 0x80


class Span(NamedTuple):
    """Bytes of a file."""

    file: Path
    start: int
    end: int

    @classmethod
    def around(cls, file: Path, position: int, size: int) -> "Span":
        """The sector or block with this position."""
        start = position - position % size
        return cls(file, start, min(start + size, file.stat().st_size))

    def overlaps(self, other: "Span") -> bool:
        return self.file == other.file and self.start < other.end and other.start < self.end

    def read(self) -> bytes:
        with self.file.open("rb") as file:
            return os.pread(file.fileno(), self.end - self.start, self.start)

    def write(self, content: bytes) -> None:
        with self.file.open("r+b") as file:
            os.pwrite(file.fileno(), content[:self.end - self.start], self.start)
            os.fsync(file.fileno())

    def flip(self, bit: int = 0) -> None:
        """One bit of the byte in the middle."""
        middle = (self.start + self.end) // 2
        byte = Span(self.file, middle, middle + 1)
        byte.write(bytes([byte.read()[0] ^ 1 << bit]))

    def zero(self) -> None:
        self.write(bytes(self.end - self.start))

    def cut(self) -> None:
        """The file ends where the span began."""
        with self.file.open("r+b") as file:
            file.truncate(self.start)
            os.fsync(file.fileno())


class Entry(NamedTuple):
    """Entries with the same `position`, a term and an index, are equal."""

    position: tuple[int, int]
    span: Span


def used_part(file: Path) -> Span:
    """Segments of the log end in zeros."""
    return Span(file, 0, len(file.read_bytes().rstrip(b"\0")))


def entries(raft: Path) -> list[Entry]:
    """Those of an undamaged log, in the order in which they were written."""
    found = []
    for segment in sorted(raft.glob("log/*.log")):
        content = segment.read_bytes()
        start = BLOCK
        while start + RECORD_HEADER.size <= len(content):
            length, kind, index, term = RECORD_HEADER.unpack_from(content, start)
            if not length:
                break
            if kind < FIRST_CONTROL_KIND:
                found.append(Entry((term, index), Span(segment, start, start + length)))
            start += length + -length % 8
    return found


def entry_with(raft: Path, text: str) -> Entry | None:
    """The last entry that contains a text."""
    return next((entry for entry in reversed(entries(raft)) if text.encode() in entry.span.read()), None)


def stored_commit(raft: Path) -> int:
    file = raft / "commit"
    return int.from_bytes(file.read_bytes()[:8], "little") if file.exists() else 0


def remove(path: Path) -> None:
    if path.is_dir():
        shutil.rmtree(path)
    else:
        path.unlink()
