"""The checks themselves, on records that are written by hand or at random."""
import functools
import itertools
import random

import pytest
from harness.linearizability import is_linearizable

from . import checks, nemesis
from .faults import FAULTS
from .history import History
from .linearizability import contradiction, step_of
from .plan import Members, Plan
from .record import RIG, Operation, Outcome
from .workloads import WORKLOADS, catalog, keys


def op(workload, kind, invoked, result=None, *, took=0.1, client="c", agent="client-1", outcome=Outcome.ANSWERED, **arguments):
    return Operation(workload, client, agent, kind, arguments, invoked, invoked + took, outcome, result)


def settle(time):
    return op(RIG, "settle", time, mixed=False)


def fault(start, end):
    return [op(RIG, "fault", start, took=end - start, name="kill"), settle(end)]


def write(time, value, **more):
    return op("keys", "write", time, {}, group=0, actions=[["set", "a", value]], **more)


def read(time, value, mode="consistent"):
    return op("keys", "read", time, {"a": value} if value else {}, group=0, actions=[["get", ""]], mode=mode)


def lock(kind, time, session, result=True, **more):
    return op("locks", kind, time, session if kind == "create" else result, group=0, session=session, **more)


def hold(session, start, end):
    return [op("semaphores", "take", start, True, session=session), op("semaphores", "confirm", end, True, session=session)]


INSTANCE = "10.52.100.3"
PERMANENT = {catalog.ALWAYS: True, "10.52.100.1": True}


def change(time, stage):
    return op("catalog", "change", time, instance=INSTANCE, stage=stage)


def view(time, instances, way="stream"):
    return op("catalog", "view", time, instances, client=way, way=way, shows="healthy" if way == "dns" else "all")


def page(time, after, through, *changes):
    return op("changes", "page", time, {"through": through, "changes": list(changes)}, after=after)


def listing(time, index, **values):
    return op("changes", "list", time, {"index": index, "keys": values})


def attempt(time, is_granted):
    return op("access", "try", time, is_granted, token="t", path="agent")


RESTORE = [op(RIG, "save", 2), op(RIG, "restore", 5)]
# The agent leaves out an instance that was deregistered while no server answered.
CORRECTED = [change(1, 1), change(1.2, 2), view(1.4, PERMANENT | {INSTANCE: False}), change(1.6, 3), *fault(2, 4), change(3, 4),
             view(3.5, PERMANENT)]
