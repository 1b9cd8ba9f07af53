"""Network namespaces that have only loopback, and the processes that a test leaves behind in them."""
import contextlib
import ctypes
import fcntl
import os
import signal
import socket
import struct
import subprocess
from collections.abc import Iterator
from pathlib import Path

from .programs import Missing

CLONE_NEWNET = 0x40000000
CLONE_NEWNS = 0x20000
SIOCSIFFLAGS = 0x8914
IFF_UP = 1
# Ports on which tests listen, and which the kernel could otherwise give to an outgoing connection and block for a minute.
RESERVED_PORTS = "38082"

_libc = ctypes.CDLL(None, use_errno=True)
# Every process in one of these descends from this one.
_own_networks: set[str] = set()


def enter_own_network() -> None:
    """Moves this thread, and the threads and processes that it starts from now on, into a new network namespace."""
    if _libc.unshare(CLONE_NEWNET) != 0:
        raise Missing(f"there can be no network namespace ({os.strerror(ctypes.get_errno())}): that takes root")
    _own_networks.add(_network_of("thread-self"))
    with socket.socket() as any_socket:
        fcntl.ioctl(any_socket, SIOCSIFFLAGS, struct.pack("16sH22x", b"lo", IFF_UP))
    # A container may have these settings read-only.
    with contextlib.suppress(OSError):
        Path("/proc/sys/net/ipv4/ip_local_reserved_ports").write_text(RESERVED_PORTS)


def enter_own_mounts() -> None:
    """Hides this thread's mounts from other processes. One that makes a namespace would keep them mounted in its copy."""
    if _libc.unshare(CLONE_NEWNS) != 0:
        raise Missing(f"there can be no mount namespace ({os.strerror(ctypes.get_errno())}): that takes root")
    subprocess.run(["mount", "--make-rprivate", "/"], check=True)


@contextlib.contextmanager
def own_network() -> Iterator[None]:
    """Like `enter_own_network`, for one block. Threads that exist already, such as those of gRPC, stay where they are."""
    with open("/proc/thread-self/ns/net") as before:
        enter_own_network()
        try:
            yield
        finally:
            _own_networks.discard(_network_of("thread-self"))
            if _libc.setns(before.fileno(), CLONE_NEWNET) != 0:
                raise OSError(ctypes.get_errno(), "cannot return to the former network namespace")


def is_in_own_network() -> bool:
    return _network_of("thread-self") in _own_networks


@contextlib.contextmanager
def ending_processes() -> Iterator[None]:
    """Kills the processes that the block started and left running. Those that detached are found by their namespace."""
    earlier = set(_started_here())
    try:
        yield
    finally:
        parents = _started_here()
        for pid in parents.keys() - _with_descendants(earlier, parents):
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)


def cpu_seconds_here() -> float:
    """The processor time of this process and of all that it has started, including the children that these have waited for."""
    ticks = 0
    for pid in [os.getpid(), *_started_here()]:
        with contextlib.suppress(OSError):
            ticks += sum(map(int, Path(f"/proc/{pid}/stat").read_bytes().rsplit(b")", 1)[1].split()[11:15]))
    return ticks / os.sysconf("SC_CLK_TCK")


def _network_of(process: int | str) -> str:
    try:
        return os.readlink(f"/proc/{process}/ns/net")
    except OSError:
        return ""


def _started_here() -> dict[int, int]:
    """The processes that this one started, directly or not, each with its parent."""
    parents = {}
    for pid in map(int, filter(str.isdigit, os.listdir("/proc"))):
        with contextlib.suppress(OSError):
            parents[pid] = int(Path(f"/proc/{pid}/stat").read_bytes().rsplit(b")", 1)[1].split()[1])
    roots = {os.getpid()}
    # The kernel reuses the number of a namespace that is gone, so only the one that this thread is in can be trusted.
    if is_in_own_network():
        network = _network_of("thread-self")
        roots |= {pid for pid in parents if _network_of(pid) == network}
    return {pid: parents[pid] for pid in _with_descendants(roots, parents) - {os.getpid()}}


def _with_descendants(roots: set[int], parents: dict[int, int]) -> set[int]:
    found = set(roots)
    while children := {pid for pid, parent in parents.items() if parent in found} - found:
        found |= children
    return found
