"""`diagnose` on any agent reports the agents that cannot work, and following its advice repairs the datacenter."""
import base64
import contextlib
import json
import random
import shutil
import signal
import socket
import ssl
import subprocess
import time

import pytest
from harness import Agent, Cluster, Missing, program, wait_until, wait_until_passes
from harness.enrolled import Enrolled
from harness.namespaces import is_in_own_network
from harness.secured import secured_cluster

from .tools import QUICK_GOSSIP, command, finds


@contextlib.contextmanager
def closed_port(port, verdict, source="127.0.0.0/8", destination="127.0.0.0/8", only_new=False, protocol="tcp"):
    def nft(rules):
        subprocess.run([program("nft", "Debian: nftables"), "-f", "-"], input=rules, text=True, check=True)

    if not is_in_own_network():
        raise Missing("a firewall needs a network namespace of its own")
    rule = f"ip saddr {source} ip daddr {destination} {protocol} dport {port} {'tcp flags syn' if only_new else ''} {verdict}"
    nft(f"table ip closed {{ chain input {{ type filter hook input priority 0; {rule}; }}; }}")
    try:
        yield
    finally:
        nft("delete table ip closed")


def is_green(*agents):
    def check():
        for agent in agents:
            findings = json.loads(agent.cli("operator", "diagnose", "-format=json", check=False).stdout or "{}").get("Findings", [])
            assert [it["Status"] for it in findings if it["Check"] == "agents"] == ["passing"], (agent, findings)
    return check


def turns_green(*agents):
    wait_until_passes("no agent is reported", is_green(*agents))


def key(letter):
    return base64.b64encode(letter.encode() * 32).decode()


def enroll_again(datacenter, client):
    client.stop()
    if client.name in datacenter.first.cli("operator", "enrollment", "list").stdout:
        datacenter.first.cli("operator", "enrollment", "expel", "-keep-keys", client.name)
    (client.data_dir / "enrollment.json").unlink()
    client.arguments = [f"-join-token={datacenter.join_token()}"]
    client.start()


@pytest.mark.extended
@pytest.mark.duration(20)
def test_a_recovery_from_before_a_rotation_of_the_ca(binary, tmp_path):
    with Enrolled(binary) as datacenter:
        lost, client = datacenter.first, datacenter.add("client-1")
        lost.cli("snapshot", "save", str(tmp_path / "backup.snap"))
        rotation = lost.spawn([binary, "operator", "enrollment", "rotate-ca"], lost.cli_environment())
        while rotation.is_running:
            is_green(lost)()
        lost.kill()
        new = datacenter.machine("server-1", "-init", f"-restore={tmp_path}/backup.snap", mode="server")
        new.ip = lost.ip
        datacenter.found(new)
        finds(new, "does not trust the other's CA, so TLS fails for client-1", 2)
        # The client has never seen the new management token.
        finds(client, "does not trust the other's CA, so TLS fails for this agent", 2)
        assert "delete enrollment.json" in command(new, "operator diagnose")[1]
        enroll_again(datacenter, client)
        datacenter.wait_until_serving(client)
        turns_green(new, client)

        client.kill()
        finds(new, "`consul operator enrollment expel NAME`", 1)
        new.cli("operator", "enrollment", "expel", client.name)
        new.cli("force-leave", "-prune", client.name)
        finds(new, "none failed", 0)


@pytest.mark.extended
@pytest.mark.duration(25)
def test_servers_that_were_rebuilt_with_init(binary):
    with Enrolled(binary) as datacenter:
        lost, client = datacenter.first, datacenter.add("client-1")
        old_token = datacenter.token
        is_green(client)()
        lost.kill()
        new = datacenter.machine("server-1", "-init", mode="server")
        new.ip = lost.ip
        datacenter.found(new)
        finds(new, f"does not trust the other's CA, so TLS fails for {client.ip}", 1)
        assert "TLS fails for client-1" in client.cli("operator", "diagnose", token=old_token, check=False).stdout
        enroll_again(datacenter, client)
        finds(new, "are not accepted by client-1", 2)
        new.cli("operator", "accept-cluster")
        datacenter.wait_until_serving(client)
        turns_green(new, client)


