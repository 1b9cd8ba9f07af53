"""Validating, previewing, applying and undoing config entries, and the history of policies."""
import json

import pytest
from harness import Agent, Cluster, wait_until
from harness.secured import ACCESS_CONTROL, ROOT_TOKEN, create_token, https_cluster

TENANCY = {"tenancy": {"enabled": True}}


def defaults(name, protocol="http", **more):
    return {"Kind": "service-defaults", "Name": name, "Protocol": protocol, **more}


def interlocked(protocol, **more):
    """Neither service can change its protocol alone."""
    return [defaults("x", protocol, **more), defaults("y", protocol, **more),
            {"Kind": "service-resolver", "Name": "x", "Redirect": {"Service": "y"}, **more}]


def config(agent, words, entries=None, **options):
    """Runs `consul config WORDS`, on a folder with these entries if there are any."""
    arguments = words.split()
    if entries is not None:
        folder = agent.folder / "mesh"
        folder.mkdir(exist_ok=True)
        for file in folder.iterdir():
            file.unlink()
        for place, entry in enumerate(entries):
            (folder / f"{place}.json").write_text(json.dumps(entry))
        arguments.append("mesh")
    return agent.cli("config", *arguments, **{"check": False} | options)


def apply(agent, entries, flags=""):
    """The index of the change."""
    return json.loads(config(agent, f"apply -format=json {flags}", entries, check=True).stdout)["Index"]


def protocols(agent, query=""):
    return {entry["Name"]: entry.get("Protocol") for entry in agent.get(f"/v1/config/service-defaults?{query}")}


@pytest.fixture(scope="module")
def alone(binary):
    with Agent(binary, "127.1.34.1") as agent:
        yield agent


@pytest.fixture
def cluster(binary, tmp_path):
    with https_cluster(binary, tmp_path, "127.1", TENANCY) as cluster:
        yield cluster


@pytest.mark.parametrize(("text", "line", "message"), [
    ('Kind = "service-defaults"\nName = "a"\n\nProtocl = "http"\n', 4, 'did you mean "Protocol"'),
    ('Kind = "service-defaults"\nName = "a\n', 2, "not terminated"),
    ('Kind = "service-intentions"\nName = "a"\nSources = [\n{ Name = "b", Action = "allow" },\n{ Name = "c", Action = "dny" },\n]\n', 5, "Action"),
    ('Kind = "service-splitter"\nName = "web"\nSplits = [\n{ Weight = 100, ServiceSubset = "v9" },\n]\n', 4, 'no subset "v9"'),
    ('Kind = "service-router"\nName = "raw"\n', 2, "need HTTP"),
    ('Kind = "service-defaults"\nName = "WEB"\n', 2, "defined twice"),
    ("", 1, "has no Kind"),
])
def test_validation_names_the_file_and_the_line_without_an_agent(alone, tmp_path, text, line, message):
    (tmp_path / "a.json").write_text(json.dumps(defaults("web")))
    (tmp_path / "notes.txt").write_text("no entry")
    (tmp_path / "team").mkdir()
    (tmp_path / "team/loop").symlink_to(tmp_path)
    alone.cli_variables = {"CONSUL_HTTP_ADDR": "127.1.34.1:1"}
    try:
        assert config(alone, f"validate {tmp_path}").returncode == 0
        (tmp_path / "team/wrong.hcl").write_text(text)
        done = config(alone, f"validate {tmp_path}")
    finally:
        alone.cli_variables = {}
    assert done.returncode == 1 and done.stderr.startswith(f"{tmp_path}/team/wrong.hcl:{line}: ") and message in done.stderr


@pytest.mark.parametrize("request_line", [
    "PUT /v1/config-apply", "PUT /v1/config-apply?dry-run=0", "PUT /v1/config-apply?set=", "PUT /v1/config-rollback?to=1&dryrun",
    "PUT /v1/config-rollback",
    "PUT /v1/config-rollback?to=1&undo=1", "PUT /v1/config-rollback?to=1&name=web", "PUT /v1/config-rollback?to=1&kind=",
    "PUT /v1/config-rollback?undo=1&kind=mesh", "GET /v1/config-history?kind=acl-policy", "GET /v1/config-history?limit=0",
])
def test_a_request_that_is_unclear_is_refused(alone, request_line):
    assert alone.request(*request_line.split()).status == 400


