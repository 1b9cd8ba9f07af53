"""Servers repair their files from each other and from memory, and name the entries of which no copy is left."""
import os
import re
import shutil

import pytest
from harness import DEADLINE, Agent, wait_until, wait_until_passes
from harness.metrics import scrape
from operations.tools import finds
from rig.machines import raft_files
from rig.machines.raft_files import BLOCK, Span

from .damage import (
    FOUND,
    NO_COPY,
    REPAIRED,
    SETTINGS,
    Datacenter,
    cut_power,
    keys_at,
    newest_snapshot,
    raft,
    record,
    start,
    value_of,
    wait_for_line,
    write_peers_json,
)


def counted(server, counter):
    """The kinds of files for which a counter of damage has grown."""
    text = server.request("GET", "/v1/agent/metrics?format=prometheus").text
    return set(re.findall(rf'^consul_storage_damage_{counter}\w*{{.*file="([^"]+)".*}} [1-9]', text, re.MULTILINE))


def wait_for_repair(server, *files, seconds=DEADLINE):
    def is_repaired():
        server.assert_running()
        return counted(server, "repaired") == counted(server, "found") >= set(files)

    wait_until(f"{server.name} has repaired {files}", is_repaired, seconds)


def index_of(server, key):
    return server.get(f"/v1/kv/kept/{key}")[0]["ModifyIndex"]


def save_snapshot(server):
    server.cli("snapshot", "save", str(server.folder / "backup.snap"))


@pytest.mark.duration(20)
def test_servers_with_damage_in_different_entries_repair_each_other(binary):
    with Datacenter(binary) as datacenter:
        first, second, third = servers = datacenter.servers
        datacenter.write(first, "a", "b", "c")
        datacenter.wait_for_keys()
        cut_power(*servers)
        record(first, "a").flip()
        record(second, "b").flip()
        start(first, second)
        datacenter.wait_for_keys([first, second])
        assert "fetched " in first.process.output() + second.process.output()
        for server in first, second:
            wait_for_repair(server, "log")

        start(third)
        datacenter.write(first, "d", "e", "f", "g")
        datacenter.wait_for_keys()
        cut_power(*servers)
        # The third loses the header of its segment, and each of the others has what the other lacks.
        record(first, "d").zero()
        record(second, "f").cut()
        Span(record(third, "g").file, 0, BLOCK).zero()
        start(*servers)
        datacenter.wait_for_keys()
        for server in servers:
            wait_for_repair(server, "log")

        datacenter.wait_until_commit_is_stored()
        cut_power(*servers)
        raft_files.remove(raft(first) / "log")
        raft_files.remove(raft(second) / "term")
        for name in "commit", "cluster-id":
            raft_files.used_part(raft(third) / name).flip()
        start(*servers)
        datacenter.wait_for_keys()
        wait_for_repair(first, "log")
        wait_for_repair(second, "term")
        wait_for_repair(third, "commit", "cluster-id")


@pytest.mark.extended
@pytest.mark.duration(15)
def test_servers_name_an_entry_without_an_intact_copy_and_go_on_only_with_peers_json(binary):
    with Datacenter(binary) as datacenter:
        first, *_ = servers = datacenter.servers
        datacenter.write(first, "intact", "lost", "later")
        index = index_of(first, "lost")
        datacenter.wait_for_keys()
        cut_power(*servers)
        for server in servers:
            record(server, "lost").flip()
        start(*servers)
        for server in servers:
            wait_for_line(server, f"{NO_COPY} log entry {index}")
        for server in servers:
            assert server.get("/v1/status/leader") == ""
            assert list(raft(server).glob("damaged-log-*"))
        finds(first, f"{NO_COPY} log entry {index}", 2)

        for server in servers:
            server.stop()
            write_peers_json(server, servers)
        start(*servers)
        datacenter.acknowledged = {"intact": value_of("intact")}
        datacenter.write(first, "new")
        datacenter.wait_for_keys()


