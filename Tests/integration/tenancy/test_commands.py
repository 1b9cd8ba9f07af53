"""A command acts where its flag, its environment, its file or its token says, and nowhere else."""
import json
import shlex

import pytest
from harness import Agent, wait_until

from .commands import READS, SCOPED, UNCHECKED, WITHOUT_CALL, WRITES
from .teams import ENABLED, NODE, Team, auth_method, create_namespace

RECORDS = ["acl/auth-methods?", "acl/binding-rules?", "acl/policies?", "acl/roles?", "acl/tokens?", "config/?", "kv-history/?recurse",
           "catalog/services?", "health/state/critical?"]
OF_PARTITION = ["namespaces?", "peerings?"]


@pytest.fixture
def plain(binary):
    """Without ACLs, with the namespace `shop` and the partition `east`."""
    with Agent(binary, config=ENABLED) as agent:
        agent.put("/v1/namespace", {"Name": "shop"})
        agent.put("/v1/partition", {"Name": "east"})
        yield agent


def run(agent, words, variables=None, **options):
    usual, agent.cli_variables = agent.cli_variables, agent.cli_variables | (variables or {})
    try:
        return agent.cli(*shlex.split(words), check=False, **options)
    finally:
        agent.cli_variables = usual


def contents(client, team):
    found = {path: client.call("GET", f"/v1/{path}&{team.scope}").json() for path in RECORDS + OF_PARTITION * (team.level == "partition")}
    if team.level == "namespace":
        found["config/?"] = [it for it in found["config/?"] if it["Kind"] != "exported-services"]
        found["exports"] = [it for it in client.call("GET", "/v1/exported-services").json() if it["Namespace"] == team.name]
    return found


def intentions(agent):
    return {(f"{it['SourceNS']}/{it['SourceName']}", f"{it['DestinationNS']}/{it['DestinationName']}", it["Action"])
            for it in agent.get("/v1/connect/intentions?ns=*")}


def test_every_command_with_a_scope_is_listed():
    assert {call.command for call in READS + WRITES} | WITHOUT_CALL == SCOPED["partition"]


@pytest.mark.extended
@pytest.mark.duration(20)
@pytest.mark.parametrize("way", ["flag", "environment", "token"])
@pytest.mark.parametrize("level", SCOPED)
def test_a_command_reads_and_changes_only_what_its_team_has(agent, join, level, way):
    own, other = Team("crimson", level), Team("turquoise", level)
    for team in own, other:
        if level == "partition":
            agent.put("/v1/partition", {"Name": team.name})
        team.agent = join(team.name) if level == "partition" else agent
        team.fill(team.agent)
        agent.put(f"/v1/config?{team.scope}", {"Kind": "service-defaults", "Name": team.name})
    wait_until("the agents have reported", lambda: all(agent.get(f"/v1/connect/intentions/audit?{it.scope}")["Calls"] for it in (own, other)))
    agent.write("method.json", json.dumps(auth_method("new")["Config"]))
    agent.cli("snapshot", "save", "all.snap")

    def applies(call):
        return level == "partition" or not (call.is_of_partition or (call.needs_operator and way == "token"))

    def perform(call):
        arguments = call.arguments.format(role=own.ids["acl/role"], index=own.first_index, token=own.ids["acl/token"], rule=own.ids["acl/binding-rule"])
        # The flag has to win against the environment.
        variables = {} if way == "token" else {f"CONSUL_{level.upper()}": (other if way == "flag" else own).name}
        flag = f"-{level}={own.name}" if way == "flag" else ""
        at = own.agent if call.command in ("lock", "maint", "members", "services register", "services deregister") else agent
        return run(at, f"{call.command} {flag} {arguments}", variables, stdin=call.stdin, token=own.token if way == "token" else None)

    mistakes = []
    for call in filter(applies, READS):
        done = perform(call)
        if not own.is_in(done.stdout) or other.is_in(done.stdout):
            mistakes.append(f"{call.command}: {done.stdout}{done.stderr}")
    with agent.client() as client:
        watched = own, other, Team("default", level)
        before = [contents(client, team) for team in watched]
        for call in filter(applies, WRITES):
            done = perform(call)
            after = [contents(client, team) for team in watched]
            changed = [team.name for team, old, new in zip(watched, before, after, strict=True) if old != new]
            if done.returncode != 0 or changed != [own.name]:
                mistakes.append(f"{call.command} has changed {changed}: {done.stderr}")
            before = after
    assert not mistakes, "\n".join(mistakes)


