"""Programs and libraries of the operating system."""
import subprocess
from pathlib import Path

from harness import Missing, program

PACKAGES = {"ip": "iproute2", "tc": "iproute2", "nft": "nftables", "mkfs.ext4": "e2fsprogs", "strace": "strace", "clang": "clang"}


def path_of(name: str) -> str:
    return program(name, f"Debian: {PACKAGES.get(name, 'util-linux')}")


def run(name: str, *arguments: object, stdin: str = "") -> None:
    """Runs a program that has to succeed."""
    command = [path_of(name), *map(str, arguments)]
    result = subprocess.run(command, input=stdin, capture_output=True, text=True, check=False)
    if result.returncode != 0:
        raise OSError(f"{' '.join(command)}: {result.stderr.strip()}")


def library(name: str, package: str) -> str:
    """The path of a library for LD_PRELOAD."""
    found = next(Path("/usr/lib").glob(f"*-linux-gnu/{name}"), None)
    if not found:
        raise Missing(f"{name} is not installed (Debian: {package})")
    return str(found)
