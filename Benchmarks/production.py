"""A datacenter as production guides build it, used through a client agent.

Three durable servers and the client agent use mutual TLS, a gossip key, and access control that denies by default. A token that may
do little asks at random for 1,000 services of 10 instances and for 10,000 keys. CPU time is that of all four agents together.
"""
import tempfile
from collections.abc import Callable
from functools import partial
from pathlib import Path

from harness import Agent, wait_until_passes
from harness.secured import create_token, secured_cluster

from .agents import COMMON, FAST_RAFT, PREFIX
from .data import LABELS, address, set_key, transact
from .https import PORT, PROTOCOLS
from .load import Load, dns_p99_ms, dnsperf, https_reads, wrk
from .measure import Figures, Run

RULES = """
key_prefix "bench/" { policy = "write" }
service_prefix "svc-" { policy = "read" }
node_prefix "" { policy = "read" }
"""
# h2load cannot present a certificate.
HTTPS = {"ports": {"https": PORT}, "verify_incoming": False}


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
        "health_stale": script("GET", f'{health} .. "?passing&stale"'),
        "health_cached": script("GET", f'{health} .. "?passing&cached"'),
    }


def _ask_once_for_each(client: Agent, services: int, token: str) -> None:
    """An agent that has run for a while has seen its services. A load of some seconds would mostly measure first requests."""
    with client.client(token=token) as connection:
        for number in range(services):
            for mode in "", "&stale", "&cached":
                assert len(connection.call("GET", f"/v1/health/service/svc-{number}?passing{mode}").json()) == 10


def datacenter(run: Run) -> Figures:
    services = run.size(1000)
    figures: Figures = {}
    with (
        tempfile.TemporaryDirectory(prefix="certificates-") as folder,
        secured_cluster(run.binary, Path(folder), PREFIX, {**COMMON, **FAST_RAFT}, client_only=HTTPS, tuned=False) as cluster,
    ):
        def cpu_us() -> float:
            return sum(agent.process.cpu_seconds() for agent in cluster.agents) * 1e6

        def measure(name: str, run_load: Callable[[], Load]) -> Figures:
            before = cpu_us()
            load = run_load()
            return load.figures(f"{name}_") | {f"{name}_cpu_us": (cpu_us() - before) / (load.per_s * run.seconds())}

        client = cluster.clients[0]
        # Consul 1.8 starts with its ACLs in legacy mode, which has no policies.
        token = wait_until_passes("a policy can be written", lambda: create_token(client, RULES))
        # DNS queries cannot bring a token of their own.
        client.put("/v1/agent/token/default", {"Token": token})
        _fill(cluster.servers[0], services)
        _ask_once_for_each(client, services, token)
        run.settle(1)
        for name, script in _scripts(services, token).items():
            figures |= measure(name, partial(wrk, client.url, run.seconds(), script=script))
        keys = [f"https://{client.ip}:{PORT}/v1/kv/bench/{number * 37 % (10 * services)}" for number in range(10 * services)]
        for protocol, is_http2 in PROTOCOLS.items():
            figures |= measure(f"kv_get_{protocol}_tls", partial(https_reads, keys, run.seconds(), is_http2=is_http2, token=token))
        questions = [f"svc-{number * 7 % services}.service.consul A" for number in range(1000)]
        dnsperf(client.ip, questions, run.seconds(2), outstanding=64)
        before = cpu_us()
        figures["dns_per_s"] = dnsperf(client.ip, questions, run.seconds(), outstanding=64)["per_s"]
        figures["dns_cpu_us"] = (cpu_us() - before) / (figures["dns_per_s"] * run.seconds())
        figures["dns_p99_ms"] = dns_p99_ms(client.ip, questions, run.seconds(2), outstanding=64)
        figures["server_mb"] = max(server.process.memory() for server in cluster.servers)
        figures["client_mb"] = client.process.memory()
    return figures
