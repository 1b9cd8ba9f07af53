"""What a run consists of. The seed determines it; how requests and faults meet is up to the machine."""
import dataclasses
import enum
import random


class Members(enum.StrEnum):
    """What the agents run."""

    CURRENT = "current"
    # They begin with an earlier release, and are upgraded one by one between the faults.
    UPGRADE = "upgrade"
    # A minority of the servers, and one client agent, run Consul.
    CONSUL = "consul"
    # They start with `-init` and join tokens, and have certificates that last for seconds.
    ENROLLED = "enrolled"


@dataclasses.dataclass(frozen=True)
class Plan:
    seed: int
    members: Members
    servers: int
    # How often faults begin and end.
    rounds: int
    workloads: tuple[str, ...]
    faults: tuple[str, ...]
    planted: str | None = None

    def random(self, purpose: str) -> random.Random:
        """Each purpose has its own numbers, so that one client's timing does not change the choices of another."""
        return random.Random(f"{self.seed} {purpose}")
