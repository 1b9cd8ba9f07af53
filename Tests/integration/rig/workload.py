"""What every workload consists of: clients that run during the faults, and a check of their record."""
import abc
import collections
import itertools
import threading
import time
from collections.abc import Callable, Hashable, Iterable, Iterator
from typing import ClassVar, TypeVar

from harness import pace

from .actor import Actor
from .history import History
from .machines.datacenter import Datacenter, Unsettled
from .plan import Members
from .record import Finding, Operation, Outcome

Key = TypeVar("Key", bound=Hashable)
# Seconds of calm within which something has to happen that takes milliseconds on an idle machine.
PROMPTLY = 4.0


class Workload(abc.ABC):
    name: ClassVar[str]
    # The kinds of datacenter that have what it needs.
    members: ClassVar[frozenset[Members]] = frozenset(Members)

    def __init_subclass__(cls) -> None:
        cls.name = cls.__module__.rsplit(".", 1)[1]

    def __init__(self, datacenter: Datacenter) -> None:
        self.datacenter = datacenter
        self.record = datacenter.record
        self.failures: list[Exception] = []
        self._is_stopped = threading.Event()
        self._is_closed = threading.Event()
        self._clients: list[threading.Thread] = []

    @abc.abstractmethod
    def start(self) -> None:
        """Prepares the datacenter, and starts the clients with `repeat`."""

    @abc.abstractmethod
    def finish(self, actor: Actor) -> None:
        """Records how things have turned out. The faults are over, and only observers still run."""

    @classmethod
    @abc.abstractmethod
    def check(cls, history: History) -> Iterator[Finding]:
        """It sees nothing but the record, so a stored run can be checked again."""

    def repeat(self, name: str, turn: Callable[[Actor], object], pause: float, *, is_observer: bool = False) -> None:
        """Starts a client. It takes turns until the faults are over, or an observer until `finish` has returned.

        pause: the mean seconds between two turns.
        """
        actor = self._actor(name)
        end = self._is_closed if is_observer else self._is_stopped

        def run() -> None:
            try:
                while not end.wait(actor.random.uniform(0.5, 1.5) * pause):
                    turn(actor)
            except Exception as error:  # noqa: BLE001 - the run raises it.
                self.failures.append(error)

        thread = threading.Thread(target=run, name=name, daemon=True)
        thread.start()
        if not is_observer:
            self._clients.append(thread)

    def insist(self, request: Callable[[], Operation]) -> Operation:
        """Repeats a request until it is answered."""
        for _ in range(500):
            if (operation := request()).is_answered:
                return operation
            pace(0.2)
        raise Unsettled(f"never answered: {operation}")

    def wait_for(self, condition: Callable[[], object], seconds: float) -> None:
        """Returns when the condition holds or the time is over. It is for `check` to say whether that was too late."""
        deadline = time.monotonic() + seconds
        while not condition() and time.monotonic() < deadline:
            pace(0.1)

    def end(self) -> None:
        self._is_stopped.set()
        for thread in self._clients:
            thread.join()
        self.finish(self._actor(f"{self.name}-end"))
        self.close()

    def close(self) -> None:
        self._is_stopped.set()
        self._is_closed.set()

    def _actor(self, name: str) -> Actor:
        return Actor(self.name, name, self.datacenter.plan.random(name), self.record)


class Groups:
    """Moves clients on to new keys before the history of their present ones gets too long for a search."""

    OPERATIONS = 80
    # Each write whose outcome is unknown doubles the search.
    UNKNOWN_WRITES = 3

    def __init__(self) -> None:
        self.current = 0
        self._counts: collections.Counter[Outcome] = collections.Counter()
        self._lock = threading.Lock()

    def count(self, operation: Operation, *, is_write: bool) -> None:
        with self._lock:
            if operation["group"] != self.current or not (is_write or operation.is_answered):
                return
            self._counts[operation.outcome] += 1
            if self._counts[Outcome.ANSWERED] >= self.OPERATIONS or self._counts[Outcome.UNKNOWN] >= self.UNKNOWN_WRITES:
                self.current += 1
                self._counts.clear()


def grouped(operations: Iterable[Operation], key: Callable[[Operation], Key]) -> dict[Key, list[Operation]]:
    groups = collections.defaultdict(list)
    for operation in operations:
        groups[key(operation)].append(operation)
    return dict(groups)


def falling_indexes(operations: Iterable[Operation], index: Callable[[Operation], int]) -> Iterator[list[Operation]]:
    """Pairs of writes of which the second began after the first had returned, and yet got no higher index."""
    writes = list(operations)
    ends = ((it.returned, True, it) for it in writes)
    beginnings = ((it.invoked, False, it) for it in writes)
    highest = None
    for _, is_end, write in sorted(itertools.chain(beginnings, ends), key=lambda event: event[:2]):
        if is_end and (not highest or index(write) > index(highest)):
            highest = write
        elif not is_end and highest and index(write) <= index(highest):
            yield [highest, write]
