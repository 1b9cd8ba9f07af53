"""Checks the rig's records for linearizability, and reduces a failure to the operations that contradict each other."""
import dataclasses
import math
from collections.abc import Hashable, Sequence

from harness.linearizability import Effect, Step, is_linearizable

from .history import History, Period, any_overlaps
from .record import RIG, Operation

# Seconds for which a former leader may go on answering default reads, with a `raft_multiplier` of 1.
LEASE = 0.5


def step_of(operation: Operation, effect: Effect, *, is_read: bool = False, earliest: float | None = None) -> Step:
    latest = operation.returned if operation.is_answered else math.inf
    earliest = operation.invoked if earliest is None else earliest
    return Step(operation, effect, earliest, latest, is_read, is_optional=not operation.is_answered)


def earliest_read(operation: Operation, mode: str, history: History) -> float:
    """The time of the oldest state that a read may show, by its consistency mode."""
    if mode == "consistent":
        return operation.invoked
    if mode == "default" and operation.invoked >= history.mixed_until:
        return operation.invoked - LEASE
    # A last good answer tells its age, in whole seconds.
    return history.oldest_state(operation.invoked - operation.arguments.get("age", -1) - 1)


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
    saves = [step_of(it, lambda state: ((state[0], state[0]), None)) for it in history.answered(RIG, "save")]
    restores = [step_of(it, lambda state: ((state[1], state[1]), None)) for it in history.answered(RIG, "restore")]
    own = [dataclasses.replace(step, effect=beside_archive(step.effect)) for step in steps]
    return contradiction(sorted(own + saves + restores, key=lambda step: step.operation.invoked), (initial, initial))
