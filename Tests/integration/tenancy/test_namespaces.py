"""What operators and teams do with namespaces."""
import json
import tarfile

import pytest
from cluster.names import resolve
from harness import Agent, Cluster, wait_until, wait_until_passes
from harness.secured import ACCESS_CONTROL, ROOT_TOKEN, create_token
from operations.tools import blocks

from .teams import (
    ENABLED,
    NODE,
    Team,
    auth_method,
    bearer_token,
    create_namespace,
    encoded,
    token_in,
)

READ_KEYS = 'namespace "a" { key_prefix "" { policy = "read" } }'


def status(agent, request, body=None, token=None):
    return agent.request(*request.split(), body, token=token).status


def names(agent, token=None):
    return [it["Name"] for it in agent.call("GET", "/v1/namespaces", token=token)]


def test_an_administrator_cannot_make_a_token_that_reaches_beyond_the_namespace(agent):
    admin = create_namespace(agent, "a")
    create_namespace(agent, "b")
    for rules in ('operator = "read"', 'mesh = "write"', 'peering = "read"', 'keyring = "read"', 'node "n" { policy = "write" }',
                  'event "e" { policy = "write" }', 'query "q" { policy = "write" }', 'namespace "b" { key "k" { policy = "read" } }',
                  'partition "default" { mesh = "write" }'):
        assert status(agent, "PUT /v1/acl/policy", {"Name": "p", "Rules": rules}, admin) != 200, rules
    management = {"ID": "00000000-0000-0000-0000-000000000001"}
    grants = [{"Policies": [management]}, {"Policies": [{"Name": "global-management"}]},
              {"NodeIdentities": [{"NodeName": "shared", "Datacenter": "dc1"}]}, {"ServiceIdentities": [{"ServiceName": "web"}]},
              *({"TemplatedPolicies": [{"TemplateName": name, **({"TemplateVariables": {"Name": "shared"}} if template["Schema"] else {})}]}
                for name, template in agent.get("/v1/acl/templated-policies").items())]
    beyond = [{"Resource": resource, "Segment": "shared", "Access": access}
              for resource, access in [("operator", "read"), ("mesh", "write"), ("node", "write"), ("query", "read"), ("agent", "read")]]
    elsewhere = [{"Resource": resource, "Segment": "web", "Access": "read"} for resource in ("service", "key", "acl", "session")]
    made = [response.json()["SecretID"] for grant in grants if (response := agent.request("PUT", "/v1/acl/token", grant, token=admin)).status == 200]
    assert made
    everywhere = agent.call("PUT", "/v1/acl/policy", {"Name": "p", "Rules": 'namespace_prefix "" { acl = "write" }'}, token=admin)
    made.append(agent.call("PUT", "/v1/acl/token", {"Policies": [{"ID": everywhere["ID"]}]}, token=admin)["SecretID"])
    for token in admin, *made:
        for namespace, questions in ("a", beyond), ("b", beyond + elsewhere), ("default", beyond + elsewhere):
            answers = agent.call("POST", f"/v1/internal/acl/authorize?ns={namespace}", questions, token=token)
            assert not [answer for answer in answers if answer["Allow"]]
    assert names(agent, admin) == ["a"]
    assert status(agent, "PUT /v1/namespace/a", {"ACLs": {"PolicyDefaults": [management]}}, admin) == 403
    assert status(agent, "PUT /v1/acl/auth-method", auth_method("m", NamespaceRules=[{"BindNamespace": "b"}]), admin) != 200


def test_defaults_decide_where_the_own_rules_of_a_token_say_nothing(agent):
    agent.put("/v1/acl/policy", {"Name": "keys", "Rules": 'namespace "a" { key_prefix "" { policy = "write" } }'})
    agent.put("/v1/acl/role", {"Name": "writers", "Policies": [{"Name": "keys"}]})
    create_namespace(agent, "a", ACLs={"RoleDefaults": [{"Name": "writers"}]})
    token = token_in(agent, "a", 'key "own" { policy = "read" }')
    assert [status(agent, f"PUT /v1/kv/{key}", "x", token) for key in ("own", "other")] == [403, 200]
    accessor = agent.call("GET", "/v1/acl/token/self", token=token)["AccessorID"]
    assert "keys" in agent.cli("acl", "explain", "-namespace=a", f"-accessor-id={accessor}", "key", "write", "other").stdout
    agent.put("/v1/namespace/a", {})
    assert status(agent, "PUT /v1/kv/other", "x", token) == 403