def test_pruning_refuses_an_empty_folder_also_beside_a_full_one(alone, tmp_path):
    apply(alone, [defaults("one"), defaults("two")], "-set=empty")
    for entries, more in ([], ""), ([defaults("one")], tmp_path):
        done = config(alone, f"apply -set=empty -prune {more}", entries)
        assert done.returncode == 1 and "no .hcl or .json file" in done.stderr
    (tmp_path / "submodule").mkdir()
    (tmp_path / "one.json").write_text(json.dumps(defaults("one")))
    assert "submodule, and -prune refuses" in config(alone, f"apply -set=empty -prune {tmp_path}").stderr
    assert {"one", "two"} <= set(protocols(alone))


@pytest.mark.extended
@pytest.mark.duration(15)
def test_a_harmless_change_is_harmless_through_every_agent(cluster):
    for agent in cluster.agents:
        assert config(agent, "diff -fail-on-harm", [defaults("harmless")]).returncode == 2


def test_a_reader_finds_drift_and_an_apply_is_undone_after_a_restart_but_not_across_a_restore(cluster):
    agent = cluster.clients[0]
    reader = create_token(agent, 'service_prefix "" { policy = "read" }')
    apply(agent, interlocked("http"))
    archive = agent.request("GET", "/v1/snapshot").body
    assert config(agent, "diff", interlocked("http"), token=reader).returncode == 0
    preview = config(agent, "diff -format=json", interlocked("grpc"), token=reader)
    assert preview.returncode == 2
    assert config(agent, "diff", [defaults("x", "grpc")], token=reader).returncode == 1
    assert "Permission denied" in config(agent, "apply", interlocked("grpc"), token=reader).stderr

    agent.put("/v1/config", defaults("y", Meta={"by": "somebody else"}))
    late = config(agent, f"apply -unchanged-since={json.loads(preview.stdout)['Index']}", interlocked("grpc"))
    assert "service-defaults/y has changed" in late.stderr and protocols(agent) == {"x": "http", "y": "http"}

    index = apply(agent, interlocked("grpc"))
    assert agent.get("/v1/config-history")[0]["AccessorID"] == agent.get("/v1/acl/token/self")["AccessorID"]
    assert json.loads(config(agent, "history -format=json", token=create_token(agent, 'service "x" { policy = "read" }')).stdout)[0]["Name"] == "x"
    cluster.servers[0].kill()
    cluster.servers[0].start()
    cluster.wait_until_whole()
    assert "Permission denied" in config(agent, f"rollback -undo={index}", token=reader).stderr
    config(agent, f"rollback -undo={index}", check=True)
    assert protocols(agent) == {"x": "http", "y": "http"} and agent.get("/v1/config/service-defaults/y")["Meta"] == {"by": "somebody else"}
    assert len(agent.get("/v1/config-history?kind=service-defaults&name=x")) == 3

    agent.put("/v1/snapshot", archive)
    assert "older than the history" in config(agent, f"rollback -to={index}").stderr
    assert "has changed" in config(agent, f"apply -unchanged-since={index}", interlocked("grpc")).stderr
    config(agent, f"rollback -undo={apply(agent, interlocked('grpc'))}", check=True)
    assert protocols(agent) == {"x": "http", "y": "http"}


@pytest.mark.duration(10)
def test_one_apply_spans_namespaces_and_partitions_while_each_namespace_has_its_own_sets(cluster):
    agent = cluster.clients[0]
    agent.put("/v1/partition", {"Name": "east"})
    for name in "shop", "bank":
        agent.put("/v1/namespace", {"Name": name})
    apply(agent, [defaults("web"), defaults("old")], "-namespace=bank -set=prod")
    for_all = {"Kind": "service-intentions", "Name": "*", "Namespace": "*", "Sources": [{"Name": "*", "Namespace": "*", "Action": "allow"}]}
    everywhere = [defaults("web"), *interlocked("http", Namespace="shop"), defaults("web", "grpc", Partition="east"), for_all,
                  {"Kind": "proxy-defaults", "Name": "global", "Partition": "east"}]
    assert config(agent, "validate", everywhere).returncode == 0
    assert "*/* -> */*: becomes allowed" in config(agent, "diff", everywhere).stdout
    index = apply(agent, everywhere, "-set=prod -prune")
    assert config(agent, "diff -set=prod -prune", everywhere).returncode == 0
    places = ["", "ns=shop", "ns=bank", "partition=east"]
    full = [protocols(agent, place) for place in places]
    assert full == [{"web": "http"}, {"x": "http", "y": "http"}, {"old": "http", "web": "http"}, {"web": "grpc"}]

    assert "other namespaces" in config(agent, f"rollback -to={index - 1}").stderr
    pruned = apply(agent, [defaults("web")], "-set=prod -prune")
    assert [len(protocols(agent, place)) for place in places] == [1, 0, 2, 0] and not agent.get("/v1/connect/intentions?ns=*")
    # After a snapshot, the history comes from its file instead of the log.
    agent.request("GET", "/v1/snapshot")
    cluster.servers[0].restart()
    cluster.wait_until_whole()
    config(agent, f"rollback -undo={pruned}", check=True)
    assert config(agent, "diff -set=prod -prune", everywhere).returncode == 0
    config(agent, f"rollback -to={index - 1} -set=prod", check=True)
    assert [len(protocols(agent, place)) for place in places] == [0, 0, 2, 0]


