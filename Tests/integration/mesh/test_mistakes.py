"""What is absent or wrong harms nothing else, and the agent names it."""
import json
import socket

import pytest
from harness import get, wait_until

from .calls import who
from .marks import envoy_only

pytestmark = envoy_only


def test_envoy_does_not_wait_for_services_without_instances(mesh):
    mesh.speak("nobody")
    mesh.service("web", 8080, upstreams={"nobody": 9191, "unknown": 9192})
    proxy = mesh.begin_proxy("-sidecar-for", "web")
    wait_until("a connected proxy", lambda: "web" in mesh.consul("connect", "proxies"))
    wait_until("the proxy is ready", proxy.is_ready)
    # An Envoy that waits in vain gives up after 15 s, counts that, and becomes ready as well.
    counters = get(f"http://{proxy.admin}/stats?filter=init_fetch_timeout")[1].splitlines()
    assert any(line.startswith("cluster.nobody") for line in counters), counters
    assert all(line.endswith(": 0") for line in counters), counters
    assert who(mesh.at(9191)) == 503


@pytest.mark.duration(10)
def test_a_listener_opens_once_its_port_is_free(mesh):
    mesh.speak("nobody")
    mesh.service("web", 8080, upstreams={"nobody": 9191})
    with socket.create_server((mesh.ip, 9191)):
        mesh.sidecars("web")
        wait_until("the agent says so", lambda: "! closed listener nobody" in mesh.consul("connect", "proxies"))
    wait_until("the listener is open", lambda: who(mesh.at(9191)) == 503)
    wait_until("nothing is wrong any more", lambda: "!" not in mesh.consul("connect", "proxies"))


def test_the_agent_names_what_envoy_refuses(mesh, api):
    """A mistake that restricts the way to an upstream closes it until it is corrected; others leave it open."""
    def extension(name, required=False, **arguments):
        return {"EnvoyExtensions": [{
            "Name": f"builtin/{name}", "Required": required, "Arguments": {"ProxyType": "connect-proxy", **arguments}}]}

    def listener(**forwarding):
        """One that a user wrote in place of the one for api."""
        proxy = {"@type": "type.googleapis.com/envoy.extensions.filters.network.tcp_proxy.v3.TcpProxy", **forwarding}
        written = {"name": "own", "address": {"socket_address": {"address": mesh.ip, "port_value": 9191}},
                   "filter_chains": [{"filters": [{"name": "envoy.filters.network.tcp_proxy", "typed_config": proxy}]}]}
        return {"UpstreamConfig": {"Overrides": [{"Name": "api", "EnvoyListenerJSON": json.dumps(written)}]}}

    authorization = {"GrpcService": {"Target": {"Service": {"Name": "nobody"}}}}
    for reason, answer, mistake in (
            ("nobody is not an upstream", "api", extension("ext-authz", required=True, Config=authorization)),
            ("script load error", "api", extension("lua", Listener="outbound", Script="this is no Lua")),
            ("clutser", 0, listener(stat_prefix="own", clutser="api")),
            ("closed listener api", 0, listener(stat_prefix="own"))):
        mesh.configure({"Kind": "service-defaults", "Name": "web", **mistake})
        wait_until(f"the agent says '{reason}'", lambda text=reason: text in mesh.consul("connect", "proxies"))
        wait_until(f"web gets {answer}", lambda answer=answer: who(api) == answer)
        mesh.configure({"Kind": "service-defaults", "Name": "web"})
        wait_until("nothing is wrong any more", lambda: "!" not in mesh.consul("connect", "proxies"))
        wait_until("web reaches api", lambda: who(api) == "api")
