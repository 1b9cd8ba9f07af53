"""A datacenter whose secrets exist before its machines."""
import json
import subprocess

import pytest
from harness import Agent, let_pass, wait_until
from harness.enrolled import Enrolled, credentials

from .tools import answers_ping, gossip_keys, members, refusal

SERVERS = [f"127.84.0.{number}" for number in range(1, 5)]


def generate(binary, *flags):
    return subprocess.run([binary, "operator", "enrollment", "generate", *flags], capture_output=True, text=True, check=False)


class Provisioned(Enrolled):
    """All servers have one template, and so have all client agents."""

    def __init__(self, binary, *flags):
        super().__init__(binary)
        self.secrets = json.loads(generate(binary, "-format=json", "-datacenter=eu-1", *flags).stdout)
        self.token = self.secrets["ManagementToken"]

    def __enter__(self):
        return self

    def template(self, token):
        return {"enrollment": {"join_token": self.secrets[token]}, "retry_join": SERVERS, "retry_interval": "1s"}

    def server(self, number):
        config = {**self.template("ServerToken"), "bootstrap_expect": 3}
        return self.machine(f"server-{number}", mode="server", config=config, ip=SERVERS[number - 1]).start()

    def client(self, name):
        return self.machine(name, config=self.template("ClientToken")).start()

    def start(self):
        """Starts all machines at once, and returns the servers when everything works."""
        client = self.client("client-1")
        servers = [self.server(number) for number in (3, 1, 2)]
        self.first = servers[0]
        for agent in *servers, client:
            self.wait_until_serving(agent)
        self.wait_for_voters(3)
        return servers


@pytest.mark.duration(20)
def test_all_machines_start_at_once(binary):
    with Provisioned(binary, "-ephemeral") as datacenter:
        servers = datacenter.start()
        server = servers[0]
        assert server.get("/v1/catalog/datacenters") == ["eu-1"]
        assert server.get("/v1/operator/enrollment")["CACertificates"] == [datacenter.secrets["CACertificate"]]
        assert server.request("PUT", "/v1/kv/a", "b", token="").status == 403
        assert server.request("PUT", "/v1/acl/bootstrap", token="").status == 403
        assert not answers_ping(server, None)
        machines = server.get("/v1/operator/enrollment/machines")
        assert [(it["Node"], it.get("ForgetAfter")) for it in machines if it["EnrolledAt"]] == [
            ("client-1", "5m0s"), ("server-1", None), ("server-2", None), ("server-3", None)]
        for agent in servers:
            assert "FoundingToken" not in credentials(agent)
            assert datacenter.token not in agent.process.output()
        for agent in servers:
            agent.kill()
        for agent in servers:
            agent.start()
        datacenter.wait_until_serving(server)


@pytest.mark.extended
@pytest.mark.duration(90)
def test_a_replacement_joins_after_more_rotations_than_a_pin_survives(binary):
    with Provisioned(binary) as datacenter:
        server, lost, _ = datacenter.start()
        server.put("/v1/kv/color", "blue")
        for change in ["rotate-gossip-key", *["rotate-ca"] * 11]:
            server.cli("operator", "enrollment", change)
        keys = list(gossip_keys(server))
        lost.kill()
        replacement = datacenter.server(1)
        datacenter.wait_until_serving(replacement)
        wait_until("the data", lambda: replacement.request("GET", "/v1/kv/color?stale&raw").text == "blue")
        assert credentials(replacement)["Grant"]["Gossip"]["Keys"] == keys
        assert "no server of an existing datacenter responds" not in replacement.process.output()


@pytest.mark.extended
@pytest.mark.duration(40)
def test_a_replacement_that_starts_while_the_servers_are_down_joins_when_they_return(binary):
    with Provisioned(binary) as datacenter:
        servers = datacenter.start()
        for change in "rotate-gossip-key", "rotate-ca":
            servers[0].cli("operator", "enrollment", change)
        keys = list(gossip_keys(servers[0]))
        for agent in servers:
            agent.kill()
        late = datacenter.server(4)
        late.wait_until_ready()
        for agent in servers:
            agent.start()
        datacenter.wait_until_serving(late)
        datacenter.wait_for_voters(4)
        assert list(gossip_keys(late)) == keys
        assert "FoundingToken" not in credentials(late)


@pytest.mark.extended
@pytest.mark.duration(30)
def test_new_servers_create_nothing_beside_a_survivor_without_a_quorum(binary):
    with Provisioned(binary) as datacenter:
        survivor, *others = datacenter.start()
        survivor.cli("operator", "enrollment", "rotate-gossip-key")
        for agent in survivor, *others:
            agent.kill()
        survivor.start().wait_until_ready()
        for agent in [datacenter.server(number) for number in (1, 2, 4)]:
            wait_until("it waits", lambda agent=agent: "an existing datacenter has responded" in agent.process.output())
            assert not credentials(agent)["Grant"]


def test_after_its_deadline_the_token_creates_no_datacenter(binary):
    with Provisioned(binary, "-create-within=1s") as datacenter:
        let_pass(1, "the token's deadline passes")
        server = datacenter.server(1)
        wait_until("it waits", lambda: "the token could create one only until" in server.process.output())
        assert not credentials(server)["Grant"]


@pytest.mark.extended
@pytest.mark.duration(20)
def test_a_revoked_founding_token_adds_no_server(binary):
    with Provisioned(binary) as datacenter:
        server = datacenter.start()[0]
        server.cli("operator", "join-token", "revoke", datacenter.secrets["ServerToken"])
        late = datacenter.server(4)
        wait_until("it gives up", lambda: not late.is_running and "was revoked" in late.process.output())
        assert "server-4" not in members(server)


def test_mistakes_are_named(binary):
    for flag in "-datacenter=", "-datacenter=A", "-datacenter=a,b", "-domain=a,b", "-ttl=0s", "-ttl=9000h", "-address=a,b", "-create-within=0s":
        result = generate(binary, flag)
        assert (result.returncode, result.stdout) == (1, ""), flag
    secrets = json.loads(generate(binary, "-format=json").stdout)
    for token, reason in [(secrets["ServerToken"], "is for servers"), (secrets["ServerToken"][:-20], "cut off"),
                          (secrets["ClientToken"], "set retry_join")]:
        agent = Agent(binary, mode="client", arguments=[f"-join-token={token}"])
        try:
            assert reason in refusal(agent)
        finally:
            agent.close()
