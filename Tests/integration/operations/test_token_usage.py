"""Operators learn which tokens are in use and what they need, and tighten them without locking themselves out."""

import json
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness import Agent, Cluster, wait_until
from harness.secured import ACCESS_CONTROL, ROOT_TOKEN, create_token, secured_cluster

KEY = "/v1/kv/app/setting"
# Client agents see changes of tokens at once.
NO_CACHE = {"acl": ACCESS_CONTROL["acl"] | {"token_ttl": "0s"}}


@pytest.fixture
def cluster(binary, tmp_path):
    with secured_cluster(binary, tmp_path, "127.1", {}, servers=1, client_only=NO_CACHE) as running:
        running.clients[0].put(KEY, "value")
        yield running


@pytest.fixture
def agent(binary):
    with Agent(binary, config=ACCESS_CONTROL, mode="server", token=ROOT_TOKEN) as running:
        wait_until("the token works", lambda: running.ask("/v1/acl/token/self"))
        yield running


def accessor_of(agent, token):
    return next(one["AccessorID"] for one in agent.get("/v1/acl/tokens") if one["SecretID"] == token)


def last_use(agent, accessor):
    return next((use for use in (agent.ask("/v1/acl/token-uses") or {}).get("Uses", []) if use["AccessorID"] == accessor), {})


def least_policy(agent, accessor, *flags):
    return agent.cli("acl", "token", "least-policy", f"-accessor-id={accessor}", *flags, check=False).stdout.splitlines()[1:]


@pytest.mark.extended
@pytest.mark.duration(30)
def test_the_last_use_names_its_agent_needs_no_write_for_each_request_and_survives_restarts(cluster):
    [server], [client] = cluster.servers, cluster.clients
    reader, local, idle = (create_token(client, 'key_prefix "" { policy = "read" } agent_prefix "" { policy = "read" }') for _ in range(3))

    def commit_index():
        return int(server.get("/v1/agent/self")["Stats"]["raft"]["commit_index"])

    before = commit_index()
    for _ in range(300):
        client.call("GET", KEY, token=reader)
    # The servers never see this request.
    client.call("GET", "/v1/agent/self", token=local)
    for token in reader, local:
        wait_until("the use is reported", lambda token=token: last_use(server, accessor_of(server, token)).get("Agent") == client.name)
    assert commit_index() - before < 20

    server.kill()
    server.start()
    use = wait_until("the server is back", lambda: last_use(client, accessor_of(client, reader)) if client.ask(KEY) else None)
    assert use["Agent"] == client.name and use["LastUsed"].endswith(":00:00Z")
    unused = json.loads(client.cli("acl", "token", "list", "-unused-for=1ms", "-format=json").stdout)
    assert {token["SecretID"] for token in unused} - {"anonymous"} == {idle}
    too_long = client.cli("acl", "token", "list", "-unused-for=30d")
    assert len(too_long.stdout.splitlines()) == 1 and "uses have only been tracked since" in too_long.stderr

    # A snapshot lacks the uses after it, so nothing counts as unused for the time before a restore.
    tracked = client.get("/v1/acl/token-uses")["TrackedSince"]
    client.cli("snapshot", "save", "backup.snap")
    client.cli("snapshot", "restore", "backup.snap")
    assert client.get("/v1/acl/token-uses").get("TrackedSince") != tracked
    assert last_use(client, accessor_of(client, reader))
    # Agents report a token once an hour, so the rest of this hour is not known either.
    client.request("GET", KEY, token=idle)
    assert wait_until("the tracking begins", lambda: client.get("/v1/acl/token-uses").get("TrackedSince")).endswith(":00:00Z")


@pytest.mark.extended
@pytest.mark.duration(30)
@pytest.mark.parametrize("replicates", [True, False], ids=["replicated", "not replicated"])
def test_a_use_in_a_secondary_datacenter_is_seen_in_the_primary(binary, agent, replicates):
    acl = {"enabled": True, "default_policy": "deny", "enable_token_replication": replicates, "token_ttl": "0s",
           "tokens": {"agent": ROOT_TOKEN, "replication": ROOT_TOKEN}}
    config = {"datacenter": "dc2", "primary_datacenter": "dc1", "retry_join_wan": [agent.ip], "acl": acl}
    token = create_token(agent, 'key_prefix "" { policy = "write" }')
    accessor = accessor_of(agent, token)
    agent.cli("acl", "token", "record", f"-accessor-id={accessor}")
    with Cluster(binary, "127.2", config, servers=1, token=ROOT_TOKEN) as secondary:
        [remote] = secondary.servers
        wait_until("the token works", lambda: remote.request("PUT", KEY, "value", token=token).status == 200)
        wait_until("the primary knows", lambda: last_use(agent, accessor).get("Datacenter") == "dc2")
        wait_until("it is recorded", lambda: least_policy(agent, accessor) == ['key "app/setting" { policy = "write" }'])
        agent.cli("acl", "token", "disable", f"-accessor-id={accessor}")
        wait_until("it is refused", lambda: remote.request("GET", KEY, token=token).status == 403)
        remote.kill()
        silent = agent.get("/v1/acl/token-uses")
        assert silent["MissingDatacenters"] == ["dc2"] and "TrackedSince" not in silent


