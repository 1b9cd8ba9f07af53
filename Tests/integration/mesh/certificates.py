"""Certificates that tests make themselves, and those that the agent renews."""
import datetime
import json
import ssl
import subprocess
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from harness import Agent, wait_until

from .calls import connect
from .mesh import Mesh

# Seconds for which a certificate is valid whose expiry a test waits for. A few handshakes have to fit in on a busy machine.
LIFETIME = 10


def pem(key: ec.EllipticCurvePrivateKey) -> str:
    return key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.TraditionalOpenSSL, serialization.NoEncryption()).decode()


def self_signed(folder: Path) -> tuple[Path, Path]:
    """The files of a certificate for shop.example.com and of its RSA key."""
    certificate, key = folder / "shop.pem", folder / "shop.key"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=shop.example.com", "-addext",
                    "subjectAltName=DNS:shop.example.com", "-out", certificate, "-keyout", key], capture_output=True, check=True)
    return certificate, key


class OwnAuthority:
    """A root key for an agent with `config`, so that the test can sign what the agent would not."""

    def __init__(self) -> None:
        self.root_key = ec.generate_private_key(ec.SECP256R1())
        self.leaf_key = ec.generate_private_key(ec.SECP256R1())
        self.config = {"connect": {"ca_provider": "consul", "ca_config": {"private_key": pem(self.root_key)}}}

    def context(self, agent: Agent, *uris: str, signer: ec.EllipticCurvePrivateKey | None = None, seconds: int = 3600,
                is_server: bool = False, subject: x509.Name | None = None, hosts: Sequence[str] = ()) -> ssl.SSLContext:
        """With a certificate that expires in `seconds`; without URIs, with none."""
        made = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER if is_server else ssl.PROTOCOL_TLS_CLIENT)
        made.check_hostname = False
        made.verify_mode = ssl.CERT_NONE
        if uris:
            issuer = x509.load_pem_x509_certificate(agent.get("/v1/agent/connect/ca/leaf/web")["CertPEM"].encode()).issuer
            end = datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=seconds)
            builder = x509.CertificateBuilder(issuer, subject or x509.Name([]), self.leaf_key.public_key(), 7, end - datetime.timedelta(2), end)
            names = [*map(x509.UniformResourceIdentifier, uris), *map(x509.DNSName, hosts)]
            builder = builder.add_extension(x509.SubjectAlternativeName(names), True)
            # Envoy takes a certificate without this extension for one that may sign others.
            builder = builder.add_extension(x509.KeyUsage(True, *[False] * 8), True)
            certificate = builder.sign(signer or self.root_key, hashes.SHA256())
            made.load_cert_chain(agent.write("own.pem", pem(self.leaf_key) + certificate.public_bytes(serialization.Encoding.PEM).decode()))
        return made


def context_of(mesh: Mesh, service: str) -> ssl.SSLContext:
    """For connections to public listeners, as the proxy of a service would make them."""
    leaf = mesh.leaf(service)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    context.load_cert_chain(mesh.agent.write(f"{service}.pem", leaf["PrivateKeyPEM"] + leaf["CertPEM"]))
    return context


def active_root(mesh: Mesh) -> Any:
    return mesh.agent.get("/v1/agent/connect/ca/roots")["ActiveRootID"]


def rotate_root(mesh: Mesh) -> None:
    before = active_root(mesh)
    settings = {"Provider": "consul", "Config": {"PrivateKeyType": "ec", "PrivateKeyBits": 384}}
    mesh.consul("connect", "ca", "set-config", f"-config-file={mesh.agent.write('ca.json', json.dumps(settings))}")
    wait_until("there is a new root", lambda: active_root(mesh) != before)


def shown_leaf(mesh: Mesh, service: str) -> bytes | None:
    """The certificate of a service's sidecar, as DER. Each token has its own, so this is `Mesh.leaf` only without ACLs."""
    address = mesh.at(mesh.agent.get(f"/v1/agent/service/{service}-sidecar-proxy")["Port"])
    with context_of(mesh, service).wrap_socket(connect(address)) as connection:
        return connection.getpeercert(binary_form=True)


def wait_for_new_leaf(mesh: Mesh, service: str, former: Any) -> None:
    """Until the sidecar of a service shows another certificate than the leaf `former`."""
    wait_until(f"{service} has a new certificate", lambda: mesh.leaf(service)["SerialNumber"] != former["SerialNumber"])
    renewed = x509.load_pem_x509_certificate(mesh.leaf(service)["CertPEM"].encode()).public_bytes(serialization.Encoding.DER)
    wait_until("its sidecar shows it", lambda: shown_leaf(mesh, service) == renewed)
