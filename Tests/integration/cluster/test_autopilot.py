"""Read replicas, redundancy zones and upgrades, while a client keeps writing."""
import concurrent.futures
import contextlib
import threading
import time

import pytest
from harness import Agent, Cluster, NoAnswer, wait_until

AUTOPILOT = {"cleanup_dead_servers": False, "server_stabilization_time": "2s", "last_contact_threshold": "1s"}


def state(agent):
    return agent.ask("/v1/operator/autopilot/state") or {"Servers": {}}


def voters(agent):
    return sorted(it["Name"] for it in state(agent)["Servers"].values() if it["Status"] != "non-voter")


def server(stack, binary, number, name, config):
    """One more server for a `Cluster` of three.

    It is told of all three: killed in its first half second, it has not yet recorded any member, and the one it knew may be dead.
    """
    join = [f"127.1.{first}.1" for first in (1, 2, 3)]
    return stack.enter_context(Agent(binary, f"127.1.{number}.1", {"bootstrap_expect": 0, **config}, mode="server", name=name, join=join))


@contextlib.contextmanager
def writing(agent):
    """Writes all the time. No acknowledged write may be lost, and no pause may be longer than an election."""
    done = threading.Event()

    def write():
        acknowledged = []
        longest = 0
        last = time.monotonic()
        while not done.wait(0.02):
            key = f"load/{time.monotonic_ns()}"
            with contextlib.suppress(NoAnswer):
                if agent.request("PUT", f"/v1/kv/{key}", timeout=5).status == 200:
                    acknowledged.append(key)
                    longest = max(longest, time.monotonic() - last)
                    last = time.monotonic()
        return acknowledged, max(longest, time.monotonic() - last)

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        result = pool.submit(write)
        try:
            yield
        finally:
            done.set()
    acknowledged, longest_pause = result.result()
    assert set(acknowledged) <= set(agent.get("/v1/kv/load/?keys&consistent"))
    assert longest_pause < 15


@pytest.mark.duration(25)
def test_a_standby_takes_the_vote_of_a_lost_zone_and_a_read_replica_never_votes(binary):
    autopilot = {"autopilot": AUTOPILOT | {"redundancy_zone_tag": "zone"}}
    cluster = Cluster(binary, config=autopilot)
    for agent, zone in zip(cluster.servers, "abc", strict=True):
        agent.name = f"{zone}1"
        agent.config["node_meta"] = {"zone": zone}
    with cluster, contextlib.ExitStack() as stack:
        standbys = [server(stack, binary, 4 + place, f"{zone}2", autopilot | {"node_meta": {"zone": zone}}) for place, zone in enumerate("abc")]
        replica = server(stack, binary, 7, "replica", {"read_replica": True})
        wait_until("three standbys", lambda: state(replica).get("OptimisticFailureTolerance") == 4)
        wait_until("one voter in each zone", lambda: [name[0] for name in voters(replica)] == ["a", "b", "c"])
        assert len(state(replica)["ReadReplicas"]) == 1
        assert "Redundancy Zones:" in replica.cli("operator", "autopilot", "state").stdout
        leader = cluster.wait_for_leader()
        lost = [leader, standbys[cluster.servers.index(leader)]]
        with writing(replica):
            for agent in lost:
                agent.kill()
            wait_until("three live voters", lambda: len(now := voters(replica)) == 3 and leader.name not in now)
            assert "replica" not in voters(replica) and state(replica)["FailureTolerance"] == 1
            lost[1].start()
            wait_until("one voter in each zone again", lambda: [name[0] for name in voters(replica)] == ["a", "b", "c"])
        for agent in [*cluster.servers, *standbys]:
            agent.kill()
        assert replica.get("/v1/kv/load/?keys&stale")


@pytest.mark.extended
@pytest.mark.duration(25)
def test_a_complete_set_of_newer_servers_takes_over_the_votes(binary):
    autopilot = {"autopilot": AUTOPILOT | {"upgrade_version_tag": "build"}}
    with Cluster(binary, config=autopilot | {"node_meta": {"build": "1.9.0"}}) as cluster, contextlib.ExitStack() as stack:
        newer = autopilot | {"node_meta": {"build": "1.10.0"}}
        first = server(stack, binary, 4, "new1", newer)
        server(stack, binary, 5, "new2", newer)
        wait_until("two newer servers wait", lambda: len(state(first).get("Upgrade", {}).get("TargetVersionNonVoters", [])) == 2)
        assert state(first)["Upgrade"]["Status"] == "await-new-voters"
        with writing(first):
            server(stack, binary, 6, "new3", newer)
            wait_until("the older ones can go", lambda: state(first).get("Upgrade", {}).get("Status") == "await-server-removal", 90)
            assert voters(first) == ["new1", "new2", "new3"]
            for old in cluster.servers:
                old.kill()
