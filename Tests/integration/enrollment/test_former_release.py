"""Machines and data directories of the previous release."""
import pytest
from harness import PROJECT, Missing, wait_until
from harness.enrolled import Enrolled, credentials

pytestmark = pytest.mark.former


@pytest.fixture
def former():
    path = PROJECT / ".build/former/proconsul"
    if not path.is_file():
        raise Missing(f"{path} does not exist: run `make former`")
    return str(path)


def upgrade(datacenter, agent, binary):
    agent.kill()
    agent.binary = binary
    datacenter.wait_until_serving(agent.start())


@pytest.mark.duration(20)
def test_enrolled_data_directories_open_unchanged(binary, former):
    with Enrolled(former) as datacenter:
        token = datacenter.join_token()
        server, client = datacenter.first, datacenter.add("client-1", token=token)
        server.cli("operator", "enrollment", "rotate-ca")
        server.put("/v1/kv/color", "blue")

        def lasting():
            held = [(it["Secret"], it["Grant"]["AgentToken"], it["Grant"]["Gossip"]) for it in map(credentials, (server, client))]
            return held, [server.get(f"/v1/operator/{path}") for path in ("enrollment", "join-tokens", "enrollment/machines")]

        before = lasting()
        for agent in server, client:
            upgrade(datacenter, agent, binary)
        assert lasting() == before
        assert client.request("GET", "/v1/kv/color?raw").text == "blue"
        datacenter.add("client-2", token=token)
        server.cli("operator", "enrollment", "rotate-gossip-key")


@pytest.mark.duration(20)
def test_an_ephemeral_token_waits_for_all_servers_to_be_upgraded(binary, former):
    with Enrolled(former) as datacenter:
        old = datacenter.first
        datacenter.binary = binary
        new = datacenter.add("server-2", mode="server")
        datacenter.wait_for_voters(2)

        def attempt():
            return new.cli("operator", "join-token", "create", "-ephemeral", check=False)

        assert 'unknown field "ForgetAfter"' in attempt().stderr
        new.cli("operator", "raft", "transfer-leader")
        assert "Proconsul 0.5" in attempt().stderr
        new.cli("operator", "join-token", "create", f"-http-addr={old.url}")
        upgrade(datacenter, old, binary)
        wait_until("the token", lambda: attempt().returncode == 0)
