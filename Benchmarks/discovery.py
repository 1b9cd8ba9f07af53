"""Lookups of services, over HTTP and DNS."""
import statistics
import time

from harness import Agent

from .agents import single_agent
from .data import LABELS, address, put_all
from .load import dnsperf, wrk
from .measure import Figures, Run


def _register(agent: Agent, service: str, numbers: range, nodes: int) -> float:
    """Registers instances with a passing check in the catalog, and returns how many that were per second."""
    def instance(number: int) -> object:
        identifier = f"{service}-{number}"
        return {
            "Node": f"node-{number % nodes}",
            "Address": address(number),
            "Service": {"ID": identifier, "Service": service, "Port": 8000 + number % 1000, **LABELS},
            "Check": {"CheckID": identifier, "Name": "http", "Status": "passing", "ServiceID": identifier},
        }

    began = time.monotonic()
    put_all(agent, "/v1/catalog/register", numbers, instance, connections=16)
    return len(numbers) / (time.monotonic() - began)


def _lookup(agent: Agent, service: str, instances: int) -> str:
    """The URL of a service's healthy instances. An empty list would be a success, too, and a fast one."""
    path = f"/v1/health/service/{service}?passing"
    found = len(agent.get(path))
    assert found == instances, f"{path} lists {found} instances, not {instances}"
    return agent.url + path


def healthy_instances(run: Run) -> Figures:
    with single_agent(run) as agent:
        _register(agent, "web", range(10), nodes=10)
        return wrk(_lookup(agent, "web", 10), run.seconds()).figures()


def response(run: Run) -> str:
    """That of `healthy_instances`."""
    with single_agent(run) as agent:
        _register(agent, "web", range(10), nodes=10)
        return agent.request("GET", _lookup(agent, "web", 10).removeprefix(agent.url)).text


def dns(run: Run) -> Figures:
    with single_agent(run) as agent:
        _register(agent, "web", range(3), nodes=3)
        return dnsperf(agent.ip, ["web.service.consul SRV"] * 1000, run.seconds())


def large_catalog(run: Run) -> Figures:
    """100 services of 500 instances on 5,000 nodes."""
    instances = run.size(500)
    with single_agent(run) as agent:
        empty = agent.process.memory()
        rates = [_register(agent, f"svc-{number}", range(number * instances, (number + 1) * instances), run.size(5000))
                 for number in range(100)]
        figures = {"register_per_s": statistics.mean(rates), "mb_added": agent.process.memory() - empty}
        return figures | wrk(_lookup(agent, "svc-7", instances), run.seconds(), connections=16).figures("list_")
