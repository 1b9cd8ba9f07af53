"""How the measured agents are configured: by their own defaults, without the tuning that suits tests."""
from harness import Agent, Cluster
from harness.agent import Config, Mode

from .measure import Run

# Not 127.0.0.1: without a network namespace, an agent may be running there.
PREFIX = "127.31"
IP = f"{PREFIX}.1.1"

# All load comes from one address. Consul refuses to start with a limit above its number of file descriptors.
COMMON: Config = {"log_level": "WARN", "disable_update_check": True, "limits": {"http_max_conns_per_client": 15_000}}
METRICS: Config = {"telemetry": {"prometheus_retention_time": "60s", "disable_hostname": True}}
FAST_RAFT: Config = {"performance": {"raft_multiplier": 1}}


def single_agent(run: Run, mode: Mode = "dev", config: Config = METRICS) -> Agent:
    """A server on its own. In mode `dev` it writes nothing to disk."""
    return Agent(run.binary, IP, {**COMMON, **config}, mode=mode, name="bench", tuned=False)


def cluster(run: Run, servers: int = 3, clients: int = 0) -> Cluster:
    return Cluster(run.binary, PREFIX, {**COMMON, **FAST_RAFT}, servers=servers, clients=clients, tuned=False)