@pytest.mark.parametrize("needs_http", [
    {"Kind": "service-splitter", "Splits": [{"Weight": 100}]},
    {"Kind": "service-intentions", "Sources": [{"Name": "web", "Permissions": [{"Action": "allow", "HTTP": {"PathPrefix": "/"}}]}]},
])
@pytest.mark.parametrize("place", [{}, {"Namespace": "shop"}, {"Partition": "east"}, {"Namespace": "shop", "Partition": "east"}])
def test_the_entry_that_an_error_suggests_resolves_the_error(alone, needs_http, place):
    entry = {**needs_http, "Name": "api", **place}
    suggested = json.loads(config(alone, "validate", [entry]).stderr.split("yet, write ")[1])
    assert suggested == defaults("api", **place)
    config(alone, "validate", [entry, suggested], check=True)


def test_routes_are_bound_after_an_apply_and_their_status_is_no_drift(alone):
    entries = [
        {"Kind": "api-gateway", "Name": "edge", "Listeners": [{"Name": "http", "Port": 8080, "Protocol": "http"}]}, defaults("shop"),
        {"Kind": "http-route", "Name": "shop", "Parents": [{"Kind": "api-gateway", "Name": "edge"}], "Rules": [{"Services": [{"Name": "shop"}]}]},
    ]
    index = apply(alone, entries)
    wait_until("the route is bound", lambda: '"Bound"' in alone.request("GET", "/v1/config/http-route/shop").text)
    assert config(alone, "diff", entries).returncode == 0
    config(alone, f"rollback -undo={index}", check=True)
    wait_until("the binding is gone", lambda: alone.get("/v1/config/bound-api-gateway") == [])


@pytest.mark.extended
@pytest.mark.duration(15)
def test_a_secondary_datacenter_previews_its_own_instances_and_copies_what_is_valid_only_together(binary):
    secondary = {"datacenter": "dc2", "primary_datacenter": "dc1", "retry_join_wan": ["127.1.1.1"], "retry_interval_wan": "1s"}
    with Agent(binary, "127.1.1.1", TENANCY) as one, Agent(binary, "127.1.2.1", TENANCY | secondary) as two:
        wait_until("both datacenters are known", lambda: len(two.get("/v1/catalog/datacenters")) == 2)
        one.put("/v1/namespace", {"Name": "shop"})
        wait_until("the namespace is copied", lambda: two.ask("/v1/namespace/shop"))

        def entries(protocol):
            """In the namespace, y has its protocol from the proxy-defaults."""
            own, _, resolver = interlocked(protocol, Namespace="shop")
            return [*interlocked(protocol), own, resolver, {"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": protocol}}]

        def expect(protocol):
            wanted = [{"x": protocol, "y": protocol}, {"x": protocol}]
            wait_until(f"dc2 has {protocol}", lambda: [protocols(two), protocols(two, "ns=shop")] == wanted)

        apply(two, entries("http"))
        expect("http")
        index = apply(two, entries("grpc"))
        expect("grpc")
        assert two.get("/v1/config-history")[0]["Index"] == index
        config(two, f"rollback -undo={index}", check=True)
        expect("http")

        for agent, version in (one, "v2"), (two, "v1"):
            agent.register("api", "api", agent.ip, 80, Meta={"version": version}, Connect={"Native": True})
        resolver = {"Kind": "service-resolver", "Name": "api", "DefaultSubset": "v2", "Subsets": {"v2": {"Filter": "Service.Meta.version == v2"}}}
        preview = json.loads(config(two, "diff -format=json", [resolver]).stdout)
        assert [(it["Subset"], it["Datacenter"]) for it in preview["Traffic"]] == [("v2", "dc2")]

        upstreams = [{"DestinationName": "api", "Datacenter": "dc1", "LocalBindPort": 9191}]
        two.register("web", "web", two.ip, 80, Connect={"SidecarService": {"Proxy": {"Upstreams": upstreams}}})
        denial = {"Kind": "service-intentions", "Name": "api", "Sources": [{"Name": "web", "Action": "deny"}]}
        for agent in one, two:
            assert config(agent, "diff -fail-on-harm", [defaults("harmless")]).returncode == 2
            assert "web -> api: becomes denied" in config(agent, "diff -fail-on-harm", [denial]).stderr


