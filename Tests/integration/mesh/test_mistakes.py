"""What is absent or wrong harms nothing else, and the agent names it."""
import json
import socket

from agent import eventually
from mesh import Mesh, seconds, who


def absence(binary):
    """An Envoy does not wait for services that have no instances."""
    with Mesh(binary, "127.78.5.1") as mesh:
        mesh.speak("nobody")
        mesh.service("web", 8080, upstreams={"nobody": 9191, "unknown": 9192})
        proxy = mesh.begin_proxy("-sidecar-for", "web")
        eventually("a connected proxy", lambda: "web" in mesh.consul("connect", "proxies"))
        seconds("the proxy is ready", proxy.is_ready, 2)
        assert who(f"{mesh.ip}:9191") == 503


def taken_port(binary):
    """A listener that was closed for a passing reason opens by itself."""
    with Mesh(binary, "127.78.5.3") as mesh:
        mesh.speak("nobody")
        mesh.service("web", 8080, upstreams={"nobody": 9191})
        with socket.create_server((mesh.ip, 9191)):
            mesh.sidecars("web")
            eventually("the agent says so", lambda: "! closed listener nobody" in mesh.consul("connect", "proxies"))
        eventually("the listener is open", lambda: who(f"{mesh.ip}:9191") == 503, 40)
        eventually("nothing is wrong any more", lambda: "!" not in mesh.consul("connect", "proxies"))


def refusals(binary):
    """A mistake that restricts the way to an upstream closes it until it is corrected; others leave it open."""
    with Mesh(binary, "127.78.5.2") as mesh:
        mesh.speak("api")
        mesh.service("api", 9090)
        mesh.service("web", 8080, upstreams={"api": 9191})
        mesh.sidecars("api", "web")
        api = f"{mesh.ip}:9191"
        seconds("web reaches api", lambda: who(api) == "api", 10)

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
                ("nobody is no upstream", "api", extension("ext-authz", required=True, Config=authorization)),
                ("script load error", "api", extension("lua", Listener="outbound", Script="this is no Lua")),
                ("clutser", 0, listener(stat_prefix="own", clutser="api")),
                ("closed listener api", 0, listener(stat_prefix="own"))):
            mesh.configure({"Kind": "service-defaults", "Name": "web", **mistake})
            seconds(f"the agent says '{reason}'", lambda text=reason: text in mesh.consul("connect", "proxies"), 2)
            seconds(f"web gets {answer}", lambda answer=answer: who(api) == answer, 1)
            mesh.configure({"Kind": "service-defaults", "Name": "web"})
            seconds("nothing is wrong any more", lambda: "!" not in mesh.consul("connect", "proxies"), 2)
            seconds("web reaches api", lambda: who(api) == "api", 2)
