"""Machines that come and go."""
import json

import pytest
from harness import DEADLINE, assert_stays, let_pass, wait_until, wait_until_passes
from harness.enrolled import credentials

from .tools import refusal

FORGET_AFTER = 5
EPHEMERAL = ["-ephemeral", f"-forget-after={FORGET_AFTER}s"]


def enrolled(server):
    return {it["Node"] for it in server.get("/v1/operator/enrollment/machines") if it["EnrolledAt"]}


def traces(server):
    """Everything that the servers have about machines called web-N."""
    found = [("machine", it["Node"]) for it in server.get("/v1/operator/enrollment/machines")]
    found += [("token", it["Description"]) for it in server.get("/v1/acl/tokens")]
    found += [("node", it["Node"]) for it in server.get("/v1/catalog/nodes")]
    found += [("member", it["Name"]) for it in server.get("/v1/agent/members")]
    return [trace for trace in found if "web-" in trace[1]]


def wait_until_forgotten(server, seconds=DEADLINE):
    def check():
        assert not traces(server), traces(server)

    wait_until_passes("no trace is left", check, seconds)


def wait_until_working(datacenter, agent):
    """Until the catalog has this very agent, and its token can register a service."""
    datacenter.wait_until_serving(agent)
    identifier = (agent.data_dir / "node-id").read_text()

    def is_registered():
        agent.assert_running()
        token = credentials(agent)["Grant"]["AgentToken"]
        node = (datacenter.first.ask(f"/v1/catalog/node/{agent.name}") or {}).get("Node", {})
        return node.get("ID") == identifier and agent.request("GET", "/v1/acl/token/self", token=token).status == 200

    wait_until(f"{agent.name} works", is_registered)


@pytest.mark.extended
@pytest.mark.parametrize(("size", "generations"), [
    pytest.param(4, 3, marks=pytest.mark.duration(60)),
    pytest.param(20, 11, marks=[pytest.mark.slow_limits, pytest.mark.duration(400)]),
])
def test_a_group_with_recycled_names_and_addresses_is_replaced_and_leaves_nothing(datacenter, size, generations):
    server, token = datacenter.first, datacenter.join_token(*EPHEMERAL)
    for generation in range(generations):
        # Every other generation keeps the pairs of names and addresses of its predecessor.
        group = [datacenter.machine(f"web-{number}", f"-join-token={token}", ip=f"127.83.0.{(number + generation // 2) % size + 1}").start()
                 for number in range(size)]
        for agent in group:
            wait_until_working(datacenter, agent)
        assert len([trace for trace in traces(server) if trace[0] == "token"]) == 2 * size
        for number, agent in enumerate(group):
            (agent.process.kill if (number + generation) % 2 else agent.process.terminate)()
        for agent in group:
            agent.process.wait(DEADLINE)
    wait_until_forgotten(server)
    server.cli("snapshot", "save", "end.snap")
    records = [json.loads(line) for line in server.cli("snapshot", "decode", "end.snap").stdout.splitlines()]
    keys = [it["Data"]["Key"] for it in records if it["Type"] == "SystemMetadata"]
    assert [key for key in keys if "/machine/" in key or "/expelled/" in key] == ["proconsul-enrollment/machine/default/server-1"]


@pytest.mark.extended
@pytest.mark.duration(25)
def test_a_successor_waits_for_as_long_as_the_holder_of_its_name_lives(datacenter):
    token = datacenter.join_token(*EPHEMERAL)
    holder = datacenter.add("web-1", token=token)
    successor = datacenter.machine("web-1", f"-join-token={token}").start()
    wait_until("it waits", lambda: "the name is free once" in successor.process.output())
    # Only the passing of the whole time shows that it does not count for a live machine.
    assert_stays("the successor waits", lambda: successor.is_running and not credentials(successor)["Grant"], True, FORGET_AFTER + 2)
    wait_until_working(datacenter, holder)

    holder.kill()
    wait_until_working(datacenter, successor)
    holder.start()
    wait_until("the former holder waits", lambda: "the name is free once" in holder.process.output())
    wait_until_working(datacenter, successor)


def test_a_machine_that_leaves_is_forgotten_before_its_time_and_a_permanent_one_never(datacenter):
    permanent = datacenter.add("client-1")
    ephemeral = datacenter.add("web-1", token=datacenter.join_token("-ephemeral", "-forget-after=1h"))
    assert "ephemeral (1h0m0s)" in permanent.cli("operator", "enrollment", "list").stdout
    permanent.stop()
    ephemeral.stop()
    wait_until_forgotten(datacenter.first)
    assert enrolled(datacenter.first) == {"server-1", "client-1"}


