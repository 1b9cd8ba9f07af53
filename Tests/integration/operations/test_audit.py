"""The audit log says who did what, and gives nothing away."""
import base64
import json
import pathlib
import subprocess
import tempfile

from agent import Agent, eventually
from tools import ACL, ROOT, api, consul, datacenter, send


def settings(path, **more):
    return {**ACL, "audit": {"enabled": True, "sink": {"main": {"path": str(path)}}, **more}}


def event(path, operation, endpoint=None):
    def find():
        events = [json.loads(line)["payload"] for line in path.read_text().split("\n")[:-1]]
        return [it for it in events if (it["request"]["operation"], it["request"].get("endpoint")) == (operation, endpoint)]
    return eventually(f"{operation} {endpoint}", find, 5)[-1]


def who_what_and_decision(binary):
    with tempfile.TemporaryDirectory() as folder:
        log = pathlib.Path(folder, "audit.json")
        with datacenter(binary, "127.120", settings(log, rpc_enabled=True)) as (servers, client):
            ip = client.ip
            api(ip, "PUT /v1/acl/policy", {"Name": "app", "Rules": 'key_prefix "app/" { policy = "write" }'})
            token = api(ip, "PUT /v1/acl/token", {"Policies": [{"Name": "app"}]})
            secret, accessor = token["SecretID"], token["AccessorID"]
            made = event(log, "PUT", "/v1/acl/token")
            assert (made["request"]["subject"], made["response"]["result"]["AccessorID"]) == ({"Policies": [{"Name": "app"}]}, accessor)

            api(ip, f"PUT /v1/kv/app/a%20b?token={secret}", {"Name": "hush"}, token="")
            written, call = event(log, "PUT", "/v1/kv/app/a b"), event(log, "KVS.Apply")
            assert written["response"] == {"decision": "allowed", "status": "200", "result": True}, written
            assert written["auth"] == call["auth"] == {"accessor_id": accessor}, (written, call)
            assert call["request"]["subject"] == {"Op": "set", "DirEnt": {"Key": "app/a b"}}, call

            send(ip, "DELETE /v1/kv/other", token=secret)
            assert "key:write" in event(log, "DELETE", "/v1/kv/other")["response"]["error"]
            send(ip, "PUT /v1/txn", [{"KV": {"Verb": "set", "Key": "other", "Value": "aHVzaA=="}}], token=secret)
            refused = event(log, "PUT", "/v1/txn")
            assert (refused["request"]["subject"], refused["response"]["decision"]) == ([{"KV": {"Verb": "set", "Key": "other"}}], "denied")
            send(ip, "GET /v1/agent/self", token="hush")
            assert event(log, "GET", "/v1/agent/self")["response"]["decision"] == "denied"

            entry = {"Kind": "service-defaults", "Name": "web"}
            api(ip, "PUT /v1/config", {**entry, "Meta": {"name": "hush"}})
            for it in event(log, "PUT", "/v1/config"), event(log, "ConfigEntry.Apply"):
                assert (it["request"]["subject"], it["auth"]) == (entry, made["auth"]), it
            api(ip, "PUT /v1/catalog/register", {"Node": "n", "Address": "192.0.2.1", "Service": {"Service": "db"}, "Token": ROOT})
            assert event(log, "PUT", "/v1/catalog/register")["request"]["subject"] == {"Node": "n", "Service": {"Service": "db"}}
            session = api(ip, "PUT /v1/session/create", {"Name": "job"})
            assert event(log, "PUT", "/v1/session/create")["response"]["result"] == session

            api(ip, "PUT /v1/agent/token/default", {"Token": secret})
            send(ip, f"GET /v1/acl/info/{secret}")
            key = consul(binary, ip, "keygen")[1].strip()
            send(servers[1].ip, "POST /v1/operator/keyring", {"Key": key})
            try:
                send(ip, "GET /v1/kv/never?index=99999999", timeout=0.2)
            except TimeoutError:
                assert event(log, "GET", "/v1/kv/never")["response"] == {"decision": "unknown"}
            assert [text for text in (ROOT, secret, key, "hush", "aHVzaA", "key_prefix") if text in log.read_text()] == []
            assert log.stat().st_mode & 0o777 == 0o600


def values_on_request(binary):
    with tempfile.TemporaryDirectory() as folder:
        log = pathlib.Path(folder, "audit.json")
        with Agent(binary, "127.120.5.1", settings(log, include_values=True), token=ROOT) as agent:
            api(agent.ip, "PUT /v1/kv/a", "line\nline")
            assert base64.b64decode(event(log, "PUT", "/v1/kv/a")["request"]["value"]) == b"line\nline"


def full_disk(binary):
    with tempfile.TemporaryDirectory() as folder:
        log = pathlib.Path(folder, "audit.json")
        log.symlink_to("/dev/full")
        with Agent(binary, "127.120.6.1", settings(log), token=ROOT) as agent:
            api(agent.ip, "PUT /v1/kv/a", "b")
            eventually("a finding", lambda: "audit events" in consul(binary, agent.ip, "operator diagnose")[1])
        started = subprocess.run([binary, "agent", "-dev", "-bind=127.120.6.1", "-client=127.120.6.1", "-hcl",
                                  f'audit {{ enabled = true sink "a" {{ path = "{folder}/no/such/a.json" }} }}'],
                                 capture_output=True, text=True, check=False, timeout=10)
        assert started.returncode == 1 and "Failed to open the audit log" in started.stderr + started.stdout, started


TESTS = [who_what_and_decision, values_on_request, full_disk]
