"""gRPC clients and servers that are part of the mesh without a proxy."""
import contextlib

import grpc
import pytest
from harness import wait_until
from harness.secured import create_token, https_cluster

from .certificates import rotate_root
from .mesh import Mesh
from .proxyless import Caller, instance, native_server


class Site:
    def __init__(self, agent, folder, stack):
        self.agent, self.folder, self.stack = agent, folder, stack
        self.mesh = Mesh(agent)
        self.mesh.speak("hello", "grpc")

    def token(self, name):
        return create_token(self.agent, f'service "{name}" {{ policy = "write" }} service_prefix "" {{ policy = "read" }} node_prefix "" {{ policy = "read" }}')

    def caller(self, name):
        return self.stack.enter_context(contextlib.closing(Caller(self.agent, self.folder, self.agent.ip, self.token(name), name)))

    def intend(self, *sources):
        self.mesh.configure({"Kind": "service-intentions", "Name": "hello", "Sources": sources})

    def serve(self):
        token = self.token("hello")
        self.agent.register("hello", "native", self.agent.ip, 9000, Connect={"Native": True})
        native_server(self.agent, self.folder, token, self.mesh.at(9000))
        return token


@pytest.fixture
def site(binary, tmp_path):
    cluster = https_cluster(binary, tmp_path, "127.75")
    cluster.clients[0].config["acl"] = cluster.clients[0].config["acl"] | {"token_ttl": "1s"}
    with cluster, contextlib.ExitStack() as stack:
        yield Site(cluster.clients[0], tmp_path, stack)


def is_denied(caller, method="Who"):
    return caller.call(method).startswith("PERMISSION_DENIED")


def plain_call(address):
    with grpc.insecure_channel(address) as channel:
        try:
            return channel.unary_unary("/demo.Hello/Who")(b"", timeout=5)
        except grpc.RpcError as error:
            return error.code()


@pytest.mark.extended
@pytest.mark.duration(40)
def test_a_server_enforces_intentions_through_a_new_root_and_closes_without_its_token(site):
    site.intend({"Name": "web", "Permissions": [{"Action": "allow", "HTTP": {"PathExact": "/demo.Hello/Who"}}]})
    token = site.serve()
    web, stranger = site.caller("web"), site.caller("stranger")
    web.reaches("native")
    assert is_denied(web, "Admin") and is_denied(stranger)
    assert plain_call(site.mesh.at(9000)) == grpc.StatusCode.UNAVAILABLE

    files = {path: path.read_text() for path in site.folder.glob("*/identity.pem")}
    rotate_root(site.mesh)
    wait_until("new certificates", lambda: web.call() == "native" and all(path.read_text() != text for path, text in files.items()))
    site.intend({"Name": "*", "Action": "allow"},
                {"Name": "web", "Permissions": [{"Action": "deny", "HTTP": {"Header": [{"Name": "grpc-x", "Exact": "a"}]}},
                                                {"Action": "allow", "HTTP": {"PathPrefix": "/"}}]})
    stranger.reaches("native")
    site.caller("newcomer").reaches("native")
    wait_until("the denial", lambda: is_denied(web))
    assert "the intention for web depends on headers" in site.agent.logs(100_000)

    site.agent.call("DELETE", "/v1/acl/token/" + site.agent.request("GET", "/v1/acl/token/self", token=token).json()["AccessorID"])
    wait_until("the server closes", lambda: plain_call(site.mesh.at(9000)) == grpc.StatusCode.PERMISSION_DENIED)
    wait_until("also for its callers", lambda: stranger.call() != "native")


@pytest.mark.duration(15)
def test_sidecars_call_such_a_server_and_serve_such_a_client(site, kind):
    mesh = site.mesh
    mesh.kind = kind
    site.intend({"Name": "web", "Action": "allow"})
    site.serve()
    mesh.service("web", 8080, upstreams={"hello": 9191})
    mesh.sidecars("web")
    wait_until("the sidecar reaches the server", lambda: plain_call(mesh.at(9191)) == b"native")

    site.stack.enter_context(instance("behind a sidecar", mesh.at(9001)))
    mesh.service("hello", 9090, proxy={"LocalServicePort": 9001})
    mesh.sidecars("hello")
    # Its certificate is that of web.
    site.agent.register("hello", "impostor", mesh.ip, site.agent.get("/v1/agent/service/web-sidecar-proxy")["Port"], Connect={"Native": True})
    site.caller("web").reaches("native", "behind a sidecar")
