"""Which backup a recovery takes, and what becomes of a damaged one."""
import time

import pytest
from harness import Agent, wait_until
from harness.metrics import PROMETHEUS, scrape

from .tools import refusal

HOUR = 3600


def save(agent, folder, color, seconds_ahead):
    """Saves a snapshot under the name that a clock with this error would give it."""
    agent.put("/v1/kv/color", color)
    folder.mkdir(exist_ok=True)
    path = folder / f"consul-{time.time_ns() + seconds_ahead * 10**9}.snap"
    agent.cli("snapshot", "save", str(path))
    return path


def flip_bit(path, offset):
    with path.open("r+b") as file:
        content = bytearray(file.read())
        content[offset] ^= 4
        file.seek(0)
        file.write(content)


def color(agent):
    return agent.request("GET", "/v1/kv/color?raw").text


@pytest.mark.parametrize(("earlier", "later"), [(300, 0), (1000 * HOUR, 0), (-HOUR, -2 * HOUR), (0, 1000 * HOUR)],
                         ids=["a little ahead", "far ahead", "in the past", "the newest ahead"])
def test_a_recovery_and_a_restore_take_the_latest_state_whatever_its_date(datacenter, tmp_path, earlier, later):
    lost, folder = datacenter.first, tmp_path / "backups"
    save(lost, folder, "earlier", earlier)
    newest = save(lost, folder, "later", later)
    assert f"Restoring {newest}" in lost.cli("snapshot", "restore", "-newest", f"-local-path={folder}").stdout
    assert f"{newest} can be restored" in lost.cli("snapshot", "drill", f"-local-path={folder}").stdout
    lost.kill()
    assert color(datacenter.found(datacenter.machine("server-9", "-init", f"-restore={folder}", mode="server"))) == "later"


def test_the_higher_index_of_an_earlier_cluster_does_not_count(datacenter, tmp_path):
    folder = tmp_path / "backups"
    with Agent(datacenter.binary, "127.83.0.1") as former:
        for number in range(200):
            former.put("/v1/kv/filler", str(number))
        save(former, folder, "former", -HOUR)
        foreign = save(former, folder, "former", 300)
    save(datacenter.first, folder, "current", 0)
    datacenter.first.kill()
    new = datacenter.found(datacenter.machine("server-9", "-init", f"-restore={folder}", mode="server"))
    assert color(new) == "current" and f"{foreign} is from another cluster" in new.process.output()


@pytest.mark.parametrize("offset", [1, -30], ids=["at its beginning", "at its end"])
def test_a_recovery_never_passes_over_a_damaged_newest_snapshot(datacenter, tmp_path, offset):
    folder = tmp_path / "backups"
    save(datacenter.first, folder, "first", 300)
    earlier = save(datacenter.first, folder, "earlier", 0)
    newest = save(datacenter.first, folder, "later", 0)
    flip_bit(newest, offset)
    datacenter.first.kill()
    new = datacenter.machine("server-9", "-init", f"-restore={folder}", mode="server")
    message = refusal(new)
    assert str(newest) in message and "pass its file to -restore" in message
    new.arguments = ["-init", f"-restore={earlier}"]
    assert color(datacenter.found(new)) == "earlier"


@pytest.mark.extended
@pytest.mark.duration(30)
def test_a_damaged_local_snapshot_is_found_and_replaced(create):
    server = create(PROMETHEUS).first
    folder = server.data_dir / "backups"
    damaged = wait_until("a snapshot", lambda: sorted(folder.glob("consul-*.snap")))[-1]
    server.put("/v1/kv/color", "blue")
    flip_bit(damaged, -30)
    wait_until("the replacement", lambda: scrape(server).get("storage_damage_repaired"))
    assert "a local snapshot is damaged" in server.process.output()
    assert not damaged.exists() and damaged.with_name(damaged.name + ".damaged").exists()
    assert 'consul_storage_damage_found{file="backup"} 1\n' in server.request("GET", "/v1/agent/metrics?format=prometheus").text
    assert '"Key":"color"' in server.cli("snapshot", "decode", str(max(folder.glob("consul-*.snap")))).stdout
    assert "is damaged" not in server.cli("operator", "diagnose", check=False).stdout
    wait_until("an intact one is read", lambda: scrape(server)["storage_verified_bytes"])
