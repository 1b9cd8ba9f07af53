"""The built-in proxy beside Envoy, and both beside the built-in proxy of Consul."""

from harness import wait_until

from .calls import greeting, who
from .marks import builtin_only
from .mesh import KINDS
from .services import Greeting


def alternates(mesh, caller, called, address):
    """Is allowed, denied and allowed again."""
    wait_until(f"{caller} reaches {called}", lambda: greeting(address) == called)
    mesh.consul("intention", "create", "-deny", caller, called)
    wait_until(f"{caller} is denied", lambda: greeting(address) == "")
    mesh.consul("intention", "delete", caller, called)
    wait_until(f"{caller} reaches {called} again", lambda: greeting(address) == called)


def test_a_sidecar_and_a_proxy_of_consul_call_each_other(consul, mesh):
    mesh.service("new", 9090, handler=Greeting, upstreams={"old": 9191})
    mesh.service("old", 9091, handler=Greeting, upstreams={"new": 9192}, proxy={"Config": {"bind_address": mesh.ip}})
    mesh.agent.spawn([consul, "connect", "proxy", "-sidecar-for=old", f"-http-addr={mesh.ip}:8500"])
    mesh.sidecars("new")
    for caller, called, port in ("new", "old", 9191), ("old", "new", 9192):
        alternates(mesh, caller, called, mesh.at(port))


@builtin_only
def test_envoy_and_the_built_in_proxy_call_each_other(mesh):
    directions = list(enumerate((("builtin", "envoy"), ("envoy", "builtin"))))
    for place, (own, other) in directions:
        mesh.kind = own
        mesh.speak(f"{own}-web")
        mesh.service(own, 9090 + place, handler=Greeting, upstreams={other: 9191 + place, f"{other}-web": 9193 + place})
        mesh.service(f"{own}-web", 8080 + place)
        mesh.sidecars(own, f"{own}-web")
    for place, (own, other) in directions:
        alternates(mesh, own, other, mesh.at(9191 + place))
        assert who(mesh.at(9193 + place)) == f"{other}-web"


@builtin_only
def test_instances_behind_either_proxy_share_the_connections(mesh):
    mesh.service("web", 8080, upstreams={"db": 9191})
    mesh.sidecars("web")
    for place, kind in enumerate(KINDS):
        mesh.kind = kind
        mesh.service("db", 5432 + place, kind, Greeting)
        mesh.sidecars(kind)
        wait_until(f"{kind} answers", lambda kind=kind: greeting(mesh.at(9191)) == kind)
    assert {greeting(mesh.at(9191)) for _ in range(100)} == set(KINDS)
