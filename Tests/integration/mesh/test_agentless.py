"""Proxies that have no agent: they are registered in the catalog, log in, and move between the servers."""
import pytest
from harness import envoy_program, get, wait_until

from .calls import Traffic, who
from .logins import ACCOUNTS, secured
from .services import Answering, Service


@pytest.fixture
def dc(binary, tmp_path):
    with secured(binary, tmp_path, "127.79") as datacenter:
        yield datacenter


def register(agent, name, port, **proxy):
    proxy = {"DestinationServiceName": name, "LocalServiceAddress": agent.ip, "LocalServicePort": 8080, **proxy}
    service = {"Kind": "connect-proxy", "Service": f"{name}-proxy", "Address": agent.ip, "Port": port, "Proxy": proxy}
    agent.put("/v1/catalog/register", {"Node": "machine", "Address": agent.ip, "Service": service})


def start(dc, kind, account, name, admin_port):
    host = dc.client
    bearer = dc.folder / f"{account}.jwt"
    bearer.write_text(ACCOUNTS[account])
    # Nothing listens at the first address.
    servers = [f"-server={address}" for address in ["127.79.99.1", *(server.ip for server in dc.cluster.servers)]]
    words = [*servers, "-http-addr=https://:8501", "-node-name=machine", f"-proxy-id={name}-proxy", "-login-method=m",
             f"-login-bearer-token-file={bearer}", f"-admin-bind={host.ip}:{admin_port}"]
    if kind == "builtin":
        words = ["proxy", "-drain-time=100ms", *words]
    else:
        words = ["envoy", *words, "-grpc-addr=https://:8503", f"-envoy-binary={envoy_program()}",
                 "--", "--concurrency", "1", "--log-level", "warning"]
    variables = [f"{name}={value}" for name, value in host.cli_variables.items()]
    return host.spawn(["env", *variables, host.binary, "connect", *words])


def intend(agent, action):
    intentions = {"Kind": "service-intentions", "Name": "api", "Sources": [{"Name": "web", "Action": action}]}
    wait_until("the intention", lambda: agent.ask("/v1/status/leader"))
    agent.put("/v1/config", intentions)


@pytest.mark.extended
@pytest.mark.duration(60)
def test_proxies_wait_for_their_registration_and_outlast_every_server(dc, kind):
    host = dc.client
    host.host(Service((host.ip, 8080), Answering, "api"))
    host.put("/v1/config", {"Kind": "service-defaults", "Name": "api", "Protocol": "http"})
    intend(host, "allow")
    proxies = [start(dc, kind, "api", "api", 19001), start(dc, kind, "web", "web", 19002)]
    wait_until("the proxies wait", lambda: all("unknown service ID" in proxy.output() for proxy in proxies))
    register(host, "api", 21000)
    register(host, "web", 21001, Upstreams=[{"DestinationName": "api", "LocalBindAddress": host.ip, "LocalBindPort": 9191}])
    address = f"{host.ip}:9191"
    wait_until("a call", lambda: who(address) == "api")

    for server in dc.cluster.servers:
        with Traffic(address) as traffic:
            server.kill()
            traffic.wait_for_more(20)
        wait_until("another leader", lambda server=server: server.ip not in (host.ask("/v1/status/leader") or server.ip))
        intend(host, "deny")
        wait_until("the denial", lambda: who(address) == 403)
        intend(host, "allow")
        wait_until("a call", lambda: who(address) == "api")
        server.start()
        wait_until("three healthy servers", lambda: (host.ask("/v1/operator/autopilot/health") or {}).get("FailureTolerance"))


@pytest.mark.parametrize("kind", ["envoy"])
def test_envoy_logs_out_when_it_ends_also_before_it_is_registered(dc, kind):
    host = dc.client

    def tokens():
        return host.get("/v1/acl/tokens?servicename=api")

    waiting = start(dc, kind, "api", "api", 19001)
    wait_until("the command waits", lambda: "unknown service ID" in waiting.output())
    waiting.stop()
    assert tokens() == []
    register(host, "api", 21000)
    envoy = start(dc, kind, "api", "api", 19001)
    wait_until("Envoy is ready", lambda: get(f"http://{host.ip}:19001/ready")[0] == 200)
    assert len(tokens()) == 1 and envoy.stop() == 0 and tokens() == []


@pytest.mark.parametrize("kind", ["builtin"])
def test_a_proxy_logs_in_again_when_its_token_is_gone_and_gets_no_other_services_key(dc, kind):
    host = dc.client
    register(host, "api", 21000)

    def tokens(name):
        return [token["AccessorID"] for token in host.get(f"/v1/acl/tokens?servicename={name}")]

    intruder = start(dc, kind, "shop", "api", 19002)
    assert intruder.wait(60) == 1
    assert "lacks permission 'service:write' on \"api\"" in intruder.output()
    assert tokens("shop") == []

    proxy = start(dc, kind, "api", "api", 19001)
    wait_until("the proxy", lambda: "in effect" in proxy.output())
    [first] = tokens("api")
    host.call("DELETE", f"/v1/acl/token/{first}")
    wait_until("another token", lambda: tokens("api"))
    assert proxy.stop() == 0
    assert tokens("api") == []
