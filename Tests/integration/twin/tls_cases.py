"""The rows of the TLS matrix. Each case has authorities of its own, so the anchors of many cases can share one file."""
import dataclasses
import ssl
from collections.abc import Sequence
from typing import Any

from cryptography import x509
from cryptography.x509.oid import ExtendedKeyUsageOID
from harness.pki import (
    CLIENT,
    EXPIRED,
    KEYS,
    NOT_YET_VALID,
    SERVER,
    Issued,
    KeyFormat,
    authority,
    issue,
    pem,
    presenting,
)

# Every place can be made to expect this name, and agents expect no other of their servers.
NAME = "server.dc1.consul"
UNDERSCORE = "server.eu_west.consul"
OTHER = "other.example.test"
# Where all names lead.
ADDRESS = "127.3.0.1"
VERSIONS = {"TLS 1.2": ssl.TLSVersion.TLSv1_2, "TLS 1.3": ssl.TLSVersion.TLSv1_3}


@dataclasses.dataclass(frozen=True)
class Case:
    # What is presented, the leaf first.
    chain: Sequence[Issued]
    # What the verifying end trusts.
    anchors: Sequence[Issued]
    # What has to happen on both sides. With None, Consul decides.
    is_accepted: bool | None = None
    # What is dialled.
    host: str = NAME
    # The only version and the only curve that the test's end offers.
    version: ssl.TLSVersion | None = None
    curve: str = ""
    # The authority from which the test's server demands a certificate.
    demands: Issued | None = None
    # For a chain that the program under test presents.
    key_format: KeyFormat = "PKCS#8"

    @property
    def trusts_a_leaf(self) -> bool:
        def is_authority(anchor: Issued) -> bool:
            return any(isinstance(it.value, x509.BasicConstraints) and it.value.ca for it in anchor.certificate.extensions)

        return not all(map(is_authority, self.anchors))

    def context(self, *, as_server: bool = True, protocol: str = "") -> ssl.SSLContext:
        context = presenting(self.chain, as_server=as_server)
        if self.version:
            context.minimum_version = context.maximum_version = self.version
        if self.curve:
            context.set_ecdh_curve(self.curve)
        if protocol:
            context.set_alpn_protocols([protocol])
        if self.demands:
            context.verify_mode = ssl.CERT_REQUIRED
            context.load_verify_locations(cadata=pem(self.demands))
        return context


Cases = dict[str, Case]


def leaf(issuer: Issued | None, names: Sequence[str] = (NAME,), **options: Any) -> Issued:
    return issue(issuer, names, **{"purposes": [SERVER, CLIENT], "usages": ["digital_signature", "key_encipherment"], **options})


def direct(is_accepted: bool | None = None, *, root: Issued | None = None, host: str = NAME, **options: Any) -> Case:
    """A leaf with `options`, straight from a trusted root."""
    root = root or authority()
    return Case([leaf(root, **options)], [root], is_accepted, host)


def indirect(sent: str, trusted: str, is_accepted: bool | None = None, *, root: Issued | None = None, **options: Any) -> Case:
    """`sent` and `trusted` have the initials of leaf, intermediate and root. `options` are those of the intermediate."""
    root = root or authority()
    intermediate = authority(root, **options)
    by_initial = {"l": leaf(intermediate), "i": intermediate, "r": root}
    return Case([by_initial[it] for it in sent], [by_initial[it] for it in trusted], is_accepted)


def keys() -> Cases:
    """The version decides how keys and curves are negotiated, so it is crossed with them."""
    cases = {}
    for label, version in VERSIONS.items():
        for kind in KEYS:
            cases[f"key {kind}, {label}"] = dataclasses.replace(direct(True if kind in ("RSA", "P-256") else None, key=kind), version=version)
        cases[f"only the curve P-521, {label}"] = dataclasses.replace(direct(key="RSA"), version=version, curve="secp521r1")
    return cases


def own_keys() -> Cases:
    """What the program under test presents."""
    cases = keys()
    for label, kind in ("PKCS#1", "RSA"), ("SEC1", "P-256"), ("SEC1", "P-384"), ("SEC1", "P-521"):
        cases[f"key {kind} in {label}"] = dataclasses.replace(direct(key=kind), key_format="traditional")
    return cases | {"intermediate sent": indirect("li", "r", True), "signed by Ed25519": direct(root=authority(key="Ed25519"))}


