#!/usr/bin/env python3
"""Fails unless every import of a Swift target is declared in Package.swift, and no import is a private part of a library.

The compiler finds any module that happens to be built already, so a missing declaration would show only in another order of
building. It also keeps the client library portable, which no build on Linux can show, and raw memory under the sanitizer.
"""
import re
import sys
from collections.abc import Iterator

from manifest import ROOT, Target, targets

TOOLCHAIN = {"Dispatch", "Foundation", "FoundationEssentials", "FoundationNetworking", "Glibc", "Synchronization", "Testing"}
IMPORT = re.compile(r"^\s*(?:@\w+ )*import (?:(?:struct|class|enum|func) )?(\w+)", re.MULTILINE)
# Members that begin with an underscore may change in any release of a library.
PRIVATE_MEMBER = re.compile(r"^(?!\s*//)[^\"\n]*(\._[a-z]\w+|Mirror\(reflecting:|@_spi)", re.MULTILINE)
RAW_MEMORY = re.compile(r"Unsafe|\bunsafe[A-Z]|Unmanaged|\bwith(?:Bytes|UTF8|CString)\b")
# The one file of the client library that knows the operating system.
PLATFORM_LAYER = ROOT / "Sources/Support/Basics/Platform/Platform.swift"
SYSTEM_MODULES = {"Darwin", "FoundationEssentials", "FoundationNetworking", "Glibc", "Musl"}
SYSTEM_CONDITION = re.compile(r"^\s*#(?:if|elseif) .*\b(?:os|canImport)\(", re.MULTILINE)


def portability_problems(library: dict[str, Target], linux_only: set[str]) -> Iterator[str]:
    """`library` has the targets that the package consists of on a Mac."""
    for name, target in library.items():
        for module in target.dependencies & linux_only:
            yield f"{name} is part of the client library, but depends on {module}, which exists only on Linux"
        for file in set(target.files()) - {PLATFORM_LAYER}:
            text = file.read_text()
            if SYSTEM_MODULES.intersection(IMPORT.findall(text)) or SYSTEM_CONDITION.search(text):
                yield f"{file.relative_to(ROOT)} depends on the operating system: move that into {PLATFORM_LAYER.relative_to(ROOT)}"


def main() -> int:
    # Only the second has the fuzzer.
    everything = targets() | targets(PROCONSUL_VARIANT="sanitized")
    library = targets(PROCONSUL_LIBRARY_ONLY="1")
    problems = set(portability_problems(library, everything.keys() - library.keys()))
    for target in everything.values():
        is_source = target.path.startswith("Sources/")
        for file in target.files():
            text = file.read_text()
            allowed = TOOLCHAIN | SYSTEM_MODULES if file == PLATFORM_LAYER else TOOLCHAIN
            for module in set(IMPORT.findall(text)) - target.dependencies - allowed:
                problems.add(f"{target.path} imports {module}, which Package.swift does not declare for it")
            for member in PRIVATE_MEMBER.findall(text) if is_source else []:
                problems.add(f"{file.relative_to(ROOT)} uses {member}, which is not public API")
            if is_source and not target.is_sanitized and RAW_MEMORY.search(text):
                problems.add(f"{file.relative_to(ROOT)} handles raw memory: take its module out of `memorySafe` in Package.swift")
    for problem in sorted(problems):
        print(problem, file=sys.stderr)
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
