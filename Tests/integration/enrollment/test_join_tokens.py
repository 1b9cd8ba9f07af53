"""Each guard of a join token."""
import base64
import hashlib
import json

import pytest
from harness import wait_until
from harness.enrolled import credentials
from harness.secured import create_token

from .tools import members, refusal


def attempt(datacenter, token, name="newcomer", **options):
    """Why a machine cannot join."""
    reason = refusal(datacenter.machine(name, f"-join-token={token}", **options))
    assert "newcomer" not in {machine["Node"] for machine in datacenter.first.get("/v1/operator/enrollment/machines")}
    return reason


def edited(token, change):
    """A token with other content and a correct checksum, as its holder could make it."""
    version, identifier, content, _ = token.split(".")
    content = base64.urlsafe_b64encode(change(base64.urlsafe_b64decode(content + "=="))).decode().rstrip("=")
    checked = f"{version}.{identifier}.{content}"
    return f"{checked}.{hashlib.sha256(checked.encode()).hexdigest()[:8]}"


def test_a_token_that_is_cut_off_damaged_or_something_else_is_named_as_such(datacenter):
    token = datacenter.join_token()
    assert "cut off" in attempt(datacenter, token[:-20])
    assert "damaged" in attempt(datacenter, token[:30] + ("A" if token[30] != "A" else "B") + token[31:])
    assert "not a join token" in attempt(datacenter, datacenter.token)
    assert "do not know this join token" in attempt(datacenter, edited(token, lambda content: bytes(20) + content[20:]))


def test_a_server_with_another_ca_is_told_no_secret(create):
    datacenter, other = create(), create(prefix="127.82")
    assert "another CA than the join token names" in attempt(other, datacenter.join_token(f"-address={other.first.ip}"))
    assert "refused to enroll" not in other.first.process.output()


def test_a_token_expires(datacenter):
    token = datacenter.join_token("-ttl=1s")
    wait_until("it expires", lambda: "expired" in datacenter.first.cli("operator", "join-token", "list").stdout)
    assert "expired at" in attempt(datacenter, token)


def test_a_token_admits_no_more_machines_than_its_uses_even_at_once(datacenter):
    token = datacenter.join_token("-uses=2")
    machines = [datacenter.machine(f"client-{number}", f"-join-token={token}").start() for number in range(4)]
    wait_until("two have joined", lambda: len(members(datacenter.first)) == 3)
    wait_until("two have given up", lambda: sum(not it.is_running and "no uses left" in it.process.output() for it in machines) == 2)
    assert "2 of 2" in datacenter.first.cli("operator", "join-token", "list").stdout


def test_a_revoked_token_admits_nobody_and_its_machines_stay(datacenter):
    token = datacenter.join_token("-description=for the web tier")
    client = datacenter.add("client-1", token=token)
    assert token.split(".")[1] in client.cli("operator", "join-token", "revoke", token).stdout
    assert "was revoked" in attempt(datacenter, token)
    listed = client.cli("operator", "join-token", "list").stdout
    assert "revoked" in listed and "for the web tier" in listed
    assert "no join token with this ID" in client.cli("operator", "join-token", "revoke", "0000", check=False).stderr
    client.restart()
    datacenter.wait_until_serving(client)


def test_a_token_for_one_name_admits_no_other(datacenter):
    token = datacenter.join_token("-node=web-1")
    assert "only for the node web-1" in attempt(datacenter, token)
    assert "only for the node web-1" in attempt(datacenter, edited(token, lambda content: content.replace(b"web-1", b"newcomer")))
    datacenter.add("web-1", token=token)


def test_a_token_for_a_partition_admits_to_no_other(create):
    datacenter = create({"tenancy": {"enabled": True}})
    server = datacenter.first
    for name in "blue", "green":
        server.cli("partition", "create", f"-name={name}")
    token = datacenter.join_token("-partition=blue")
    assert "only for the partition blue" in attempt(datacenter, token, config={"partition": "green"})
    assert "only for the partition blue" in attempt(datacenter, edited(token, lambda content: content.replace(b",blue,", b",,")))
    assert "only for the partition default" in attempt(datacenter, datacenter.join_token(), config={"partition": "blue"})
    assert server.cli("operator", "join-token", "create", "-partition=red", check=False).returncode == 1

    client = datacenter.add("client-1", token=token)
    assert [node["Node"] for node in server.get("/v1/catalog/nodes?partition=blue")] == ["client-1"]
    assert not credentials(client)["Grant"]["Gossip"]["Keys"]
    server.cli("operator", "enrollment", "rotate-ca")
    client.restart()
    datacenter.wait_until_serving(client)
    assert server.cli("operator", "enrollment", "expel", "client-1", check=False).returncode == 1
    assert "partition rotate-key blue" in server.cli("operator", "enrollment", "expel", "-partition=blue", "client-1").stdout
    wait_until("it ends", lambda: not client.is_running)


