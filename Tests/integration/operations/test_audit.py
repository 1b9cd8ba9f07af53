"""The audit log says who did what, and gives nothing away."""
import base64
import json

import pytest
from harness import DEADLINE, Agent, NoAnswer, wait_until

from .tools import ACL, ROOT, command


@pytest.fixture
def log(tmp_path):
    return tmp_path / "audit.json"


def settings(path, **more):
    return {**ACL, "audit": {"enabled": True, "sink": {"main": {"path": str(path)}}, **more}}


def event(path, operation, endpoint=None):
    def find():
        events = [json.loads(line)["payload"] for line in path.read_text().split("\n")[:-1]]
        return [it for it in events if (it["request"]["operation"], it["request"].get("endpoint")) == (operation, endpoint)]
    return wait_until(f"{operation} {endpoint}", find)[-1]


def test_events_name_who_did_what_and_hold_no_secret(start_datacenter, log):
    servers, client = start_datacenter(settings(log, rpc_enabled=True))
    client.put("/v1/acl/policy", {"Name": "app", "Rules": 'key_prefix "app/" { policy = "write" }'})
    token = client.put("/v1/acl/token", {"Policies": [{"Name": "app"}]})
    secret, accessor = token["SecretID"], token["AccessorID"]
    made = event(log, "PUT", "/v1/acl/token")
    assert (made["request"]["subject"], made["response"]["result"]["AccessorID"]) == ({"Policies": [{"Name": "app"}]}, accessor)

    client.call("PUT", f"/v1/kv/app/a%20b?token={secret}", {"Name": "hush"}, token="")
    written, call = event(log, "PUT", "/v1/kv/app/a b"), event(log, "KVS.Apply")
    assert written["response"] == {"decision": "allowed", "status": "200", "result": True}, written
    assert written["auth"] == call["auth"] == {"accessor_id": accessor}, (written, call)
    assert call["request"]["subject"] == {"Op": "set", "DirEnt": {"Key": "app/a b"}}, call

    client.request("DELETE", "/v1/kv/other", token=secret)
    assert "key:write" in event(log, "DELETE", "/v1/kv/other")["response"]["error"]
    client.request("PUT", "/v1/txn", [{"KV": {"Verb": "set", "Key": "other", "Value": "aHVzaA=="}}], token=secret)
    refused = event(log, "PUT", "/v1/txn")
    assert (refused["request"]["subject"], refused["response"]["decision"]) == ([{"KV": {"Verb": "set", "Key": "other"}}], "denied")
    client.request("GET", "/v1/agent/self", token="hush")
    assert event(log, "GET", "/v1/agent/self")["response"]["decision"] == "denied"

    entry = {"Kind": "service-defaults", "Name": "web"}
    client.put("/v1/config", {**entry, "Meta": {"name": "hush"}})
    for it in event(log, "PUT", "/v1/config"), event(log, "ConfigEntry.Apply"):
        assert (it["request"]["subject"], it["auth"]) == (entry, made["auth"]), it
    client.put("/v1/catalog/register", {"Node": "n", "Address": "192.0.2.1", "Service": {"Service": "db"}, "Token": ROOT})
    assert event(log, "PUT", "/v1/catalog/register")["request"]["subject"] == {"Node": "n", "Service": {"Service": "db"}}
    session = client.put("/v1/session/create", {"Name": "job"})
    assert event(log, "PUT", "/v1/session/create")["response"]["result"] == session

    client.put("/v1/agent/token/default", {"Token": secret})
    client.request("GET", f"/v1/acl/info/{secret}")
    key = command(client, "keygen")[1].strip()
    servers[1].request("POST", "/v1/operator/keyring", {"Key": key})
    with pytest.raises(NoAnswer):
        client.request("GET", "/v1/kv/never?index=99999999", timeout=2)
    assert event(log, "GET", "/v1/kv/never")["response"] == {"decision": "unknown"}
    assert [text for text in (ROOT, secret, key, "hush", "aHVzaA", "key_prefix") if text in log.read_text()] == []
    assert log.stat().st_mode & 0o777 == 0o600


def test_values_are_logged_on_request(start_agent, log):
    agent = start_agent(settings(log, include_values=True))
    agent.put("/v1/kv/a", "line\nline")
    assert base64.b64decode(event(log, "PUT", "/v1/kv/a")["request"]["value"]) == b"line\nline"


def test_a_full_disk_is_diagnosed_and_stops_no_write(start_agent, log):
    log.symlink_to("/dev/full")
    agent = start_agent(settings(log))
    agent.put("/v1/kv/a", "b")
    wait_until("a finding", lambda: "audit events" in command(agent, "operator diagnose")[1])


def test_an_agent_does_not_start_without_its_audit_log(binary, tmp_path):
    config = {"audit": {"enabled": True, "sink": {"a": {"path": f"{tmp_path}/no/such/a.json"}}}}
    agent = Agent(binary, config=config).start()
    assert agent.process.wait(DEADLINE) == 1
    assert "Failed to open the audit log" in agent.process.output()
