"""The model of one key, against which the histories of its clients are checked."""
import dataclasses
import math
from collections.abc import Hashable, Sequence

from harness import linearizability

# The outcome of a compare-and-set, or the effect of a write, that nobody was told.
UNKNOWN = object()
# Any value that no client has seen or compared with.
UNSEEN = object()


@dataclasses.dataclass
class Operation:
    """What one client asked, and what it was told."""
    client: object
    # read, write, delete or cas
    kind: str
    invoked: float
    # Infinite if no answer came: it may take effect at any later time, or never.
    returned: float = math.inf
    # What is written, or None.
    value: Hashable = None
    # What a compare-and-set expects, or None for an absent key.
    expected: Hashable = None
    # What a read saw, or whether a compare-and-set did it.
    result: Hashable = UNKNOWN

    def effect(self, state: Hashable) -> tuple[Hashable, object]:
        """The value of the key afterwards, and the right `result`."""
        if self.kind == "read":
            return state, state
        if self.kind == "cas":
            return (self.value, True) if state == self.expected else (state, False)
        return self.value, UNKNOWN

    def __str__(self) -> str:
        end = "no answer" if self.returned == math.inf else f"{self.returned:.4f}"
        told = "?" if self.result is UNKNOWN else self.result
        return f"{self.invoked:.4f} … {end} {self.client}: {self.kind} {self.expected} -> {self.value}: {told}"


def is_linearizable(operations: Sequence[Operation]) -> bool:
    """For a key that is absent at first."""
    seen = {it.result if it.kind == "read" else it.expected for it in operations if it.kind in ("read", "cas")}

    def step(operation: Operation) -> linearizability.Step:
        value = operation.value if operation.value in seen else UNSEEN
        return linearizability.Step(
            operation, dataclasses.replace(operation, value=value).effect, operation.invoked, operation.returned,
            is_read=operation.kind == "read" or operation.result is False, is_optional=operation.returned == math.inf,
            effect_key=(operation.kind == "cas", operation.expected, value))

    return linearizability.is_linearizable(map(step, operations), None)