def test_a_new_partition_inherits_neither_the_tokens_nor_the_machines_of_a_deleted_one(create):
    datacenter = create({"tenancy": {"enabled": True}})
    server = datacenter.first
    server.cli("partition", "create", "-name=blue")
    token = datacenter.join_token("-partition=blue")
    former = [datacenter.add(f"client-{number}", token=token) for number in (1, 2)]
    server.cli("partition", "delete", "blue")
    server.cli("operator", "enrollment", "expel", "-partition=blue", "client-2")
    wait_until("it is created again", lambda: server.cli("partition", "create", "-name=blue", check=False).returncode == 0)
    assert "was revoked" in attempt(datacenter, token)
    former[0].restart()
    wait_until("the refusal", lambda: "the partition blue was deleted" in former[0].process.output())
    assert server.get("/v1/catalog/nodes?partition=blue") == []
    datacenter.add("client-1", token=datacenter.join_token("-partition=blue"))


def test_a_token_for_clients_makes_no_server(datacenter):
    token = datacenter.join_token()
    for text in token, edited(token, lambda content: content[:52] + b"s" + content[53:]):
        assert "cannot enroll a server" in attempt(datacenter, text, mode="server")
    assert "is for servers: add -server" in attempt(datacenter, datacenter.join_token("-server"))


def test_a_token_takes_over_no_other_nodes_name(datacenter):
    token = datacenter.join_token()
    client = datacenter.add("client-1")
    same_id = {"node_id": (client.data_dir / "node-id").read_text()}
    client.stop()
    datacenter.first.put("/v1/catalog/register", {"Node": "printer", "Address": "10.0.0.9"})
    for name in "client-1", "CLIENT-1", "server-1":
        assert f"is enrolled as {name.lower()}: choose another node name" in attempt(datacenter, token, name, config=same_id)
    assert "the catalog has another node called printer" in attempt(datacenter, token, "printer")


@pytest.mark.parametrize("rules", ["", 'operator = "write"', 'acl = "write"'])
def test_changes_need_both_operator_and_acl_write(datacenter, rules):
    token = create_token(datacenter.first, rules) if rules else ""
    for path, body in [("join-tokens", {}), ("enrollment?change=rotate-ca", None), ("enrollment/expel", {"Nodes": ["a"]})]:
        assert datacenter.first.request("PUT", f"/v1/operator/{path}", body, token=token).status == 403


def test_a_limit_that_is_misspelled_or_empty_makes_no_token(datacenter):
    server = datacenter.first
    for body in {"MaxUse": 1}, {"MaxUses": -1}, {"TTL": "-1s"}, {"TTL": "9000h"}, {"Node": "a,b"}, {"Addresses": ["a,b"]}:
        assert server.request("PUT", "/v1/operator/join-tokens", body).status == 400, body
    for flag in "-uses=0", "-ttl=0s", "-node=":
        assert server.cli("operator", "join-token", "create", flag, check=False).returncode == 1
    assert server.get("/v1/operator/join-tokens") == []


def test_joins_are_in_the_audit_log_and_no_secret_is_in_any_log(create, tmp_path):
    audit = tmp_path / "audit.json"
    sink = {"main": {"path": str(audit)}}
    datacenter = create({"log_level": "TRACE", "audit": {"enabled": True, "rpc_enabled": True, "include_values": True, "sink": sink}})
    token = datacenter.join_token("-uses=1")
    client = datacenter.add("client-1", token=token, config={"log_level": "TRACE"})
    attempt(datacenter, token)
    client.cli("operator", "enrollment", "rotate-gossip-key")

    def joins():
        events = [json.loads(line)["payload"] for line in audit.read_text().splitlines()]
        return [(it["request"]["subject"]["Node"], it["auth"]["accessor_id"], it["response"]["decision"])
                for it in events if it["request"]["operation"] == "Enrollment.Enroll"]

    identifier = token.split(".")[1]
    wait_until("both are logged", lambda: joins() == [("client-1", identifier, "allowed"), ("newcomer", identifier, "denied")])
    held = credentials(client)
    secrets = [token.split(".")[2][:26], datacenter.token, held["Secret"], held["Grant"]["AgentToken"], held["Grant"]["DNSToken"],
               *held["Grant"]["Gossip"]["Keys"], "PRIVATE KEY", hashlib.sha256(held["Secret"].encode()).hexdigest()]
    texts = [audit.read_text(), *(agent.process.output() for agent in datacenter.agents),
             *(client.request("GET", f"/v1/{path}").text for path in ("agent/self", "operator/join-tokens", "operator/enrollment"))]
    assert not [secret for secret in secrets for text in texts if secret in text]
