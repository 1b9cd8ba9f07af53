"""A deletion reaches everything, nothing else deletes, and there is a way back."""
import concurrent.futures
import json

import pytest
from harness import Agent, wait_until
from harness.secured import ACCESS_CONTROL, ROOT_TOKEN

from .teams import ENABLED, Team, create_namespace
from .test_namespaces import names, status

SECONDARY = ENABLED | {"datacenter": "dc2", "primary_datacenter": "dc1", "retry_join_wan": ["127.53.1.1"], "retry_interval_wan": "1s"}


def value(agent):
    return agent.request("GET", "/v1/kv/k?raw&ns=shop").text


@pytest.fixture
def datacenters(binary):
    """The secondary has a key in `shop`. Also yields an archive of the primary from before that namespace."""
    with Agent(binary, "127.53.1.1", ENABLED) as primary, Agent(binary, "127.53.2.1", SECONDARY) as secondary:
        before = primary.request("GET", "/v1/snapshot").body
        primary.put("/v1/namespace", {"Name": "shop"})
        wait_until("the secondary takes a key", lambda: status(secondary, "PUT /v1/kv/k?ns=shop", "of dc2") == 200)
        yield primary, secondary, before


def wait_until_orphaned(secondary, is_orphaned=True):
    wait_until("the secondary has noticed", lambda: secondary.get("/v1/namespace/shop").get("Orphaned", False) == is_orphaned)


def test_a_restore_of_the_primary_deletes_nothing_in_a_secondary(datacenters):
    primary, secondary, before = datacenters
    primary.put("/v1/snapshot", before)
    wait_until_orphaned(secondary)
    assert "lacks these namespaces" in secondary.cli("operator", "diagnose", check=False).stdout
    primary.put("/v1/namespace", {"Name": "shop"})
    wait_until_orphaned(secondary, is_orphaned=False)
    assert value(secondary) == "of dc2"
    primary.call("DELETE", "/v1/namespace/shop")
    wait_until("a deletion still arrives", lambda: names(secondary) == ["default"])


def test_the_backup_of_a_secondary_brings_a_deleted_namespace_back(datacenters):
    primary, secondary, _ = datacenters
    secondary.cli("snapshot", "save", "dc2.snap")
    primary.call("DELETE", "/v1/namespace/shop")
    wait_until("it is deleted", lambda: names(secondary) == ["default"])
    secondary.cli("snapshot", "restore", "dc2.snap")
    wait_until_orphaned(secondary)
    assert value(secondary) == "of dc2"
    secondary.cli("namespace", "delete", "shop")
    assert names(secondary) == ["default"]
    assert "is from datacenter" in secondary.cli("namespace", "restore", "-datacenter=dc1", "shop", "dc2.snap", check=False).stderr
    secondary.cli("namespace", "restore", "shop", "dc2.snap")
    assert (value(primary), value(secondary)) == ("", "of dc2")


@pytest.mark.parametrize("level", ["namespace", "partition"])
def test_one_tenant_is_restored_and_later_writes_stay(agent, join, level):
    team = Team("crimson", level)
    if level == "partition":
        agent.put("/v1/partition", {"Name": team.name})
    team.fill(join(team.name) if level == "partition" else agent)
    agent.cli("intention", "create", f"-{level}=crimson", "-deny", "a", "db")
    agent.cli("snapshot", "save", "all.snap")
    agent.cli(level, "delete", team.name)
    agent.put("/v1/kv/later", "x")
    agent.cli(level, "restore", team.name, "all.snap")
    for path in ("kv/app/config", "acl/policy/name/same", "acl/role/name/same", "acl/auth-method/same", "acl/binding-rules", "health/checks/web",
                 "config/ingress-gateway/gate", "config/service-intentions/db", f"acl/token/{team.ids['acl/token']}"):
        assert team.is_in(json.dumps(agent.call("GET", f"/v1/{path}", token=team.token))), path
    assert agent.get("/v1/kv/?keys") == ["later"]
    agent.put(f"/v1/kv/app/config?{team.scope}", "newer")
    assert "Nothing was added" in agent.cli(level, "restore", team.name, "all.snap").stdout
    assert agent.request("GET", f"/v1/kv/app/config?raw&{team.scope}").text == "newer"


