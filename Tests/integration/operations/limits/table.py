"""Ties tests to the rows of docs/reference/limits.md."""
import re
from collections.abc import Callable
from typing import Any, NamedTuple, TypeVar

import pytest
from harness import PROJECT, Agent, Response

KIB, MIB = 1 << 10, 1 << 20
Test = TypeVar("Test")


class Row(NamedTuple):
    """Names a row by the beginning of its first cell and by a figure in it, so that a test fails if either changes."""
    item: str
    figure: str

    def matches(self, line: str) -> bool:
        return line.startswith(f"| {self.item}") and re.search(rf"(?<![\d,]){re.escape(self.figure)}(?!,?\d)", line) is not None


# The rows that have a test, once all modules of this folder are imported.
TESTED: list[Row] = []


def rows() -> list[str]:
    """Without the headers of the tables, and with the text of each link in its place."""
    text = re.sub(r"\[([^]]*)\]\([^)]*\)", r"\1", (PROJECT / "docs/reference/limits.md").read_text())
    return [line for line in re.sub(r"(?m)^\|.*\n\| ---.*\n", "", text).splitlines() if line.startswith("|")]


def covers(item: str, figure: str) -> Callable[[Test], Test]:
    """Marks a test as the one of a row."""
    TESTED.append(Row(item, figure))
    return lambda test: test


class Boundary(NamedTuple):
    limit: int
    # Sends input of the given size. If that is accepted, it also checks the effect where that could be incomplete.
    attempt: Callable[[Agent, int], Response]
    status: int
    # Part of the refusal.
    text: str

    def check(self, agent: Agent) -> None:
        accepted = self.attempt(agent, self.limit)
        assert accepted.status in (200, 307), f"at the limit: {accepted.status} {accepted.text[:300]}"
        refused = self.attempt(agent, self.limit + 1)
        assert refused.status == self.status and self.text in refused.text, f"beyond it: {refused.status} {refused.text[:300]}"


def boundary(item: str, figure: str, limit: int, attempt: Callable[[Agent, int], Response], status: int, text: str, *,
             slow: bool = False) -> Any:
    """A parameter for a test that calls `Boundary.check`."""
    TESTED.append(Row(item, figure))
    return pytest.param(Boundary(limit, attempt, status, text), id=f"{item}: {figure}", marks=[pytest.mark.slow_limits] * slow)


def put(path: str, body: Callable[[int], object]) -> Callable[[Agent, int], Response]:
    return lambda agent, size: agent.request("PUT", f"/v1/{path}", body(size), timeout=300)


def get(path: Callable[[int], str]) -> Callable[[Agent, int], Response]:
    return lambda agent, size: agent.request("GET", f"/v1/{path(size)}")


def names(count: int, prefix: str = "n") -> list[str]:
    return [f"{prefix}{number}" for number in range(count)]
