"""Whether what clients were told can be explained by a model that does one thing at a time.

The search is Wing and Gong's ("Testing and Verifying Concurrent Objects", 1993), with Lowe's memory of configurations that led
nowhere ("Testing for Linearizability", 2017).
"""
import dataclasses
import math
from collections.abc import Callable, Hashable, Iterator, Sequence
from typing import Any

from .history import History, Period, any_overlaps
from .record import RIG, Operation

# Given a state of the model: the state afterwards, and the result that the client gets.
Effect = Callable[[Any], tuple[Hashable, object]]
# Seconds for which a former leader may go on answering default reads, with a `raft_multiplier` of 1.
LEASE = 0.5
# Configurations.
LONGEST_SEARCH = 2_000_000


@dataclasses.dataclass(frozen=True)
class Step:
    """An operation that takes effect at one instant between two times."""

    operation: Operation
    effect: Effect
    earliest: float
    latest: float
    # Whether it changes nothing that its client could know of.
    is_read: bool = False
    # Whether its result says nothing, and it need not have happened.
    is_optional: bool = False

    @classmethod
    def of(cls, operation: Operation, effect: Effect, *, is_read: bool = False, earliest: float | None = None) -> "Step":
        latest = operation.returned if operation.is_answered else math.inf
        earliest = operation.invoked if earliest is None else earliest
        return cls(operation, effect, earliest, latest, is_read, is_optional=not operation.is_answered)

    def after(self, state: Hashable) -> list[Hashable]:
        """The possible states afterwards; none if the result does not fit."""
        changed, result = self.effect(state)
        if not self.is_optional:
            return [changed] if result == self.operation.result else []
        if self.latest == math.inf:
            # It can wait for ever, which is the same as not happening.
            return [] if changed == state else [changed]
        return [state, changed]


def earliest_read(operation: Operation, mode: str, history: History) -> float:
    """The time of the oldest state that a read may show, by its consistency mode."""
    if mode == "consistent":
        return operation.invoked
    if mode == "default" and operation.invoked >= history.mixed_until:
        return operation.invoked - LEASE
    return history.oldest_state(operation.invoked)


def is_linearizable(steps: Sequence[Step], initial: Hashable) -> bool:
    steps = sorted((step for step in steps if not (step.is_read and step.is_optional)), key=lambda step: step.latest)
    pending = [(tuple(range(len(steps))), initial)]
    seen = set(pending)
    while pending:
        if len(seen) > LONGEST_SEARCH:
            raise TimeoutError(f"{len(steps)} operations overlap too much to be checked, from {steps[0].operation}")
        left, state = pending.pop()
        if not left or steps[left[0]].latest == math.inf:
            return True
        # The stack tries the last one first, and the step that ends first is the most likely.
        for configuration in reversed(list(_successors(steps, left, state))):
            if configuration not in seen:
                seen.add(configuration)
                pending.append(configuration)
    return False


def _successors(steps: Sequence[Step], left: tuple[int, ...], state: Hashable) -> Iterator[tuple[tuple[int, ...], Hashable]]:
    ready = [number for number in left if steps[number].earliest <= steps[left[0]].latest]
    # A read that fits now gains nothing by waiting.
    if reads := {number for number in ready if steps[number].is_read and steps[number].after(state) == [state]}:
        yield tuple(number for number in left if number not in reads), state
        return
    for number in ready:
        for after in steps[number].after(state):
            yield tuple(other for other in left if other != number), after


def contradiction(steps: Sequence[Step], initial: Hashable) -> list[Operation]:
    """Operations whose results cannot all be right, and none of which can be spared; none if the steps are linearizable."""
    if is_linearizable(steps, initial):
        return []
    kept = _shortest_beginning(steps, initial)
    for number, step in enumerate(kept):
        kept[number] = dataclasses.replace(step, is_optional=True)
        if step.is_optional or is_linearizable(kept, initial):
            kept[number] = step
    return [step.operation for step in kept if not step.is_optional]


def _shortest_beginning(steps: Sequence[Step], initial: Hashable) -> list[Step]:
    def until(time: float) -> list[Step]:
        begun = (step for step in steps if step.earliest <= time)
        return [step if step.latest <= time else dataclasses.replace(step, latest=math.inf, is_optional=True) for step in begun]

    beginnings = (until(end) for end in sorted(step.latest for step in steps))
    return next(beginning for beginning in beginnings if not is_linearizable(beginning, initial))


def contradiction_across_restores(steps: Sequence[Step], initial: Hashable, history: History) -> list[Operation]:
    """Like `contradiction`, for a part of a datacenter whose snapshots are saved and restored."""
    def beside_archive(effect: Effect) -> Effect:
        def lifted(state: tuple[Hashable, Hashable]) -> tuple[Hashable, object]:
            changed, result = effect(state[0])
            return (changed, state[1]), result
        return lifted

    # A restore that fails may be seen at its leader, and then be lost.
    failed = [Period(it.invoked, history.settles_after(it.returned)) for it in history.restores if not it.is_answered]
    if any(any_overlaps(failed, step.operation.invoked, step.operation.returned) for step in steps):
        return []
    saves = [Step.of(it, lambda state: ((state[0], state[0]), None)) for it in history.answered(RIG, "save")]
    restores = [Step.of(it, lambda state: ((state[1], state[1]), None)) for it in history.answered(RIG, "restore")]
    own = [dataclasses.replace(step, effect=beside_archive(step.effect)) for step in steps]
    return contradiction(sorted(own + saves + restores, key=lambda step: step.operation.invoked), (initial, initial))
