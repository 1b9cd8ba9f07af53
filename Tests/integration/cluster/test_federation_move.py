"""Moves federated datacenters from a real Consul to Proconsul, and back. Whatever the primary accepts has to reach them all."""
import collections
import concurrent.futures
import itertools
import json
import threading
import uuid

import pytest
from harness import Agent, wait_until, wait_until_passes

from .federation import Federation, replication_findings


def assert_green(federation):
    for server in federation.servers:
        if server.binary == federation.binary:
            wait_until_passes(f"the diagnosis of {server.name} passes",
                              lambda server=server: assert_statuses(replication_findings(server), ["passing"]))


def assert_statuses(findings, statuses):
    assert [status for status, _ in findings] == statuses, findings


def preflight(agent):
    """The exit code, and the findings about the federation. It runs through a client agent, which is Proconsul."""
    result = agent.cli("operator", "preflight", "-format=json", "-rate=1000", check=False)
    findings = json.loads(result.stdout)["Findings"]
    return result.returncode, [(it["Severity"], it["Finding"], it["Items"]) for it in findings if it["Area"] == "federation"]


def assert_consul_is_spared(agent):
    """Consul 1.8 would ignore the condition of the deletion, and store the listener without TLS."""
    agent.put("/v1/config", {"Kind": "service-defaults", "Name": "kept"})
    assert "1.11.0 or newer" in agent.request("DELETE", "/v1/config/service-defaults/kept?cas=1").text
    gateway = {"Kind": "ingress-gateway", "Name": "edge", "Listeners": [{"Port": 9, "TLS": {"Enabled": True}, "Services": [{"Name": "a"}]}]}
    assert "a config entry with Listeners.TLS needs" in agent.request("PUT", "/v1/config", gateway).text


def assert_stop_is_reported(federation, observer):
    """The secondary loses its replication token, and so misses a new policy."""
    federation.sites[1].cluster.servers[0].put("/v1/agent/token/replication", {"Token": str(uuid.uuid4())})
    federation.write("/v1/acl/policy", {"Name": "missed"})
    with concurrent.futures.ThreadPoolExecutor() as pool:
        checked = pool.submit(preflight, federation.primary)
        [(status, text)] = replication_findings(observer)
    assert status == "critical" and text.startswith("dc2 has stopped replicating from dc1. Out of date: policy missed.")
    assert checked.result()[0] == 2
    assert ("blocker", "dc2 has stopped replicating from dc1.", ["policy missed"]) in checked.result()[1]


@pytest.mark.duration(25)
def test_a_secondary_that_moves_first_keeps_replicating(binary, consul, tmp_path):
    with Federation(binary, consul, tmp_path, datacenters=2, servers=1) as federation:
        federation.check_replication()
        assert preflight(federation.sites[1].agent) == (0, [])
        assert_consul_is_spared(federation.primary)
        federation.move_by_snapshot(federation.sites[1])
        federation.check_replication()
        assert federation.refused == []
        assert_consul_is_spared(federation.sites[1].agent)
        # The primary would drop the field, and the token would go on working.
        token = federation.write("/v1/acl/token", {})
        for agent in federation.sites[1].cluster.agents:
            response = agent.request("PUT", f"/v1/acl/token/{token['AccessorID']}", token | {"Disabled": True})
            assert "a disabled token needs every server of the primary datacenter to run Proconsul" in response.text
        assert_green(federation)
        assert_stop_is_reported(federation, federation.sites[1].agent)


@pytest.mark.extended
@pytest.mark.duration(25)
def test_a_primary_that_moves_first_accepts_only_what_its_secondary_can_replicate(binary, consul, tmp_path):
    with Federation(binary, consul, tmp_path, datacenters=2, servers=1) as federation:
        federation.check_replication()
        federation.move_by_snapshot(federation.sites[0])
        federation.check_replication()
        assert federation.refused == ["an intention without an ID"]
        # The secondary could decode no list of config entries with this one in it.
        response = federation.primary.request("PUT", "/v1/config", {"Kind": "proxy-defaults", "Name": "global", "Config": {"a": None}})
        assert "a null in the Config of proxy-defaults needs every server of the secondary datacenters" in response.text
        assert_green(federation)
        assert_stop_is_reported(federation, federation.primary)


@pytest.mark.extended
@pytest.mark.duration(20)
def test_consul_leads_again_after_proconsul_has_rotated_the_root(binary, consul):
    config = {"connect": {"enabled": True}, "autopilot": {"server_stabilization_time": "1s"}}
    with Agent(binary, "127.81.1.1", config, mode="server") as ours:
        wait_until_passes("a rotation", lambda: ours.put("/v1/connect/ca/configuration", {
            "Provider": "consul", "Config": {"PrivateKeyType": "ec", "PrivateKeyBits": 384, "LeafCertTTL": "72h", "IntermediateCertTTL": "8760h"}}))
        root = ours.get("/v1/connect/ca/roots")["ActiveRootID"]
        with Agent(consul, "127.81.2.1", config | {"bootstrap_expect": 0, "retry_join": [ours.ip]}, mode="server", join=[ours.ip] * 2) as theirs:
            wait_until("Consul votes", lambda: [it["Voter"] for it in ours.get("/v1/operator/raft/configuration")["Servers"]] == [True] * 2)
            ours.put("/v1/agent/leave")
            ours.process.wait()
            wait_until_passes("Consul signs a certificate", lambda: theirs.get("/v1/agent/connect/ca/leaf/web"))
            assert theirs.get("/v1/connect/ca/roots")["ActiveRootID"] == root


@pytest.mark.federation
@pytest.mark.timeout(1800)
@pytest.mark.parametrize("order", [("dc3", "dc2", "dc1"), ("dc1", "dc2", "dc3")], ids=["secondaries_first", "primary_first"])
def test_three_datacenters_move_under_load_and_back(binary, consul, tmp_path, order, record_retry):
    with Federation(binary, consul, tmp_path, datacenters=3, servers=3) as federation, concurrent.futures.ThreadPoolExecutor() as pool:
        federation.start_mesh()
        federation.check_replication()
        is_over = threading.Event()

        def call():
            rounds = 0
            while not is_over.wait(0.1):
                federation.check_calls()
                rounds += 1
            return rounds

        calls = pool.submit(call)
        sites = {site.name: site for site in federation.sites}
        try:
            for program, name in itertools.product((binary, consul), order):
                for server in federation.moves(sites[name], program):
                    print(f"{server.name} of {name} runs {program}")
                    federation.check_replication()
                    assert not calls.done(), calls.exception()
                assert_green(federation)
        finally:
            is_over.set()
        for change in federation.missed:
            record_retry(f"Consul has missed a change in {change}")
        print(f"{calls.result()} rounds of calls; refused: {collections.Counter(federation.refused)}")