def test_a_login_lands_in_the_namespace_that_a_rule_names(agent):
    create_namespace(agent, "team-a")
    agent.put("/v1/acl/auth-method", auth_method("m", NamespaceRules=[{"Selector": 'value.team != "ops"', "BindNamespace": "team-${value.team}"}]))
    agent.put("/v1/acl/binding-rule", {"AuthMethod": "m", "BindType": "service", "BindName": "web"})

    def login(team):
        return agent.request("POST", "/v1/acl/login", {"AuthMethod": "m", "BearerToken": bearer_token(team=team)}, token="")

    response = login("a")
    assert response.status == 200, response.text
    token = response.json()
    assert (token["Namespace"], token["AuthMethodNamespace"], login("ops").json()["Namespace"]) == ("team-a", "default", "default")
    assert login("b").status != 200
    assert len(agent.get("/v1/acl/tokens?ns=*&authmethod=m&authmethod-ns=default")) == 2
    agent.call("DELETE", "/v1/acl/auth-method/m")
    assert status(agent, f"GET /v1/acl/token/{token['AccessorID']}?ns=team-a") != 200


@pytest.mark.parametrize(("limit", "request_", "body"), [
    ({"Keys": 2}, "PUT /v1/kv/{}", lambda _: ""),
    ({"Bytes": 25}, "PUT /v1/kv/{}", lambda _: "ten bytes."),
    ({"Instances": 2}, "PUT /v1/catalog/register", lambda name: NODE | {"Service": {"Service": name}}),
    ({"Sessions": 2}, "PUT /v1/session/create", lambda _: {"Node": "shared", "NodeChecks": []}),
    ({"Keys": 5}, "PUT /v1/txn", lambda name: [{"KV": {"Verb": "set", "Key": name + end}} for end in "12"]),
], ids=["keys", "bytes", "instances", "sessions", "transaction"])
def test_a_budget_refuses_only_its_own_team(binary, limit, request_, body):
    with Agent(binary, config=ENABLED) as agent:
        agent.put("/v1/catalog/register", NODE)
        agent.put("/v1/namespace", {"Name": "a", "Budget": limit})
        agent.put("/v1/namespace", {"Name": "b"})
        statuses = {team: [status(agent, f"{request_.format(name)}?ns={team}", body(name)) for name in "xyz"] for team in "ab"}
        assert statuses == {"a": [200, 200, 507], "b": [200, 200, 200]}
        (count, most), = limit.items()
        used = agent.get("/v1/namespace/a")["Usage"][count]
        assert 3 * used == 2 * agent.get("/v1/namespace/b")["Usage"][count]
        # Terraform and consul-k8s write the record without the field.
        assert agent.put("/v1/namespace/a", {"Description": "d"})["Budget"] == limit
        assert f"{used} of {most} {count.lower()}" in agent.cli("namespace", "read", "a").stdout
        wait_until("the gauge shows it", lambda: f'consul_namespace_usage_{count.lower()}{{namespace="a"}} {used}\n'
                   in agent.request("GET", "/v1/agent/metrics?format=prometheus").text)


def test_a_team_that_writes_too_fast_is_told_to_slow_down(agent):
    token = create_namespace(agent, "a")
    agent.put("/v1/namespace/a", {"Budget": {"WritesPerSecond": 1}})
    wait_until("a refusal", lambda: status(agent, "PUT /v1/kv/k", "x", token) == 429)
    assert status(agent, "PUT /v1/kv/k", "x") == 200
    assert status(agent, "PUT /v1/namespace/a", {"Budget": {}}, token) == 403
    wait_until("it may write again", lambda: status(agent, "PUT /v1/kv/k", "x", token) == 200)


def test_a_transaction_spans_namespaces_or_changes_none(agent):
    token = create_namespace(agent, "a")
    create_namespace(agent, "b")
    both = [{"KV": {"Verb": "set", "Key": "k", "Value": encoded(name), "Namespace": name}} for name in "ab"]
    assert status(agent, "PUT /v1/txn", both, token) == 409
    assert status(agent, "PUT /v1/txn", [*both, {"KV": {"Verb": "set", "Key": "k", "Namespace": "c"}}]) != 200
    assert status(agent, "GET /v1/kv/?recurse&ns=*") == 404
    agent.put("/v1/txn", both)
    assert [(it["Namespace"], it["Value"]) for it in agent.get("/v1/kv/?recurse&ns=*")] == [(name, encoded(name)) for name in "ab"]


