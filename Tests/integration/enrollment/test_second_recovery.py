"""Only one of several recoveries from a snapshot becomes the datacenter."""
import shutil

import pytest
from harness import DEADLINE, wait_until

from .tools import members, refusal


@pytest.fixture
def client(datacenter, tmp_path):
    """A client agent that has lost its only server. The snapshot is backup.snap."""
    client = datacenter.add("client-1")
    client.put("/v1/kv/color", "old")
    client.cli("snapshot", "save", str(tmp_path / "backup.snap"))
    datacenter.first.kill()
    return client


@pytest.mark.parametrize("name", ["new-1", "new-2"], ids=["same name", "other name"])
def test_a_second_recovery_stops_and_can_join_as_it_is_told(datacenter, client, tmp_path, name):
    flags = "-init", f"-restore={tmp_path}/backup.snap"
    first = datacenter.found(datacenter.machine("new-1", *flags, mode="server"))
    datacenter.wait_until_serving(client)
    client.put("/v1/kv/color", "new")
    second = datacenter.machine(name, *flags, mode="server")
    # A service manager starts it again.
    for _ in range(2):
        assert f"has running servers already, at {first.ip}:8300" in refusal(second)
        assert client.request("GET", "/v1/kv/color?raw&consistent").text == "new"
    assert not (second.data_dir / "management-token").exists()

    shutil.rmtree(second.data_dir)
    second.name, second.arguments = "new-2", [f"-join-token={datacenter.join_token('-server')}"]
    second.start()
    datacenter.wait_for_voters(2)
    first.cli("operator", "raft", "transfer-leader")
    assert [it.request("GET", "/v1/kv/color?raw&consistent").text for it in (first, second, client)] == ["new"] * 3


def test_of_three_recoveries_at_once_one_remains(datacenter, client, tmp_path):
    servers = [datacenter.machine(f"new-{number}", "-init", f"-restore={tmp_path}/backup.snap", mode="server").start() for number in range(3)]
    winner, = wait_until("two have stopped", lambda: len(running := [it for it in servers if it.is_running]) == 1 and running)
    for server in servers:
        assert server is winner or (server.process.wait(DEADLINE) == 1 and "Recover only one server" in server.process.output())
    datacenter.wait_until_serving(client)
    client.put("/v1/kv/color", "new")
    assert winner.request("GET", "/v1/kv/color?raw").text == "new"
    assert members(client) == {winner.name, client.name}