@pytest.mark.extended
@pytest.mark.duration(20)
def test_a_leader_repairs_the_damage_that_it_meets_when_others_read_its_files(binary):
    with Datacenter(binary, {"raft_trailing_logs": 1, "raft_snapshot_threshold": 100_000}) as datacenter:
        leader, follower, behind = datacenter.leader_first()
        behind.kill()
        datacenter.write(leader, "old")
        # More than the leader keeps in memory.
        for _ in range(8):
            leader.put("/v1/kv/large", os.urandom(400_000))
        record(leader, "old").flip()
        start(behind)
        wait_for_repair(leader, "log")
        datacenter.wait_for_keys()

        save_snapshot(leader)
        newest_snapshot(leader).flip()
        with Agent(binary, "127.117.9.1", SETTINGS, mode="server", join=[follower.ip], arguments=["-bootstrap-expect=0"]) as new:
            wait_for_repair(leader, "snapshot")
            datacenter.wait_for_keys([leader, new])


@pytest.mark.duration(10)
def test_a_single_server_repairs_what_its_snapshot_or_its_memory_covers(binary):
    with Datacenter(binary, servers=1) as datacenter:
        server, = datacenter.servers
        datacenter.write(server, "covered")

        def meets_damage():
            """The second call reads the file of the first, unless the server has written something in between."""
            save_snapshot(server)
            newest_snapshot(server).zero()
            server.cli("snapshot", "save", "first.snap", check=False)
            return FOUND in server.process.output()

        wait_until("it has read the damaged snapshot", meets_damage)
        wait_until_passes("a snapshot is saved", lambda: save_snapshot(server))
        wait_for_repair(server, "snapshot")

        datacenter.write(server, "later")
        server.stop()
        record(server, "covered").flip()
        raft_files.used_part(raft(server) / "term").flip()
        start(server)
        datacenter.wait_for_keys()
        wait_for_repair(server, "log", "term")


@pytest.mark.duration(10)
def test_a_single_server_names_the_entries_that_it_has_lost_and_goes_on_only_with_peers_json(binary):
    with Datacenter(binary, servers=1) as datacenter:
        server, = datacenter.servers
        keys = [f"{number:03}" for number in range(200)]
        datacenter.write(server, *keys)
        indexes = {key: index_of(server, key) for key in keys}
        server.stop()
        used = raft_files.used_part(record(server, keys[-1]).file)
        end = used._replace(start=used.end - BLOCK)
        first_lost = next(entry for entry in raft_files.entries(raft(server)) if entry.span.overlaps(end)).position[1]
        end.zero()
        # A second start must not take the shortened log for complete.
        for _ in range(2):
            start(server)
            wait_until("it ends or serves", lambda: not server.is_running or keys_at(server))
            assert not server.is_running, f"it serves {len(keys_at(server))} keys"
            assert server.process.returncode == 1
            assert f"{NO_COPY} the log entries {first_lost} to " in server.process.output()

        write_peers_json(server, [server])
        start(server)
        datacenter.acknowledged = {key: value_of(key) for key in keys if indexes[key] < first_lost}
        datacenter.wait_for_keys()


@pytest.mark.extended
@pytest.mark.duration(45)
def test_running_servers_find_damage_in_files_that_nobody_reads(binary):
    with Datacenter(binary, {"raft_snapshot_threshold": 5, "raft_snapshot_interval": "500ms"}) as datacenter:
        deleted, old_entry, snapshot = servers = datacenter.leader_first()
        datacenter.write(deleted, "old", *"abcdef")
        wait_until("all have a snapshot", lambda: all(list(raft(it).glob("snapshots/*/state.bin")) for it in servers))
        # From now on, only a repair replaces a snapshot.
        for server in servers:
            server.config["raft_snapshot_threshold"] = 100_000
            server.write_config()
            server.cli("reload")
        datacenter.wait_until_commit_is_stored()
        shutil.rmtree(raft(deleted))
        record(old_entry, "old").flip()
        raft_files.used_part(raft(old_entry) / "term").zero()
        newest_snapshot(snapshot).flip()
        datacenter.write(deleted, "meanwhile")
        wait_for_repair(deleted, "log", "term", "cluster-id", "snapshot", seconds=2 * DEADLINE)
        wait_for_repair(old_entry, "log", "term")
        wait_for_repair(snapshot, "snapshot")
        assert all(scrape(server)["storage_verified_bytes"] > 0 and REPAIRED in server.process.output() for server in servers[1:])

        datacenter.write(deleted, "last")
        datacenter.wait_for_keys()
        cut_power(*servers)
        start(*servers)
        datacenter.wait_for_keys()
        assert not [server for server in servers if FOUND in server.process.output()]
