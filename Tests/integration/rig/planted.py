"""The bugs of Sources/Support/PlantedBugs, which show that the checks can fail. Only the unoptimised build has them."""
from typing import NamedTuple


class PlantedBug(NamedTuple):
    # What has to run for it to show.
    workload: str
    fault: str | None
    # The guarantee that it breaks.
    guarantee: str


BUGS = {
    # The stored commit index gives the loss away, so the servers name the entries instead of going on without them.
    "missing-sync": PlantedBug("keys", "power-loss-everywhere", "the datacenter recovers"),
    "stolen-lock": PlantedBug("locks", None, "a lock has one holder"),
    "skipped-change": PlantedBug("changes", None, "readers of changes miss none"),
    "lost-stream-event": PlantedBug("catalog", None, "discovery converges"),
    "stale-token": PlantedBug("access", None, "revoked access ends"),
    "damage-as-torn-write": PlantedBug("keys", "damaged-copy", "keys are linearizable"),
    "forgetful-voter": PlantedBug("keys", "damaged-copy", "keys are linearizable"),
    "no-repair": PlantedBug("keys", "damage-everywhere", "the datacenter recovers"),
}
