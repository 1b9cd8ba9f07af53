"""Certificates renew themselves, keys are rotated, machines return after an absence, and expelled machines do not."""
import os
import ssl

import pytest
from harness import assert_stays, server_certificate, wait_until
from harness.enrolled import credentials
from rig.machines.clock import Clock, with_dynamic_libraries

from .tools import (
    answers_ping,
    gauge,
    gossip_keys,
    identity,
    members,
    no_request_fails,
    refusal,
    wait_until_changes_end,
)

SHORT = {"enrollment": {"certificate_ttl": "10s"}}


def authority(agent):
    return agent.cli("operator", "enrollment", "ca").stdout


@pytest.mark.extended
@pytest.mark.duration(20)
def test_certificates_of_servers_and_clients_renew_themselves(create):
    datacenter = create(SHORT)
    server, client = datacenter.first, datacenter.add("client-1")
    first = identity(client)
    with no_request_fails([client]):
        wait_until("the first certificate expires", lambda: not answers_ping(server, first))
        verifying = identity(client)
        verifying.load_verify_locations(cadata=authority(client))
        verifying.verify_mode = ssl.CERT_REQUIRED
        assert answers_ping(server, verifying)
    assert "[WARN]  agent.enrollment" not in client.process.output()
    server.kill()
    wait_until("the metric of the alert", lambda: gauge(client, "enrollment.certificate.used") > 0.75)


@pytest.mark.duration(25)
def test_the_ca_and_the_gossip_key_are_rotated_without_a_failed_request(datacenter):
    agents = datacenter.grow()
    client = agents[-1]
    earlier_token = datacenter.join_token()
    old_ca, old_keys, old_identity = authority(client), gossip_keys(client), identity(client)
    with no_request_fails(agents):
        for command, outcome in ("rotate-ca", "Replaced the agent CA"), ("rotate-gossip-key", "Replaced the gossip key"):
            lines = [line for line in client.cli("operator", "enrollment", command).stdout.splitlines() if "Waiting for" not in line]
            assert [line[:11] for line in lines[:3]] == [f"Step {step} of 3" for step in (1, 2, 3)] and lines[-1] == outcome
    assert authority(client).count("BEGIN") == 1 and authority(client) != old_ca
    keys = gossip_keys(client)
    assert list(keys.values()) == [4] and keys != old_keys
    for server in agents[:3]:
        assert answers_ping(server, identity(client)) and not answers_ping(server, old_identity)
    assert not [line for agent in agents for line in agent.process.output().splitlines() if "[ERROR]" in line]
    assert "rotate-gossip-key" in client.cli("keyring", "-install", next(iter(old_keys)), check=False).stderr
    datacenter.add("client-2", token=earlier_token)


@pytest.mark.extended
@pytest.mark.duration(25)
def test_a_server_and_a_client_that_have_missed_rotations_return(datacenter):
    first, _, server, client = datacenter.grow()
    server.kill()
    client.pause()
    for command in ["rotate-ca", "rotate-gossip-key"] * 2:
        first.cli("operator", "enrollment", command)
    server.start()
    client.resume()
    for agent in server, client:
        datacenter.wait_until_serving(agent)
    wait_until("all are members", lambda: len(members(client)) == 4)
    assert list(gossip_keys(first).values()) == [4]


@pytest.mark.extended
@pytest.mark.duration(20)
def test_a_rotation_waits_for_an_agent_that_cannot_use_the_new_keys(datacenter, tmp_path):
    files = server_certificate(datacenter.binary, tmp_path)
    server, client = datacenter.first, datacenter.add("client-1", config={"tls": {"https": files}})
    os.rename(files["key_file"], tmp_path / "away")
    # The keyring file is only a copy, so this is no obstacle.
    (client.data_dir / "serf/local.keyring.tmp/full").mkdir(parents=True)
    server.put("/v1/operator/enrollment?change=rotate-gossip-key")
    wait_until("the failure", lambda: "cannot update the credentials" in client.process.output())

    def progress():
        status = server.get("/v1/operator/enrollment")
        return status["StepsTaken"], status["WaitingFor"]

    wait_until("only the client is behind", lambda: progress() == (0, ["client-1"]))
    assert_stays("the rotation", progress, (0, ["client-1"]), 3)
    os.rename(tmp_path / "away", files["key_file"])
    wait_until_changes_end(server)
    assert list(gossip_keys(client).values()) == [2]
    assert "EventMemberFailed" not in server.process.output()


