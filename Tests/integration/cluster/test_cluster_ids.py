"""Servers with different histories never merge."""
import json
import shutil

import pytest
from harness import Agent, Cluster, assert_stays, let_pass, wait_until

QUICK = {"gossip_lan": {"probe_interval": "300ms", "probe_timeout": "250ms"},
         "autopilot": {"server_stabilization_time": "200ms", "cleanup_dead_servers": False}}
FINDING = "clusters with different histories"
# Seconds for which an agent may revise its first choice of a cluster.
SETTLING = 1


def cluster_id(server):
    file = server.data_dir / "raft/cluster-id"
    return file.read_text().split()[0] if file.exists() else None


def shared_id(servers):
    return wait_until("one cluster ID", lambda: len(ids := set(map(cluster_id, servers))) == 1 and ids.pop())


def peers(server):
    return sorted(peer["Address"].split(":")[0] for peer in (server.ask("/v1/operator/raft/configuration") or {}).get("Servers", []))


def color(agent):
    return agent.request("GET", "/v1/kv/color?raw&consistent").text


def diagnosis(agent):
    result = agent.cli("operator", "diagnose", check=False)
    return result.returncode, " ".join(result.stdout.split())


def recover(server, among):
    listed = [{"id": (it.data_dir / "node-id").read_text().strip(), "address": f"{it.ip}:8300"} for it in among]
    (server.data_dir / "raft/peers.json").write_text(json.dumps(listed))


def test_a_second_bootstrap_stays_apart_until_the_operator_follows_the_advice(binary):
    with Cluster(binary, "127.88", QUICK, servers=1, clients=1) as cluster, Agent(binary, "127.88.9.1", QUICK, mode="server") as second:
        first, client = cluster.agents
        first.put("/v1/kv/color", "new")
        second.put("/v1/kv/color", "old")
        let_pass(SETTLING + 0.1, "the client's choice becomes final")
        second.put(f"/v1/agent/join/{client.ip}")
        for agent in first, second, client:
            wait_until("the finding", lambda agent=agent: FINDING in diagnosis(agent)[1])
            assert diagnosis(agent)[0] == 2
        client.restart()
        assert_stays("the peers", lambda: (peers(first), peers(second)), ([first.ip], [second.ip]), 3)
        assert [color(agent) for agent in (first, client, second)] == ["new", "new", "old"]
        assert [it["Address"] for it in first.get("/v1/catalog/service/consul")] == [first.ip]

        second.cli("leave")
        second.process.wait(30)
        shutil.rmtree(second.data_dir)
        second.config["bootstrap_expect"] = 0
        second.join = [client.ip]
        second.start()
        assert shared_id([first, second])
        wait_until("the finding is gone", lambda: FINDING not in diagnosis(client)[1])
        assert color(second) == "new"


def test_a_server_that_bootstraps_again_on_an_empty_disk_cannot_overwrite_its_cluster(binary):
    with Cluster(binary, "127.89", QUICK, clients=1) as cluster:
        *kept, emptied = cluster.servers
        former = shared_id(cluster.servers)
        kept[0].put("/v1/kv/color", "new")
        emptied.kill()
        shutil.rmtree(emptied.data_dir / "raft")
        emptied.config["bootstrap_expect"] = 1
        emptied.start()
        wait_until("the finding", lambda: FINDING in diagnosis(cluster.clients[0])[1])
        assert_stays("which servers have the former ID", lambda: [it for it in cluster.servers if cluster_id(it) == former], kept, 3)
        cluster.clients[0].put("/v1/kv/size", "large")
        assert [color(agent) for agent in (*kept, cluster.clients[0], emptied)] == ["new", "new", "new", ""]