@pytest.mark.extended
@pytest.mark.duration(20)
def test_a_deletion_outlasts_its_leader(binary):
    with Cluster(binary, "127.53", ENABLED) as cluster:
        leader = cluster.wait_for_leader()
        other = next(server for server in cluster.servers if server is not leader)
        leader.put("/v1/catalog/register", NODE)
        for name in "ab":
            leader.put("/v1/namespace", {"Name": name})
            session = leader.put(f"/v1/session/create?ns={name}", {"Node": "shared", "NodeChecks": []})["ID"]
            assert leader.put(f"/v1/kv/lock?ns={name}&acquire={session}")
        for batch in range(200):
            leader.put("/v1/txn?ns=a", [{"Service": {"Verb": "set", "Node": "shared", "Service": {"ID": f"{batch}-{it}", "Service": "web"}}}
                                        for it in range(100)])
        leader.call("DELETE", "/v1/namespace/a")
        leader.kill()
        wait_until("a write is refused", lambda: status(other, "PUT /v1/kv/k?ns=a", "x") == 400)
        wait_until("it is gone", lambda: [it["Name"] for it in other.ask("/v1/namespaces") or []] == ["b", "default"])
        assert other.put("/v1/namespace", {"Name": "a"})["Usage"] == {"Keys": 0, "Bytes": 0, "Instances": 0, "Sessions": 0, "Tokens": 0, "ConfigEntries": 0}
        assert other.get("/v1/catalog/services?ns=a") == {}
        assert [it["Session"] for it in other.get("/v1/kv/lock?recurse&ns=*")] == [session]


def test_a_server_without_a_state_does_not_deny_a_token(binary):
    alone = Agent(binary, "127.53.1.1", ENABLED | ACCESS_CONTROL, mode="server", join=["127.53.1.1", "127.53.2.1", "127.53.3.1"])
    with alone:
        response = alone.request("GET", "/v1/kv/k", token=ROOT_TOKEN)
        assert (response.status, "No cluster leader" in response.text) == (500, True)


def test_files_dns_and_the_audit_log_know_namespaces(cluster, agent):
    for name in "ab":
        create_namespace(agent, name)
    agent.config["services"] = [{"name": "web", "namespace": name, "address": address, "check": {"ttl": "1h", "status": "passing"}}
                                for name, address in [("a", "192.0.2.1"), ("b", "192.0.2.2"), ("default", "192.0.2.3")]]
    agent.config["acl"] = ACCESS_CONTROL["acl"] | {"tokens": {"default": ROOT_TOKEN}}
    agent.restart()
    expected = {"web.service.a.ns": "192.0.2.1", "web.service.dc1.dc.b.ns": "192.0.2.2", "web.service.b.dc1": "192.0.2.2",
                "web.service": "192.0.2.3", "_web._tcp.service.a.ns": "192.0.2.1"}
    wait_until("each name has its address", lambda: all(resolve(agent, f"{name}.consul") == [ip] for name, ip in expected.items()))
    assert resolve(agent, "web.service.c.ns.consul") == []
    agent.put("/v1/agent/check/fail/service:web?ns=a")
    wait_until("only one has failed", lambda: not resolve(agent, "web.service.a.ns.consul"))
    assert resolve(agent, "web.service.b.ns.consul") == ["192.0.2.2"]
    wait_until("the audit log names it", lambda: any("check/fail" in line and '"namespace":"a"' in line
                                                     for log in agent.folder.rglob("audit*.json") for line in log.read_text().splitlines()))


@pytest.mark.extended
@pytest.mark.duration(15)
def test_a_secondary_datacenter_follows_namespaces_and_their_deletion(binary):
    with Agent(binary, "127.53.1.1", ENABLED | ACCESS_CONTROL, token=ROOT_TOKEN) as primary:
        rules = blocks("docs/guides/namespaces.md", "hcl")[-1]
        acl = {"enabled": True, "default_policy": "deny", "enable_token_replication": True,
               "tokens": {"replication": create_token(primary, rules), "agent": ROOT_TOKEN}}
        config = {"datacenter": "dc2", "primary_datacenter": "dc1", "retry_join_wan": [primary.ip], "retry_interval_wan": "1s", "acl": acl}
        team = Team("crimson")
        team.fill(primary)
        with Agent(binary, "127.53.2.1", ENABLED | config, token=ROOT_TOKEN) as secondary:
            def is_replicated():
                for path in "acl/policy/name/same", "acl/role/name/same", "config/service-defaults/web", "acl/tokens", "connect/intentions":
                    assert team.is_in(json.dumps(secondary.call("GET", f"/v1/{path}", token=team.token)))

            wait_until_passes("the secondary has the team's records", is_replicated)
            assert status(secondary, "GET /v1/kv/app/config", token=team.token) == 404
            assert status(secondary, "GET /v1/kv/app/config?dc=dc1", token=team.token) == 200
            assert status(secondary, "PUT /v1/kv/app/config", "x", team.token) == 200
            secondary.call("DELETE", "/v1/namespace/crimson")
            wait_until("both have deleted it", lambda: names(primary) == names(secondary) == ["default"])
            assert status(secondary, "GET /v1/kv/?recurse&ns=*") == 404


