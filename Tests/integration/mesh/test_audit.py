"""Denials in audit mode let calls pass, and report exactly those that enforcing them cuts."""

import random

import pytest
from harness import wait_until, wait_until_passes
from harness.secured import ACCESS_CONTROL, create_token, https_cluster

from .calls import connect, greeting, who
from .mesh import Mesh
from .services import Greeting
from .test_peers import clusters, intend, peer, start_services  # noqa: F401

AUDIT = "/v1/connect/intentions/audit"
AUDITED = {"Action": "allow", "AuditDeny": True}
PATHS = ["/", "/a", "/a/b", "/b"]


def reported(agent):
    """Source, destination and path; "" for all calls."""
    return {(call["SourceName"], call["DestinationName"], request["Path"])
            for call in agent.get(AUDIT)["Calls"] for request in call.get("Requests", [{"Path": ""}])}


def random_source(choices, name):
    decisions = [{"Action": "allow"}, {"Action": "deny"}, AUDITED, AUDITED]
    if choices.random() < 0.4:
        return {"Name": name} | choices.choice(decisions)
    return {"Name": name, "Permissions": [choices.choice(decisions) | {"HTTP": {"PathPrefix": prefix}} for prefix in choices.sample(PATHS[1:], 2)]}


def enforced(decision):
    if decision.get("AuditDeny"):
        return {key: value for key, value in decision.items() if key in ("Name", "HTTP")} | {"Action": "deny"}
    return decision | ({"Permissions": [enforced(one) for one in decision["Permissions"]]} if "Permissions" in decision else {})


@pytest.mark.extended
@pytest.mark.duration(50)
def test_what_random_intentions_report_is_what_enforcing_them_denies(binary, tmp_path, kind, seed):
    choices = random.Random(seed)
    sources, destinations = ["web", "cron"], [f"api-{number}" for number in range(4)]
    with https_cluster(binary, tmp_path, "127.78", {"default_intention_policy": "allow"}) as cluster:
        client = cluster.clients[0]
        mesh = Mesh(client, kind)
        mesh.configure({"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": "http"}})
        ports = {(source, to): 9100 + 10 * row + column for row, source in enumerate(sources) for column, to in enumerate(destinations)}
        intentions = {to: [random_source(choices, name) for name in choices.sample(["web", "*"], choices.randint(1, 2))] for to in destinations}
        for number, name in enumerate(destinations + sources):
            mesh.service(name, 8080 + number, upstreams={to: port for (source, to), port in ports.items() if source == name})
        for to, listed in intentions.items():
            mesh.configure({"Kind": "service-intentions", "Name": to, "Sources": listed})
        mesh.consul("intention", "audit", "-start")
        tokens = {name: client.put("/v1/acl/token", {"ServiceIdentities": [{"ServiceName": name}]})["SecretID"] for name in destinations + sources}
        mesh.proxies(*(("-sidecar-for", name, f"-token={token}") for name, token in tokens.items()))

        def passing():
            answers = {(source, to, path): who(mesh.at(port), f"{path}?secret") for (source, to), port in ports.items() for path in PATHS}
            assert all(answer in (403, call[1]) for call, answer in answers.items()), answers
            return {call for call, answer in answers.items() if answer != 403}

        before = wait_until_passes("all proxies have their upstreams", passing)
        model = {call for call in before if not would_pass(intentions[call[1]], call[0], call[2])}
        assert model and model != before

        def is_reported():
            found = reported(client)
            assert {call for call in before if call in found or (*call[:2], "") in found} == model
            assert {call[:2] for call in found} == {call[:2] for call in model}

        wait_until_passes("the calls are reported", is_reported)
        assert client.call("GET", AUDIT, token=create_token(client, 'key "a" { policy = "read" }'))["Calls"] == []

        for to, listed in intentions.items():
            mesh.configure({"Kind": "service-intentions", "Name": to, "Sources": [enforced(source) for source in listed]})
        client.config["default_intention_policy"] = "deny"
        client.config["leave_on_terminate"] = False
        client.restart()
        wait_until_passes("enforcing denies just those", lambda: assert_equal(passing(), before - model))


