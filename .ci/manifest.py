"""Reads Package.swift."""
import json
import os
import subprocess
from pathlib import Path
from typing import Any, NamedTuple

ROOT = Path(__file__).resolve().parent.parent


class Target(NamedTuple):
    path: str
    is_test: bool
    # All modules of this package below it, and the products of other packages that it names itself.
    dependencies: set[str]
    # Relative to `path`.
    excluded: list[str]

    def files(self) -> list[Path]:
        folder = ROOT / self.path
        return [file for file in folder.rglob("*.swift") if not any(file.is_relative_to(folder / other) for other in self.excluded)]


def manifest(**variables: str) -> Any:
    """What SwiftPM makes of it, with these variables in the manifest's environment."""
    command = ["swift", "package", "--scratch-path", ".build-lint", "dump-package"]
    # SwiftPM keeps the result only for the same environment.
    environment = {name: value for name, value in os.environ.items() if not name.startswith(("MAKE", "MFLAGS"))} | variables
    return json.loads(subprocess.check_output(command, cwd=ROOT, env=environment))


def targets(**variables: str) -> dict[str, Target]:
    """By name."""
    return {
        target["name"]: Target(
            target["path"], target["type"] == "test",
            {next(iter(dependency.values()))[0] for dependency in target["dependencies"]}, target["exclude"])
        for target in manifest(**variables)["targets"]
    }