# For each record, the guarantee that it breaks.
RECORDS = {
    "a machine that never joins": (
        [op("enrollment", "create", 1, node="a"), op("enrollment", "joined", 60, False, node="a", runs=True)], "a join survives a loss of power"),
    "an expelled machine that is enrolled": (
        [op("enrollment", "expel", 1, node="a"), op("enrollment", "final-machines", 9, [{"Node": "a", "EnrolledAt": "2026"}])], "an expulsion lasts"),
    "a rotation that hangs": (
        [op("enrollment", "final-status", 9, {"Changes": ["rotate-ca"], "CACertificates": ["a", "b"], "WaitingFor": ["c"]})], "a rotation ends"),
    "a part of an apply": ([op("applies", "read", 1, ["c.1", "c.2", "c.2"], mode="stale")], "an apply writes all entries or none"),
    "a lost apply": ([op("applies", "apply", 1, {"index": 7}, mark="c.1"), op("applies", "read", 2, [], mode="consistent")],
                     "an apply writes all entries or none"),
    "a rollback to other entries": (
        [op("applies", "apply", 1, {"index": 7}, mark="c.1"), op("applies", "rollback", 2, {"marks": ["c.0"] * 3}, to=7)],
        "a rollback restores the entries of its index"),
    "another team's value": ([op("namespaces", "read", 1, ["blue c.1"], namespace="red", mode="stale")], "namespaces stay apart"),
    "a write after a deletion": (
        [op("namespaces", "delete", 1, namespace="n"), op("namespaces", "write", 2, namespace="n")], "a deleted namespace stays empty"),
    "a feed that outlives its namespace": (
        [op("deletions", "register", 1, namespace="n"), op("deletions", "delete", 2, namespace="n"),
         op("deletions", "watch", 60, False, namespace="n", view="keys")], "a deletion reaches agents, watchers and feeds"),
    "a lost write": ([write(1, "x"), read(2, None)], "keys are linearizable"),
    "a write without an answer that comes late": ([write(1, "x", outcome=Outcome.UNKNOWN), read(2, None), read(3, "x")], None),
    "a refused write that is read": ([write(1, "x", outcome=Outcome.REFUSED), read(3, "x")], "keys are linearizable"),
    "a default read within the lease": ([write(1, "x"), read(1.3, None, "default")], None),
    "a default read beyond the lease": ([write(1, "x"), read(2, None, "default")], "keys are linearizable"),
    "a stale read": ([write(1, "x"), read(9, None, "stale")], None),
    "a stale read from before all servers had the key": ([write(1, "x"), settle(2), read(3, None, "stale")], "keys are linearizable"),
    "a restore that takes a key back": ([write(1, "x"), write(3, "y"), *RESTORE, read(6, "x")], None),
    "a restore that does not": ([write(1, "x"), write(3, "y"), *RESTORE, read(6, "y")], "keys are linearizable"),
    "a lock that is taken from a live session":
        ([lock("create", 1, "s"), lock("create", 1, "t"), lock("acquire", 1.2, "s"), lock("acquire", 2, "t")], "a lock has one holder"),
    "a lock whose session has expired":
        ([lock("create", 1, "s"), lock("acquire", 1.2, "s"), lock("create", 4, "t"), lock("acquire", 4.2, "t")], None),
    "a session that ends after its renewal":
        ([lock("create", 1, "s"), lock("renew", 2.5, "s"), lock("renew", 3.5, "s", False)], "a lock has one holder"),
    "a fence that falls":
        ([lock("create", 1, "s"), lock("acquire", 1.2, "s", fence=9), lock("acquire", 1.5, "s", fence=8)], "fencing tokens grow"),
    "three holders of two slots": ([*hold("s", 1, 5), *hold("t", 2, 5), *hold("u", 3, 5)], "a semaphore keeps its limit"),
    "a slot that is passed on": ([*hold("s", 1, 2.5), *hold("t", 2, 5), *hold("u", 3, 5)], None),
    "a watch that sleeps": ([op("watches", "write", 1, key="k", value=1), op("watches", "end", 9)], "blocking queries wake"),
    "a watch that waits for a fault to end":
        ([op("watches", "write", 1, key="k", value=1), *fault(2, 8), op("watches", "watch", 0.5, 1, took=9, key="k")], None),
    "a key that goes early": ([op("expiry", "write", 1, key="k", ttl=2), op("expiry", "read", 2, [])], "keys expire on time"),
    "a key that stays": ([op("expiry", "write", 1, key="k", ttl=2), op("expiry", "read", 9, ["k"])], "keys expire on time"),
    "a key that returns":
        ([op("expiry", "write", 1, key="k", ttl=1), op("expiry", "read", 3, []), op("expiry", "read", 4, ["k"])], "keys expire on time"),
    "a change that nobody has made": ([page(1, 5, 9, [7, "a", "x", None])], "readers of changes miss none"),
    "lists that the changes do not connect": ([listing(1, 5, a="x"), page(2, 5, 9), listing(3, 9)], "the past does not change"),
    "a rollback to another state": (
        [listing(1, 5, a="x"), op("changes", "rollback", 2, {}, to=5), page(3, 5, 9, [7, "a", None, "rollback"])], "the past does not change"),
    "a purged value that returns": (
        [op("purges", "purge", 1, True, secret="s"), settle(2), op("purges", "read", 3, ["s"])], "purged values stay purged"),
    "an instance before its registration": ([view(1, PERMANENT | {INSTANCE: True}), change(2, 1)], "discovery invents nothing"),
    "an empty answer": ([view(1, {}, "dns")], "discovery never answers nothing"),
    "an instance that returns": (
        [*(change(stage, stage) for stage in (1, 2, 3, 4)), view(4.5, PERMANENT | {INSTANCE: False}), view(5, PERMANENT),
         view(6, PERMANENT | {INSTANCE: True})], "discovery never goes back"),
    "an instance that returns after a fault": (
        [*(change(stage, stage) for stage in (1, 2, 3, 4)), *fault(2.5, 4.2), view(4.5, PERMANENT | {INSTANCE: False}), view(5, PERMANENT),
         view(6, PERMANENT | {INSTANCE: True})], "discovery never goes back"),
    "an instance that returns after its agent has shown its removal": (
        [*CORRECTED, view(4.2, PERMANENT), view(4.5, PERMANENT | {INSTANCE: True})], "discovery never goes back"),
    "an instance that DNS lacks for long": ([change(1, 1), view(20, PERMANENT, "dns")], "discovery converges"),
    "an instance whose node has failed": ([change(1, 1), view(20, {catalog.ALWAYS: True}, "dns")], None),
    "a token that outlasts a partition": ([op("access", "revoke", 1, token="t"), *fault(2, 20), attempt(19, True)], None),
    "a token that returns with a restart": (
        [op("access", "revoke", 1, token="t"), settle(2), attempt(3, False), *fault(4, 6), attempt(5, True)], "revoked access never returns"),
    "a token that returns with a restore": ([op("access", "revoke", 3, token="t"), *RESTORE, attempt(30, True)], None),
    "a use that nobody has made": ([op("uses", "create", 1, name="t"), op("uses", "list", 2, ["t"])], "reports invent no use"),
    "a use that is forgotten": (
        [op("uses", "use", 1, name="t"), op("uses", "list", 2, ["t"]), op(RIG, "start", 3), op("uses", "list", 4, [])], "a reported use stays"),
    "a use that a restore takes back": ([op("uses", "use", 3, name="t"), op("uses", "list", 4, ["t"]), *RESTORE, op("uses", "list", 20, [])], None),
    "a key that no recording has": ([op("uses", "recorded use", 1, name="k"), op("uses", "derive", 200, [])], "uses are reported"),
    "a use that ends with its agent": ([op("uses", "use", 1, name="t"), op(RIG, "start", 2), op("uses", "list", 200, [])], None),
    "servers that differ": ([op("comparison", "compare", 1, {"s": ["differs", "KVS"]})], "servers have the same state"),
    "a crash": ([op(RIG, "exit", 1, status=-4, excused=True)], "agents keep running"),
}