def test_a_policy_from_before_namespaces_stays_without_effect_until_it_is_written_again(binary):
    with Agent(binary, config=ACCESS_CONTROL, mode="server", token=ROOT_TOKEN) as agent:
        token = create_token(agent, READ_KEYS)
        agent.config |= ENABLED
        agent.restart()
        create_namespace(agent, "a")
        agent.put("/v1/kv/k?ns=a", "x")
        assert status(agent, "GET /v1/kv/k?ns=a", token=token) == 403
        wait_until("the leader warns", lambda: "grant nothing" in agent.log.read_text())
        link, = agent.call("GET", "/v1/acl/token/self", token=token)["Policies"]
        agent.put(f"/v1/acl/policy/{link['ID']}", {"Name": link["Name"], "Rules": READ_KEYS})
        assert status(agent, "GET /v1/kv/k?ns=a", token=token) == 200


@pytest.mark.parametrize("older", ["consul", "without the setting"])
def test_an_agent_without_namespaces_never_takes_one_for_the_default(binary, consul, older):
    with Agent(binary, "127.53.1.1", ENABLED | ACCESS_CONTROL, mode="server", token=ROOT_TOKEN) as server:
        team = Team("crimson")
        team.fill(server)
        server.put("/v1/kv/app/config", "of the default")
        with Agent(consul if older == "consul" else binary, "127.53.2.1", ACCESS_CONTROL, mode="client", join=[server.ip],
                   token=ROOT_TOKEN) as client:
            wait_until("the client has joined", lambda: client.ask(f"/v1/catalog/node/{client.name}"))
            for path in "kv/?recurse", "catalog/services", "health/service/web", "health/state/any", "acl/tokens", "connect/intentions":
                assert not team.is_in(json.dumps(client.get(f"/v1/{path}"))), path
            for request, body in [("PUT /v1/agent/service/register", {"Name": "web"}), ("PUT /v1/kv/app/config", "x"), ("GET /v1/kv/app/config", None)]:
                assert status(client, request, body, team.token) != 200, request
        assert server.request("GET", "/v1/kv/app/config?raw").text == "of the default"


def test_an_archive_has_no_trace_of_namespaces_while_only_the_default_is_used(binary):
    def state(config, namespace):
        """Its types of records, and how often it has the name of each field."""
        with Agent(binary, config=config | ACCESS_CONTROL, token=ROOT_TOKEN) as agent:
            wait_until("the CA has a root", lambda: (agent.ask("/v1/connect/ca/roots") or {}).get("ActiveRootID"))
            named = {"Namespace": namespace} if namespace else {}
            agent.put(f"/v1/kv/k?ns={namespace}", "x")
            agent.put("/v1/catalog/register", NODE | {"Service": {"Service": "web", **named}})
            agent.put("/v1/session/create", {"Node": "shared", "NodeChecks": [], **named})
            agent.put("/v1/config", {"Kind": "service-intentions", "Name": "web", "Sources": [{"Name": "a", "Action": "deny", **named}], **named})
            create_token(agent, 'key "k" { policy = "read" }')
            agent.cli("snapshot", "save", "all.snap")
            types = {json.loads(line)["Type"] for line in agent.cli("snapshot", "decode", "all.snap").stdout.splitlines()}
            with tarfile.open(agent.folder / "all.snap") as archive:
                content = archive.extractfile("state.bin").read()
            return [kind for kind in types if "Namespace" in kind], content.count(b"amespace"), content.count(b"Partition")

    assert state(ENABLED, "default") == state({}, "")


def test_the_commands_read_an_archive_and_an_export_with_namespaces(agent):
    Team("crimson").fill(agent)
    agent.cli("snapshot", "save", "all.snap")
    assert "Namespace" in agent.cli("snapshot", "inspect", "all.snap").stdout
    records = agent.cli("snapshot", "decode", "all.snap").stdout.splitlines()
    assert any('"app/config"' in record and "crimson" in record.replace(encoded("crimson"), "") for record in records)
    exported = agent.cli("kv", "export", "-namespace=*").stdout
    agent.call("DELETE", "/v1/kv/?recurse&ns=crimson")
    agent.cli("kv", "import", "-", stdin=exported)
    assert agent.cli("kv", "get", "-namespace=crimson", "app/config").stdout == "crimson\n"