@pytest.mark.extended
@pytest.mark.duration(15)
@pytest.mark.parametrize("leader", ["ours", "consul"])
def test_beside_a_server_of_consul_an_apply_writes_nothing(binary, consul, leader):
    cluster = Cluster(binary, config=ACCESS_CONTROL, servers=2, token=ROOT_TOKEN)
    ours, theirs = cluster.servers if leader == "ours" else reversed(cluster.servers)
    theirs.binary = consul
    cluster.servers[0].config |= {"bootstrap_expect": 1, "autopilot": {"server_stabilization_time": "1s"}}
    cluster.servers[1].config |= {"bootstrap_expect": 0}
    with cluster:
        done = config(ours, "apply", [defaults("a"), defaults("b")])
        assert done.returncode == 1 and "atomic" in done.stderr and protocols(ours) == {}
        ours.put("/v1/acl/policy", {"Name": "authored"})
        wait_until("Consul has the policy", lambda: theirs.ask("/v1/acl/policy/name/authored?stale"))


@pytest.mark.duration(10)
def test_a_deleted_policy_returns_to_its_tokens_and_roles(cluster):
    agent = cluster.clients[0]

    def policy(*words, **options):
        return agent.cli("acl", "policy", *words, **options)

    made = agent.put("/v1/acl/policy", {"Name": "app", "Rules": 'key "a" { policy = "write" }'})
    role = agent.put("/v1/acl/role", {"Name": "app", "Policies": [{"ID": made["ID"]}]})
    secrets = [agent.put("/v1/acl/token", links)["SecretID"] for links in ({"Policies": [{"ID": made["ID"]}]}, {"Roles": [{"ID": role["ID"]}]})]

    def statuses():
        return {agent.request("PUT", "/v1/kv/a", token=secret).status for secret in secrets}

    policy("update", "-name=app", '-rules=key "a" { policy = "read" }')
    policy("delete", "-name=app")
    assert statuses() == {403}
    changes = json.loads(policy("history", "-name=app", "-format=json").stdout)
    assert len(changes) == 3 and {it["AccessorID"] for it in changes} == {agent.get("/v1/acl/token/self")["AccessorID"]}
    assert "Permission denied" in policy("history", token=secrets[0], check=False).stderr

    namesake = agent.put("/v1/acl/policy", {"Name": "app"})
    back = ["rollback", "-name=app", f"-to={made['ModifyIndex']}"]
    assert "another policy is now named" in policy(*back, check=False).stderr
    agent.call("DELETE", f"/v1/acl/policy/{namesake['ID']}")
    output = policy(*back).stdout
    assert "applies again to 1 token and 1 role" in output and statuses() == {200}
    agent.cli(*output.split("To undo: consul ")[1].split())
    assert statuses() == {403}


def test_a_rollback_of_a_policy_keeps_the_last_management_token(cluster):
    agent = cluster.clients[0]
    made = agent.put("/v1/acl/policy", {"Name": "limit", "Rules": 'acl = "deny"'})
    agent.put(f"/v1/acl/policy/{made['ID']}", {"Name": "limit"})
    root = agent.get("/v1/acl/token/self")
    agent.put(f"/v1/acl/token/{root['AccessorID']}", {"Policies": [*root["Policies"], {"ID": made["ID"]}]})
    done = agent.cli("acl", "policy", "rollback", "-name=limit", f"-to={made['ModifyIndex']}", check=False)
    assert "no lasting management token" in done.stderr and agent.get(f"/v1/acl/policy/{made['ID']}")["Rules"] == ""
