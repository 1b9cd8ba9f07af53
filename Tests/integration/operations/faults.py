"""Cuts servers off, stops single threads of them, and lets their disks hang."""
import contextlib
import ctypes
import fcntl
import os
import pathlib
import socket
import struct
import subprocess
from collections.abc import Iterator

from agent import eventually
from cluster import Server

CLONE_NEWNET = 0x40000000
SIOCSIFFLAGS = 0x8914


@contextlib.contextmanager
def own_network() -> Iterator[None]:
    """Moves this thread, and what it starts, into a network namespace that has only loopback."""
    libc = ctypes.CDLL(None, use_errno=True)
    with open("/proc/thread-self/ns/net") as before:
        if libc.unshare(CLONE_NEWNET) != 0:
            raise OSError(ctypes.get_errno(), "cannot make a network namespace")
        try:
            with socket.socket() as any_socket:
                fcntl.ioctl(any_socket, SIOCSIFFLAGS, struct.pack("16sH22x", b"lo", 1))
            yield
        finally:
            libc.setns(before.fileno(), CLONE_NEWNET)


@contextlib.contextmanager
def cut(one: Server, others: list[Server]) -> Iterator[None]:
    """Drops all packets between an agent and others. Only inside `own_network`."""
    addresses = "{" + ", ".join(other.ip for other in others) + "}"
    rules = f"""table ip cut {{
      chain input {{
        type filter hook input priority 0
        ip saddr {one.ip} ip daddr {addresses} drop
        ip saddr {addresses} ip daddr {one.ip} drop
      }}
    }}
    """
    subprocess.run(["/usr/sbin/nft", "-f", "-"], input=rules, text=True, check=True)
    try:
        yield
    finally:
        subprocess.run(["/usr/sbin/nft", "delete", "table", "ip", "cut"], check=True)


@contextlib.contextmanager
def hanging(server: Server, thread: str, call: str) -> Iterator[None]:
    """A system call of one of a server's threads does not return."""
    tasks = pathlib.Path(f"/proc/{server.process.pid}/task")
    task = next(task for task in tasks.iterdir() if name_of(task) == thread)
    command = ["strace", "-qq", "-o", os.devnull, "-p", task.name, "-e", f"inject={call}:delay_enter=120s"]
    with subprocess.Popen(command) as tracer:
        try:
            eventually("strace is attached", lambda: f"TracerPid:\t{tracer.pid}" in (task / "status").read_text())
            yield
        finally:
            tracer.kill()


def name_of(task: pathlib.Path) -> str:
    try:
        return (task / "comm").read_text().strip()
    except OSError:
        return ""
