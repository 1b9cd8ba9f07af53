"""Connections outlast a firewall that forgets silent ones, since their ends probe them every 15 s."""
import concurrent.futures
import socket
import time

import pytest
from harness import Cluster, let_pass, wait_until
from harness.firewall import SHORTEST_MEMORY, ForgetfulFirewall

# Seconds. A call on a forgotten connection takes 10 to time out.
RECOVERY = 8


@pytest.mark.extended
@pytest.mark.duration(30)
def test_after_a_silence_blocking_queries_are_answered_and_followers_elect_a_leader_at_once(own_network, binary):
    firewall = ForgetfulFirewall(SHORTEST_MEMORY)
    firewall.enforce()
    with Cluster(binary, clients=1) as cluster, concurrent.futures.ThreadPoolExecutor() as pool:
        # The former leader and the other follower now have connections to each other, which fall silent.
        former = cluster.wait_for_leader()
        former.cli("operator", "raft", "transfer-leader")
        leader = wait_until("another leader", lambda: (it := cluster.leader()) is not former and it)
        client = cluster.clients[0]
        client.put("/v1/kv/silent", "before")
        path = f"/v1/kv/silent?raw&index={client.request('GET', '/v1/kv/silent').consul_index}"
        queries = [pool.submit(agent.request, "GET", path, timeout=SHORTEST_MEMORY + 20) for agent in cluster.agents]
        with socket.create_server(("127.0.0.1", 81)) as listener, socket.create_connection(("127.0.0.1", 81)) as unprobed:
            let_pass(SHORTEST_MEMORY + 2, "the firewall forgets silent connections")
            unprobed.sendall(b"lost")
            leader.put("/v1/kv/silent", "after")
            assert [query.result().text for query in queries] == ["after"] * len(queries)
            with listener.accept()[0] as other_end, pytest.raises(BlockingIOError):
                other_end.recv(1, socket.MSG_DONTWAIT)

        leader.kill()
        crashed = time.monotonic()
        wait_until("a write", lambda: client.request("PUT", "/v1/kv/resumed", timeout=2).status == 200)
        assert time.monotonic() - crashed < RECOVERY
