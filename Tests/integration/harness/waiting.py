"""The only ways in which a test waits. Deadlines find what hangs, not what is slow: the machine may be very busy."""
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


def wait_until_steady(what: str, read: Callable[[], T], seconds: float) -> T:
    """Returns the value of `read` once it has been the same for `seconds`. For work whose end nothing announces."""
    __tracebackhide__ = True
    known, since = read(), time.monotonic()

    def attempt() -> T:
        nonlocal known, since
        asked = time.monotonic()
        if (latest := read()) != known:
            known, since = latest, time.monotonic()
        if asked - since < seconds:
            raise _NotYet(f"it still changes, and is {latest!r}")
        return latest

    return _repeat(what, attempt, (_NotYet,), DEADLINE)


def assert_stays(what: str, read: Callable[[], T], expected: T, seconds: float) -> None:
    """Shows that something does not happen: `read` returns `expected` from now on, and still after `seconds`."""
    __tracebackhide__ = True
    began = time.monotonic()
    while True:
        passed = time.monotonic() - began
        if (value := read()) != expected:
            raise AssertionError(f"{what}: {value!r} instead of {expected!r}, after {passed:.1f} s")
        if passed >= seconds:
            return
        time.sleep(min(LONGEST_PAUSE, seconds - passed))


def let_pass(seconds: float, why: str) -> None:
    """For time that is part of the scenario: a lifetime, the length of a fault or of a measurement, the delay of a slow peer.

    If the test needs something to have happened by then, it has to use `wait_until`. `why` is for the reader of the call.
    """
    time.sleep(max(seconds, 0))


def pace(seconds: float) -> None:
    """The pause between the rounds of a loop that makes load or takes samples."""
    time.sleep(seconds)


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