@pytest.mark.extended
@pytest.mark.duration(20)
def test_a_whole_datacenter_returns_after_two_months(datacenter, tmp_path):
    agents = datacenter.grow()
    agents[-1].put("/v1/kv/color", "blue")
    clock = Clock(tmp_path / "clock")
    clock.set(60 * 86400)
    for agent in agents:
        agent.kill()
    for agent in reversed(agents):
        agent.binary = with_dynamic_libraries(agent.binary)
        agent.environment |= {"LD_PRELOAD": clock.library, **clock.environment}
        agent.start()
    for agent in agents:
        datacenter.wait_until_serving(agent)
    assert agents[-1].request("GET", "/v1/kv/color?raw&consistent").text == "blue"


@pytest.mark.duration(20)
def test_an_expelled_client_loses_its_certificate_its_token_and_the_gossip_key(datacenter):
    server = datacenter.first
    token = datacenter.join_token()
    client, other = datacenter.add("client-1", token=token), datacenter.add("client-2")
    stolen, held = identity(client), credentials(client)
    client.kill()
    assert answers_ping(server, stolen)
    with no_request_fails([other]):
        output = server.cli("operator", "enrollment", "expel", "client-1").stdout
    assert f"join-token revoke {token.split('.')[1]}" in output
    assert not answers_ping(server, stolen)
    assert server.request("GET", "/v1/acl/token/self", token=held["Grant"]["AgentToken"]).status == 403
    wait_until("it is out of the catalog", lambda: server.get("/v1/catalog/node/client-1") is None)
    assert not set(gossip_keys(server)) & set(held["Grant"]["Gossip"]["Keys"])

    client.start()
    wait_until("it learns of it", lambda: not client.is_running)
    assert "this machine was expelled" in refusal(client)
    client.arguments = [f"-join-token={datacenter.join_token()}"]
    datacenter.wait_until_serving(client.start())


@pytest.mark.extended
@pytest.mark.duration(20)
def test_an_expelled_server_leaves_raft_and_its_copy_of_the_ca_becomes_worthless(datacenter):
    first, _, third, client = datacenter.grow()
    # Each client asks a random server for the new keys. The expelled server, which never learns them, must not hold one up.
    for number in 2, 3, 4:
        datacenter.add(f"client-{number}")
    old_ca = authority(client)
    assert "is the leader" in first.cli("operator", "enrollment", "expel", "server-1", check=False).stderr
    output = first.cli("operator", "enrollment", "expel", "server-3").stdout
    assert "Replaced the agent CA" in output and "Replaced the gossip key" in output
    wait_until("it ends", lambda: not third.is_running)
    datacenter.wait_for_voters(2)
    assert old_ca not in authority(client)
    assert credentials(third)["Grant"]["Signer"]["Certificate"].strip() == old_ca.strip()
    assert "an empty data directory" in refusal(third)
    client.put("/v1/kv/color", "blue")


@pytest.mark.extended
@pytest.mark.duration(20)
def test_a_restore_undoes_neither_a_rotation_nor_an_expulsion(datacenter):
    server = datacenter.first
    expelled = datacenter.add("client-1")
    stolen, token = identity(expelled), credentials(expelled)["Grant"]["AgentToken"]
    archive = server.request("GET", "/v1/snapshot").body
    later = datacenter.add("client-2")
    server.cli("operator", "enrollment", "expel", "client-1")
    keys = set(credentials(later)["Grant"]["Gossip"]["Keys"])
    server.put("/v1/snapshot", archive)
    wait_until("its token is deleted again", lambda: server.request("GET", "/v1/acl/token/self", token=token).status == 403)
    assert not answers_ping(server, stolen)
    datacenter.wait_until_serving(later)
    wait_until_changes_end(server)
    assert set(credentials(later)["Grant"]["Gossip"]["Keys"]) == keys


def test_diagnose_names_a_client_that_cannot_renew(datacenter):
    client = datacenter.add("client-1")

    def findings():
        return [it for it in (client.ask("/v1/operator/diagnose") or {}).get("Findings", []) if it["Check"] == "enrollment"]

    assert [it["Status"] for it in findings()] == ["passing"]
    datacenter.first.kill()
    wait_until("the finding", lambda: "client-1 cannot update its credentials" in findings()[0]["Finding"])
    datacenter.first.start()
    wait_until("it passes again", lambda: [it["Status"] for it in findings()] == ["passing"])
