"""How long a peer takes to import many services, and then to learn of one change. Each cluster is one durable server."""
import time

import dns.message
import dns.query
from harness import Agent, wait_until

from .agents import COMMON, FAST_RAFT, PREFIX
from .data import address, transact
from .measure import Figures, Run, milliseconds_since, percentile

INSTANCES = 10
NODES = 1000
CHANGES = 300


def imports(run: Run, services: int) -> Figures:
    count = run.size(services)
    config = {**COMMON, **FAST_RAFT, "connect": {"enabled": True}, "ports": {"grpc_tls": 8503}}
    with (Agent(run.binary, f"{PREFIX}.1.1", config, mode="server", tuned=False) as east,
          Agent(run.binary, f"{PREFIX}.2.1", config, mode="server", tuned=False) as west):
        transact(east, NODES, lambda number: {"Node": {"Verb": "set", "Node": {"Node": f"n{number}", "Address": address(number)}}})
        transact(east, count * INSTANCES, instance)
        token = wait_until("a token", lambda: east.cli("peering", "generate-token", "-name=west", check=False).stdout.strip())
        west.cli("peering", "establish", "-name=east", f"-peering-token={token}")
        wait_until("the stream", lambda: west.get("/v1/peering/east")["State"] == "ACTIVE")
        return first_sync(east, west, count) | changes(east, west, count, run.repeats(CHANGES))


def instance(number: int) -> object:
    service = {"ID": f"i{number}", "Service": f"s{number // INSTANCES}", "Port": 80}
    return {"Service": {"Verb": "set", "Node": f"n{number % NODES}", "Service": service}}


def resolves(agent: Agent, name: str) -> bool:
    question = dns.message.make_query(f"{name}.service.east.peer.consul", "A")
    return bool(dns.query.udp(question, agent.ip, timeout=5, port=8600).answer)


def first_sync(east: Agent, west: Agent, count: int) -> Figures:
    """Services are sent in the order of their names. Meanwhile a local client of the importer keeps writing."""
    last = max(f"s{number}" for number in range(count))
    writes: list[float] = []
    began = time.monotonic()
    east.put("/v1/config", {"Kind": "exported-services", "Name": "default",
                            "Services": [{"Name": "*", "Consumers": [{"Peer": "west"}]}]})
    with west.client() as client:
        while not writes or not resolves(west, last):
            assert time.monotonic() - began < 300, "the first sync does not end"
            moment = time.monotonic()
            assert client.call("PUT", "/v1/kv/local", "x").status == 200
            writes.append(milliseconds_since(moment))
            time.sleep(0.005)
    return {"first_sync_s": time.monotonic() - began, "local_write_p99_ms": percentile(writes, 99)}


def changes(east: Agent, west: Agent, count: int, repeats: int) -> Figures:
    """From the start of a registration with a new tag until the importer's DNS answers for that tag."""
    times = []
    with east.client() as client:
        for number in range(repeats):
            name = f"s{number % count}"
            body = {"Node": "extra", "Address": "192.0.2.1", "Service": {"Service": name, "Tags": [f"t{number}"]}}
            began = time.monotonic()
            assert client.call("PUT", "/v1/catalog/register", body).status == 200
            while not resolves(west, f"t{number}.{name}"):
                assert time.monotonic() - began < 30, "a change does not arrive"
            times.append(milliseconds_since(began))
    return {"change_p50_ms": percentile(times, 50), "change_p99_ms": percentile(times, 99)}
