#!/usr/bin/env python3
"""Searches for failures with new seeds and inputs, in turns, until one is found or the time is over.

    .ci/search.py MINUTES

`make search` builds what it needs first. A failure ends with the command that repeats it.
"""
import contextlib
import itertools
import os
import random
import signal
import subprocess
import sys
import time

from manifest import ROOT

# Each takes a few minutes on two cores.
SEARCHES = [
    "make rig RIG_ARGUMENTS='--seed={seed}'",
    "make simulation FIRST_SEED={seed}",
    "TEST_SEED={seed} SIMULATION_FIRST={seed} make test",
    "make rig RIG_ARGUMENTS='--seed={seed} --members=upgrade'",
    "make mesh PYTEST_ARGUMENTS='-k differential --first-mesh={seed} --meshes=20'",
    "make cluster PYTEST_ARGUMENTS='-k seeded --seed={seed} --rounds=30'",
    "make rig RIG_ARGUMENTS='--seed={seed} --members=consul'",
    "make fuzz FUZZ_SECONDS=20",
]


def status_within(command: str, seconds: float) -> int | None:
    """None if the time was over first."""
    with subprocess.Popen(command, shell=True, cwd=ROOT, stdin=subprocess.DEVNULL, process_group=0) as process:
        try:
            return process.wait(seconds)
        except subprocess.TimeoutExpired:
            return None
        finally:
            # On this signal, the runners of tests end what they have started.
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGINT)


def main() -> int:
    deadline = time.monotonic() + 60 * float(sys.argv[1])
    for completed, search in enumerate(itertools.cycle(SEARCHES)):
        command = search.format(seed=random.SystemRandom().randrange(1 << 40))
        print(f"=== {command}", flush=True)
        status = status_within(command, max(deadline - time.monotonic(), 0))
        if status is None:
            print(f"\nThe time is over. {completed} searches were completed, and found nothing.")
            break
        if status != 0:
            print(f"\nFOUND a failure. To repeat it:\n    {command}")
            return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
