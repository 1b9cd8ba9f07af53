"""An ext4 file system on a loop device, which can fill up and lose its power."""
import contextlib
import fcntl
import os
import struct
from pathlib import Path

from .system import run

SIZE = 256 << 20
# The ioctl by which the kernel's own tests of file systems crash them (include/uapi/linux/ext4.h). With this flag, neither the
# journal nor any data is written first.
EXT4_IOC_SHUTDOWN = 0x8004587D
EXT4_GOING_FLAGS_NOLOGFLUSH = 2


class Disk:
    """The image is in memory, and the mount ends with the rig's mount namespace."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self._filler = folder / "filler"
        descriptor = os.memfd_create("disk")
        os.ftruncate(descriptor, SIZE)
        self._image = f"/proc/{os.getpid()}/fd/{descriptor}"
        folder.mkdir(parents=True)
        run("mkfs.ext4", "-q", "-m", "0", "-b", "4096", self._image)
        self._mount()

    def lose_power(self) -> None:
        """From now on nothing reaches the disk, and what was not synced is lost."""
        descriptor = os.open(self.folder, os.O_RDONLY)
        try:
            fcntl.ioctl(descriptor, EXT4_IOC_SHUTDOWN, struct.pack("I", EXT4_GOING_FLAGS_NOLOGFLUSH))
        finally:
            os.close(descriptor)

    def regain_power(self) -> None:
        """No process may have a file open."""
        run("umount", self.folder)
        self._mount()

    def fill(self) -> None:
        with self._filler.open("wb", buffering=0) as filler, contextlib.suppress(OSError):
            # It keeps what it has allocated when the space runs out.
            os.posix_fallocate(filler.fileno(), 0, SIZE)

    def make_room(self) -> None:
        self._filler.unlink(missing_ok=True)
        # Freed blocks can be used again only after a commit of the journal.
        self.flush()

    def flush(self) -> None:
        run("sync", "--file-system", self.folder)

    def _mount(self) -> None:
        # By default ext4 writes a file early if it replaces another, which would hide a missing sync.
        run("mount", "--no-canonicalize", "-o", "loop,noauto_da_alloc", self._image, self.folder)
