"""A voter that answers, but stores nothing, is no reserve."""
import shutil

import pytest
from harness import wait_until

from .tools import finds


def tolerance(agent):
    return (agent.ask("/v1/operator/autopilot/state") or {}).get("FailureTolerance")


@pytest.mark.extended
@pytest.mark.duration(25)
@pytest.mark.parametrize("writes", [30, 420])
def test_a_voter_that_cannot_store_a_snapshot_does_not_count(start_datacenter, tmp_path, writes):
    (leader, second, third), client = start_datacenter({"raft_trailing_logs": 5, "performance": {"raft_multiplier": 3}})
    third.kill()
    for number in range(writes):
        leader.put(f"/v1/kv/{number}", "a")
    for server in leader, second:
        server.cli("snapshot", "save", "-stale", str(tmp_path / server.name))
        server.pause()
    third.start()
    wait_until("it has opened its files", lambda: third.ask("/v1/agent/self"))
    folder = third.data_dir / "raft/snapshots"
    shutil.rmtree(folder)
    folder.touch()
    for server in leader, second:
        server.resume()
    wait_until("it follows a leader", lambda: third.ask("/v1/status/leader") and client.ask("/v1/kv/0?consistent"))
    for agent in client, third:
        finds(agent, f"0 may fail without an outage. Missing: {third.name}", 1)
    finds(client, "entries behind", 1)
    assert tolerance(leader) == 0

    folder.unlink()
    folder.mkdir()
    wait_until("it counts again", lambda: tolerance(leader) == 1)
    wait_until("diagnose agrees", lambda: "1 may fail" in client.cli("operator", "diagnose", check=False).stdout)