def test_a_restored_token_does_not_get_another_policy_of_the_same_name(agent):
    def create(level):
        agent.put("/v1/namespace", {"Name": "shop"})
        return agent.put("/v1/acl/policy?ns=shop", {"Name": "keys", "Rules": f'key_prefix "" {{ policy = "{level}" }}'})

    create("read")
    agent.put("/v1/acl/role?ns=shop", {"Name": "keys", "Policies": [{"Name": "keys"}]})
    tokens = [agent.put("/v1/acl/token?ns=shop", {kind: [{"Name": "keys"}]})["SecretID"] for kind in ("Policies", "Roles")]
    agent.cli("snapshot", "save", "all.snap")
    agent.cli("namespace", "delete", "shop")
    other = create("write")
    assert agent.cli("namespace", "restore", "shop", "all.snap", check=False).returncode == 1
    assert agent.get("/v1/acl/tokens?ns=shop") == []
    agent.put(f"/v1/acl/policy/{other['ID']}?ns=shop", {"Name": "renamed"})
    agent.cli("namespace", "restore", "shop", "all.snap")
    assert [status(agent, f"{method} /v1/kv/k", token=token) for token in tokens for method in ("GET", "PUT")] == [404, 403] * 2


def test_a_restored_namespace_has_the_same_defaults_whatever_their_names_are_now(agent):
    ids = {name: agent.put("/v1/acl/policy", {"Name": name})["ID"] for name in ("renamed", "replaced")}
    create_namespace(agent, "shop", ACLs={"PolicyDefaults": [{"Name": name} for name in ids]})
    agent.cli("snapshot", "save", "all.snap")
    agent.cli("namespace", "delete", "shop")
    agent.put(f"/v1/acl/policy/{ids['renamed']}", {"Name": "new-name"})
    agent.call("DELETE", f"/v1/acl/policy/{ids['replaced']}")
    agent.put("/v1/acl/policy", {"Name": "replaced", "Rules": 'operator = "write"'})
    assert '"replaced", which no longer exists' in agent.cli("namespace", "restore", "shop", "all.snap").stderr
    assert agent.get("/v1/namespace/shop")["ACLs"]["PolicyDefaults"] == [{"ID": ids["renamed"], "Name": "new-name"}]


def test_a_restored_partition_has_its_bare_nodes_its_defaults_and_intentions_that_commands_can_extend(agent):
    agent.put("/v1/partition", {"Name": "east"})
    agent.put("/v1/acl/policy?partition=east", {"Name": "shared"})
    agent.put("/v1/acl/role?partition=east", {"Name": "staff", "Policies": [{"Name": "shared"}]})
    agent.put("/v1/namespace?partition=east", {"Name": "shop", "ACLs": {"PolicyDefaults": [{"Name": "shared"}], "RoleDefaults": [{"Name": "staff"}]}})
    agent.put("/v1/catalog/register?partition=east", {"Node": "printer", "Address": "127.53.9.9", "Check": {"Name": "ping", "Status": "passing"}})
    place = "-partition=east", "-namespace=shop"
    for arguments in ("*", "db"), ("-deny", "default/default/a", "db"), ("default/b", "db"):
        agent.cli("intention", "create", *place, *arguments)

    def contents():
        defaults = agent.get("/v1/namespace/shop?partition=east")["ACLs"]
        return ([it["Name"] for it in defaults["PolicyDefaults"] + defaults["RoleDefaults"]],
                [it["Name"] for it in agent.get("/v1/health/node/printer?partition=east")], agent.cli("intention", "match", *place, "db").stdout)

    before = contents()
    agent.cli("snapshot", "save", "all.snap")
    agent.cli("partition", "delete", "east")
    for _ in "restored", "repeated":
        agent.cli("partition", "restore", "east", "all.snap")
        assert contents() == before
    agent.cli("intention", "create", *place, "c", "db")


@pytest.mark.extended
@pytest.mark.duration(15)
def test_the_local_tokens_of_an_orphan_get_their_policies_back(binary):
    acl = {"enabled": True, "default_policy": "deny", "enable_token_replication": True, "tokens": {"replication": ROOT_TOKEN, "agent": ROOT_TOKEN}}
    with (Agent(binary, "127.53.1.1", ENABLED | ACCESS_CONTROL, token=ROOT_TOKEN) as primary,
          Agent(binary, "127.53.2.1", SECONDARY | {"acl": acl}, token=ROOT_TOKEN) as secondary):
        before = primary.request("GET", "/v1/snapshot").body
        create_namespace(primary, "shop")
        wait_until("it is replicated", lambda: secondary.ask("/v1/acl/policies?ns=shop") and secondary.ask("/v1/acl/tokens?ns=shop"))
        token = secondary.put("/v1/acl/token?ns=shop", {"Local": True, "Policies": [{"Name": "namespace-management"}]})["SecretID"]
        for agent in primary, secondary:
            agent.cli("snapshot", "save", "own.snap")
        primary.put("/v1/snapshot", before)
        wait_until("the policy is gone", lambda: status(secondary, "PUT /v1/kv/k", "x", token) == 403)
        for agent in primary, secondary:
            agent.cli("namespace", "restore", "shop", "own.snap")
        assert status(secondary, "PUT /v1/kv/k", "x", token) == 200


