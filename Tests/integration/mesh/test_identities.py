"""Whose certificates the built-in proxy accepts, and for how long."""
import contextlib
import datetime
import re
import socket
import ssl
import threading
import time

from agent import eventually, get
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from mesh import ByteServer, Mesh, greeting
from scripted import connect, refused, rest


def pem(key):
    return key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.TraditionalOpenSSL, serialization.NoEncryption()).decode()


class OwnAuthority(Mesh):
    """A mesh whose root key the test has, so that it can sign what the agent would not."""

    def __init__(self, binary, ip):
        self.authority, self.key = ec.generate_private_key(ec.SECP256R1()), ec.generate_private_key(ec.SECP256R1())
        super().__init__(binary, ip, {"connect": {"ca_provider": "consul", "ca_config": {"private_key": pem(self.authority)}}})

    def context(self, *uris, signer=None, seconds=3600, side=ssl.PROTOCOL_TLS_CLIENT):
        """With a certificate that expires in `seconds`; without URIs, with none."""
        made = ssl.SSLContext(side)
        made.check_hostname, made.verify_mode = False, ssl.CERT_NONE
        if uris:
            issuer = x509.load_pem_x509_certificate(self.leaf("web")["CertPEM"].encode()).issuer
            end = datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=seconds)
            certificate = x509.CertificateBuilder(issuer, x509.Name([]), self.key.public_key(), 7, end - datetime.timedelta(2), end).add_extension(
                x509.SubjectAlternativeName(map(x509.UniformResourceIdentifier, uris)), True).sign(signer or self.authority, hashes.SHA256())
            made.load_cert_chain(self.write("own.pem", pem(self.key) + certificate.public_bytes(serialization.Encoding.PEM).decode()))
        return made


def resumed(proxy):
    return sum(map(int, re.findall(r"^envoy_cluster_ssl_session_reused{.*} (\d+)", get(f"http://{proxy.admin}/metrics")[1], re.MULTILINE)))


def strangers(binary):
    """Only a valid certificate of a service of this mesh gets in, and only the service that was called is trusted."""
    with OwnAuthority(binary, "127.77.10.5") as mesh:
        mesh.service("db", 5432, kind=ByteServer)
        mesh.service("web", 8080, upstreams={"vault": 9191})
        far, near = mesh.sidecars("db", "web")
        web, context = mesh.leaf("web")["ServiceURI"], mesh.context
        with context(web).wrap_socket(connect(mesh, 21000)) as connection:
            assert connection.recv(10) == b"db\n"
        tapping = context(web)
        tapping.set_alpn_protocols(["consul-tap"])
        for reason, bad in (
            ("handshake", context()), ("handshake", context(web, seconds=-3600)), ("handshake", context(web, signer=mesh.key)),
            ("denied", context("spiffe://other.consul/ns/default/dc/dc1/svc/web")), ("wrong_identity", context(web, web + "2")),
            ("wrong_identity", context(web.split("/ns/")[0] + "/agent/client/dc/dc1/id/node")), ("denied", tapping),
        ):
            before = refused(far, reason)
            assert rest(bad.wrap_socket(connect(mesh, 21000))) == b""
            eventually(f"it counts as {reason}", lambda reason=reason, before=before: refused(far, reason) == before + 1)
        mesh.register("impostor", "impostor", mesh.ip, 21000, Kind="connect-proxy", Proxy={"DestinationServiceName": "vault"})
        eventually("db is not taken for vault", lambda: rest(connect(mesh)) == b"" and refused(near, "wrong_identity"))


def resumption(binary):
    """New connections resume the session of their instance, with either kind of proxy at the other end."""
    with Mesh(binary, "127.77.10.8") as mesh:
        mesh.service("web", 8080, upstreams={"db": 9191})
        near, = mesh.sidecars("web")
        for place, kind in enumerate(("builtin", "envoy")):
            mesh.kind = kind
            mesh.service("db", 5432 + place, kind, kind=ByteServer)
            mesh.sidecars(kind)
            eventually(f"{kind} answers", lambda kind=kind: greeting(f"{mesh.ip}:9191") == kind)
        before = resumed(near)
        assert {greeting(f"{mesh.ip}:9191") for _ in range(100)} == {"builtin", "envoy"}
        assert resumed(near) == before + 100


def expiry(binary):
    """A session ends with the certificate that began it, at both ends."""
    def greet(listener, context):
        with contextlib.suppress(OSError):
            while True:
                accepted = listener.accept()[0]
                with contextlib.suppress(OSError), context.wrap_socket(accepted, server_side=True) as connection:
                    connection.sendall(b"vault\n")

    with OwnAuthority(binary, "127.77.10.9") as mesh, socket.create_server((mesh.ip, 8200)) as listener:
        mesh.service("db", 5432, kind=ByteServer)
        mesh.service("web", 8080, upstreams={"vault": 9191})
        mesh.register("vault-proxy", "vault-proxy", mesh.ip, 8200, Kind="connect-proxy", Proxy={"DestinationServiceName": "vault"})
        far, near = mesh.sidecars("db", "web")
        web, lifetime = mesh.leaf("web")["ServiceURI"], 5
        caller = mesh.context(web, seconds=lifetime)
        vault = mesh.context(web.removesuffix("web") + "vault", seconds=lifetime, side=ssl.PROTOCOL_TLS_SERVER)
        threading.Thread(target=greet, args=(listener, vault), daemon=True).start()
        session = None
        for is_resumed in False, True:
            with caller.wrap_socket(connect(mesh, 21000), session=session) as connection:
                assert connection.recv(10) == b"db\n" and connection.session_reused == is_resumed
                session = connection.session
            assert rest(connect(mesh)) == b"vault\n" and resumed(near) == is_resumed
        time.sleep(lifetime + 1)
        assert rest(caller.wrap_socket(connect(mesh, 21000), session=session)) == b"" and refused(far, "handshake") == 1
        assert rest(connect(mesh)) == b"" and refused(near, "handshake") == 1
