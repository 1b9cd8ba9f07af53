"""A server that is told to stop hands over and finishes its calls."""
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness import DEADLINE, Cluster, wait_until
from harness.secured import secured_cluster


@pytest.mark.duration(40)
def test_no_request_fails_while_servers_restart_one_at_a_time(binary, tmp_path, pytestconfig):
    with secured_cluster(binary, tmp_path, "127.1", {}) as cluster, ThreadPoolExecutor() as threads:
        [client] = cluster.clients
        is_over, written = threading.Event(), []

        def write(key):
            failures = []
            with client.client() as connection:
                while not is_over.wait(0.005):
                    responses = [connection.call("PUT", f"/v1/kv/{key}", str(len(written))), connection.call("GET", f"/v1/kv/{key}")]
                    failures += [response.text for response in responses if response.status != 200]
                    written.append(key)
            return failures

        writers = [threads.submit(write, f"writer-{number}") for number in range(4)]
        try:
            for number in range(pytestconfig.getoption("rounds") or 9):
                (cluster.servers[number % 3] if number % 2 else cluster.wait_for_leader()).restart()
                cluster.wait_until_whole()
                goal = len(written) + 50
                wait_until("writes go on", lambda goal=goal: len(written) > goal)
        finally:
            is_over.set()
        assert [failure for writer in writers for failure in writer.result()] == []


@pytest.mark.extended
@pytest.mark.duration(35)
@pytest.mark.parametrize("leads", [False, True])
def test_a_server_that_left_while_another_was_down_restores_the_quorum_when_it_returns(binary, leads):
    with Cluster(binary, "127.1", {"performance": {"raft_multiplier": 5}}) as cluster:
        leader = cluster.wait_for_leader()
        dead, follower = [server for server in cluster.servers if server is not leader]
        leaving, staying = (leader, follower) if leads else (follower, leader)
        dead.kill()
        wait_until("the leader misses it", lambda: not leader.request("GET", "/v1/operator/autopilot/health").json()["Healthy"])
        leaving.cli("leave")
        leaving.process.wait(DEADLINE)
        leaving.start()
        wait_until("writes succeed again", lambda: staying.request("PUT", "/v1/kv/color", "blue").status == 200)