@pytest.mark.parametrize("level", SCOPED)
def test_every_command_refuses_an_unknown_name(plain, level):
    for command in SCOPED[level] - UNCHECKED:
        done = run(plain, f"{command} -{level}=typo")
        assert done.returncode != 0 and f'There is no {level} "typo"' in done.stderr, command


def test_a_team_is_told_the_same_of_an_unknown_namespace_and_of_another_teams(agent):
    token = create_namespace(agent, "own")
    create_namespace(agent, "other")
    texts = {run(agent, f"catalog services -namespace={name}", token=token).stderr.replace(f'"{name}"', "") for name in ("other", "typo")}
    assert len(texts) == 1 and "Permission denied" in texts.pop()


@pytest.mark.parametrize(("field", "name", "query"), [("Namespace", "shop", "ns=shop"), ("Partition", "east", "partition=east")])
def test_a_file_says_which_entry_is_deleted(plain, field, name, query):
    entry = {"Kind": "service-defaults", "Name": "web"}
    plain.put("/v1/config", entry)
    plain.write("entry.json", json.dumps(entry | {field: name}))
    plain.cli("config", "write", "entry.json")
    assert len(plain.get(f"/v1/config/service-defaults?{query}")) == 1
    plain.cli("config", "delete", "-filename=entry.json")
    assert [len(plain.get(f"/v1/config/service-defaults?{it}")) for it in (query, "")] == [0, 1]


def test_a_file_that_contradicts_a_flag_or_the_environment_is_refused(plain):
    for level, name in ("namespace", "shop"), ("partition", "east"):
        for in_file, given in (name, "default"), ("default", name):
            plain.write("entry.json", json.dumps({"Kind": "service-defaults", "Name": "web", level: in_file}))
            plain.write("service.json", json.dumps({"service": {"name": "web", level: in_file}}))
            plain.write("namespace.json", json.dumps({"Name": "new", level: in_file}))
            field = "DestinationNS" if level == "namespace" else "DestinationPartition"
            plain.write("intention.json", json.dumps({"SourceName": "a", "DestinationName": "b", "Action": "allow", field: in_file}))
            for words in ["config write {} entry.json", "config delete {} -filename=entry.json", "services register {} service.json",
                          "services deregister {} service.json", "intention create {} -file intention.json",
                          *["namespace write {} namespace.json"] * (level == "partition")]:
                for done in run(plain, words.format(f"-{level}={given}")), run(plain, words.format(""), {f"CONSUL_{level.upper()}": given}):
                    assert done.returncode == 1 and f'The file names the {level} "{in_file}"' in done.stderr, (words, done.stderr)


def test_an_export_returns_to_its_partition_and_namespaces_are_not_merged(plain):
    for query in "", "ns=shop", "partition=east":
        plain.put(f"/v1/kv/k?{query}", f"of {query}")
    exported = plain.cli("kv", "export", "-partition=east").stdout
    plain.call("DELETE", "/v1/kv/k?partition=east")
    plain.cli("kv", "import", "-", stdin=exported)
    mixed = plain.cli("kv", "export", "-namespace=*").stdout
    assert "would merge" in run(plain, "kv import -namespace=shop -", stdin=mixed).stderr
    assert "The file names" in run(plain, "kv import -", {"CONSUL_NAMESPACE": "shop"}, stdin=mixed).stderr
    for query in "", "ns=shop", "partition=east":
        assert plain.request("GET", f"/v1/kv/k?raw&{query}").text == f"of {query}"


@pytest.mark.parametrize(("words", "variables"), [
    ("event -name=deploy", {"CONSUL_PARTITION": "east"}), ("exec -service=web true", {"CONSUL_NAMESPACE": "shop"}),
    ("keyring -list", {"CONSUL_PARTITION": "east"})])
def test_a_command_for_the_default_refuses_another_scope(plain, words, variables):
    done = run(plain, words, variables)
    assert done.returncode == 1 and '"default"' in done.stderr
    assert plain.get("/v1/event/list") == []


def test_maintenance_does_not_begin_at_an_agent_of_another_partition(plain):
    assert "This agent is in partition" in run(plain, "maint -enable -partition=east").stderr
    assert plain.get("/v1/agent/checks") == {}