def chains(purpose: x509.ObjectIdentifier) -> Cases:
    """`purpose` is what the verifying end needs the certificate for."""
    wrong_purpose = CLIENT if purpose == SERVER else SERVER
    cases = {f"signed by {kind}": direct(root=authority(key=kind)) for kind in KEYS if kind != "P-256"}
    cases |= {
        "root": direct(True),
        "signed with RSA-PSS": direct(root=authority(key="RSA", uses_pss=True), uses_pss=True),
        "intermediate sent": indirect("li", "r", True),
        "intermediate and root sent": indirect("lir", "r", True),
        "root sent before the intermediate": indirect("lri", "r"),
        "intermediate missing": indirect("l", "r", False),
        "only the intermediate trusted": indirect("l", "i"),
        "only the intermediate trusted, and sent": indirect("li", "i"),
        "only the intermediate trusted, and the root sent": indirect("lir", "i"),
        "root and intermediate trusted": indirect("l", "ri"),
        "the whole chain trusted": indirect("li", "lir"),
        "only the leaf trusted": indirect("l", "l"),
        "only the leaf trusted, and the intermediate sent": indirect("li", "l"),
        "the trusted intermediate has an expired root": indirect("li", "ri", root=authority(days=EXPIRED)),
        "expired": direct(False, days=EXPIRED),
        "not yet valid": direct(False, days=NOT_YET_VALID),
        "expired root": direct(False, root=authority(days=EXPIRED)),
        "expired intermediate": indirect("li", "r", False, days=EXPIRED),
        "expired intermediate as the only anchor": indirect("li", "i", False, days=EXPIRED),
        "unknown root": Case(direct().chain, [authority()], False),
        "unknown root, sent": Case(indirect("lir", "").chain, [authority()], False),
        "unknown self-signed leaf": Case([leaf(None)], [authority()], False),
        "only the needed purpose": direct(True, purposes=[purpose]),
        "no purposes or usages": direct(purposes=[], usages=[], is_authority=None),
        "any purpose": direct(purposes=[ExtendedKeyUsageOID.ANY_EXTENDED_KEY_USAGE]),
        "no usage for signatures": direct(key="RSA", usages=["key_encipherment"]),
        "wrong purpose": direct(False, purposes=[wrong_purpose]),
        "wrong purpose of the intermediate": indirect("li", "r", False, purposes=[wrong_purpose]),
        "wrong purpose of the trusted intermediate": indirect("li", "i", False, purposes=[wrong_purpose]),
        "wrong purpose of the root": direct(False, root=authority(purposes=[wrong_purpose])),
        "a leaf as the intermediate": indirect("li", "r", False, is_authority=False, usages=[]),
        "a leaf without constraints as the intermediate": indirect("li", "r", False, is_authority=None, usages=[]),
        "a leaf as the trusted intermediate": indirect("li", "i", False, is_authority=False, usages=[]),
        "a leaf without constraints as the trusted intermediate": indirect("li", "i", False, is_authority=None, usages=[]),
        "a self-signed leaf as the root": direct(False, root=issue(None)),
        "an intermediate that may not sign certificates": indirect("li", "r", False, usages=["digital_signature"]),
        "unknown critical extension": direct(False, critical=[x509.UnrecognizedExtension(x509.ObjectIdentifier("2.999.1"), b"\5\0")]),
        "path too long for the root": indirect("li", "r", root=authority(path_length=0)),
    }
    for label, is_accepted, permitted, excluded in [("permit the name", None, "consul", ""), ("permit another name", False, "test", ""),
                                                    ("exclude the name", False, "", "dc1.consul")]:
        limits = [x509.NameConstraints(*([x509.DNSName(it)] if it else None for it in (permitted, excluded)))]
        cases[f"constraints of the intermediate {label}"] = indirect("li", "r", is_accepted, critical=limits)
        cases[f"constraints of the trusted intermediate {label}"] = indirect("li", "i", is_accepted, critical=limits)
        cases[f"constraints of the root {label}"] = direct(is_accepted, root=authority(critical=limits))
    return cases | _self_signed(wrong_purpose) | _several_paths()


def _self_signed(wrong_purpose: x509.ObjectIdentifier) -> Cases:
    def trusted(is_accepted: bool | None = None, **options: Any) -> Case:
        own = leaf(None, **options)
        return Case([own], [own], is_accepted)

    return {
        "self-signed leaf trusted": trusted(),
        "self-signed leaf with the CA flag trusted": trusted(is_authority=True, usages=[], purposes=[]),
        "self-signed leaf trusted, but expired": trusted(False, days=EXPIRED),
        "self-signed leaf trusted, but of the wrong purpose": trusted(False, purposes=[wrong_purpose]),
    }