def assert_equal(found, expected):
    assert found == expected


def would_pass(sources, name, path):
    """With all denials enforced, and default deny."""
    source = next((enforced(one) for wanted in (name, "*") for one in sources if one["Name"] == wanted), {})
    decisions = [one for one in source.get("Permissions", []) if path.startswith(one["HTTP"]["PathPrefix"])] or [source]
    return decisions[0].get("Action") == "allow"


@pytest.mark.extended
@pytest.mark.duration(30)
def test_an_open_connection_is_reported_and_the_written_intention_keeps_it_allowed(mesh):
    mesh.service("db", 5432, handler=Greeting)
    mesh.service("web", 8080, upstreams={"db": 9191})
    mesh.consul("intention", "create", "-deny", "cron", "*")
    for ends in ("cron", "db"), ("*", "db"):
        assert "denied now" in mesh.agent.cli("intention", "create", "-deny", "-audit", *ends, check=False).stderr
    mesh.consul("intention", "delete", "cron", "*")
    mesh.consul("intention", "create", "-deny", "-audit", "*", "db")
    mesh.sidecars("db", "web")
    wait_until("web finds db", lambda: mesh.agent.get("/v1/health/connect/db?passing"))

    def opened():
        connection = connect(mesh.at(9191))
        try:
            connection.sendall(b"hello")
            return connection if connection.recv(1) else connection.close()
        except OSError:
            return connection.close()

    with wait_until("web reaches db", opened):
        wait_until("the connection is reported", lambda: reported(mesh.agent) == {("web", "db", "")})
        assert mesh.consul("intention", "audit").splitlines()[1].split()[:2] == ["web", "db"]
    assert mesh.consul("intention", "audit", "-write") == "Allowed: web => db\n"
    assert reported(mesh.agent) == set()
    mesh.consul("intention", "create", "-replace", "-deny", "*", "db")
    assert greeting(mesh.at(9191)) == "db"


@pytest.mark.extended
@pytest.mark.duration(25)
def test_the_calls_of_a_peer_are_reported_under_its_name(clusters):  # noqa: F811
    east, west = clusters
    peer(east, west)
    east.consul("intention", "audit", "-start")
    east.speak("api")
    intend(east, "api", Permissions=[{"Action": "allow", "HTTP": {"PathExact": "/open"}}])
    api, db = start_services(east, west)
    wait_until("the calls pass", lambda: (who(api, "/open"), who(api, "/other"), greeting(db)) == ("api", "api", "db"))
    wait_until("they are reported", lambda: reported(east.agent) == {("web", "api", "/other"), ("web", "db", "")})
    assert east.consul("intention", "audit", "-write").splitlines() == ["Allowed: peer:west/web => api", "Allowed: peer:west/web => db"]
    assert [source["Peer"] for source in east.agent.get("/v1/config/service-intentions/db")["Sources"]] == ["west"]
    assert reported(east.agent) == set()


@pytest.mark.duration(30)
@pytest.mark.parametrize("kind", ["builtin"])
def test_a_native_service_is_audited_and_only_a_destination_may_report(start_mesh):
    mesh = start_mesh(ACCESS_CONTROL | {"default_intention_policy": "allow"}, token=ACCESS_CONTROL["acl"]["tokens"]["master"])
    agent = mesh.agent
    mesh.consul("intention", "audit", "-start")
    early = agent.cli("intention", "audit", check=False)
    assert early.returncode == 2 and "only just begun" in early.stderr
    wait_until("the proxies have had their time", lambda: "Caveats" not in agent.get(AUDIT), seconds=40)
    forged = [{"SourceName": "thief", "DestinationName": "db"}]
    assert agent.request("POST", "/v1/agent/connect/audit", forged, token=create_token(agent, 'service "web" { policy = "write" }')).status == 403
    assert agent.call("POST", "/v1/agent/connect/authorize", {"Target": "db", "ClientCertURI": "spiffe://a.consul/ns/default/dc/dc1/svc/web"})["Authorized"]
    wait_until("it is reported", lambda: reported(agent) == {("web", "db", "")})
    mesh.consul("intention", "audit", "-stop")
    assert reported(agent) == set()


