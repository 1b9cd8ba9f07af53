"""Counts who answers the calls of a web.py while a command runs, until another instance has taken over.

    traffic.py URL COMMAND…
"""
import collections
import re
import subprocess
import sys
import time
import urllib.request

# Seconds.
PAUSE, PATIENCE = 0.02, 60
# So many answers of each instance.
ENOUGH = 25


def who_answers(url: str) -> str | None:
    """None if the call of web.py has failed."""
    try:
        with urllib.request.urlopen(url, timeout=10) as answer:
            found = re.search(r"^  ([\w ]+): /$", answer.read().decode(), re.MULTILINE)
    except OSError:
        return None
    return found[1] if found else None


def main(url: str, *command: str) -> None:
    counts: collections.Counter[str | None] = collections.Counter()
    deadline = time.monotonic() + PATIENCE

    def call_until(instances: int) -> None:
        while sum(count >= ENOUGH for name, count in counts.items() if name) < instances:
            if time.monotonic() > deadline:
                sys.exit(f"No other instance has taken over after {PATIENCE} s: {dict(counts)}")
            counts[who_answers(url)] += 1
            time.sleep(PAUSE)

    call_until(1)
    with subprocess.Popen(command, stdout=subprocess.DEVNULL):
        call_until(2)
    failed = counts.pop(None, 0)
    for name, count in counts.items():
        print(count, name)
    print(failed, "failed")


if __name__ == "__main__":
    main(*sys.argv[1:])
