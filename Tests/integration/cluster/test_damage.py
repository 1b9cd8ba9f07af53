"""A server that has lost a write never helps to elect a leader without it."""
import shutil

import pytest
from harness import PROJECT, Missing, wait_until
from harness.secured import ACCESS_CONTROL, ROOT_TOKEN, create_token
from rig.machines import raft_files

from .damage import (
    CAUGHT_UP,
    FOUND,
    REPAIRED,
    Datacenter,
    applied_index,
    assert_no_leader,
    cut_power,
    keys_at,
    raft,
    record,
    start,
    wait_for_line,
)


def lose_the_only_other_copy(datacenter, servers, key, damage):
    """The leader and the victim have a write, the victim loses it, and the leader returns last."""
    leader, victim, behind = servers
    behind.kill()
    datacenter.write(leader, key)
    cut_power(leader, victim)
    damage(victim, key)
    start(victim, behind)
    assert_no_leader(victim, behind)
    start(leader)
    datacenter.wait_for_keys()
    wait_for_line(victim, CAUGHT_UP)


def flip_a_bit(server, key):
    record(server, key).flip()


def zero_the_record(server, key):
    record(server, key).zero()


def delete_raft(server, _):
    shutil.rmtree(raft(server))


def empty_the_disk(server, _):
    shutil.rmtree(server.data_dir)


@pytest.mark.duration(30)
def test_damage_at_the_end_of_the_log_does_not_pass_for_a_torn_write(binary):
    with Datacenter(binary) as datacenter:
        _, victim, _ = servers = datacenter.leader_first()
        lose_the_only_other_copy(datacenter, servers, "flipped", flip_a_bit)
        wait_for_line(victim, REPAIRED)
        assert FOUND in victim.process.output()
        wait_until("the damaged log is removed", lambda: not list(raft(victim).glob("damaged-log-*")))

        lose_the_only_other_copy(datacenter, datacenter.leader_first(), "zeroed", zero_the_record)


@pytest.mark.extended
@pytest.mark.duration(25)
def test_a_server_that_has_lost_its_state_abstains_until_it_has_caught_up(binary):
    # Without pre-votes the servers are asked for real votes, and failed elections show sooner.
    datacenter = Datacenter(binary, {"raft_prevote_disabled": True})
    datacenter.name_ids_in_configuration()
    with datacenter:
        for damage in delete_raft, empty_the_disk:
            _, victim, _ = servers = datacenter.leader_first()
            lose_the_only_other_copy(datacenter, servers, damage.__name__, damage)
            assert FOUND not in victim.process.output()

        # The two are a majority, and the third has the only copy of everything.
        leader, *emptied = datacenter.leader_first()
        cut_power(*datacenter.servers)
        for server in emptied:
            shutil.rmtree(server.data_dir)
        start(leader, emptied[0])
        assert_no_leader(leader, emptied[0])
        start(emptied[1])
        datacenter.wait_for_keys()

        # They vote again.
        for server in emptied:
            wait_for_line(server, CAUGHT_UP)
        leader.kill()
        datacenter.wait_for_keys(emptied)


@pytest.mark.extended
@pytest.mark.duration(20)
def test_a_server_that_starts_from_an_old_copy_of_its_disk_abstains(binary, tmp_path):
    with Datacenter(binary) as datacenter:
        _, victim, _ = servers = datacenter.leader_first()
        victim.pause()
        shutil.copytree(victim.data_dir, tmp_path / "copy")
        victim.resume()
        # After the second round, all servers have stored that the victim had the first write.
        for key in "seen", "later":
            datacenter.write(victim, key)
            datacenter.wait_until_commit_is_stored()

        def put_the_copy_back(server, _):
            shutil.rmtree(server.data_dir)
            shutil.copytree(tmp_path / "copy", server.data_dir)

        lose_the_only_other_copy(datacenter, servers, "last", put_the_copy_back)
        assert "its data directory is an old copy" in victim.process.output()


def abstains_beside(other, binary):
    datacenter = Datacenter(other)
    *others, ours = datacenter.servers
    ours.binary = binary
    with datacenter:
        datacenter.write(ours, "first", "second")
        datacenter.wait_for_keys()
        ours.kill()
        record(ours, "first").zero()
        datacenter.write(others[0], "meanwhile")
        start(ours)
        wait_for_line(ours, REPAIRED)
        datacenter.wait_for_keys()

        leader, behind = (server for server in datacenter.leader_first() if server is not ours)
        lose_the_only_other_copy(datacenter, [leader, ours, behind], "last", delete_raft)


@pytest.mark.extended
@pytest.mark.duration(15)
def test_beside_consul_a_damaged_server_catches_up_from_a_leader_and_abstains_without_one(binary, consul):
    abstains_beside(consul, binary)


@pytest.mark.former
@pytest.mark.duration(25)
def test_beside_the_former_release_a_damaged_server_catches_up_from_a_leader_and_abstains_without_one(binary):
    former = PROJECT / ".build/former/proconsul"
    if not former.is_file():
        raise Missing(f"{former} does not exist: run `make former`")
    abstains_beside(str(former), binary)


@pytest.mark.duration(15)
def test_a_clean_stop_leaves_no_committed_write_unapplied_at_the_next_start(binary):
    with Datacenter(binary) as datacenter:
        leader, follower, other = datacenter.leader_first()
        # The next commit index is due only a second after this one.
        datacenter.write(leader, "first")
        datacenter.wait_until_commit_is_stored([follower])
        datacenter.write(leader, "last")
        wait_until("the follower has applied it", lambda: "last" in keys_at(follower))
        applied = applied_index(follower)
        follower.stop()
        cut_power(leader, other)
        start(follower)
        follower.wait_until_ready()
        assert applied_index(follower) >= applied


def test_a_server_without_a_quorum_does_not_go_back_behind_what_it_had_applied(binary):
    with Datacenter(binary, ACCESS_CONTROL, token=ROOT_TOKEN) as datacenter:
        leader, *followers = datacenter.leader_first()
        deleted = create_token(leader, 'agent_prefix "" { policy = "read" }')
        accessor = leader.call("GET", "/v1/acl/token/self", token=deleted)["AccessorID"]
        datacenter.write(leader, "before")
        leader.call("DELETE", f"/v1/acl/token/{accessor}")
        created = create_token(leader, 'agent_prefix "" { policy = "read" }')
        applied = applied_index(leader)
        # The followers first, so that nobody else can lead meanwhile.
        cut_power(*followers)
        leader.stop()
        start(leader)
        leader.wait_until_ready()
        assert applied_index(leader) >= applied
        assert [leader.request("GET", "/v1/agent/self", token=token).status for token in (deleted, created)] == [403, 200]

        # Its log now ends between the creation of the token and its deletion.
        leader.stop()
        record(leader, "before").zero()
        start(leader)
        leader.wait_until_ready()
        assert leader.request("GET", "/v1/agent/self", token=deleted).status == 500
        for token in deleted, "":
            findings = leader.call("GET", "/v1/operator/diagnose", token=token)["Findings"]
            assert [finding["Check"] for finding in findings] == ["leader", "servers"]
        leader.kill()
        raft_files.remove(raft(leader) / "commit")
        start(leader)
        leader.wait_until_ready()
        assert leader.request("GET", "/v1/agent/self", token=deleted).status == 500

        start(*followers)
        wait_for_line(leader, CAUGHT_UP)
        wait_until("it knows the token as deleted", lambda: leader.request("GET", "/v1/agent/self", token=deleted).status == 403)
        datacenter.wait_for_keys()