@pytest.mark.duration(10)
@pytest.mark.parametrize("kind", ["builtin"])
def test_the_intentions_of_all_namespaces_are_written_at_once(start_mesh):
    mesh = start_mesh({"default_intention_policy": "allow", "tenancy": {"enabled": True}})
    agent = mesh.agent
    agent.put("/v1/namespace", {"Name": "shop"})
    mesh.consul("intention", "audit", "-start")
    namespaces = ["default", "shop"]
    for namespace in namespaces:
        agent.call("POST", f"/v1/agent/connect/authorize?ns={namespace}",
                   {"Target": "db", "ClientCertURI": "spiffe://a.consul/ns/default/dc/dc1/svc/web"})
    wait_until("both are reported", lambda: len(agent.get(f"{AUDIT}?ns=*")["Calls"]) == 2)
    assert mesh.consul("intention", "audit", "-namespace=*", "-write").count("Allowed: ") == 2
    assert agent.get(f"{AUDIT}?ns=*")["Calls"] == []
    for namespace in namespaces:
        [source] = agent.get(f"/v1/config/service-intentions/db?ns={namespace}")["Sources"]
        assert (source["Name"], source.get("Namespace", "default")) == ("web", "default")


@pytest.mark.extended
@pytest.mark.duration(15)
@pytest.mark.parametrize("kind", ["builtin"])
@pytest.mark.parametrize(("requests", "written"), [([("GET", f"/{n}") for n in range(70)], 64), ([("GET", "/a"), ("PROPFIND", "/b")], 1)])
def test_requests_that_no_permission_was_written_for_keep_the_report_incomplete(mesh, requests, written):
    mesh.speak("api")
    mesh.configure({"Kind": "service-intentions", "Name": "api", "Sources": [{"Name": "web", "Permissions": [AUDITED | {"HTTP": {"PathPrefix": "/"}}]}]})
    call = {"SourceName": "web", "DestinationName": "api", "Requests": [{"Method": method, "Path": path} for method, path in requests]}
    assert mesh.agent.request("POST", "/v1/agent/connect/audit", [call]).status == 200
    wait_until("they are reported", lambda: reported(mesh.agent))
    for flags in [], ["-write"], [], ["-write"]:
        result = mesh.agent.cli("intention", "audit", *flags, check=False)
        assert result.returncode == 2 and "enforcing the denial may block them" in result.stderr and "No reported call" not in result.stdout
    *allowed, _ = mesh.agent.get("/v1/config/service-intentions/api")["Sources"][0]["Permissions"]
    assert [permission["HTTP"]["Methods"] for permission in allowed] == [["GET"]] * written


@pytest.mark.extended
@pytest.mark.duration(20)
def test_a_pooled_connection_from_before_the_audit_is_reported_or_warned_of(mesh, kind):
    mesh.speak("api")
    mesh.service("api", 8081)
    mesh.service("web", 8080, upstreams={"api": 9191})
    mesh.sidecars("api", "web")
    wait_until("web reaches api", lambda: who(mesh.at(9191)) == "api")
    mesh.consul("intention", "audit", "-start")
    if kind == "builtin":
        wait_until("it is reported", lambda: who(mesh.at(9191)) and reported(mesh.agent))
        assert "Caveats" not in mesh.agent.get(AUDIT)
        return
    wait_until("the agent has told", lambda: "calls to api, web" in str(mesh.agent.get(AUDIT).get("Caveats")))
    result = mesh.agent.cli("intention", "audit", check=False)
    assert result.returncode == 2 and "calls to api, web may be missing" in result.stderr and "No reported call" not in result.stdout
