"""A copy of a machine never harms the original."""
import json
import shutil

import pytest
from harness import DEADLINE, Agent, Cluster, assert_stays, wait_until

QUICK = {"gossip_lan": {"probe_interval": "300ms", "probe_timeout": "250ms"}}


@pytest.fixture(scope="module")
def cluster(binary):
    with Cluster(binary, "127.84", QUICK, clients=1) as cluster:
        cluster.clients[0].register("web", "web", "10.0.0.1", 80)
        wait_until("the service", lambda: cluster.servers[0].ask("/v1/catalog/service/web"))
        yield cluster


def copy_of(original, ip, name, files=None):
    copy = Agent(original.binary, ip, original.config, mode=original.mode, name=name, join=original.join)
    original.pause()
    shutil.copytree(original.data_dir, copy.data_dir, ignore=lambda _, names: [it for it in names if files and it not in files])
    original.resume()
    return copy


def last_words(agent):
    assert agent.start().process.wait(DEADLINE) == 1
    return agent.process.output().rsplit("==> ", 1)[-1]


def traces(cluster):
    """What a copy could change. The indexes also show a change that was undone."""
    server = cluster.servers[0]
    peers = server.get("/v1/operator/raft/configuration")["Servers"]
    return (server.get("/v1/catalog/nodes?consistent"), server.get("/v1/catalog/service/web?consistent"),
            [(peer["ID"], peer["Address"], peer["Leader"], peer["Voter"]) for peer in peers],
            sorted((member["Name"], member["Addr"], member["Status"]) for member in server.get("/v1/agent/members")))


@pytest.mark.parametrize("files", [None, ["node-id"]], ids=["data directory", "node-id"])
@pytest.mark.parametrize("keeps_name", [True, False], ids=["same name", "other name"])
@pytest.mark.parametrize("role", ["client", "leader", "follower"])
def test_a_copy_stops_and_changes_nothing(cluster, role, keeps_name, files):
    leader = cluster.wait_for_leader()
    original = {"client": cluster.clients[0], "leader": leader, "follower": next(it for it in cluster.servers if it is not leader)}[role]
    wait_until("all agents have synced", lambda: all(node["Meta"] for node in traces(cluster)[0]))
    before = traces(cluster)
    copy = copy_of(original, "127.84.9.1", original.name if keeps_name else "copy", files)
    try:
        words = last_words(copy)
    finally:
        copy.close()
    assert f"this machine is a copy of {original.name} at {original.ip}" in words and "machine image" in words
    assert_stays("the cluster", lambda: traces(cluster), before, 0.5)
    original.assert_running()


def test_another_machine_with_the_name_of_a_client_leaves_its_services_alone(cluster):
    original = cluster.clients[0]
    wait_until("all agents have synced", lambda: all(node["Meta"] for node in traces(cluster)[0]))
    before = traces(cluster)
    with Agent(original.binary, "127.84.9.2", original.config, mode="client", name=original.name, join=original.join) as namesake:
        namesake.register("db", "db", "10.0.0.2", 80)
        assert_stays("the cluster", lambda: (traces(cluster), original.get("/v1/catalog/service/db")), (before, []), 4)


def test_a_copy_that_keeps_meeting_the_original_does_not_take_over_when_the_original_is_down(binary):
    with Cluster(binary, "127.85", QUICK, servers=1, clients=1) as cluster:
        original = cluster.clients[0]
        copy = copy_of(original, "127.85.9.1", original.name)
        cluster.clients.append(copy)
        last_words(copy)
        mark = copy.data_dir / "is-a-copy"
        mark.write_text(json.dumps(json.loads(mark.read_text()) | {"FirstMet": "2020-01-01T00:00:00Z"}))
        last_words(copy)
        original.kill()
        assert f"delete {mark}" in last_words(copy)
        mark.unlink()
        copy.start()
        wait_until("the node has moved", lambda: cluster.servers[0].get(f"/v1/catalog/node/{copy.name}")["Node"]["Address"] == copy.ip)


def test_a_copy_of_a_raft_log_never_takes_over_after_one_meeting(binary):
    with Cluster(binary, "127.83", QUICK, clients=0) as cluster:
        original = cluster.servers[0]
        copy = copy_of(original, "127.83.9.1", "copy")
        cluster.clients.append(copy)
        last_words(copy)
        original.stop()
        assert f"delete {copy.data_dir / 'is-a-copy'}" in last_words(copy)


@pytest.mark.extended
def test_an_original_that_was_frozen_takes_its_place_back(binary):
    with Cluster(binary, "127.86", QUICK, servers=1, clients=1) as cluster:
        server, original = cluster.agents
        original.register("web", "web", "10.0.0.1", 80)
        copy = copy_of(original, "127.86.9.1", original.name)
        cluster.clients.append(copy)

        def address():
            return server.get(f"/v1/catalog/node/{original.name}")["Node"]["Address"]

        original.pause()
        copy.start()
        wait_until("the copy has taken over", lambda: address() == copy.ip)
        original.resume()
        assert copy.process.wait(90) == 1
        wait_until("the original is back", lambda: address() == original.ip)
        original.assert_running()


def test_an_agent_that_was_killed_returns_under_a_new_name_at_a_new_address(binary):
    with Cluster(binary, "127.87", QUICK, servers=1, clients=1) as cluster:
        server, client = cluster.agents
        members = client.data_dir / "serf/local.snapshot"
        wait_until("the client has saved the server's address", lambda: members.exists() and server.ip in members.read_text())
        wait_until("the client has synced", lambda: (server.ask(f"/v1/catalog/node/{client.name}") or {}).get("Node", {}).get("Meta"))
        client.kill()
        client.name, client.ip, client.join = "renamed", "127.87.9.1", []
        client.start()
        wait_until("the node is renamed", lambda: {node["Node"] for node in server.get("/v1/catalog/nodes")} == {server.name, "renamed"})
