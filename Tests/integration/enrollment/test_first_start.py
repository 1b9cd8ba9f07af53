"""`-init` and join tokens make a secure datacenter, and the same command lines restart it."""
import json
import os
import shutil
import subprocess
import time

import pytest
from harness import Agent, Process, wait_until, wait_until_passes
from harness.enrolled import credentials
from harness.lan import Lan

from .tools import (
    anonymous,
    answers_ping,
    gossip_keys,
    identity,
    members,
    refusal,
    resolve,
)


@pytest.mark.duration(25)
def test_six_commands_make_four_machines_secure_within_a_minute(own_network, binary, tmp_path):
    lan = Lan()

    def start(name, *flags):
        with lan.new_host():
            rename = ["unshare", "--uts", "sh", "-c", 'hostname $0 && exec "$@"', name]
            return Process([*rename, binary, "agent", *flags, f"-data-dir={tmp_path / name}"], tmp_path / f"{name}.log")

    def run(machine, *command):
        variables = os.environ | {"CONSUL_HTTP_TOKEN_FILE": str(tmp_path / "server-1/management-token")}
        done = subprocess.run(["nsenter", f"--target={machine.pid}", "--net", binary, *command], env=variables,
                              capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout.strip()

    def check():
        assert run(client, "members").count("alive") == 4
        assert run(client, "operator", "raft", "list-peers").count("true") == 3
        for machine in first, client:
            findings = json.loads(run(machine, "operator", "diagnose", "-format=json"))["Findings"]
            assert {"enrollment", "backups"} <= {finding["Check"] for finding in findings}

    began = time.monotonic()
    machines = [first := start("server-1", "-server", "-init")]
    try:
        wait_until("the first server", lambda: "running" in first.output())
        token = run(first, "operator", "join-token", "create", "-server")
        machines += [start(name, "-server", f"-join-token={token}") for name in ("server-2", "server-3")]
        machines += [client := start("client-1", f"-join-token={run(first, 'operator', 'join-token', 'create')}")]
        wait_until_passes("a datacenter without a finding", check, 60 - (time.monotonic() - began))
        assert not [line for machine in machines for line in machine.output().splitlines() if "[ERROR]" in line]
    finally:
        for machine in machines:
            machine.kill()
            machine.wait()
            print(machine.output()[-3000:])


def test_the_datacenter_has_what_the_security_model_assumes(datacenter):
    server, client = datacenter.first, datacenter.add("client-1")
    assert answers_ping(server, identity(client))
    assert not answers_ping(server, None) and not answers_ping(server, anonymous())
    assert list(gossip_keys(client).values()) == [2]
    for agent in server, client:
        assert agent.request("PUT", "/v1/kv/a", "b", token="").status == 403
        assert agent.call("GET", "/v1/catalog/nodes", token="") == []
        assert resolve(agent, "consul.service.consul") == [server.ip]
        assert (agent.data_dir / "enrollment.json").stat().st_mode & 0o077 == 0
    assert (server.data_dir / "management-token").stat().st_mode & 0o077 == 0

    own = credentials(client)["Grant"]["AgentToken"]
    for node, status in ("client-1", 200), ("server-1", 403):
        assert client.request("PUT", "/v1/catalog/register", {"Node": node, "Address": "10.0.0.1"}, token=own).status == status
    assert client.request("PUT", "/v1/kv/a", "b", token=own).status == 403
    assert credentials(client)["Grant"]["Signer"] is None

    with Agent(datacenter.binary, "127.81.0.1", mode="client") as stranger:
        assert stranger.cli("join", server.ip, check=False).returncode == 1


@pytest.mark.extended
@pytest.mark.duration(15)
def test_the_same_command_line_restarts_an_agent_with_an_expired_token_and_without_servers(datacenter):
    token = datacenter.join_token("-ttl=3s")
    client = datacenter.add("client-1", token=token)
    server, management = datacenter.first, datacenter.token
    server.put("/v1/kv/color", "blue")
    wait_until("the token expires", lambda: server.get("/v1/operator/join-tokens")[0]["Status"] == "expired")
    client.stop()
    server.kill()
    client.start().wait_until_ready()
    server.start()
    datacenter.wait_until_serving(client)
    assert client.request("GET", "/v1/kv/color?raw").text == "blue"
    assert (server.data_dir / "management-token").read_text().strip() == management


def test_an_enrolled_machine_stays_secure_without_its_flags(datacenter):
    client = datacenter.add("client-1")
    for agent in datacenter.first, client:
        agent.kill()
        agent.arguments = []
        agent.start()
    datacenter.wait_until_serving(client)
    assert client.request("PUT", "/v1/kv/a", "b", token="").status == 403
    assert not answers_ping(datacenter.first, None)
    for agent in datacenter.first, client:
        agent.cli("reload")
        assert "require a restart" not in agent.process.output()
    assert resolve(client, "client-1.node.consul") == [client.ip]


@pytest.mark.parametrize("source", ["option", "file", "variable", "file in a variable"])
def test_the_token_comes_from_an_option_a_file_or_the_environment(datacenter, source):
    token = datacenter.join_token()
    client = datacenter.machine("client-1")
    file = client.write("token", f"\ufeff{token}\r\n")
    match source:
        case "option": client.config["enrollment"] = {"join_token": token}
        case "file": client.arguments = [f"-join-token-file={file}"]
        case "variable": client.environment["CONSUL_JOIN_TOKEN"] = token
        case _: client.environment["CONSUL_JOIN_TOKEN_FILE"] = file
    datacenter.wait_until_serving(client.start())
    assert token.split(".")[2] not in client.request("GET", "/v1/agent/self").text + client.process.output()
    os.remove(file)
    client.restart()


def test_a_machine_takes_the_datacenter_and_the_domain_of_its_servers(create):
    datacenter = create({"datacenter": "paris", "domain": "mesh.example"})
    client = datacenter.add("client-1")
    assert resolve(client, "client-1.node.paris.mesh.example") == [client.ip]
    other = datacenter.machine("client-2", f"-join-token={datacenter.join_token()}", "-datacenter=rome")
    assert "for the datacenter paris, but this agent is configured for rome" in refusal(other)


def test_a_join_waits_for_servers_that_are_down(datacenter):
    client = datacenter.machine("client-1", f"-join-token={datacenter.join_token()}")
    datacenter.first.kill()
    client.start()
    wait_until("a failed attempt", lambda: "cannot join the datacenter yet" in client.process.output())
    datacenter.first.start()
    datacenter.wait_until_serving(client)


def test_init_never_replaces_existing_data(binary):
    with Agent(binary, mode="server") as server:
        server.put("/v1/kv/color", "blue")
        server.stop()
        server.arguments = ["-init"]
        assert "-init never replaces data" in refusal(server)
        server.arguments = []
        server.start().wait_until_ready()
        assert server.request("GET", "/v1/kv/color?raw").text == "blue"


@pytest.mark.extended
@pytest.mark.duration(20)
def test_a_wiped_first_server_cannot_disturb_its_datacenter_and_rejoins_with_a_token(datacenter):
    wiped, second, _, client = datacenter.grow()
    client.put("/v1/kv/color", "blue")
    wiped.kill()
    shutil.rmtree(wiped.data_dir)
    wiped.start()
    wait_until("another datacenter", (wiped.data_dir / "management-token").exists)
    assert "To replace a server of an existing datacenter" in wiped.process.output()
    wait_until("it counts as failed", lambda: members(client) == {"server-2", "server-3", "client-1"})
    wait_until("the key", lambda: client.request("GET", "/v1/kv/color?raw&consistent").text == "blue")

    wiped.kill()
    shutil.rmtree(wiped.data_dir)
    datacenter.first = second
    wiped.arguments = [f"-join-token={datacenter.join_token('-server')}"]
    datacenter.wait_until_serving(wiped.start())
    datacenter.wait_for_voters(3)


def test_an_enrolled_machine_refuses_another_name_or_a_damaged_file(datacenter):
    client = datacenter.add("client-1")
    client.stop()
    client.name = "client-2"
    assert "enrolled as the node client-1" in refusal(client)
    client.name = "client-1"
    file = client.data_dir / "enrollment.json"
    file.write_text(file.read_text()[:500])
    assert "does not contain the credentials of a machine. Replace it with a good copy" in refusal(client)


def test_a_machine_that_has_lost_its_credentials_does_not_start_unprotected(datacenter):
    server, client = datacenter.first, datacenter.add("client-1")
    for agent, advice in (client, "start it with a new join token"), (server, "keep the data directory"):
        agent.kill()
        (agent.data_dir / "enrollment.json").unlink()
        agent.arguments = []
        assert advice in refusal(agent)
    server.arguments = ["-init"]
    assert "enrollment.json is missing" in refusal(server)

    (server.data_dir / "uses-enrollment").unlink()
    server.arguments = []
    server.start()
    wait_until("a fresh snapshot", lambda: server.cli("snapshot", "save", "fresh.snap", check=False).returncode == 0)
    server.stop()
    server.arguments = ["-init", f"-restore={server.folder}/fresh.snap"]
    server.data_dir = server.folder / "another"
    datacenter.found(server)
    assert "client-1" in server.cli("operator", "enrollment", "list").stdout
