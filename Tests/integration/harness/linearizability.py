"""Whether what clients were told can be explained by a model that does one thing at a time.

The search is Wing and Gong's ("Testing and Verifying Concurrent Objects", 1993), with Lowe's memory of configurations that led
nowhere ("Testing for Linearizability", 2017).
"""
import dataclasses
import math
from collections.abc import Callable, Hashable, Iterable, Iterator
from typing import Any

# Given a state of the model: the state afterwards, and the result that the client gets.
Effect = Callable[[Any], tuple[Hashable, object]]
# The steps that have not happened yet, one bit for each, and the state of the model.
Configuration = tuple[int, Hashable]
CONFIGURATIONS_MAX = 2_000_000


@dataclasses.dataclass(frozen=True)
class Step:
    """An operation that takes effect at one instant between two times."""

    # Its attribute `result` is what the client was told.
    operation: Any
    effect: Effect
    earliest: float
    latest: float
    # Whether it changes nothing that its client could know of.
    is_read: bool = False
    # Whether its result says nothing, and it need not have happened.
    is_optional: bool = False

    def after(self, state: Hashable) -> list[Hashable]:
        """The possible states afterwards; none if the result does not fit."""
        changed, result = self.effect(state)
        if not self.is_optional:
            return [changed] if result == self.operation.result else []
        if self.latest == math.inf:
            # It can wait for ever, which is the same as not happening.
            return [] if changed == state else [changed]
        return [state, changed]


def is_linearizable(steps: Iterable[Step], initial: Hashable) -> bool:
    return _Search(steps).succeeds(initial)


def _numbers(bits: int) -> Iterator[int]:
    """The positions of the set bits, from the lowest."""
    while bits:
        lowest = bits & -bits
        yield lowest.bit_length() - 1
        bits ^= lowest


class _Search:
    def __init__(self, steps: Iterable[Step]) -> None:
        # The step that ends first is the most likely to be next.
        self.steps = sorted((it for it in steps if not (it.is_read and it.is_optional)), key=lambda it: (it.latest, it.earliest))
        self.reads = sum(1 << number for number, step in enumerate(self.steps) if step.is_read)
        self.required = sum(1 << number for number, step in enumerate(self.steps) if step.latest != math.inf)
        self.begun = list(self._begun_at_each_end())

    def _begun_at_each_end(self) -> Iterator[int]:
        """A step that begins at the moment at which another one ends overlaps with it."""
        later = sorted(range(len(self.steps)), key=lambda number: -self.steps[number].earliest)
        begun = 0
        for step in self.steps:
            while later and self.steps[later[-1]].earliest <= step.latest:
                begun |= 1 << later.pop()
            yield begun

    def succeeds(self, initial: Hashable) -> bool:
        seen: set[Configuration] = set()
        path: list[Iterator[Configuration]] = [iter([((1 << len(self.steps)) - 1, initial)])]
        while path:
            configuration = next((it for it in path[-1] if it not in seen), None)
            if configuration is None:
                path.pop()
                continue
            left, state = configuration
            if not left & self.required:
                return True
            seen.add(configuration)
            if len(seen) > CONFIGURATIONS_MAX:
                raise TimeoutError(f"{len(self.steps)} operations overlap too much to be checked, from {self.steps[0].operation}")
            path.append(self._successors(left, state))
        return False

    def _successors(self, left: int, state: Hashable) -> Iterator[Configuration]:
        ready = left & self.begun[next(_numbers(left))]
        # A read that fits now gains nothing by waiting.
        if reads := sum(1 << number for number in _numbers(ready & self.reads) if self.steps[number].after(state) == [state]):
            yield left ^ reads, state
            return
        for number in _numbers(ready):
            for after in self.steps[number].after(state):
                yield left ^ (1 << number), after
