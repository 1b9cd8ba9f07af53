"""The everyday requests cost no more instructions than they did, through a client agent with ACLs and TLS to its server."""
import json
import platform
import subprocess
from pathlib import Path

import dns.message
import dns.query
import pytest
from harness import Missing, let_pass, program, wait_until
from harness.callgrind import InstructionCounter
from harness.secured import create_token, secured_cluster

RECORDED = Path(__file__).with_name("instructions.json")
TOLERANCE = 1.1
# Short, so that some batches fall between the timers that fire every few seconds.
BATCHES = 8
# While the count is above the tolerance: a slow machine fits more timers into a batch.
BATCHES_MAX = 64
REQUESTS = 50
IDLE_PERIODS = 8
IDLE_SECONDS = 2
INSTANCES = 10
VALUE = "x" * 256
RULES = """
key_prefix "app/" { policy = "write" }
service "web" { policy = "read" }
node_prefix "" { policy = "read" }
"""
# Little happens on timers, so the count does not grow when the machine is slow.
QUIET = {"gossip_lan": {"gossip_interval": "1h", "probe_interval": "1h", "probe_timeout": "30m"}, "disable_coordinates": True,
         "ports": {"serf_wan": -1}}


def read_key(agent, connection):
    assert connection.call("GET", "/v1/kv/app/setting").json()[0]["Key"] == "app/setting"


def write_key(agent, connection):
    assert connection.call("PUT", "/v1/kv/app/setting", VALUE).json() is True


def list_instances(agent, connection):
    assert len(connection.call("GET", "/v1/health/service/web?passing").json()) == INSTANCES


def resolve_name(agent, connection):
    assert dns.query.udp(dns.message.make_query("web.service.consul", "A"), agent.ip, port=8600, timeout=60).answer


OPERATIONS = {"key read": read_key, "key write": write_key, "instances": list_instances, "DNS query": resolve_name}


@pytest.fixture(scope="module")
def measured(binary, tmp_path_factory):
    """Instructions for each request, by operation and by the role of the agent."""
    folder = tmp_path_factory.mktemp("instructions")
    # valgrind would take longer to read the debug information than to count.
    stripped = folder / "proconsul"
    subprocess.run([program("strip", "Debian: binutils"), "-o", stripped, binary], check=True)
    cluster = secured_cluster(str(stripped), folder, "127.1", QUIET, servers=1, tuned=False)
    counters = {agent.mode: InstructionCounter(agent) for agent in cluster.agents}
    before = json.loads(RECORDED.read_text()).get(platform.machine(), {})
    with cluster:
        client = cluster.clients[0]
        token = fill(client)
        for counter in counters.values():
            counter.start()
        idle = idle_rates(counters)
        figures = {name: count(operation, client, token, counters, idle, before.get(name, {})) for name, operation in OPERATIONS.items()}
    stripped.unlink()
    return figures


def fill(client):
    """Returns a token that may do little more than the operations."""
    client.put("/v1/kv/app/setting", VALUE)
    for number in range(INSTANCES):
        client.put("/v1/catalog/register", {
            "Node": f"node-{number}", "Address": f"192.0.2.{number + 1}",
            "Service": {"Service": "web", "Port": 8000, "Tags": ["v1", "blue"], "Meta": {"version": "1.2.3"}},
            "Check": {"CheckID": "web", "Name": "http", "Status": "passing", "ServiceID": "web"},
        })
    token = create_token(client, RULES)
    # DNS queries cannot bring a token of their own.
    client.put("/v1/agent/token/default", {"Token": token})
    wait_until("the client is in the catalog", lambda: client.ask(f"/v1/catalog/node/{client.name}"))
    return token


def idle_rates(counters):
    """By role, the instructions per second of the timers that fire too often for any batch to miss them."""
    rates = {role: [] for role in counters}
    for _ in range(IDLE_PERIODS):
        let_pass(IDLE_SECONDS, "the measurement")
        for role, counter in counters.items():
            rates[role].append(counter.take() / counter.seconds)
    return {role: min(found) for role, found in rates.items()}


def count(operation, client, token, counters, idle, before):
    """Filling caches and the slower timers can only add to a batch, so the cheapest one counts.

    A request costs a tenth more if its connection is on another event loop than the agent's connection to the server. The loops
    take turns in accepting, so each batch has a connection of its own.
    """
    def batch():
        with client.client(60, token) as connection:
            operation(client, connection)
            for counter in counters.values():
                counter.take()
            for _ in range(REQUESTS):
                operation(client, connection)
            return {role: round((counter.take() - idle[role] * counter.seconds) / REQUESTS) for role, counter in counters.items()}

    cheapest = batch()
    for number in range(1, BATCHES_MAX):
        if number >= BATCHES and all(cheapest[role] <= before[role] * TOLERANCE for role in before):
            break
        cheapest = {role: min(instructions, cheapest[role]) for role, instructions in batch().items()}
    return cheapest


@pytest.fixture(scope="module")
def recorded(measured, pytestconfig):
    architectures = json.loads(RECORDED.read_text())
    if pytestconfig.getoption("record_instructions"):
        before = architectures.get(platform.machine(), {})
        architectures[platform.machine()] = {
            operation: {role: min(now, before.get(operation, roles)[role]) for role, now in roles.items()}
            for operation, roles in measured.items()}
        RECORDED.write_text(json.dumps(architectures, indent=2) + "\n")
    if platform.machine() not in architectures:
        raise Missing(f"{RECORDED.name} has no figures for {platform.machine()}: pass --record-instructions")
    return architectures[platform.machine()]


def test_no_request_takes_a_tenth_more_instructions_than_recorded(measured, recorded):
    grown = []
    for operation, roles in recorded.items():
        for role, before in roles.items():
            now = measured[operation][role]
            line = f"{operation:10} {role:7} {now:8} instructions, {now / before - 1:+6.1%}"
            print(line)
            if now > before * TOLERANCE:
                grown.append(line)
    assert not grown, "The recorded counts only go down, so these requests have to become cheaper again:\n" + "\n".join(grown)
    assert recorded.keys() == OPERATIONS.keys()
