"""Background load that changes how a client agent answers."""
import concurrent.futures
import contextlib
import threading
from collections.abc import Iterator

from harness import Agent, wait_until

METRICS = {"telemetry": {"prometheus_retention_time": "10m", "disable_hostname": True}}


@contextlib.contextmanager
def kept_busy(agent: Agent) -> Iterator[None]:
    """Sends enough stale reads for the agent to answer them from streams. The agent needs `METRICS`."""
    stopped = threading.Event()

    def read() -> None:
        with agent.client() as client:
            while not stopped.wait(0.002):
                client.call("GET", "/v1/health/service/unrelated?stale")

    def hits() -> float:
        lines = agent.request("GET", "/v1/agent/metrics?format=prometheus").text.splitlines()
        return sum(float(line.split()[1]) for line in lines if line.startswith("consul_cache_stale_hit "))

    with concurrent.futures.ThreadPoolExecutor() as pool:
        reader = pool.submit(read)
        try:
            wait_until("streams answer the stale reads", hits)
            yield
        finally:
            stopped.set()
        reader.result()
