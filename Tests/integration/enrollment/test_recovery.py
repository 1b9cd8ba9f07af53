"""Local snapshots, and a new first server from one of them."""
import shutil
import subprocess

import pytest
from harness import Agent, program, wait_until
from harness.enrolled import credentials

from .tools import gauge, members, refusal, resolve

OFTEN = {"local_snapshots": {"interval": "1s", "retain": 2}}


def snapshots(server):
    return sorted((server.data_dir / "backups").glob("consul-*.snap"))


def backup(server, folder):
    """Copies snapshots that are newer than everything so far."""
    seen = set(snapshots(server))
    wait_until("two new snapshots", lambda: len(set(snapshots(server)) - seen) == 2)
    server.pause()
    shutil.copytree(server.data_dir / "backups", folder)
    server.resume()
    return folder


def test_a_server_keeps_its_newest_snapshots_and_reports_when_it_cannot_save(create, tmp_path):
    server = create(OFTEN).first
    first = wait_until("a snapshot", lambda: snapshots(server))[0]
    wait_until("it is replaced", lambda: not first.exists())
    assert 2 <= len(snapshots(server)) <= 3 and snapshots(server)[-1].stat().st_mode & 0o077 == 0

    server.config["local_snapshots"] = {"interval": "1s", "path": str(tmp_path / "volume")}
    server.restart()
    wait_until("the finding", lambda: "server-1 cannot save its snapshots" in server.cli("operator", "diagnose", check=False).stdout)
    wait_until("the metric of the alert", lambda: gauge(server, "local_snapshots.overdue") > 0)
    (tmp_path / "volume").mkdir()
    saved = wait_until("a snapshot", lambda: list((tmp_path / "volume").glob("*.snap")))
    assert "Index" in server.cli("snapshot", "inspect", str(saved[0])).stdout


def test_a_rotation_is_followed_by_a_snapshot(datacenter):
    server = datacenter.first
    wait_until("the first snapshot", lambda: snapshots(server))
    server.cli("operator", "enrollment", "rotate-gossip-key")
    key, = credentials(server)["Grant"]["Gossip"]["Keys"]
    wait_until("a snapshot with the key", lambda: key in subprocess.run(
        ["tar", "-xzOf", snapshots(server)[-1], "state.bin"], capture_output=True, check=True).stdout.decode(errors="replace"))


@pytest.mark.duration(25)
@pytest.mark.parametrize("place", ["the same address", "another address"])
def test_one_command_recovers_the_datacenter_and_the_clients_return(create, tmp_path, place):
    datacenter = create({**OFTEN, "datacenter": "paris"})
    lost, old_token = datacenter.first, datacenter.token
    client = datacenter.add("client-1")
    client.register("web", "web", client.ip, 80)
    client.put("/v1/kv/color", "blue")
    folder = backup(lost, tmp_path / "backups")
    later = datacenter.add("client-2")
    del datacenter.config["datacenter"]
    new = datacenter.machine("server-1", "-init", f"-restore={folder}", mode="server")
    assert f"still has running servers, at {lost.ip}:8300" in refusal(new)
    lost.kill()
    if place == "the same address":
        new.ip = lost.ip
    datacenter.found(new)
    for agent in client, later:
        datacenter.wait_until_serving(agent)
        assert agent.request("GET", "/v1/kv/color?raw&consistent", token=old_token).text == "blue"
    wait_until("DNS", lambda: resolve(later, "web.service.paris.consul") == [client.ip])
    assert resolve(later, "consul.service.consul") == [new.ip]

    new.put("/v1/kv/color", "green")
    new.restart()
    assert new.request("GET", "/v1/kv/color?raw").text == "green"
    datacenter.add("server-2", mode="server")
    datacenter.wait_for_voters(2)
    assert members(new) == {"server-1", "server-2", "client-1", "client-2"}


@pytest.mark.extended
@pytest.mark.duration(25)
def test_clients_with_a_newer_gossip_key_than_the_snapshot_find_a_server_at_a_new_address(datacenter, tmp_path):
    client = datacenter.add("client-1")
    datacenter.first.cli("snapshot", "save", str(tmp_path / "backup.snap"))
    datacenter.first.cli("operator", "enrollment", "rotate-gossip-key")
    datacenter.first.kill()
    new = datacenter.machine("server-2", "-init", f"-restore={tmp_path}/backup.snap", mode="server")
    # The client asks whoever has called it, and on loopback all gossip connections come from this address.
    new.ip = "127.0.0.1"
    datacenter.found(new)
    datacenter.wait_until_serving(client)
    assert members(new) == {"server-2", "client-1"}
    wait_until("nobody is told to start the lost server", lambda: "server-1" not in client.cli("operator", "diagnose", check=False).stdout)


def test_a_snapshot_that_cannot_be_read_leaves_the_data_directory_usable(datacenter, tmp_path):
    archive, key = tmp_path / "backup.snap.age", tmp_path / "key.txt"
    subprocess.run([program("age-keygen", "Debian: age"), "-o", key], check=True, capture_output=True)
    recipient = next(word for word in key.read_text().split() if word.startswith("age1"))
    datacenter.first.put("/v1/kv/color", "blue")
    datacenter.first.cli("snapshot", "save", f"-age-recipient={recipient}", str(archive))
    datacenter.first.kill()
    new = datacenter.machine("server-9", mode="server")
    for flags, reason in [
        ([f"-restore={archive}"], "add -age-identity-file"), ([f"-restore={key}"], "cannot restore"),
        ([f"-restore={tmp_path}"], "there is no snapshot named"), ([f"-restore={archive}x"], "cannot restore"),
        ([f"-restore={archive}", f"-age-identity-file={key}", "-datacenter=rome"], "a member of the datacenter dc1"),
    ]:
        new.arguments = ["-init", *flags]
        assert reason in refusal(new)
    new.arguments = ["-init", f"-restore={archive}", f"-age-identity-file={key}"]
    assert datacenter.found(new).request("GET", "/v1/kv/color?raw").text == "blue"


def test_a_snapshot_of_a_datacenter_without_enrollment_makes_a_secure_one(datacenter, tmp_path):
    with Agent(datacenter.binary, "127.83.0.1") as open_agent:
        open_agent.put("/v1/kv/color", "blue")
        open_agent.cli("snapshot", "save", str(tmp_path / "backup.snap"))
    datacenter.found(datacenter.machine("server-9", "-init", f"-restore={tmp_path}/backup.snap", mode="server"))
    client = datacenter.add("client-1")
    assert client.request("GET", "/v1/kv/color?raw").text == "blue"
    assert client.request("GET", "/v1/kv/color?raw", token="").status == 403
