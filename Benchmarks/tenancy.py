"""What many namespaces cost, and what deleting a large one costs the others."""
import concurrent.futures
import time

from harness import Agent

from .agents import single_agent
from .data import KEY, VALUE, put, put_all, set_key, transact
from .load import wrk
from .measure import Figures, Run, medians, milliseconds_since, percentile

ENABLED = {"tenancy": {"enabled": True}}
SERVICES = 100
READS = {"key": f"{KEY}?ns=team-0", "health": "/v1/health/service/service-7?ns=team-0", "services": "/v1/catalog/services?ns=team-0"}


def _fill(agent: Agent, count: int) -> None:
    def services(team: int) -> object:
        return [{"Service": {"Verb": "set", "Node": f"node-{number}", "Service": {"Service": f"service-{number}", "Namespace": f"team-{team}"}}}
                for number in range(SERVICES)]

    put_all(agent, "/v1/catalog/register", range(SERVICES), lambda number: {"Node": f"node-{number}", "Address": "192.0.2.1"}, 1)
    put_all(agent, "/v1/namespace", range(count), lambda team: {"Name": f"team-{team}"}, 1)
    put_all(agent, "/v1/txn", range(count), services, 2)
    agent.put(READS["key"], VALUE)


def reads(run: Run) -> Figures:
    """An agent with one namespace and one with many take turns, so that the machine's drift affects both."""
    many = single_agent(run, config=ENABLED)
    many.ip = many.ip.removesuffix("1") + "2"
    with single_agent(run, config=ENABLED) as one, many:
        _fill(one, 1)
        _fill(many, run.size(1000))
        turns = [{f"{name}_per_s_x_one": wrk(many.url + path, run.seconds(2)).per_s / wrk(one.url + path, run.seconds(2)).per_s
                  for name, path in READS.items()} for _ in range(run.repeats(5))]
        return medians(turns) | {"mb": many.process.memory()}


def deletion(run: Run) -> Figures:
    """One client writes to another namespace, from the request until two seconds after the namespace is gone."""
    with single_agent(run, "server", ENABLED) as agent, agent.client() as client, concurrent.futures.ThreadPoolExecutor() as pool:
        def delete() -> float:
            began = time.monotonic()
            agent.call("DELETE", "/v1/namespace/large")
            while agent.request("GET", "/v1/namespace/large").status == 200:
                time.sleep(0.01)
            duration = milliseconds_since(began)
            run.settle(2)
            return duration

        def write() -> float:
            began = time.monotonic()
            put(client, f"{KEY}?ns=other", str(began))
            return milliseconds_since(began)

        for name in "large", "other":
            agent.put("/v1/namespace", {"Name": name})
        transact(agent, run.size(1_000_000), lambda number: set_key(f"app/{number}", "x"), batch=128, connections=2, query="ns=large")
        run.settle(5)
        calm = [write() for _ in range(run.size(1000))]
        deleting = pool.submit(delete)
        latencies = [write()]
        while not deleting.done():
            latencies.append(write())
        return {"ms": deleting.result(), "p99_ms": percentile(latencies, 99), "longest_ms": max(latencies), "calm_p99_ms": percentile(calm, 99)}