@pytest.mark.duration(15)
def test_a_disabled_token_is_refused_everywhere_until_it_is_enabled(cluster):
    [server], [client] = cluster.servers, cluster.clients
    token = create_token(client, 'key_prefix "" { policy = "read" } agent_prefix "" { policy = "read" }')
    accessor = accessor_of(client, token)

    def statuses():
        return {agent.request("GET", path, token=token).status for agent in cluster.agents for path in (KEY, "/v1/agent/self", "/v1/acl/token/self")}

    assert statuses() == {200}
    client.cli("acl", "token", "disable", f"-accessor-id={accessor}")
    assert statuses() == {403}
    # Programs that do not know the field must not enable it.
    assert client.put(f"/v1/acl/token/{accessor}", {"Policies": client.get(f"/v1/acl/token/{accessor}")["Policies"]})["Disabled"]
    client.cli("snapshot", "save", "backup.snap")
    client.cli("snapshot", "restore", "backup.snap")
    server.restart()
    wait_until("the server is back", lambda: client.ask(KEY))
    assert statuses() == {403}
    client.cli("acl", "token", "enable", f"-accessor-id={accessor}")
    assert statuses() == {200}
    assert "cannot be disabled" in client.cli("acl", "token", "disable", "-accessor-id=anonymous", check=False).stderr


@pytest.mark.duration(20)
def test_the_least_policy_of_a_management_token_allows_what_it_did_at_all_agents(cluster):
    [server], [client] = cluster.servers, cluster.clients
    client.register("db", "db", "192.0.2.1", 5432)
    made = client.put("/v1/acl/token", {"Policies": [{"Name": "global-management"}]})
    token, accessor = made["SecretID"], made["AccessorID"]

    def work():
        client.call("PUT", "/v1/agent/service/register", {"Name": "web"}, token=token)
        server.call("PUT", "/v1/kv/locks/web", "", token=token)
        client.call("GET", "/v1/agent/metrics", token=token)
        return (client.call("GET", "/v1/kv/app/?recurse", token=token),
                [found["Service"]["ID"] for found in client.call("GET", "/v1/health/service/db?cached", token=token)])

    # This answer is in the agent's cache before the recording begins.
    answers = work()
    client.cli("acl", "token", "record", f"-accessor-id={accessor}")
    client.call("POST", "/v1/internal/acl/authorize", [{"Resource": "operator", "Access": "write"}], token=token)
    work()
    expected = [f'agent "{client.name}" {{ policy = "read" }}', 'key_prefix "app/" { policy = "read" }', 'key "locks/web" { policy = "write" }',
                f'node "{client.name}" {{ policy = "read" }}', 'service "db" { policy = "read" }', 'service "web" { policy = "write" }']
    wait_until("all agents have reported", lambda: set(least_policy(client, accessor)) >= set(expected))
    client.cli("acl", "token", "record", "-stop", f"-accessor-id={accessor}")
    assert least_policy(client, accessor) == expected
    assert any(line.startswith('- operator = "write"  # unused') for line in least_policy(client, accessor, "-diff"))

    client.cli("acl", "policy", "create", "-name=web", "-rules=-", stdin="\n".join(expected))
    client.cli("acl", "token", "update", f"-accessor-id={accessor}", "-policy-name=web")
    assert work() == answers
    assert client.request("GET", "/v1/kv/other", token=token).status == 403
    assert least_policy(client, accessor, "-diff") == ["The token needs each of its rules."]


@pytest.mark.extended
@pytest.mark.duration(15)
def test_a_template_with_a_glob_is_rendered_for_each_token_and_follows_its_changes(cluster):
    client = cluster.clients[0]
    rules = 'key_prefix "team/" { policy = "read" } key_glob "team/*/secrets/**" { policy = "deny" } agent_glob "*" { policy = "read" }\n'
    own = 'key_prefix "team/{{.Name}}/secrets/" { policy = "write" }'
    client.cli("acl", "policy", "create", "-template", "-name=team", f"-rules={rules}{own}")
    assert "team" in client.cli("acl", "templated-policy", "list").stdout.split()
    assert "team/shop/secrets/" in client.cli("acl", "templated-policy", "preview", "-name=team", "-var=name:shop").stdout
    made = json.loads(client.cli("acl", "token", "create", "-templated-policy=team", "-var=name:shop", "-format=json").stdout)
    for key in "shop/secrets/a", "bank/secrets/a", "bank/port":
        client.put(f"/v1/kv/team/{key}", "")

    def visible():
        return client.request("GET", "/v1/kv/team/?keys", token=made["SecretID"]).json()

    assert visible() == ["team/bank/port", "team/shop/secrets/a"]
    assert client.request("GET", "/v1/agent/self", token=made["SecretID"]).status == 200
    explained = client.cli("acl", "explain", f"-accessor-id={made['AccessorID']}", "key", "read", "team/bank/secrets/a", check=False).stdout
    assert 'key_glob "team/*/secrets/**" deny, line 1 of policy "team:shop"' in explained

    client.cli("acl", "policy", "update", "-name=team", f"-rules={own}")
    assert visible() == ["team/shop/secrets/a"]
    for body, reason in (({"Policies": [{"Name": "team"}]}, "is a template"),
                         ({"TemplatedPolicies": [{"TemplateName": "team", "TemplateVariables": {"name": 'a" {} key_prefix "'}}]}, "invalid name")):
        assert reason in client.request("PUT", "/v1/acl/token", body).text
    assert "only variable" in client.request("PUT", "/v1/acl/policy", {"Name": "x", "Template": True, "Rules": own + ' key "{{.Other}}" { policy = "read" }'}).text
    client.cli("acl", "policy", "delete", "-name=team")
    assert "TemplatedPolicies" not in client.get(f"/v1/acl/token/{made['AccessorID']}")
    assert client.request("GET", "/v1/kv/team/shop/secrets/a", token=made["SecretID"]).status == 403


