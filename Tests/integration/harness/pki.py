"""Certificates of every kind, including those that nobody may accept."""
import dataclasses
import datetime
import ipaddress
import ssl
import tempfile
import uuid
from collections.abc import Callable, Sequence
from typing import Any, Literal

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, padding, rsa
from cryptography.x509.oid import ExtendedKeyUsageOID

Key = rsa.RSAPrivateKey | ec.EllipticCurvePrivateKey | ed25519.Ed25519PrivateKey
# "traditional" is PKCS#1 for RSA, and SEC1 for elliptic curves.
KeyFormat = Literal["PKCS#8", "traditional"]

KEYS: dict[str, Callable[[], Key]] = {
    "RSA": lambda: rsa.generate_private_key(65537, 2048),
    "P-256": lambda: ec.generate_private_key(ec.SECP256R1()),
    "P-384": lambda: ec.generate_private_key(ec.SECP384R1()),
    "P-521": lambda: ec.generate_private_key(ec.SECP521R1()),
    "Ed25519": ed25519.Ed25519PrivateKey.generate,
}
SERVER = ExtendedKeyUsageOID.SERVER_AUTH
CLIENT = ExtendedKeyUsageOID.CLIENT_AUTH
# The first and the last day, counted from today.
VALID, EXPIRED, NOT_YET_VALID = (-2, 2), (-4, -2), (2, 4)
KEY_USAGES = ("digital_signature", "content_commitment", "key_encipherment", "data_encipherment", "key_agreement", "key_cert_sign",
              "crl_sign", "encipher_only", "decipher_only")


@dataclasses.dataclass(frozen=True)
class Issued:
    certificate: x509.Certificate
    key: Key

    def key_pem(self, form: KeyFormat = "PKCS#8") -> str:
        formats = serialization.PrivateFormat
        chosen = formats.PKCS8 if form == "PKCS#8" else formats.TraditionalOpenSSL
        return self.key.private_bytes(serialization.Encoding.PEM, chosen, serialization.NoEncryption()).decode()


def pem(*all_issued: Issued) -> str:
    return "".join(it.certificate.public_bytes(serialization.Encoding.PEM).decode() for it in all_issued)


def issue(issuer: Issued | None, names: Sequence[str] = (), *, key: str = "P-256", common_name: str = "", twin_of: Issued | None = None,
          is_authority: bool | None = False, path_length: int | None = None, days: tuple[int, int] = VALID,
          purposes: Sequence[x509.ObjectIdentifier] = (), usages: Sequence[str] = (), critical: Sequence[x509.ExtensionType] = (),
          uses_pss: bool = False) -> Issued:
    """
    issuer: without one, the certificate signs itself.
    names: host names and IP addresses.
    twin_of: lends its subject and its key.
    is_authority: None leaves the basic constraints out, as empty `names`, `purposes` and `usages` do with their extensions.
    critical: further extensions.
    """
    own_key = twin_of.key if twin_of else KEYS[key]()
    fresh_subject = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, common_name or f"Test {uuid.uuid4()}")])
    subject = twin_of.certificate.subject if twin_of else fresh_subject
    signer = issuer.key if issuer else own_key
    first, last = (datetime.datetime.now(datetime.UTC) + datetime.timedelta(day) for day in days)
    builder = x509.CertificateBuilder(issuer.certificate.subject if issuer else subject, subject, own_key.public_key(),
                                      x509.random_serial_number(), first, last)
    builder = builder.add_extension(x509.SubjectKeyIdentifier.from_public_key(own_key.public_key()), False)
    builder = builder.add_extension(x509.AuthorityKeyIdentifier.from_issuer_public_key(signer.public_key()), False)
    if is_authority is not None:
        builder = builder.add_extension(x509.BasicConstraints(is_authority, path_length), True)
    if names:
        builder = builder.add_extension(x509.SubjectAlternativeName(map(_alternative_name, names)), False)
    if purposes:
        builder = builder.add_extension(x509.ExtendedKeyUsage(purposes), False)
    if usages:
        builder = builder.add_extension(x509.KeyUsage(**{usage: usage in usages for usage in KEY_USAGES}), True)
    for extension in critical:
        builder = builder.add_extension(extension, True)
    digest = None if isinstance(signer, ed25519.Ed25519PrivateKey) else hashes.SHA256()
    pss = padding.PSS(padding.MGF1(hashes.SHA256()), padding.PSS.DIGEST_LENGTH) if uses_pss else None
    return Issued(builder.sign(signer, digest, rsa_padding=pss), own_key)


def _alternative_name(name: str) -> x509.GeneralName:
    try:
        return x509.IPAddress(ipaddress.ip_address(name))
    except ValueError:
        return x509.DNSName(name)


def authority(issuer: Issued | None = None, **options: Any) -> Issued:
    """A root, or an intermediate of `issuer`. `options` are those of `issue`."""
    return issue(issuer, **{"is_authority": True, "usages": ["key_cert_sign", "crl_sign"], **options})


def presenting(chain: Sequence[Issued], *, as_server: bool) -> ssl.SSLContext:
    """A context that sends exactly these certificates, the leaf first, and verifies nothing."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER if as_server else ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    if chain:
        with tempfile.NamedTemporaryFile("w") as file:
            file.write(pem(*chain) + chain[0].key_pem())
            file.flush()
            context.load_cert_chain(file.name)
    return context