@pytest.mark.extended
@pytest.mark.duration(45)
@pytest.mark.parametrize(("go", "come"), [("kill", "start"), ("pause", "resume")])
def test_a_forgotten_machine_returns_only_while_its_token_is_valid(datacenter, go, come):
    server, token = datacenter.first, datacenter.join_token(*EPHEMERAL)
    client = datacenter.add("web-1", token=token)
    client.register("web", "web", client.ip, 80)
    getattr(client, go)()
    wait_until_forgotten(server)
    getattr(client, come)()
    wait_until_working(datacenter, client)
    wait_until("its service", lambda: server.get("/v1/catalog/service/web"))

    server.cli("operator", "join-token", "revoke", token)
    getattr(client, go)()
    wait_until_forgotten(server)
    getattr(client, come)()
    assert client.process.wait(DEADLINE) == 1
    assert "was revoked" in client.process.output()
    assert enrolled(server) == {"server-1"}
    wait_until_forgotten(server)


@pytest.mark.extended
@pytest.mark.duration(30)
def test_an_outage_of_the_servers_does_not_count(datacenter):
    server, token = datacenter.first, datacenter.join_token(*EPHEMERAL)
    survivor, lost = (datacenter.add(f"web-{number}", token=token) for number in (1, 2))
    before = credentials(survivor)["Grant"]["AgentToken"]
    server.kill()
    lost.kill()
    let_pass(2 * FORGET_AFTER, "the outage")
    datacenter.wait_until_serving(server.start())
    assert enrolled(server) == {"server-1", "web-1", "web-2"}
    wait_until("the new leader forgets the lost one", lambda: enrolled(server) == {"server-1", "web-1"})
    wait_until_working(datacenter, survivor)
    assert credentials(survivor)["Grant"]["AgentToken"] == before


def test_a_restore_brings_back_no_token_of_a_forgotten_machine(datacenter):
    server, token = datacenter.first, datacenter.join_token(*EPHEMERAL)
    client = datacenter.add("web-1", token=token)
    secret = credentials(client)["Grant"]["AgentToken"]
    server.cli("snapshot", "save", "earlier.snap")
    client.stop()
    wait_until_forgotten(server)
    server.cli("snapshot", "restore", "earlier.snap")
    wait_until("the token is gone", lambda: server.request("GET", "/v1/acl/token/self", token=secret).status == 403)
    assert enrolled(server) == {"server-1"}


def test_a_name_in_a_partition_is_recycled(create):
    datacenter = create({"tenancy": {"enabled": True}})
    server = datacenter.first
    server.cli("partition", "create", "-name=blue")
    token = datacenter.join_token("-partition=blue", *EPHEMERAL)
    datacenter.add("web-1", token=token).kill()
    datacenter.add("web-1", token=token).stop()
    wait_until_forgotten(server)
    assert server.get("/v1/catalog/nodes?partition=blue") == []
    assert not [it for it in server.get("/v1/acl/tokens?partition=blue") if "web-1" in it["Description"]]


@pytest.mark.extended
@pytest.mark.duration(40)
def test_the_next_leader_forgets_a_machine(datacenter):
    first, second, _, client = datacenter.grow()
    lost = datacenter.add("web-1", token=datacenter.join_token(*EPHEMERAL))
    lost.kill()
    first.kill()
    wait_until_forgotten(second)
    wait_until_forgotten(client)


def test_an_expelled_ephemeral_machine_does_not_enroll_again(datacenter):
    client = datacenter.add("web-1", token=datacenter.join_token(*EPHEMERAL))
    datacenter.first.cli("operator", "enrollment", "expel", "-keep-keys", "web-1")
    client.process.wait(DEADLINE)
    assert "was expelled" in refusal(client)


def test_a_wrong_time_or_role_makes_no_token(datacenter):
    server = datacenter.first
    for flags in ["-ephemeral", "-server"], ["-forget-after=1m"], ["-ephemeral", "-forget-after=0s"], ["-ephemeral", "-forget-after=721h"]:
        assert server.cli("operator", "join-token", "create", *flags, check=False).returncode == 1, flags
    for time_given in "", "0s", "-1m", "1s":
        assert server.request("PUT", "/v1/operator/join-tokens", {"ForgetAfter": time_given}).status == 400, time_given
    assert server.get("/v1/operator/join-tokens") == []
    assert server.put("/v1/operator/join-tokens", {"ForgetAfter": "90s"})["ForgetAfter"] == "1m30s"
