"""A running datacenter adopts enrollment, and one that is set up by hand keeps working."""
import signal

import pytest
from harness import Agent, Cluster, wait_until
from harness.secured import ROOT_TOKEN, client_files, create_token, secured_cluster

from .tools import (
    anonymous,
    answers_ping,
    gossip_keys,
    identity,
    members,
    no_request_fails,
)

TLS_OPTIONS = ["ca_file", "cert_file", "key_file", "verify_incoming", "verify_outgoing", "verify_server_hostname"]


def restart(agent, cluster):
    agent.process.send_signal(signal.SIGUSR2)
    agent.process.wait()
    agent.start()
    cluster.wait_until_whole()


@pytest.mark.extended
@pytest.mark.duration(30)
@pytest.mark.parametrize("before", ["open", "files", "auto_encrypt"])
def test_a_running_datacenter_adopts_enrollment_without_a_failed_request(binary, tmp_path, before):
    if before == "open":
        cluster = Cluster(binary, "127.84", clients=1)
    else:
        cluster = secured_cluster(binary, tmp_path, "127.84", {})
    client, = cluster.clients
    if before == "auto_encrypt":
        for server in cluster.servers:
            server.config |= {"auto_encrypt": {"allow_tls": True}}
        client.config = {name: value for name, value in client.config.items() if name not in ("cert_file", "key_file", "verify_incoming")}
        client.config |= {"auto_encrypt": {"tls": True}}
    with cluster:
        assert "does not use enrollment" in client.cli("operator", "join-token", "create", check=False).stderr
        with no_request_fails(cluster.servers):
            client.cli("operator", "enrollment", "enable")
            wait_until("the servers enroll", lambda: sum(bool(it["EnrolledAt"]) for it in client.get("/v1/operator/enrollment/machines")) == 3)
            assert f"would be cut off: {client.name}" in client.cli("operator", "enrollment", "enforce", check=False).stderr
            client.config.pop("auto_encrypt", None)
            client.arguments = [f"-join-token={client.cli('operator', 'join-token', 'create').stdout.strip()}"]
            restart(client, cluster)
            with no_request_fails([client]):
                assert "Enrollment is enforced" in client.cli("operator", "enrollment", "enforce").stdout
                client.cli("operator", "enrollment", "rotate-gossip-key")
        by_hand = anonymous()
        if before != "open":
            by_hand.load_cert_chain(client_files(tmp_path).certificate, client_files(tmp_path).key)
        for server in cluster.servers:
            assert answers_ping(server, identity(client))
            assert not answers_ping(server, None) and not answers_ping(server, by_hand)
        assert list(gossip_keys(client).values()) == [4]

        for agent in cluster.agents:
            agent.config = {name: value for name, value in agent.config.items() if name not in [*TLS_OPTIONS, "encrypt", "auto_encrypt"]}
            restart(agent, cluster)
        wait_until("all are members", lambda: len(members(client)) == 4)
        assert not answers_ping(cluster.servers[0], None)


def test_an_auto_encrypt_client_without_a_token_can_be_given_one(binary, tmp_path):
    cluster = secured_cluster(binary, tmp_path, "127.84", {"auto_encrypt": {"allow_tls": True}}, servers=1)
    cluster.clients[0].close()
    with cluster.servers[0] as server:
        options = {name: server.config[name] for name in ("ca_file", "encrypt", "verify_outgoing", "verify_server_hostname")}
        options |= {"acl": {"enabled": True, "default_policy": "deny"}, "auto_encrypt": {"tls": True}}
        with Agent(binary, "127.84.2.1", options, mode="client", name="client-1", join=[server.ip], token=ROOT_TOKEN) as client:
            own = create_token(server, 'node "client-1" { policy = "write" }')
            client.cli("acl", "set-agent-token", "agent", own)
            wait_until("it registers", lambda: (client.ask("/v1/catalog/node/client-1") or {}).get("Node", {}).get("TaggedAddresses"))


def test_a_client_follows_the_servers_to_default_deny_and_says_that_it_needs_a_restart(create):
    datacenter = create({"acl": {"enabled": True, "default_policy": "allow"}})
    server, client = datacenter.first, datacenter.add("client-1")
    assert client.request("GET", "/v1/agent/self", token="").status == 200
    del server.config["acl"]
    server.restart()
    wait_until("the finding", lambda: "Restart all client agents" in client.cli("operator", "diagnose", check=False).stdout)
    client.restart()
    assert client.request("GET", "/v1/agent/self", token="").status == 403
