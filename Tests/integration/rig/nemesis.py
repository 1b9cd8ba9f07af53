"""Lets faults happen, one or two at a time, and waits for the datacenter to recover after each round."""
import contextlib
import itertools
from collections.abc import Iterator
from random import Random

from harness import let_pass

from .faults import FAULTS, Fault, operators
from .machines.datacenter import Datacenter
from .plan import Members, Plan
from .record import RIG

UPGRADE = Fault("upgrade", contextlib.contextmanager(operators.upgrade), is_exclusive=True)
# Seconds. Gossip declares a member failed after about five.
DURATIONS = [0.3, 1, 2, 2, 3, 7]
CALM = 1.0


def rounds(plan: Plan, machines: int) -> list[list[Fault]]:
    """Every fault of the plan comes once before any comes again."""
    random = plan.random("faults")
    faults = [FAULTS[name] for name in plan.faults]
    if not faults:
        return [[] for _ in range(plan.rounds)]
    deck = itertools.chain.from_iterable(random.sample(faults, len(faults)) for _ in itertools.count())
    drawn = []
    for first in itertools.islice(deck, plan.rounds):
        second = random.choice(faults)
        overlaps = random.random() < 0.5 and second is not first and not first.is_exclusive and not second.is_exclusive
        drawn.append([first, second] if overlaps else [first])
    for _ in range(machines if plan.members == Members.UPGRADE else 0):
        drawn.insert(random.randrange(len(drawn) + 1), [UPGRADE])
    return drawn


def disturb(datacenter: Datacenter) -> None:
    for number, faults in enumerate(rounds(datacenter.plan, len(datacenter.machines))):
        random = datacenter.plan.random(f"round {number}")
        let_pass(CALM, "the calm between faults")
        seconds = random.choice(DURATIONS)
        with contextlib.ExitStack() as lasting:
            for fault in faults:
                lasting.enter_context(_recorded(fault, datacenter, random))
                let_pass(seconds / len(faults), "the fault lasts")
        datacenter.settle()


@contextlib.contextmanager
def _recorded(fault: Fault, datacenter: Datacenter, random: Random) -> Iterator[None]:
    operation = datacenter.record.begin(RIG, RIG, "", "fault", {"name": fault.name})
    with fault.during(datacenter, random) as description:
        operation.arguments["victims"] = description
        print(f"{operation.invoked:8.3f}  {fault.name}: {description}", flush=True)
        yield
    datacenter.record.answer(operation)