@pytest.mark.extended
@pytest.mark.duration(30)
def test_after_peers_json_a_lost_server_follows_only_if_it_has_nothing_that_the_recovery_lacks(binary):
    with Cluster(binary, "127.90", QUICK, servers=5, clients=1) as cluster:
        behind, survivor, ahead, *others = cluster.servers
        client, = cluster.clients
        former = shared_id(cluster.servers)
        for server, value in (behind, "blue"), (survivor, "lost"):
            server.stop()
            wait_until("a write", lambda value=value: client.request("PUT", "/v1/kv/color", value).status == 200)
        # At once, so that a follower does not know yet that the last write is committed.
        for server in ahead, *others:
            server.kill()
        recover(survivor, [survivor])
        survivor.start()
        wait_until("the client uses the survivor", lambda: client.ask("/v1/kv/color?consistent") and color(client) == "blue")
        assert cluster_id(survivor) != former
        client.put("/v1/kv/color", "new")

        behind.start()
        ahead.start()
        shared_id([survivor, behind])
        wait_until("it has the state", lambda: behind.request("GET", "/v1/kv/color?raw&stale").text == "new")
        wait_until("the finding", lambda: f"recovered from {former} with peers.json" in diagnosis(client)[1])
        assert_stays("the ID of the server that is ahead", lambda: cluster_id(ahead), former, 2)
        assert color(client) == "new"
        wait_until("the advice fits", lambda: f"{survivor.name} in another cluster" in ahead.process.output())
        assert "Restart the missing servers" not in diagnosis(ahead)[1]

        # The former cluster is in the majority again, and has a leader.
        for server in others:
            server.start()
        wait_until("the client sees them", lambda: all(server.name in diagnosis(client)[1] for server in others))
        client.restart()
        wait_until("the client reads", lambda: client.ask("/v1/kv/color?consistent"))
        let_pass(SETTLING + 0.5, "the client's choice becomes final")
        assert color(client) == "new"
        for server in others:
            server.kill()

        ahead.stop()
        recover(ahead, [ahead])
        ahead.start()
        wait_until("its data can be saved", lambda: ahead.request("GET", "/v1/snapshot").status == 200)
        assert (color(ahead), color(client)) == ("lost", "new")


@pytest.mark.parametrize("count", [1, 3], ids=["on one server", "on all servers"])
def test_peers_json_with_all_servers_keeps_them_together(binary, count):
    with Cluster(binary, "127.91", QUICK) as cluster:
        former = shared_id(cluster.servers)
        cluster.servers[0].put("/v1/kv/color", "blue")
        wait_until("all have the key", lambda: all(it.request("GET", "/v1/kv/color?raw&stale").text == "blue" for it in cluster.servers))
        for server in cluster.servers:
            server.pause()
        for server in cluster.servers:
            server.kill()
        for server in cluster.servers[:count]:
            recover(server, cluster.servers)
        # Without the file, two servers are a quorum of the former cluster.
        for server in cluster.servers[:2]:
            server.start()
        wait_until("a leader", lambda: cluster.servers[0].ask("/v1/kv/color?consistent"))
        cluster.servers[2].start()
        cluster.wait_until_whole()
        assert shared_id(cluster.servers) != former and color(cluster.servers[2]) == "blue"


def test_a_client_that_cannot_save_the_id_says_so_and_tries_again(binary):
    with Cluster(binary, "127.82", QUICK, servers=1, clients=1) as cluster:
        server, client = cluster.agents
        file, obstacle = client.data_dir / "last-cluster-id", client.data_dir / "last-cluster-id.tmp"
        wait_until("the file", file.exists)
        client.stop()
        file.write_bytes(b"\xff\0")
        obstacle.mkdir()
        client.start()
        wait_until("the warning", lambda: "cannot save the cluster ID" in client.process.output())
        wait_until("the client works", lambda: client.request("PUT", "/v1/kv/color", "blue").status == 200)
        obstacle.rmdir()
        server.kill()
        wait_until("the file is repaired", lambda: file.read_bytes() == cluster_id(server).encode())


def test_a_server_learns_a_lost_or_damaged_id_again(binary):
    with Cluster(binary, "127.92", QUICK) as cluster:
        known = shared_id(cluster.servers)
        for server, content in zip(cluster.servers, [None, "0123456789abcde 0\n"], strict=False):
            server.stop()
            file = server.data_dir / "raft/cluster-id"
            file.write_text(content) if content else file.unlink()
            server.start()
            assert shared_id(cluster.servers) == known
