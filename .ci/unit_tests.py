#!/usr/bin/env python3
"""Runs a bundle of Swift tests, and ends with what failed and what did not run.

    .ci/unit_tests.py BUNDLE                 all tests
    .ci/unit_tests.py BUNDLE MODULE…         the tests of these modules
    .ci/unit_tests.py BUNDLE ARGUMENT…       one process with these arguments of Swift Testing, such as `--filter NAME`

Each module gets a process, in which its tests run one after the other. Run at the same time in one process, a few tests that
compute for a long time would occupy all threads of Swift's concurrency while the deadlines of the others pass.

With CI=true a skip is a failure, except for tests that need ../shared where that folder is absent.
"""
import collections
import concurrent.futures
import contextlib
import dataclasses
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import time

SHARED = pathlib.Path(__file__).resolve().parent.parent.parent / "shared"
SKIP = re.compile(r'➜ Test .+? skipped(?:: "(.*)"|\.)$', re.MULTILINE)
COUNT = re.compile(r"Test run with (\d+) tests? ")
DURATION = re.compile(r"^✔ Test (?!run with)(.+) passed after ([\d.]+) seconds", re.MULTILINE)
# Measurements that live among the tests, and long simulations.
ON_REQUEST = ("prints figures", "runs on request")
NEEDS_SHARED = "../shared is absent"
# SwiftNIO prints this, and goes on, when a test's event loop is used by another thread.
MISUSE = "NIO API misuse"
# For a module. The time limit of a test cannot end one that waits for a future of SwiftNIO, and tests that compute for long have
# none, because their time depends on the machine.
SECONDS_MAX = 1800
# Many tests wait for timers.
PROCESSES = 3 * len(os.sched_getaffinity(0))
# The modules that take longest begin first.
LONGEST = [f"Proconsul{name}Tests" for name in ["Cluster", "Raft", "Agent", "Subjects", "Server", "Authorization", "Gossip", "Codec", "RPCFraming"]]


@dataclasses.dataclass
class Result:
    name: str
    status: int
    output: str
    seconds: float
    cpu_seconds: float

    @property
    def count(self) -> int:
        match = COUNT.search(self.output)
        return int(match[1]) if match else 0

    @property
    def has_passed(self) -> bool:
        return self.status == 0 and self.count > 0 and MISUSE not in self.output

    @property
    def causes(self) -> list[str]:
        """After a crash or a hang, the last test that began is the cause."""
        lines = self.output.splitlines()
        causes = [line for line in lines if line.startswith("✘") and "recorded an issue" in line][:6]
        causes += [line for line in lines if MISUSE in line][:1]
        if not self.count:
            causes += [line for line in lines if line.startswith("◇ Test")][-1:]
            causes += [line for line in lines if "Fatal error" in line or "ERROR: AddressSanitizer" in line]
        return [*causes, f"The process ended with status {self.status}."]


def end_group(leader: int) -> None:
    with contextlib.suppress(ProcessLookupError):
        os.killpg(leader, signal.SIGKILL)


class Runner:
    def __init__(self, bundle: str) -> None:
        self.command = [bundle, "--testing-library", "swift-testing"]
        self.groups: set[int] = set()

    def modules(self) -> list[str]:
        tests = subprocess.check_output([*self.command, "--list-tests"], text=True).splitlines()
        modules = {test.split(".")[0] for test in tests}
        return [module for module in LONGEST if module in modules] + sorted(modules.difference(LONGEST))

    def run(self, name: str, arguments: list[str]) -> Result:
        command = ["timeout", "--foreground", "--verbose", str(SECONDS_MAX), *self.command, "--no-parallel", *arguments]
        begin = time.monotonic()
        with tempfile.TemporaryFile("w+", errors="replace") as output:
            process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=output, stderr=output, process_group=0)
            self.groups.add(process.pid)
            _, wait_status, usage = os.wait4(process.pid, 0)
            process.returncode = os.waitstatus_to_exitcode(wait_status)
            # A test that fails may leave programs behind.
            end_group(process.pid)
            self.groups.remove(process.pid)
            output.seek(0)
            return Result(name, process.returncode, output.read(), time.monotonic() - begin, usage.ru_utime + usage.ru_stime)

    def run_all(self, jobs: dict[str, list[str]]) -> list[Result]:
        with concurrent.futures.ThreadPoolExecutor(PROCESSES) as pool:
            futures = [pool.submit(self.run, name, arguments) for name, arguments in jobs.items()]
            try:
                for future in concurrent.futures.as_completed(futures):
                    result = future.result()
                    if result.name.startswith("-") or not result.has_passed:
                        print(result.output, end="")
                    verdict = "passed" if result.has_passed else "FAILED"
                    times = f"{result.seconds:6.1f} s {result.cpu_seconds:6.1f} s of CPU"
                    print(f"{verdict} {times} {result.count:5} tests  {result.name}", flush=True)
            except KeyboardInterrupt:
                pool.shutdown(wait=False, cancel_futures=True)
                for leader in list(self.groups):
                    end_group(leader)
                raise
        return [future.result() for future in futures]


def print_slowest(results: list[Result]) -> None:
    durations = [(float(seconds), result.name, test) for result in results for test, seconds in DURATION.findall(result.output)]
    print("\nThe slowest tests:")
    for seconds, name, test in sorted(durations, reverse=True)[:10]:
        print(f"{seconds:6.1f} s  {name}: {test}")


def report_skips(results: list[Result]) -> bool:
    """Whether the run may still pass."""
    reasons = (skip[1] or "no reason was given" for result in results for skip in SKIP.finditer(result.output))
    skips = collections.Counter(reason for reason in reasons if not reason.startswith(ON_REQUEST))
    for reason, count in sorted(skips.items()):
        print(f"NOT RUN: {count} tests: {reason}")
    forbidden = [reason for reason in skips if SHARED.is_dir() or not reason.startswith(NEEDS_SHARED)]
    if forbidden and os.environ.get("CI") == "true":
        print("In CI a skip is a failure.")
        return False
    return True


def main() -> int:
    bundle, *arguments = sys.argv[1:]
    os.environ["NO_COLOR"] = "1"
    os.environ["PROCONSUL_CHECK_INVARIANTS"] = "1"
    # The order of sets and dictionaries is a random choice, too.
    if "TEST_SEED" not in os.environ:
        os.environ["SWIFT_DETERMINISTIC_HASHING"] = "1"
    runner = Runner(bundle)
    if arguments and arguments[0].startswith("-"):
        results = runner.run_all({" ".join(arguments): arguments})
    else:
        modules = [module for module in runner.modules() if not arguments or module in arguments]
        if unknown := set(arguments).difference(modules):
            sys.exit(f"The bundle has no tests of {', '.join(sorted(unknown))}.")
        results = runner.run_all({module: ["--filter", rf"^{module}\."] for module in modules})
        print_slowest(results)

    failed = [result for result in results if not result.has_passed]
    for result in failed:
        print(f"\nFAILED {result.name}", *result.causes, sep="\n")
    print(f"\n{sum(result.count for result in results)} tests in {len(results)} processes, of which {len(failed)} failed")
    are_skips_allowed = report_skips(results)
    return 0 if results and not failed and are_skips_allowed else 1


if __name__ == "__main__":
    sys.exit(main())
