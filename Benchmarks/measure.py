"""What a measure is given, and what it returns."""
import statistics
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

# Values by name. A name includes its unit: `p99_ms`, `per_s`, or `x_envoy` for a multiple of what Envoy did.
Figures = dict[str, float]


@dataclass(frozen=True)
class Run:
    """The binary to measure, and how thoroughly. Measures name the published settings and get those of this run."""

    binary: str
    scale: float = 1
    load_seconds: int | None = None
    is_quick: bool = False
    # The load generator of Benchmarks/Fleet.
    fleet: str = field(default="", compare=False)
    etcd: str = field(default="", compare=False)

    def size(self, published: int) -> int:
        """A number of keys, instances, watchers or requests."""
        return max(1, round(published * self.scale))

    def seconds(self, published: int = 5) -> int:
        """How long a load lasts."""
        return self.load_seconds or published

    def repeats(self, published: int) -> int:
        return 1 if self.is_quick else published

    def settle(self, seconds: float) -> None:
        """Lets the agent come to rest. The figures depend on that; whether the measure works does not."""
        if not self.is_quick:
            time.sleep(seconds)


class Yardstick(NamedTuple):
    """Something that anybody can install and that does a comparable job."""

    name: str
    take: Callable[[Run], Figures]


class Measure(NamedTuple):
    name: str
    # The words of its row in docs/reference/performance.md.
    title: str
    take: Callable[[Run], Figures]
    yardstick: Yardstick | None = None
    # How often it is taken, unless the command line says otherwise.
    rounds: int = 2
    # Whether the Consul of `--consul` takes turns. Release 1.8 lacks what some measures use.
    is_beside_consul: bool = False
    # Whether it needs so much time and memory that it runs only if the command line names it.
    is_only_by_name: bool = False


def is_higher_better(figure: str) -> bool:
    return "per_s" in figure or "in_time" in figure


def percentile(values: Sequence[float], percent: int) -> float:
    return sorted(values)[len(values) * percent // 100]


def milliseconds_since(moment: float) -> float:
    """`moment` is a reading of `time.monotonic`."""
    return (time.monotonic() - moment) * 1000


def medians(turns: Sequence[Figures]) -> Figures:
    return {figure: statistics.median(turn[figure] for turn in turns) for figure in turns[0]}
