"""What happened in a run: every request of a client, and everything that the rig did to the machines."""
import dataclasses
import enum
import json
import math
import time
from pathlib import Path
from typing import Any, NamedTuple

# The name under which the rig records its own actions.
RIG = "rig"


class Outcome(enum.StrEnum):
    ANSWERED = "answered"
    # It had no effect, and will have none.
    REFUSED = "refused"
    # It may take effect at any later time, or never.
    UNKNOWN = "unknown"


@dataclasses.dataclass(eq=False)
class Operation:
    """Times are seconds since the start of the run. Arguments and results are values of JSON."""

    workload: str
    client: str
    agent: str
    kind: str
    arguments: dict[str, Any]
    invoked: float
    # When the answer came, or when the client gave up.
    returned: float = math.inf
    outcome: Outcome = Outcome.UNKNOWN
    result: Any = None
    status: int = 0
    error: str = ""

    @property
    def is_answered(self) -> bool:
        return self.outcome == Outcome.ANSWERED

    def __getitem__(self, argument: str) -> Any:
        return self.arguments[argument]

    def __str__(self) -> str:
        arguments = " ".join(f"{name}={json.dumps(value)}" for name, value in self.arguments.items())
        answer = json.dumps(self.result) if self.is_answered else f"{self.outcome}: {self.error}"
        place = f" at {self.agent}" if self.agent else ""
        return f"{self.invoked:8.3f} … {self.returned:8.3f}  {self.client}{place}: {self.kind} {arguments} → {answer}"


class Finding(NamedTuple):
    """A broken guarantee, with the fewest operations that show it."""

    guarantee: str
    explanation: str
    operations: list[Operation]


class Record:
    """Any thread may add operations."""

    def __init__(self) -> None:
        self.operations: list[Operation] = []
        self._start = time.monotonic()

    def now(self) -> float:
        return time.monotonic() - self._start

    def begin(self, workload: str, client: str, agent: str, kind: str, arguments: dict[str, Any]) -> Operation:
        operation = Operation(workload, client, agent, kind, arguments, self.now())
        self.operations.append(operation)
        return operation

    def answer(self, operation: Operation, result: object = None) -> None:
        operation.returned = self.now()
        # As it will be read from the file, with lists for tuples.
        operation.result = json.loads(json.dumps(result))
        operation.outcome = Outcome.ANSWERED

    def fail(self, operation: Operation, outcome: Outcome, error: str) -> None:
        operation.returned = self.now()
        operation.error = error
        operation.outcome = outcome

    def note(self, kind: str, agent: str = "", **arguments: object) -> None:
        """An action of the rig that takes no time."""
        self.answer(self.begin(RIG, RIG, agent, kind, arguments))

    def save(self, file: Path) -> None:
        file.write_text("".join(json.dumps(vars(operation)) + "\n" for operation in list(self.operations)))


def load(file: Path) -> list[Operation]:
    rows = [json.loads(line) for line in file.read_text().splitlines()]
    return [Operation(**row | {"outcome": Outcome(row["outcome"])}) for row in rows]
