"""Cuts servers off, stops single threads of them, and lets their disks hang."""
import contextlib
import os
import pathlib
import subprocess
from collections.abc import Iterator

from harness import Agent, program, wait_until


@contextlib.contextmanager
def cut(one: Agent, others: list[Agent]) -> Iterator[None]:
    """Drops all packets between an agent and others. Only with the fixture `own_network`."""
    nft = program("nft", "Debian: nftables")
    addresses = "{" + ", ".join(other.ip for other in others) + "}"
    table = f"cut_{one.ip.replace('.', '_')}"
    rules = f"""table ip {table} {{
      chain input {{
        type filter hook input priority 0
        ip saddr {one.ip} ip daddr {addresses} drop
        ip saddr {addresses} ip daddr {one.ip} drop
      }}
    }}
    """
    subprocess.run([nft, "-f", "-"], input=rules, text=True, check=True)
    try:
        yield
    finally:
        subprocess.run([nft, "delete", "table", "ip", table], check=True)


@contextlib.contextmanager
def hanging(server: Agent, thread: str, call: str) -> Iterator[None]:
    """A system call of one of a server's threads does not return."""
    tasks = pathlib.Path(f"/proc/{server.process.pid}/task")
    task = next(task for task in tasks.iterdir() if name_of(task) == thread)
    command = [program("strace", "Debian: strace"), "-qq", "-o", os.devnull, "-p", task.name, "-e", f"inject={call}:delay_enter=600s"]
    with subprocess.Popen(command) as tracer:
        try:
            wait_until("strace is attached", lambda: f"TracerPid:\t{tracer.pid}" in (task / "status").read_text())
            yield
        finally:
            tracer.kill()


def name_of(task: pathlib.Path) -> str:
    try:
        return (task / "comm").read_text().strip()
    except OSError:
        return ""