def test_feeds_end_and_a_new_namespace_inherits_no_audited_call(agent):
    team = Team("crimson")
    team.fill(agent)
    wait_until("the call is reported", lambda: agent.get("/v1/connect/intentions/audit?ns=crimson")["Calls"])
    feeds = ["/v1/kv-changes/?ns=crimson", "/v1/catalog/changes?ns=crimson"]
    paths = [f"{feed}&index={agent.request('GET', feed).consul_index}" for feed in feeds]
    with concurrent.futures.ThreadPoolExecutor() as pool:
        waiting = [pool.submit(agent.request, "GET", path) for path in paths]
        agent.cli("namespace", "delete", "crimson")
        assert [it.result().status for it in waiting] == [410, 410]
    agent.put("/v1/namespace", {"Name": "crimson"})
    assert [status(agent, f"GET {path}") for path in paths] == [410, 410]
    agent.put("/v1/connect/intentions/exact?ns=crimson&source=crimson&destination=web", {"Action": "allow", "AuditDeny": True})
    assert agent.get("/v1/connect/intentions/audit?ns=crimson")["Calls"] == []


@pytest.mark.parametrize("is_running", [True, False])
def test_an_agent_drops_the_services_of_a_deleted_namespace(cluster, agent, is_running):
    server, = cluster.servers
    for name in "shop", "other":
        server.put("/v1/namespace", {"Name": name})
        agent.register("old", "old", agent.ip, 80, Namespace=name)
    if not is_running:
        agent.kill()
    server.call("DELETE", "/v1/namespace/shop")
    server.put("/v1/namespace", {"Name": "shop"})
    if not is_running:
        agent.start()
    wait_until("it has dropped the service", lambda: agent.ask("/v1/agent/services?ns=shop") == {})
    agent.register("new", "new", agent.ip, 80, Namespace="shop")
    wait_until("the catalog has the new one", lambda: list(server.get("/v1/catalog/services?ns=shop")) == ["new"])
    assert '"old"' not in server.request("GET", "/v1/catalog/history?ns=shop").text
    assert list(agent.get("/v1/agent/services?ns=other")) == ["old"]


def test_an_agent_keeps_the_services_of_a_namespace_that_a_restore_has_lost(agent):
    before = agent.request("GET", "/v1/snapshot").body
    agent.put("/v1/namespace", {"Name": "shop"})
    agent.register("old", "old", agent.ip, 80, Namespace="shop")
    agent.put("/v1/snapshot", before)
    agent.put("/v1/namespace", {"Name": "shop"})
    agent.restart()
    wait_until("it is in the catalog again", lambda: agent.ask("/v1/catalog/service/old?ns=shop"))


@pytest.mark.extended
@pytest.mark.duration(15)
def test_large_writes_erase_no_history_of_other_keys_or_namespaces(binary):
    history = {"max_bytes": 1 << 20, "prefixes": [{"prefix": "config/", "max_bytes": 1 << 16}]}
    with Agent(binary, config=ENABLED | {"kv_history": history}, mode="server") as agent:
        for name in "default", *"abcd":
            agent.put("/v1/namespace", {"Name": name})
            for key in ["config/db", "quiet"] * 3:
                agent.put(f"/v1/kv/{key}?ns={name}", str(agent.request("GET", f"/v1/kv/{key}?ns={name}").consul_index) + name)
            for number in range(60):
                agent.put(f"/v1/kv/ring?ns={name}", f"{number:20000}")
        wait_until("the namespaces have given way", lambda: all(len(agent.get(f"/v1/kv-history/ring?ns={name}")) < 10 for name in "abcd"))
        for _ in "before", "after a restart":
            for name in "default", *"abcd":
                assert [len(agent.get(f"/v1/kv-history/{key}?ns={name}")) for key in ("config/db", "quiet")] == [3, 3]
            assert [status(agent, f"GET /v1/kv-changes/{prefix}?index=1") for prefix in ("", "ring", "quiet")] == [410, 410, 200]
            agent.request("GET", "/v1/snapshot")
            agent.restart()
