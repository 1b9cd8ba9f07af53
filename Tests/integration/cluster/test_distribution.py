"""What the manual calls random or weighted is so in every state in which an agent answers."""
import collections
import contextlib

import dns.message
import dns.query
import pytest
from harness import Cluster, pace, wait_until

from .traffic import METRICS, kept_busy

ADDRESSES = [f"192.0.2.{number}" for number in range(1, 6)]
DRAWS = 200


def first_record(agent, name, kind="A", send=dns.query.udp):
    records = send(dns.message.make_query(name, kind), agent.ip, timeout=5, port=8600, one_rr_per_rrset=True).answer
    return records[0][0]


def first_of_query(agent, parameter):
    return agent.get(f"/v1/query/web/execute?{parameter}")["Nodes"][0]["Node"]["Address"]


LOOKUPS = {
    "A": lambda agent: str(first_record(agent, "web.service.consul")),
    "A over TCP": lambda agent: str(first_record(agent, "web.service.consul", send=dns.query.tcp)),
    "SRV": lambda agent: f"192.0.2.{first_record(agent, 'web.service.consul', 'SRV').port}",
    "CNAME": lambda agent: f"192.0.2.{first_record(agent, 'hosts.service.consul').target[0].decode().removeprefix('host')}",
    "query in DNS": lambda agent: str(first_record(agent, "web.query.consul")),
    "query": lambda agent: first_of_query(agent, "stale"),
    "query with a limit": lambda agent: first_of_query(agent, "stale&limit=1"),
    "query near a node without a coordinate": lambda agent: first_of_query(agent, "cached&near=absent"),
    "query near the node of all instances": lambda agent: agent.get("/v1/query/local/execute?cached")["Nodes"][0]["Service"]["ID"],
    "cached query": lambda agent: first_of_query(agent, "cached"),
}


@contextlib.contextmanager
def datacenter(binary, dns_config):
    config = METRICS | {"dns_config": dns_config, "performance": {"rpc_hold_timeout": "1s"}}
    with Cluster(binary, "127.10", config, servers=1, clients=1) as cluster:
        server = cluster.servers[0]
        for number, address in enumerate(ADDRESSES, 1):
            node = {"Node": f"n{number}", "Address": address}
            server.put("/v1/catalog/register", node | {"Service": {"Service": "web", "Port": number, "Weights": {"Passing": number, "Warning": 1}}})
            server.put("/v1/catalog/register", node | {"Service": {"Service": "hosts", "Address": f"host{number}.example.test"}})
            server.put("/v1/catalog/register", {"Node": "one", "Address": "192.0.2.99", "Service": {"Service": "local", "ID": address}})
        server.call("POST", "/v1/query", {"Name": "local", "Service": {"Service": "local", "Near": "one"}})
        server.call("POST", "/v1/query", {"Name": "web", "Service": {"Service": "web"}})
        yield cluster


def states(cluster):
    """Yields each state with the agent that is in it."""
    server, client = cluster.agents
    yield "a server", server
    yield "an idle client", client
    # With `use_cache`, load does not change how an agent answers.
    if "use_cache" not in client.config["dns_config"]:
        with kept_busy(client):
            yield "a busy client", client
    server.kill()
    wait_until("the client notices the outage", lambda: "X-Consul-Last-Good-Age" in client.request("GET", "/v1/health/service/web").headers)
    yield "a client without servers", client
    client.stop()
    client.start()
    wait_until("the client answers", lambda: client.request("GET", "/v1/health/service/web?stale").status == 200)
    yield "a restarted client without servers", client


def assert_shares(what, draw, shares):
    """With four degrees of freedom, a fair draw exceeds a chi-square of 40 once in 20 million runs."""
    counts = collections.Counter(draw() for _ in range(DRAWS))
    expected = [DRAWS * share / sum(shares) for share in shares]
    chi_square = sum((counts[address] - mean) ** 2 / mean for address, mean in zip(ADDRESSES, expected, strict=True))
    assert chi_square < 40, f"{what}: {dict(counts)}"


@pytest.mark.extended
@pytest.mark.duration(25)
@pytest.mark.parametrize("dns_config", [{}, {"order_by_weight": True, "use_cache": True}], ids=["default", "weighted and cached"])
def test_each_instance_comes_first_as_often_as_it_should(binary, dns_config):
    with datacenter(binary, dns_config) as cluster:
        for state, agent in states(cluster):
            for name, lookup in LOOKUPS.items():
                is_weighted = dns_config and name in ("A", "A over TCP", "SRV")
                assert_shares(f"{name} at {state}", lambda lookup=lookup, agent=agent: lookup(agent), range(1, 6) if is_weighted else [1] * 5)


@pytest.mark.extended
@pytest.mark.duration(30)
def test_a_prepared_query_is_written_to_disk_only_when_its_instances_change(binary):
    with datacenter(binary, {}) as cluster:
        server, client = cluster.agents
        file = client.data_dir / "last-good-answers"

        def writes_within(seconds):
            versions = set()
            for _ in range(4 * seconds):
                first_record(client, "web.query.consul")
                first_of_query(client, "limit=2")
                versions.add(file.stat().st_mtime_ns if file.exists() else 0)
                pace(0.25)
            return len(versions) - 1

        # The agent saves other answers during its first seconds. It compares results every ten seconds.
        wait_until("the file is left alone", lambda: writes_within(12) == 0, 90)
        server.put("/v1/catalog/deregister", {"Node": "n1"})
        wait_until("the change is written", lambda: writes_within(12))
