"""Machines that cannot store their credentials."""
import shutil

import pytest
from harness import wait_until
from harness.enrolled import credentials

from .tools import gossip_keys, no_request_fails, wait_until_changes_end

PROBLEM = "cannot store its credentials"


def obstruct(agent):
    """Makes each attempt to replace the file fail, and returns the obstacle."""
    obstacle = agent.data_dir / "enrollment.json.tmp"
    (obstacle / "content").mkdir(parents=True)
    return obstacle


def diagnosis(agent):
    return agent.cli("operator", "diagnose", check=False).stdout


@pytest.mark.extended
@pytest.mark.duration(20)
def test_a_client_follows_rotations_from_memory_and_catches_up_after_a_restart(datacenter):
    server, client = datacenter.first, datacenter.add("client-1")
    obstacle = obstruct(client)
    before = credentials(client)
    with no_request_fails([client]):
        for change in "rotate-ca", "rotate-gossip-key":
            server.cli("operator", "enrollment", change, timeout=40)
    assert list(gossip_keys(server).values()) == [2]
    assert credentials(client) == before
    assert PROBLEM in client.process.output() and PROBLEM in diagnosis(client)

    client.kill()
    datacenter.wait_until_serving(client.start())
    shutil.rmtree(obstacle)
    wait_until("they are stored", lambda: credentials(client)["Grant"]["Gossip"]["Keys"] == list(gossip_keys(server)))
    wait_until("the finding is gone", lambda: PROBLEM not in diagnosis(client))


def test_a_rotation_waits_for_a_server_to_store_its_keys(datacenter):
    server = datacenter.first
    obstacle = obstruct(server)
    server.put("/v1/operator/enrollment?change=rotate-gossip-key")
    wait_until("the finding", lambda: PROBLEM in diagnosis(server))
    wait_until("the wait", lambda: server.get("/v1/operator/enrollment")["WaitingFor"] == ["server-1"])
    assert server.get("/v1/operator/enrollment")["StepsTaken"] == 0
    shutil.rmtree(obstacle)
    wait_until_changes_end(server)