@pytest.mark.extended
@pytest.mark.duration(20)
def test_what_consul_would_ignore_is_refused_beside_it_and_fails_closed_when_it_joins_later(agent, consul):
    glob = {"Name": "glob", "Rules": 'agent_prefix "" { policy = "read" } agent_glob "old*" { policy = "deny" }'}
    earlier = create_token(agent, glob["Rules"])
    plain = create_token(agent, 'agent_prefix "" { policy = "read" }')
    with Agent(consul, "127.0.0.2", ACCESS_CONTROL, mode="client", name="old", join=[agent.ip], token=ROOT_TOKEN) as old:
        wait_until("a plain token works", lambda: old.request("GET", "/v1/agent/self", token=plain).status == 200)
        assert old.request("GET", "/v1/agent/self", token=earlier).status == 403
        accessor = accessor_of(agent, plain)
        for path, body in (("policy", glob), ("policy", {"Name": "t", "Template": True, "Rules": 'key "{{.Name}}" { policy = "read" }'}),
                           (f"token/{accessor}", {"Disabled": True})):
            assert "not yet upgraded: old" in agent.request("PUT", f"/v1/acl/{path}", body).text
        assert wait_until("the server has seen the token", lambda: last_use(agent, accessor))["Agent"] == ""
        assert agent.get("/v1/acl/token-uses")["SilentAgents"] == ["old"]


@pytest.mark.duration(10)
def test_the_last_management_token_is_taken_away_only_with_a_flag(agent):
    root = accessor_of(agent, ROOT_TOKEN)
    agent.put("/v1/acl/token", {"Policies": [{"Name": "global-management"}], "ExpirationTTL": "1h"})
    agent.put("/v1/acl/policy", {"Name": "no-acls", "Rules": 'acl = "deny"'})
    agent.put("/v1/acl/policy", {"Name": "extra"})
    other = create_token(agent, 'acl = "write"')

    def is_refused(*command):
        result = agent.cli("acl", *command, token=other, check=False)
        assert result.returncode == 0 or "-allow-lockout" in result.stderr, result.stderr
        return result.returncode != 0

    for command in ("delete",), ("disable",), ("update", "-policy-name=extra"), ("update", "-append-policy-name=no-acls"):
        assert is_refused("token", *command, f"-accessor-id={root}"), command
    role = agent.put("/v1/acl/role", {"Name": "admin", "Policies": [{"Name": "global-management"}, {"Name": "extra"}]})["ID"]
    assert not is_refused("token", "update", f"-accessor-id={root}", "-policy-name=extra", "-role-name=admin")
    assert is_refused("role", "delete", "-name=admin")
    assert is_refused("role", "update", f"-id={role}", "-no-merge", "-policy-name=extra")
    assert is_refused("policy", "update", "-name=extra", '-rules=acl = "deny"')
    assert "no lasting management token" not in agent.logs()

    assert not is_refused("token", "disable", f"-accessor-id={root}", "-allow-lockout")
    assert not is_refused("token", "enable", f"-accessor-id={root}")
    # The API stays as Consul has it.
    assert agent.call("DELETE", f"/v1/acl/token/{root}", token=other)
    wait_until("both are logged", lambda: agent.logs().count("no lasting management token") == 2)


def test_concurrent_changes_leave_one_management_token(agent):
    holders = [accessor_of(agent, ROOT_TOKEN)]
    agent.token = create_token(agent, 'acl = "write"')
    with ThreadPoolExecutor(8) as threads:
        for _ in range(20):
            holders += [agent.put("/v1/acl/token", {"Policies": [{"Name": "global-management"}]})["AccessorID"] for _ in range(7)]
            changes = [threads.submit(agent.request, method, f"/v1/acl/token/{holder}?keep-management", {})
                       for method, holder in zip(["DELETE", "PUT"] * 4, holders, strict=True)]
            statuses = [change.result().status for change in changes]
            assert sorted(statuses) == [200] * 7 + [409]
            holders = [holders[statuses.index(409)]]
