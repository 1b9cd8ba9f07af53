"""Background load that changes how a client agent answers."""
import concurrent.futures
import contextlib
import socket
import threading
from collections.abc import Iterator

import dns.message
from harness import Agent, wait_until

METRICS = {"telemetry": {"prometheus_retention_time": "10m", "disable_hostname": True}}


@contextlib.contextmanager
def kept_busy(agent: Agent) -> Iterator[None]:
    """Sends enough stale reads for the agent to answer them from streams. The agent needs `METRICS`."""
    stopped = threading.Event()

    def read() -> None:
        """Does not wait for the responses, so that a slow machine does not lower the rate."""
        query = dns.message.make_query("unrelated.service.consul", "A").to_wire()
        with socket.socket(type=socket.SOCK_DGRAM) as sender:
            while not stopped.wait(0.1):
                for _ in range(25):
                    sender.sendto(query, (agent.ip, 8600))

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
