"""Services of equal names in two namespaces call each other, with tokens of their own teams."""
import pytest
from harness import wait_until
from mesh.calls import who
from mesh.mesh import KINDS, Mesh
from mesh.public_api import PublicAPI

from .teams import create_namespace

DISCOVERY = 'namespace_prefix "" { service_prefix "" { policy = "read" } node_prefix "" { policy = "read" } }'


@pytest.mark.extended
@pytest.mark.duration(20)
@pytest.mark.parametrize("kind", KINDS)
def test_an_intention_tells_callers_of_one_name_apart(agent, kind):
    mesh = Mesh(agent, kind)
    root = agent.token
    agent.put("/v1/acl/policy", {"Name": "discovery", "Rules": DISCOVERY})
    agent.put("/v1/config", {"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": "http"}})
    admins = {name: create_namespace(agent, name, ACLs={"PolicyDefaults": [{"Name": "discovery"}]}) for name in "ab"}
    proxies = {}
    for number, (team, admin) in enumerate(admins.items()):
        upstreams = [mesh.upstream("api", 9190 + 2 * number), mesh.upstream("api", 9191 + 2 * number, DestinationNamespace="ba"[number])]
        for name, port, proxy in ("api", 9090, {}), ("web", 8080, {"Upstreams": upstreams}):
            agent.token = agent.call("PUT", "/v1/acl/token", {"ServiceIdentities": [{"ServiceName": name}]}, token=admin)["SecretID"]
            mesh.service(name, port + number, f"{name}-{team}", proxy=proxy)
            proxies[name, team], = mesh.sidecars(f"{name}-{team}")
    agent.token = root

    def calls_are(*expected):
        """From a to a, from a to b, from b to b, from b to a."""
        wait_until(f"the calls end in {expected}", lambda: tuple(who(mesh.at(port)) for port in range(9190, 9194)) == expected)

    def decide(team, source, destination, action, token=None):
        agent.cli("intention", "create", "-replace", f"-{action}", source, destination, token=token or admins[team])

    calls_are(403, 403, 403, 403)
    decide("b", "web", "api", "allow")
    calls_are(403, 403, "api-b", 403)
    # The command's own namespace is the default, and the caller is the proxy's.
    decide("b", "default/web", "api", "allow")
    for team, verdict in ("a", "deny a/web"), ("b", "allow b/web"):
        lines = mesh.consul("troubleshoot", "upstreams", f"-envoy-admin-endpoint={proxies['web', team].admin}", f"-http-addr={agent.url}")
        assert f"b/api in dc1: 1 of 1 instances healthy; intentions {verdict}" in lines
    decide("b", "a/web", "api", "allow")
    calls_are(403, "api-b", "api-b", 403)
    listed = agent.call("GET", "/v1/agent/connect/proxies?ns=a")
    assert sorted(proxy["ID"] for proxy in listed) == ["api-a-sidecar-proxy", "web-a-sidecar-proxy"]
    for path in "agent/connect/proxies?ns=*", "internal/ui/tap/api?ns=b":
        assert agent.request("GET", f"/v1/{path}", token=admins["a"]).status == 403
    decide("", "*/*", "*/*", "allow", root)
    decide("a", "b/*", "*", "deny")
    calls_are("api-a", "api-b", "api-b", 403)
    agent.call("PUT", "/v1/config", {"Kind": "service-resolver", "Name": "api", "Redirect": {"Namespace": "b"}}, token=admins["a"])
    calls_are("api-b", "api-b", "api-b", "api-b")
    agent.call("DELETE", "/v1/namespace/b")
    wait_until("nobody reaches b", lambda: "api-b" not in [who(mesh.at(9190)), who(mesh.at(9191))])


def test_certificates_and_bootstrap_parameters_stay_in_the_namespace_of_the_token(cluster, agent, tmp_path):
    token = create_namespace(agent, "a")
    create_namespace(agent, "b")
    assert agent.call("GET", "/v1/agent/connect/ca/leaf/web", token=token)["ServiceURI"].endswith("/ns/a/dc/dc1/svc/web")
    for namespace in "b", "default":
        assert agent.request("GET", f"/v1/agent/connect/ca/leaf/web?ns={namespace}", token=token).status == 403
    proxy = {"Kind": "connect-proxy", "Service": "proxy", "Port": 1, "Proxy": {"DestinationServiceName": "web"}}
    for namespace in "ab":
        agent.put(f"/v1/catalog/register?ns={namespace}", {"Node": "n", "Address": "192.0.2.1", "Service": proxy})
    request = {"node_name": "n", "proxy_id": "proxy"}
    with PublicAPI(f"{cluster.servers[0].ip}:8503", tmp_path) as api:
        assert api.call("GetEnvoyBootstrapParams", request | {"namespace": "a"}, token)["namespace"] == "a"
        assert api.status("GetEnvoyBootstrapParams", request | {"namespace": "b"}, token) != "OK"
