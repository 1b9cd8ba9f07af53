"""A record as checkers read it: the operations by kind, and when the datacenter was disturbed."""
import math
from collections.abc import Iterable
from typing import NamedTuple

from .record import RIG, Operation, Outcome


class Period(NamedTuple):
    start: float
    end: float

    def overlaps(self, start: float, end: float) -> bool:
        return self.start <= end and start <= self.end


def any_overlaps(periods: Iterable[Period], start: float, end: float) -> bool:
    return any(period.overlaps(start, end) for period in periods)


class History:
    """A datacenter is *settled* when all its agents run and see each other, and every server has applied a new write.

    It is *disturbed* from the beginning of a fault until it has settled again, and *calm* otherwise.
    """

    def __init__(self, operations: Iterable[Operation]) -> None:
        self.operations = sorted(operations, key=lambda operation: operation.invoked)
        self.faults = self.of(RIG, "fault")
        self.restores = self.of(RIG, "restore")
        self._settlements = self.answered(RIG, "settle")
        self.disturbances = [Period(fault.invoked, self.settles_after(fault.returned)) for fault in self.faults]
        # Consul and earlier releases promise less about reads that may be stale.
        self.mixed_until = next((it.returned for it in self._settlements if not it["mixed"]), math.inf)

    def of(self, workload: str, *kinds: str) -> list[Operation]:
        """The operations that may have had an effect, in the order in which they were invoked."""
        return [it for it in self.operations
                if it.workload == workload and it.outcome != Outcome.REFUSED and (not kinds or it.kind in kinds)]

    def answered(self, workload: str, *kinds: str) -> list[Operation]:
        return [it for it in self.of(workload, *kinds) if it.is_answered]

    def settles_after(self, time: float) -> float:
        """When the datacenter is known to have settled since then."""
        return next((it.returned for it in self._settlements if it.invoked >= time), math.inf)

    def oldest_state(self, time: float) -> float:
        """No server that answers at this time may lack what was acknowledged before the returned time."""
        if time < self.mixed_until:
            return -math.inf
        return max(it.invoked for it in self._settlements if it.returned <= time)

    def after_calm(self, time: float, seconds: float) -> float:
        """When the datacenter has been calm for so many seconds on end, counted from this time."""
        for disturbance in self.disturbances:
            if disturbance.overlaps(time, time + seconds):
                time = disturbance.end
        return time + seconds

    def during(self, fault: str) -> list[Period]:
        """The disturbances that began with a fault of this name."""
        return [period for it, period in zip(self.faults, self.disturbances, strict=True) if it["name"] == fault]

    def after_restores(self, seconds: float) -> list[Period]:
        """From the beginning of each restore until so many seconds of calm have followed it."""
        return [Period(it.invoked, self.after_calm(it.returned, seconds)) for it in self.restores]