def _several_paths() -> Cases:
    def renewed_root(order: int) -> Case:
        old = authority(days=EXPIRED)
        return Case([leaf(old)], [old, authority(twin_of=old)][::order])

    def cross_signed(trusted: str, **options: Any) -> Case:
        """The new root is sent as a certificate of the old one, which has `options`."""
        roots = {"old": authority(**options), "new": authority()}
        return Case([leaf(roots["new"]), authority(roots["old"], twin_of=roots["new"], **options)], [roots[it] for it in trusted.split()])

    def renewed_intermediate() -> Case:
        root = authority()
        old = authority(root, days=EXPIRED)
        return Case([leaf(old), old, authority(root, twin_of=old)], [root])

    def namesakes(name: str, *, trusts_both: bool) -> Case:
        first, second = authority(common_name=name), authority(common_name=name)
        return Case([leaf(second)], [first, second], None) if trusts_both else Case([leaf(second)], [first], False)

    root = authority()
    limited = authority(root, path_length=0)
    below = authority(limited)
    return {
        "expired root before its renewed twin": renewed_root(1),
        "expired root after its renewed twin": renewed_root(-1),
        "expired intermediate sent before its renewed twin": renewed_intermediate(),
        "cross-signed, the old root trusted": cross_signed("old"),
        "cross-signed, the new root trusted": cross_signed("new"),
        "cross-signed by an expired root, both trusted": cross_signed("old new", days=EXPIRED),
        "two roots of one name": namesakes("Rotated", trusts_both=True),
        "unknown root with the name of a trusted one": namesakes("Imitated", trusts_both=False),
        "path too long for the intermediate": Case([leaf(below), below, limited], [root], False),
    }


def beside_a_leaf(cases: Cases) -> Cases:
    """With a leaf among the anchors, we verify all chains by other code."""
    stranger = leaf(None)
    return {f"{name}, beside a trusted leaf": dataclasses.replace(case, anchors=[stranger, *case.anchors]) for name, case in cases.items()}


def by_store(cases: Cases) -> dict[str, Cases]:
    """The groups whose anchors may share a file without hiding the usual way of verifying."""
    return {"authorities": {name: case for name, case in cases.items() if not case.trusts_a_leaf},
            "leaves": {name: case for name, case in cases.items() if case.trusts_a_leaf}}


def names() -> Cases:
    constrained = authority(critical=[x509.NameConstraints([x509.DNSName("test")], None)])
    evasion = {"common name outside the constraints": direct(False, root=constrained, names=[], common_name=NAME)}
    return evasion | beside_a_leaf(evasion) | {
        "the second name": direct(True, names=[OTHER, NAME]),
        "upper case in the certificate": direct(names=[NAME.upper()]),
        "upper case dialled": direct(host=NAME.upper()),
        "wildcard": direct(names=["*.dc1.consul"]),
        "wildcard for two labels": direct(False, names=["*.consul"]),
        "wildcard for no label": direct(False, names=[f"*.{NAME}"]),
        "wildcard in the middle": direct(False, names=["server.*.consul"]),
        "wildcard for a part of a label": direct(names=["ser*.dc1.consul"]),
        "underscore": direct(host=UNDERSCORE, names=[UNDERSCORE]),
        "underscore and wildcard": direct(host=UNDERSCORE, names=["*.eu_west.consul"]),
        "underscore and wrong name": direct(False, host=UNDERSCORE),
        "IP address": direct(True, host=ADDRESS, names=[ADDRESS]),
        "wrong IP address": direct(False, host=ADDRESS, names=["127.3.0.2"]),
        "IP address as the common name": direct(host=ADDRESS, names=[], common_name=ADDRESS),
        "trailing dot dialled": direct(host=f"{NAME}."),
        "trailing dot in the certificate": direct(names=[f"{NAME}."]),
        "common name only": direct(names=[], common_name=NAME),
        "common name beside an IP address": direct(names=["127.3.0.2"], common_name=NAME),
        "common name beside another name": direct(False, names=[OTHER], common_name=NAME),
        "wrong common name": direct(False, names=[], common_name=OTHER),
        "wrong name": direct(False, names=[OTHER]),
        "name with a suffix": direct(False, names=[f"{NAME}.test"]),
        "only the address of the name": direct(False, names=[ADDRESS]),
        "a client's certificate with the address": direct(False, names=["client.dc1.consul", "localhost", ADDRESS]),
    }
