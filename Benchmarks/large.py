"""What much data costs an agent, and those who ask for something small meanwhile."""
import concurrent.futures
import os
import statistics
import threading
import time

from harness import Agent, program

from .agents import single_agent
from .data import address, put, put_all, set_key, transact
from .load import output_of
from .measure import Figures, Run, milliseconds_since, percentile

CONNECTIONS = 8


def _agent(run: Run) -> Agent:
    return single_agent(run, config={"limits": {"txn_max_req_len": 4 << 20}})


def _store_keys(run: Run, agent: Agent) -> None:
    """1,000,000 keys of 64 bytes in 100 folders."""
    transact(agent, run.size(1_000_000), lambda number: set_key(f"folder-{number % 100}/{number}", "x" * 64),
             batch=128, connections=CONNECTIONS)


def _register(agent: Agent, name: str, numbers: range) -> None:
    """Instances of one service, each on a node of its own; of as many services if the name has a `{}` for the number."""
    def instance(number: int) -> object:
        service = name.format(number)
        return {
            "Node": f"node-{number}",
            "Address": address(number),
            "Service": {"ID": f"{service}-{number}", "Service": service, "Port": 8000, "Tags": ["v1", f"tag-{number % 10}"]},
            "Check": {"CheckID": f"check-{number}", "Name": "http", "Status": "passing", "ServiceID": f"{service}-{number}"},
        }

    put_all(agent, "/v1/catalog/register", numbers, instance, CONNECTIONS)


def _read_repeatedly(agent: Agent, path: str, count: int = 20, suffix: str = "") -> Figures:
    """The median time of an answer, the agent's CPU time for it, and its size."""
    times = []
    with agent.client(timeout=120) as client:
        response = client.call("GET", path)
        before = agent.process.cpu_seconds()
        for _ in range(count):
            began = time.monotonic()
            response = client.call("GET", path)
            times.append(milliseconds_since(began))
            assert response.status == 200, response.text[:200]
    return {
        f"ms{suffix}": statistics.median(times),
        f"cpu_ms{suffix}": (agent.process.cpu_seconds() - before) * 1000 / count,
        f"answer_kb{suffix}": len(response.body) / 1000,
    }


def list_of_keys(run: Run) -> Figures:
    """One client reads all keys while eight others keep asking for the leader."""
    # The beginning and the end of each of their requests.
    requests: list[tuple[float, float]] = []
    is_over = threading.Event()

    def ask_for_leader(agent: Agent) -> None:
        with agent.client(timeout=120) as client:
            while not is_over.is_set():
                asked = time.monotonic()
                client.call("GET", "/v1/status/leader")
                requests.append((asked, time.monotonic()))
                time.sleep(0.001)

    with _agent(run) as agent, concurrent.futures.ThreadPoolExecutor(8) as pool:
        _store_keys(run, agent)
        others = [pool.submit(ask_for_leader, agent) for _ in range(8)]
        try:
            time.sleep(1)
            began = time.monotonic()
            # A process of its own: in this one, the reader would hold up the others.
            size = output_of(program("curl", "Debian: curl"), "--silent", "--show-error", "--fail", "--output", os.devnull,
                             "--write-out", "%{size_download}", f"{agent.url}/v1/kv/?recurse")
            took = time.monotonic() - began
        finally:
            is_over.set()
        for other in others:
            other.result()
    before = [(answered - asked) * 1000 for asked, answered in requests if answered < began]
    during = [(answered - asked) * 1000 for asked, answered in requests if answered >= began]
    return {"slowest_other_ms": max(during), "others_p99_ms": percentile(during, 99), "slowest_before_ms": max(before),
            "list_s": took, "list_mb": float(size) / 1e6}


def folders(run: Run) -> Figures:
    with _agent(run) as agent:
        _store_keys(run, agent)
        return _read_repeatedly(agent, "/v1/kv/?keys&separator=/")


def instances(run: Run) -> Figures:
    with _agent(run) as agent:
        _register(agent, "web", range(run.size(10_000)))
        return _read_repeatedly(agent, "/v1/health/service/web?passing")


def services(run: Run) -> Figures:
    figures: Figures = {}
    registered = 0
    with _agent(run) as agent:
        for size in map(run.size, (1_000, 10_000)):
            _register(agent, "service-{}", range(registered, size))
            registered = size
            figures |= _read_repeatedly(agent, "/v1/catalog/services", count=100, suffix=f"_of_{size}")
    return figures


def registrations(run: Run) -> Figures:
    """Services are registered at the agent, not in the catalog, and are looked up in the catalog at once."""
    def service(number: int) -> object:
        return {"Name": f"service-{number}", "Port": 8000, "Tags": ["v1"], "Check": {"TTL": "1h", "Status": "passing"}}

    figures: Figures = {}
    registered = 0
    with _agent(run) as agent, agent.client(timeout=120) as client:
        for size in map(run.size, (300, 3_000, 30_000)):
            put_all(agent, "/v1/agent/service/register", range(registered, size), service, CONNECTIONS)
            registered = size + run.size(200)
            times = []
            missing = 0
            for number in range(size, registered):
                began = time.monotonic()
                put(client, "/v1/agent/service/register", service(number))
                times.append(milliseconds_since(began))
                missing += not client.call("GET", f"/v1/catalog/service/service-{number}").json()
            figures[f"ms_besides_{size}"] = statistics.median(times)
            figures[f"not_yet_listed_besides_{size}"] = missing
    return figures


def memory(run: Run) -> Figures:
    with _agent(run) as agent:
        empty = agent.process.memory()
        _store_keys(run, agent)
        full = agent.process.memory()
        agent.call("DELETE", "/v1/kv/?recurse", timeout=120)
        run.settle(15)
        return {"before_mb": empty, "with_keys_mb": full, "after_mb": agent.process.memory()}
