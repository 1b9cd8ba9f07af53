#!/usr/bin/env python3
"""Runs the linters and the unit tests of what has changed.

    .ci/check.py [BASE]

Changed is what differs from the commit BASE. By default that is the last commit, or the one before if nothing differs from it.
"""
import concurrent.futures
import re
import subprocess
import sys

from manifest import ROOT, Target, targets

BUNDLE = ".build/quick/release/proconsulPackageTests.xctest"
# These start whole agents, and take longer than all others that a subject affects. They run when what they are about has changed.
WHOLE_AGENT_TESTS = "ProconsulAgentTests"
WHOLE_AGENT_FOLDERS = ("Sources/Agent/Main/", "Sources/Agent/Configuration/", "Tests/Unit/Agent/Main/")
OWN_WARNING = re.compile(rf"^{re.escape(str(ROOT))}/(?:Sources|Tests|Benchmarks)/.*warning:", re.MULTILINE)


def git(*arguments: str) -> list[str]:
    return subprocess.check_output(["git", "-c", "core.quotePath=false", *arguments], cwd=ROOT, text=True).splitlines()


def changed_files(base: str) -> list[str]:
    return git("diff", "--name-only", "--no-renames", base, "--") + git("ls-files", "--others", "--exclude-standard")


def affected_tests(files: list[str], package: dict[str, Target]) -> list[str]:
    """The modules of tests that are changed, or depend on a changed module, directly or not."""
    affected = {name for name, target in package.items() if any(file.startswith(f"{target.path}/") for file in files)}
    if "Package.swift" in files:
        affected = set(package)
    affected |= {name for name, target in package.items() if target.dependencies & affected}
    if not any(file.startswith(WHOLE_AGENT_FOLDERS) for file in files):
        affected.discard(WHOLE_AGENT_TESTS)
    return sorted(name for name in affected if package[name].is_test)


def linters(files: list[str]) -> list[list[str]]:
    commands = []
    if swift := [file for file in files if file.endswith(".swift") and (ROOT / file).exists()]:
        commands.append(["make", "--silent", "lint-swift", f"SWIFT_FILES={' '.join(swift)}"])
    if any(file.endswith((".py", "pyproject.toml")) or file.startswith(("packaging/", "Sources/Mesh/EnvoyDescriptors/")) for file in files):
        commands.append(["make", "--silent", "lint-python"])
    if any(file.startswith("Tests/") for file in files):
        commands.append(["make", "--silent", "lint-tests"])
    if any(file.startswith("Sources/WebUI/") for file in files):
        commands.append(["make", "--silent", "lint-ui"])
    if any(file.endswith(".md") for file in files):
        commands.append(["make", "--silent", "lint-prose"])
    return commands


def is_clean(command: list[str]) -> bool:
    """Prints the output only if it is not. A warning of the compiler counts, since it is an error in CI."""
    done = subprocess.run(command, cwd=ROOT, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    if done.returncode == 0 and not OWN_WARNING.search(done.stdout):
        return True
    print(f"{done.stdout}FAILED: {' '.join(command)}", flush=True)
    return False


def tests_pass(files: list[str]) -> bool:
    if not any(file.startswith(("Sources/", "Tests/", "Benchmarks/", "Package.swift")) and not file.endswith(".py") for file in files):
        return True
    modules = affected_tests(files, targets())
    print("Compiling, and then running:", " ".join(modules) or "no unit tests", flush=True)
    # Asked for the bundle alone, SwiftPM would bring its modules up to date one after the other.
    if not is_clean([".ci/swift", "quick", "--build-tests"]):
        return False
    return not modules or subprocess.run([".ci/unit_tests.py", BUNDLE, *modules], cwd=ROOT, check=False).returncode == 0


def main() -> int:
    files = changed_files(sys.argv[1]) if len(sys.argv) > 1 else changed_files("HEAD") or changed_files("HEAD~")
    print(f"Changed files: {len(files)}", flush=True)
    # The linters take the core that the compiler leaves idle at first.
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        lints = pool.map(is_clean, linters(files))
        results = [tests_pass(files), *lints]
    print("Passed. Run `.ci/run` before the change lands." if all(results) else "FAILED")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
