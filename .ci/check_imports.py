#!/usr/bin/env python3
"""Fails unless every import of a Swift target is declared in Package.swift, and no import is a private part of a library.

The compiler finds any module that happens to be built already, so a missing declaration would show only in another order of
building.
"""
import json
import os
import pathlib
import re
import subprocess
import sys
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parent.parent
TOOLCHAIN = {"Dispatch", "Foundation", "FoundationEssentials", "FoundationNetworking", "Glibc", "Synchronization", "Testing"}
IMPORT = re.compile(r"^\s*(?:@\w+ )*import (?:(?:struct|class|enum|func) )?(\w+)", re.MULTILINE)
# Members that begin with an underscore may change in any release of a library.
PRIVATE_MEMBER = re.compile(r"^(?!\s*//)[^\"\n]*(\._[a-z]\w+|Mirror\(reflecting:|@_spi)", re.MULTILINE)
# The one variant of the manifest that has the fuzzer, and the one that has all tests.
VARIANTS = ["sanitized", "test"]


def targets() -> dict[str, dict[str, Any]]:
    """Path, type and dependencies of each target, by name."""
    found: dict[str, dict[str, Any]] = {}
    for variant in VARIANTS:
        command = ["swift", "package", "--scratch-path", ".build-lint", "dump-package"]
        dump = subprocess.check_output(command, cwd=ROOT, env={**os.environ, "PROCONSUL_VARIANT": variant})
        for target in json.loads(dump)["targets"]:
            target["dependencies"] = {next(iter(dependency.values()))[0] for dependency in target["dependencies"]}
            found[target["name"]] = target
    return found


def main() -> int:
    problems = set()
    for target in targets().values():
        is_source = target["path"].startswith("Sources/")
        for file in (ROOT / target["path"]).rglob("*.swift"):
            text = file.read_text()
            for module in set(IMPORT.findall(text)) - target["dependencies"] - TOOLCHAIN:
                problems.add(f"{target['path']} imports {module}, which Package.swift does not declare for it")
            for member in PRIVATE_MEMBER.findall(text) if is_source else []:
                problems.add(f"{file.relative_to(ROOT)} uses {member}, which is not public API")
    for problem in sorted(problems):
        print(problem, file=sys.stderr)
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