def test_a_service_is_named_as_commands_print_it(plain):
    for namespace, name in ("shop", "web"), ("default", "web"), ("default", "shop/literal"):
        plain.put(f"/v1/catalog/register?ns={namespace}", NODE | {"Service": {"ID": f"in-{namespace}-{len(name)}", "Service": name}})
    assert "in-shop-3" in plain.cli("catalog", "service", "shop/web").stdout
    assert "in-default-12" in plain.cli("catalog", "service", "shop/literal").stdout
    plain.cli("services", "export", "-name=shop/web", "-consumer-peers=far")
    assert [(it["Namespace"], it["Name"]) for it in plain.get("/v1/config/exported-services/default")["Services"]] == [("shop", "web")]
    for words, error in [("services export -namespace=default -name=shop/web -consumer-peers=far", "remove -namespace"),
                         ("services export -name=typo/web -consumer-peers=far", 'There is no namespace "typo"'),
                         ("intention check a typo/web", 'There is no namespace "typo"'),
                         ("connect expose -service=east/default/web -ingress-gateway=gate -port=80", "its own partition")]:
        done = run(plain, words)
        assert done.returncode != 0 and error in done.stderr, words


def test_a_gateway_exposes_equal_names_of_two_namespaces(plain):
    plain.put("/v1/config", {"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": "http"}})
    for service in "web", "default/web", "default/web":
        plain.cli("connect", "expose", "-namespace=shop", f"-service={service}", "-ingress-gateway=gate", "-port=80", "-protocol=http")
    listener, = plain.get("/v1/config/ingress-gateway/gate?ns=shop")["Listeners"]
    assert [(it["Namespace"], it["Name"]) for it in listener["Services"]] == [("shop", "web"), ("default", "web")]
    assert intentions(plain) == {("shop/gate", "shop/web", "allow"), ("shop/gate", "default/web", "allow")}


def test_the_default_namespace_in_an_intention_is_not_taken_for_the_commands(plain):
    for arguments in "a db", "default/a db", "-replace -deny default/a db":
        assert run(plain, f"intention create -namespace=shop {arguments}").returncode == 0
    assert intentions(plain) == {("shop/a", "shop/db", "allow"), ("default/a", "shop/db", "deny")}
    assert "=> east/default/db" in plain.cli("intention", "create", "-partition=east", "west/shop/a", "db").stdout


def test_deleting_a_default_names_the_namespaces_that_lose_it(agent):
    for name in "direct", "indirect", "unused":
        agent.put("/v1/acl/policy", {"Name": name})
    agent.put("/v1/acl/role", {"Name": "staff", "Policies": [{"Name": "indirect"}]})
    create_namespace(agent, "shop", ACLs={"PolicyDefaults": [{"Name": "direct"}], "RoleDefaults": [{"Name": "staff"}]})
    warnings = [agent.cli("acl", kind, "delete", f"-name={name}").stderr
                for kind, name in [("policy", "unused"), ("policy", "direct"), ("policy", "indirect"), ("role", "staff")]]
    assert ["have now lost it: shop" in it for it in warnings] == [False, True, True, True]


def test_the_audit_covers_all_namespaces_and_partitions(plain):
    teams = Team("shop"), Team("east", "partition")
    for team in teams:
        plain.put(f"/v1/connect/intentions/exact?source={team.name}&destination=web&{team.scope}", {"Action": "allow", "AuditDeny": True})
        plain.call("POST", "/v1/agent/connect/audit", [team.audited_call()])
    wait_until("it lists both", lambda: all(name in run(plain, "intention audit").stdout for name in ("shop/web", "east/default/web")))
    assert run(plain, "intention audit -write").stdout.count("Allowed") == 2
    assert "/web" not in run(plain, "intention audit").stdout


def test_other_summaries_cover_all_namespaces_or_say_what_they_leave_out(plain):
    for namespace, name in ("shop", "web"), ("shop", "WEB"), ("shop", "api"), ("default", "API"):
        plain.put(f"/v1/catalog/register?ns={namespace}", NODE | {"Service": {"ID": name.encode().hex(), "Service": name}})
    done = run(plain, "catalog doctor")
    assert "shop/WEB, shop/web" in done.stdout and "API" not in done.stdout and "only the partition" in done.stderr
    assert 'only the namespace "default"' in run(plain, "intention list").stderr
    plain.put("/v1/kv/app/config?ns=shop", "x")
    assert plain.cli("kv", "get", "-recurse", "-namespace=*").stdout == "shop: app/config:x\n"
    plain.cli("catalog", "maint", "-enable", "-namespace=shop", f"-node={NODE['Node']}", f"-service={b'web'.hex()}")
    assert 'only the namespace "default"' in run(plain, "catalog maint").stderr
    assert f"shop/{b'web'.hex()}" in run(plain, "catalog maint -namespace=*").stdout
    plain.cli("snapshot", "save", "all.snap")
    assert "shop: app/config" in plain.cli("snapshot", "inspect", "-kvdetails", "all.snap").stdout