@pytest.mark.extended
@pytest.mark.duration(15)
def test_servers_that_were_rebuilt_without_enrollment(binary):
    with Cluster(binary, "127.121", {**QUICK_GOSSIP, "encrypt": key("a")}, servers=1, clients=1) as cluster:
        [server], [client] = cluster.servers, cluster.clients
        server.kill()
        shutil.rmtree(server.data_dir)
        server.config["encrypt"] = key("b")
        server.start()
        finds(server, "The gossip keys differ", 1)
        finds(client, "The gossip keys differ", 1)
        server.stop()
        for file in server.data_dir.glob("serf/*.keyring"):
            file.unlink()
        server.config["encrypt"] = key("a")
        server.start()
        finds(server, f"are not accepted by {client.name}", 2)
        server.cli("operator", "accept-cluster")
        turns_green(server)


def test_an_agent_that_receives_no_gossip_packets(binary):
    with Cluster(binary, "127.119", QUICK_GOSSIP, servers=1, clients=2) as cluster:
        client = cluster.clients[0]
        with closed_port(8301, "drop", destination=client.ip, protocol="udp"):
            finds(client, f"No other agent answers the gossip queries of {client.name}", 1)
        turns_green(client)


@pytest.mark.extended
@pytest.mark.duration(25)
def test_a_closed_server_port(binary):
    with Cluster(binary, "127.122", QUICK_GOSSIP, clients=2) as cluster:
        [first, _, third], [healthy, client] = cluster.servers, cluster.clients
        turns_green(first)
        with closed_port(8300, "drop", source=client.ip):
            for agent in first, healthy, client:
                finds(agent, f"The server port is unreachable for {client.name} (i/o timeout)", 2)
        turns_green(first)
        with closed_port(8300, "reject with tcp reset", destination=third.ip, only_new=True):
            finds(third, f"at {third.name} (dial tcp", 1)
        third.restart()
        is_green(third, healthy)()


@pytest.mark.extended
@pytest.mark.duration(15)
def test_a_certificate_of_another_ca_and_a_deleted_agent_token(binary, tmp_path):
    other = tmp_path / "other"
    other.mkdir()
    for line in "ca create", "cert create -client":
        subprocess.run([binary, "tls", *line.split()], cwd=other, check=True, capture_output=True)
    with secured_cluster(binary, tmp_path, "127.123", {}, servers=1) as cluster:
        [server], [client] = cluster.servers, cluster.clients
        right = dict(client.config)
        client.config |= {"cert_file": str(other / "dc1-client-consul-0.pem"), "key_file": str(other / "dc1-client-consul-0-key.pem")}
        client.stop()
        client.start()
        finds(server, f"does not trust the other's CA, so TLS fails for {client.name}", 2)
        client.config = right
        client.write_config()
        client.process.send_signal(signal.SIGHUP)
        turns_green(server, client)

        def new_token():
            token = server.put("/v1/acl/token", {"NodeIdentities": [{"NodeName": client.name, "Datacenter": "dc1"}]})
            client.cli("acl", "set-agent-token", "agent", token["SecretID"])
            return token["AccessorID"]

        server.call("DELETE", f"/v1/acl/token/{new_token()}")
        finds(server, f"do not know the agent token of {client.name}", 1)
        new_token()
        turns_green(server)


@pytest.mark.duration(10)
def test_a_client_learns_of_an_agent_in_another_partition(binary):
    with Cluster(binary, "127.124", {"tenancy": {"enabled": True}}, servers=1, clients=1) as cluster:
        [server], [client] = cluster.servers, cluster.clients
        server.put("/v1/partition", {"Name": "east"})
        with Agent(binary, "127.124.3.1", {"tenancy": {"enabled": True}, "partition": "east"}, mode="client", join=[server.ip]) as east:
            wait_until("it has joined", lambda: server.ask("/v1/catalog/nodes?partition=east"))
            is_green(server, client, east)()
            with closed_port(8300, "reject with tcp reset", source=east.ip):
                for agent in server, client:
                    finds(agent, f"unreachable for east/{east.name}", 2)


@pytest.mark.duration(10)
def test_a_port_scanner_and_a_client_of_consul_are_not_reported(binary, consul, tmp_path):
    with secured_cluster(binary, tmp_path, "127.126", {}, servers=1) as cluster:
        [server], [client] = cluster.servers, cluster.clients
        with Agent(consul, "127.126.3.1", client.config, mode="client", join=[server.ip], token=server.token):
            noise = random.Random(1)
            end = time.monotonic() + 7
            while time.monotonic() < end:
                for port in 8300, 8301:
                    for first in range(16):
                        with socket.create_connection((server.ip, port)) as connection:
                            connection.sendall(bytes([first]) + noise.randbytes(40))
                with socket.create_connection((server.ip, 8300)) as connection, contextlib.suppress(OSError):
                    ssl.create_default_context().wrap_socket(connection, server_hostname="scanned")
                is_green(server)()
