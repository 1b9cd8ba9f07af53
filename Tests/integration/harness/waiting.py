"""Waits for conditions. Deadlines find what hangs, not what is slow: the machine may be very busy."""
import time
from collections.abc import Callable
from typing import TypeVar

from .client import NoAnswer

T = TypeVar("T")

# Seconds.
DEADLINE = 60.0
FIRST_PAUSE = 0.02
LONGEST_PAUSE = 0.25


def wait_until(what: str, condition: Callable[[], T | None], seconds: float = DEADLINE) -> T:
    """Returns the first true value of `condition`. `NoAnswer` counts as false; any other exception ends the wait."""
    __tracebackhide__ = True

    def attempt() -> T:
        value = condition()
        if not value:
            raise _NotYet(f"the last value was {value!r}")
        return value

    return _repeat(what, attempt, (_NotYet, NoAnswer), seconds)


def wait_until_passes(what: str, check: Callable[[], T], seconds: float = DEADLINE) -> T:
    """Repeats `check` until its assertions hold and its requests are answered, and returns its value."""
    __tracebackhide__ = True
    return _repeat(what, check, (AssertionError, NoAnswer, OSError), seconds)


class _NotYet(Exception):
    pass


def _repeat(what: str, attempt: Callable[[], T], tolerated: tuple[type[Exception], ...], seconds: float) -> T:
    __tracebackhide__ = True
    deadline = time.monotonic() + seconds
    pause = FIRST_PAUSE
    while True:
        is_last = time.monotonic() >= deadline
        try:
            return attempt()
        except tolerated as problem:
            if is_last:
                raise AssertionError(f"not within {seconds:g} s: {what}: {problem}") from None
        time.sleep(pause)
        pause = min(pause * 1.5, LONGEST_PAUSE)
