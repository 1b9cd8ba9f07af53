"""Sidecars beside the built-in proxy of Consul."""
import os

from agent import Skipped
from mesh import ByteServer, Mesh, greeting, seconds

# Where .ci/run puts it.
CONSUL = os.environ.get("CONSUL") or os.path.realpath(os.path.join(os.path.dirname(__file__), "../../.build/consul/consul"))


def alternates(mesh, caller, called, address):
    """Is allowed, denied and allowed again."""
    seconds(f"{caller} reaches {called}", lambda: greeting(address) == called, 10)
    mesh.consul("intention", "create", "-deny", caller, called)
    seconds(f"{caller} is denied", lambda: greeting(address) == "", 5)
    mesh.consul("intention", "delete", caller, called)
    seconds(f"{caller} reaches {called} again", lambda: greeting(address) == called, 5)


def old_proxy(binary):
    """A sidecar and a proxy of Consul call each other, and each of them asks who may."""
    if not os.path.exists(CONSUL):
        raise Skipped("there is no Consul (Tests/Cluster/get-consul)")
    with Mesh(binary, "127.78.3.1") as mesh:
        mesh.service("new", 9090, kind=ByteServer, upstreams={"old": 9191})
        mesh.service("old", 9091, kind=ByteServer, upstreams={"new": 9192}, proxy={"Config": {"bind_address": mesh.ip}})
        mesh.start([CONSUL, "connect", "proxy", "-sidecar-for=old", f"-http-addr={mesh.ip}:8500"])
        mesh.sidecars("new")
        for caller, called, port in ("new", "old", 9191), ("old", "new", 9192):
            alternates(mesh, caller, called, f"{mesh.ip}:{port}")
