#!/usr/bin/env python3
"""Runs a bundle of Swift tests, and ends with what failed and what did not run.

    .ci/unit_tests.py BUNDLE [ARGUMENT OF SWIFT TESTING…]

With CI=true a skip is a failure, except for tests that need ../shared where that folder is absent.
"""
import collections
import os
import pathlib
import re
import signal
import subprocess
import sys

SHARED = pathlib.Path(__file__).resolve().parent.parent.parent / "shared"
SKIP = re.compile(r'➜ Test .+? skipped(?:: "(.*)"|\.)$')
# Measurements that live among the tests and run only on request.
MEASUREMENT = "prints figures"
# A time limit cannot end a test that waits for a future of SwiftNIO.
SECONDS_MAX = 1500
NEEDS_SHARED = "../shared is absent"


def main() -> int:
    bundle, *arguments = sys.argv[1:]
    # More than two tests for each core only wait for each other until their deadlines are over.
    os.environ.setdefault("SWT_EXPERIMENTAL_MAXIMUM_PARALLELIZATION_WIDTH", str(2 * len(os.sched_getaffinity(0))))
    os.environ["NO_COLOR"] = "1"
    failures: list[str] = []
    skips: collections.Counter[str] = collections.Counter()
    # Tests that fail may leave programs behind, which must neither keep the pipe open nor outlive the run.
    script = f'timeout --foreground --verbose {SECONDS_MAX} "$@"; status=$?; trap "" TERM; kill 0; exit $status'
    command = ["sh", "-c", script, "sh", bundle, "--testing-library", "swift-testing", *arguments]
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          errors="replace", process_group=0) as tests:
        try:
            for line in tests.stdout or []:
                print(line, end="", flush=True)
                if line.startswith("✘"):
                    failures.append(line)
                if (skip := SKIP.search(line)) and not (skip[1] or "").startswith(MEASUREMENT):
                    skips[skip[1] or "no reason was given"] += 1
        except KeyboardInterrupt:
            os.killpg(tests.pid, signal.SIGKILL)
            raise

    if tests.returncode:
        print("\nWhat failed:", "".join(failures[:40]) or f"the tests ended with status {tests.returncode}", sep="\n")
    for reason, count in sorted(skips.items()):
        print(f"NOT RUN: {count} tests: {reason}")
    forbidden = [reason for reason in skips if SHARED.is_dir() or not reason.startswith(NEEDS_SHARED)]
    if forbidden and os.environ.get("CI") == "true":
        print("In CI a skip is a failure.")
        return 1
    return 1 if tests.returncode else 0


if __name__ == "__main__":
    sys.exit(main())
