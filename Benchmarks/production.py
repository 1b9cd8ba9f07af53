"""A datacenter as production guides build it, used through a client agent.

Three durable servers and the client agent use mutual TLS, a gossip key, and access control that denies by default. A token that may
do little asks at random for 1,000 services of 10 instances and for 10,000 keys. CPU time is that of all four agents together.
"""
import tempfile
from pathlib import Path

from harness import Agent
from harness.secured import create_token, secured_cluster

from .agents import COMMON, FAST_RAFT, PREFIX
from .data import LABELS, address, set_key, transact
from .load import dns_p99_ms, dnsperf, wrk
from .measure import Figures, Run

RULES = """
key_prefix "bench/" { policy = "write" }
service_prefix "svc-" { policy = "read" }
node_prefix "" { policy = "read" }
"""


def _fill(server: Agent, services: int) -> None:
    """As many nodes as services, and ten instances and ten keys for each service."""
    operations: list[object] = [{"Node": {"Verb": "set", "Node": {"Node": f"node-{number}", "Address": address(number)}}}
                                for number in range(services)]
    for number in range(10 * services):
        # The instances of a service are on different nodes.
        node = f"node-{(number + number // services * 37) % services}"
        service = {"ID": f"s{number}", "Service": f"svc-{number % services}", "Port": 8000, **LABELS}
        check = {"Node": node, "CheckID": f"s{number}", "Name": "http", "Status": "passing", "ServiceID": f"s{number}"}
        operations.append({"Service": {"Verb": "set", "Node": node, "Service": service}})
        operations.append({"Check": {"Verb": "set", "Check": check}})
        operations.append(set_key(f"bench/{number}"))
    transact(server, len(operations), operations.__getitem__, batch=60)


def _scripts(services: int, token: str) -> dict[str, str]:
    """Scripts for `wrk`, by the name of their figures."""
    def script(method: str, path: str, body: str = "nil") -> str:
        return f'request = function() return wrk.format("{method}", {path}, {{["X-Consul-Token"] = "{token}"}}, {body}) end'

    key = f'"/v1/kv/bench/" .. math.random(0, {10 * services - 1})'
    health = f'"/v1/health/service/svc-" .. math.random(0, {services - 1})'
    return {
        "kv_get": script("GET", key),
        "kv_put": script("PUT", key, 'string.rep("y", 256)'),
        "health": script("GET", f'{health} .. "?passing"'),
        "health_cached": script("GET", f'{health} .. "?passing&cached"'),
    }


def datacenter(run: Run) -> Figures:
    services = run.size(1000)
    figures: Figures = {}
    with (
        tempfile.TemporaryDirectory(prefix="certificates-") as folder,
        secured_cluster(run.binary, Path(folder), PREFIX, {**COMMON, **FAST_RAFT}, tuned=False) as cluster,
    ):
        def cpu_us() -> float:
            return sum(agent.process.cpu_seconds() for agent in cluster.agents) * 1e6

        client = cluster.clients[0]
        token = create_token(client, RULES)
        # DNS queries cannot bring a token of their own.
        client.put("/v1/agent/token/default", {"Token": token})
        _fill(cluster.servers[0], services)
        run.settle(1)
        for name, script in _scripts(services, token).items():
            before = cpu_us()
            load = wrk(client.url, run.seconds(), script=script)
            figures |= load.figures(f"{name}_")
            figures[f"{name}_cpu_us"] = (cpu_us() - before) / (load.per_s * run.seconds())
        questions = [f"svc-{number * 7 % services}.service.consul A" for number in range(1000)]
        before = cpu_us()
        figures["dns_per_s"] = dnsperf(client.ip, questions, run.seconds(), outstanding=64)["per_s"]
        figures["dns_cpu_us"] = (cpu_us() - before) / (figures["dns_per_s"] * run.seconds())
        figures["dns_p99_ms"] = dns_p99_ms(client.ip, questions, run.seconds(2), outstanding=64)
        figures["server_mb"] = max(server.process.memory() for server in cluster.servers)
        figures["client_mb"] = client.process.memory()
    return figures