@pytest.mark.parametrize("name", RECORDS)
def test_a_record_is_judged(name):
    operations, guarantee = RECORDS[name]
    history = History([op(RIG, "start", 0), settle(0), *operations])
    assert [finding.guarantee for finding in checks.findings(history, list(WORKLOADS))] == [guarantee] * bool(guarantee)


def key_step(operation):
    return step_of(operation, functools.partial(keys.execute, operation["actions"]), is_read=operation.kind == "read")


def test_a_contradiction_has_only_the_operations_that_it_needs():
    lost = [write(3, "z"), read(5, "y")]
    operations = [write(1, "x"), read(1.5, "x"), write(2, "y"), read(2.5, "y"), *lost, write(6, "w"), read(7, "w")]
    assert contradiction([key_step(it) for it in operations], frozenset()) == lost


def explains(order):
    """The definition, word by word."""
    if any(later.latest < earlier.earliest for earlier, later in itertools.combinations(order, 2)):
        return False
    state = frozenset()
    for step in order:
        state, result = step.effect(state)
        if not step.is_optional and result != step.operation.result:
            return False
    return True


def test_the_search_agrees_with_trying_all_orders(seed):
    draw = random.Random(seed)
    verdicts = []
    for _ in range(500):
        operations = [
            write(draw.uniform(0, 3), draw.choice("xy"), took=draw.uniform(0, 2), outcome=draw.choice([Outcome.ANSWERED, Outcome.UNKNOWN]))
            if draw.random() < 0.5 else read(draw.uniform(0, 4), draw.choice(["x", "y", None])) for _ in range(5)]
        steps = [key_step(it) for it in operations]
        # A write without an answer that never happens can be the last.
        verdicts.append(any(map(explains, itertools.permutations(steps))))
        assert is_linearizable(steps, frozenset()) == verdicts[-1], "\n".join(map(str, operations))
    assert 50 < sum(verdicts) < 450


def test_a_run_has_every_fault_and_none_overlaps_an_exclusive_one(seed):
    rounds = nemesis.rounds(Plan(seed, Members.UPGRADE, 3, len(FAULTS), (), tuple(FAULTS)), machines=5)
    assert sorted(faults[0].name for faults in rounds) == sorted([*FAULTS, *["upgrade"] * 5])
    assert not any(fault.is_exclusive for faults in rounds if len(faults) > 1 for fault in faults)
