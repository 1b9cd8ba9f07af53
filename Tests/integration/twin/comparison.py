"""Compares two observations. An observation gives a value to each of some names."""
import dataclasses
import fnmatch
from collections.abc import Mapping
from typing import Any, NamedTuple

Observation = Mapping[str, Any]
ABSENT = "(not observed)"
ANYTHING = object()
# The phrase for what Consul itself has changed since 1.8.
NEWER = "implements the community edition of Consul 1.21.4"


@dataclasses.dataclass(frozen=True, eq=False)
class About:
    """A time, a share or a count. It equals another that is at most `tolerance` away, also inside a list or a dictionary."""

    value: float
    tolerance: float

    def __eq__(self, other: object) -> bool:
        if isinstance(other, About):
            return abs(self.value - other.value) <= max(self.tolerance, other.tolerance)
        return isinstance(other, int | float) and abs(self.value - other) <= self.tolerance

    def __repr__(self) -> str:
        return f"{self.value:.4g} ± {self.tolerance:.4g}"


class Listed(NamedTuple):
    """A difference on purpose."""

    # Words of docs/reference/differences.md.
    phrase: str
    # What we have to observe, since differing from Consul does not make a value right.
    ours: object = ANYTHING


def problems(ours: Observation, consuls: Observation, listed: Mapping[str, Listed], page: str) -> list[str]:
    """`listed` has patterns of names, with `*`. Every name that a pattern matches has to differ."""
    names = list({**consuls, **ours})
    found = [f"{pattern}: is listed, but was not observed" for pattern in listed if not fnmatch.filter(names, pattern)]
    text = " ".join(page.split())
    found += [f"{pattern}: differences.md does not say {it.phrase!r}" for pattern, it in listed.items() if it.phrase not in text]
    if not names:
        found.append("nothing was observed")
    for name in names:
        our, their = ours.get(name, ABSENT), consuls.get(name, ABSENT)
        entry = next((it for pattern, it in listed.items() if fnmatch.fnmatchcase(name, pattern)), None)
        if not entry and our != their:
            found.append(f"{name}:\n    Consul: {their!r}\n    ours:   {our!r}")
        elif entry and our == their:
            found.append(f"{name}: is listed, but both observe {our!r}")
        elif entry and entry.ours is not ANYTHING and our != entry.ours:
            found.append(f"{name}:\n    listed: {entry.ours!r}\n    ours:   {our!r}")
    return found
