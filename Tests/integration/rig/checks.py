"""All checks of a record: those of its workloads, and those that hold for any run."""
import itertools
import signal
from collections.abc import Iterator, Sequence

from harness.process import CRASH_SIGNALS

from .history import History
from .record import RIG, Finding
from .workload import grouped
from .workloads import WORKLOADS


def findings(history: History, workloads: Sequence[str]) -> list[Finding]:
    """For each broken guarantee, the first finding. One fault is usually seen many times."""
    first: dict[str, Finding] = {}
    for finding in itertools.chain(_of_agents(history), *(WORKLOADS[name].check(history) for name in workloads)):
        first.setdefault(finding.guarantee, finding)
    return list(first.values())


def _of_agents(history: History) -> Iterator[Finding]:
    for end in history.of(RIG, "exit"):
        if -end["status"] in CRASH_SIGNALS:
            yield Finding("agents keep running", f"{end.agent} has crashed with {signal.Signals(-end['status']).name}", [end])
        elif not end["excused"]:
            yield Finding("agents keep running", f"{end.agent} has ended by itself", [end])
    for settlement in history.of(RIG, "settle"):
        if not settlement.is_answered:
            yield Finding("the datacenter recovers", settlement.error, [*history.faults[-2:], settlement])
    for operation in history.operations:
        # An agent checks some routes itself, and denies tokens that it does not know while it knows no leader.
        # A restore can remove a token of `uses`.
        if operation.status == 403 and operation.workload not in ("access", "catalog", "deletions", "uses") and operation.invoked > history.mixed_until:
            yield Finding("valid tokens are never denied", "the management token is denied", [operation])
    # A check of operations that all failed would pass.
    for (workload, kind), operations in grouped(history.operations, lambda it: (it.workload, it.kind)).items():
        if len(operations) >= 10 and not any(it.is_answered for it in operations):
            yield Finding("requests are answered", f"no {kind} of {workload} has succeeded", operations[-1:])
