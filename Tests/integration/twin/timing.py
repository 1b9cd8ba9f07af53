"""Measures how long something takes, and lets parts of a scenario wait side by side."""
import time
from collections.abc import Callable, Mapping
from concurrent.futures import ThreadPoolExecutor
from typing import TypeVar

from harness import let_pass, wait_until

T = TypeVar("T")


def seconds_until(condition: Callable[[], object], deadline: float = 120, pause: float = 0) -> float:
    """`pause` comes before each look, for what takes long."""
    def look() -> object:
        let_pass(pause, "the observer asks seldom")
        return condition()

    began = time.monotonic()
    wait_until("what the scenario times", look, deadline)
    return time.monotonic() - began


def side_by_side(parts: Mapping[str, Callable[[], T]]) -> dict[str, T]:
    with ThreadPoolExecutor(len(parts)) as pool:
        running = {name: pool.submit(part) for name, part in parts.items()}
    return {name: part.result() for name, part in running.items()}
