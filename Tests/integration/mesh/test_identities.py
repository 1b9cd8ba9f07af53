"""Whose certificates the built-in proxy accepts, and for how long."""
import contextlib
import functools
import socket
import threading

import pytest
from harness import let_pass, wait_until

from .calls import connect, rest
from .certificates import LIFETIME, OwnAuthority
from .marks import builtin_only
from .services import Greeting

pytestmark = builtin_only


def test_only_services_of_this_mesh_get_in(start_mesh):
    """Only a valid certificate of a service of this mesh gets in, and only the service that was called is trusted."""
    authority = OwnAuthority()
    mesh = start_mesh(authority.config)
    context = functools.partial(authority.context, mesh.agent)
    mesh.service("db", 5432, handler=Greeting)
    mesh.service("web", 8080, upstreams={"vault": 9191})
    far, near = mesh.sidecars("db", "web")
    web = mesh.leaf("web")["ServiceURI"]
    with context(web).wrap_socket(connect(mesh.at(21000))) as connection:
        assert connection.recv(10) == b"db\n"
    tapping = context(web)
    tapping.set_alpn_protocols(["consul-tap"])
    for reason, bad in (
        ("handshake", context()), ("handshake", context(web, seconds=-3600)), ("handshake", context(web, signer=authority.leaf_key)),
        ("denied", context("spiffe://other.consul/ns/default/dc/dc1/svc/web")), ("wrong_identity", context(web, web + "2")),
        ("wrong_identity", context(web.split("/ns/")[0] + "/agent/client/dc/dc1/id/node")), ("denied", tapping),
    ):
        before = far.refused(reason)
        assert rest(bad.wrap_socket(connect(mesh.at(21000)))) == b""
        wait_until(f"it counts as {reason}", lambda reason=reason, before=before: far.refused(reason) == before + 1)
    mesh.agent.register("impostor", "impostor", mesh.ip, 21000, Kind="connect-proxy", Proxy={"DestinationServiceName": "vault"})
    wait_until("db is not taken for vault", lambda: rest(connect(mesh.at(9191))) == b"" and near.refused("wrong_identity"))


@pytest.mark.duration(LIFETIME + 5)
def test_an_expired_certificate_is_refused_at_both_ends(start_mesh):
    """Even if the caller resumes a session that began before."""
    def greet(listener, context):
        with contextlib.suppress(OSError):
            while True:
                accepted = listener.accept()[0]
                with contextlib.suppress(OSError), context.wrap_socket(accepted, server_side=True) as connection:
                    connection.sendall(b"vault\n")

    authority = OwnAuthority()
    mesh = start_mesh(authority.config)
    mesh.service("db", 5432, handler=Greeting)
    mesh.service("web", 8080, upstreams={"vault": 9191})
    mesh.agent.register("vault-proxy", "vault-proxy", mesh.ip, 8200, Kind="connect-proxy", Proxy={"DestinationServiceName": "vault"})
    far, near = mesh.sidecars("db", "web")
    web = mesh.leaf("web")["ServiceURI"]
    caller = authority.context(mesh.agent, web, seconds=LIFETIME)
    vault = authority.context(mesh.agent, web.removesuffix("web") + "vault", seconds=LIFETIME, is_server=True)
    with socket.create_server((mesh.ip, 8200)) as listener, contextlib.ExitStack() as ending:
        threading.Thread(target=greet, args=(listener, vault), daemon=True).start()
        # Closing would not wake the thread, which would keep the port.
        ending.callback(listener.shutdown, socket.SHUT_RDWR)
        session = None
        for is_resumed in False, True:
            with caller.wrap_socket(connect(mesh.at(21000)), session=session) as connection:
                assert connection.recv(10) == b"db\n" and connection.session_reused == is_resumed
                session = connection.session
            assert rest(connect(mesh.at(9191))) == b"vault\n"
        let_pass(LIFETIME + 1, "the certificates expire")
        assert rest(caller.wrap_socket(connect(mesh.at(21000)), session=session)) == b""
        wait_until("db's proxy counts it", lambda: far.refused("handshake") == 1)
        assert rest(connect(mesh.at(9191))) == b""
        wait_until("web's proxy counts it", lambda: near.refused("handshake") >= 1)
