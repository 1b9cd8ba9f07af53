#!/usr/bin/env python3
"""Checks what Swift targets import.

- A target imports only what it depends on, directly or not. The compiler finds any module that happens to be built already, so
  a missing dependency would show only in another order of building.
- Imports point down the layers.
- Only Sources/System knows the operating system, and the client library needs nothing that only the agent has.
- Nothing uses a private part of a library.
- Invariants are checked in a way that the tests of a release can turn on.
- Few types are Sendable without the compiler's check, and each says why.
- Only the decoder of a wire looks at an error's text, which may quote keys and names.
- Outgoing connections, name lookups, TLS contexts and keepalive each come from one place, never from a library's defaults.
"""
import re
import sys
from collections.abc import Iterator
from pathlib import Path

from manifest import ROOT, Target, targets

# The folders below Sources, from the top. A module imports only from its own folder and from lower layers.
LAYERS = [
    ["proconsul"],
    ["CLI"],
    ["Agent", "Kubernetes"],
    ["Server", "Mesh", "WebUI"],
    ["Subjects"],
    ["Core", "Client"],
    ["Records"],
    ["Support"],
    ["System"],
]
TOOLCHAIN = {"Foundation", "FoundationEssentials", "FoundationNetworking", "Synchronization", "Testing"}
IMPORT = re.compile(r"^\s*(?:@\w+ )*(?:package |public )?import (?:(?:struct|class|enum|func) )?(\w+)", re.MULTILINE)
# Members that begin with an underscore may change in any release of a library.
PRIVATE_MEMBER = re.compile(r"^(?!\s*//)[^\"\n]*(\._[a-z]\w+|Mirror\(reflecting:|@_spi)", re.MULTILINE)
# Code that looks at an error's text.
ERROR_TEXT = re.compile(
    r"\bErrorChain\(|(?:\.(?:contains|hasPrefix|hasSuffix|firstRange|starts)\((?:\w+: )?\s*|[=!]= )[\"\\(]*MatchedPhrase\.(?!Stored)"
    r"|(?:\b(?:error|failure|refusal|status)(?:\.(?:description|text|message|reason))|\berror|\\\(error\)\"|describe\(error\))"
    r"(?:\.(?:contains|hasPrefix|hasSuffix|firstRange)\(| [=!]= \"[^\"])"
    r"|\.(?:invalid|rejected|interrupted|unexpectedStatus)\([^()\n]*let (\w+)\)+\s+where [^:{]*\b\1\b")
# Only these may, each for its wire.
ERROR_DECODERS = {
    "RemoteError.swift",  # RPC and gRPC
    "FailureKind.swift",  # HTTP
    "Transactions.swift",  # the errors of a transaction's operations
    "OutboundRaftConnection.swift",  # Raft
    "ConnectAttempt.swift", "Connection+Failure.swift",  # TLS, whose library has only texts
}
DEBUG_ASSERTION = re.compile(r"^\s*(?:case .*: |default: )?assert(?:ionFailure)?\(", re.MULTILINE)
SYSTEM_FOLDER = ROOT / "Sources/System"
SYSTEM_MODULES = {"Darwin", "Dispatch", "Glibc", "MachO", "Musl", "System"}
LINUX_PATH = re.compile(r'"/(?:proc|sys)/')
UNCHECKED = re.compile(r"((?:^ *///.*\n)*)([^/\n].*(?:\n.*)?)@unchecked Sendable", re.MULTILINE)
CLASS = re.compile(r"\bclass (\w+)(?:<.*>)?: (\w*)")
UNCHECKED_MAX = 9
# What only some folders below Sources may call, and what all others use instead.
RESERVED_CALLS = [
    (re.compile(r"\b(?:ClientBootstrap|NIOClientTCPBootstrap|URLSession)\b"), ["Support/Dialing", "System"], "Connector"),
    (re.compile(r"\b(?:makeAddressResolvingHost|getaddrinfo|SystemResolver)\b"), ["Support/Dialing", "System"], "HostResolver"),
    (re.compile(r"\b(?:TLSConfiguration\b|make(?:Client|Server)Configuration\b|NIOSSL(?:Context|ClientHandler|ServerHandler)(?:\(|\.init))"),
     ["Support/TransportSecurity"], "TLSContext"),
    (re.compile(r"\bclientHandlerWithoutNameCheck\b"),
     ["Support/TransportSecurity", "Mesh/DataPlane/Pool/ConnectAttempt.swift", "Client/ConsulClient/Following/MeshIdentity.swift"],
     "ClientTLS"),
]
SYSTEM_CONDITION = re.compile(r"^\s*#(?:if|elseif) .*\b(?:os\(|canImport\((?!Foundation))", re.MULTILINE)


def layer_problems(everything: dict[str, Target]) -> Iterator[str]:
    heights = {folder: height for height, layer in enumerate(reversed(LAYERS)) for folder in layer}
    folders = {name: target.path.split("/")[1] for name, target in everything.items() if target.path.startswith("Sources/")}
    for name, folder in folders.items():
        if folder not in heights:
            yield f"Sources/{folder} belongs to no layer: add it to LAYERS, and to docs/architecture.md"
            continue
        for module in everything[name].dependencies & folders.keys():
            other = folders[module]
            if other != folder and heights.get(other, 0) >= heights[folder]:
                yield f"{name} in {folder} imports {module} from {other}, which is not a lower layer"


def system_problems(file: Path, text: str) -> Iterator[str]:
    if file.is_relative_to(SYSTEM_FOLDER):
        return
    if SYSTEM_MODULES.intersection(IMPORT.findall(text)) or SYSTEM_CONDITION.search(text) or LINUX_PATH.search(text):
        yield f"{file.relative_to(ROOT)} depends on the operating system: move that into {SYSTEM_FOLDER.relative_to(ROOT)}"
    if {"Subprocess", "SystemPackage"}.issubset(IMPORT.findall(text)):
        yield f"{file.relative_to(ROOT)} imports SystemPackage, whose types Subprocess does not take on macOS: use ProconsulProcesses"


def connection_problems(file: Path, text: str) -> Iterator[str]:
    code = "\n".join(line for line in text.splitlines() if not line.lstrip().startswith("//"))
    for pattern, homes, remedy in RESERVED_CALLS:
        if (found := pattern.search(code)) and not any(file.is_relative_to(ROOT / "Sources" / home) for home in homes):
            yield f"{file.relative_to(ROOT)} uses {found[0].rstrip('(')} with the library's defaults: use {remedy}"
    if text.count("ServerBootstrap(") > text.count("ConnectionGate.install("):
        yield f"{file.relative_to(ROOT)} has a ServerBootstrap() whose connections are never probed: add ConnectionGate.install()"
    if "so_keepalive" in text and not file.is_relative_to(SYSTEM_FOLDER):
        yield f"{file.relative_to(ROOT)} turns on keepalive with the kernel's times: use KeepAlive"


def library_problems(library: dict[str, Target], agent_only: set[str]) -> Iterator[str]:
    """`library` has the targets that the package consists of on a Mac."""
    for name, target in library.items():
        for module in target.dependencies & agent_only:
            yield f"{name} is part of the client library, but depends on {module}, which only the agent has"


def confinement_problems() -> Iterator[str]:
    found = [(file, comment, declaration) for file in (ROOT / "Sources").rglob("*.swift")
             for comment, declaration in UNCHECKED.findall(file.read_text())]
    # Swift makes each subclass repeat the conformance of its superclass, so a hierarchy counts once.
    parents = {match[1]: match[2] for _, _, declaration in found if (match := CLASS.search(declaration))}
    count = len(found) - sum(parent in parents for parent in parents.values())
    if count > UNCHECKED_MAX:
        yield f"{count} types are @unchecked Sendable: use a value, a Mutex or NIOLoopBound, as docs/architecture.md says"
    for file, comment, _ in found:
        if "Unchecked:" not in comment:
            yield f'{file.relative_to(ROOT)} has an @unchecked Sendable whose comment lacks a reason after "Unchecked:"'


def main() -> int:
    # This kind of build has the fuzzer, too.
    everything = targets(PROCONSUL_BUILD_KIND="sanitized")
    library = targets(PROCONSUL_LIBRARY_ONLY="1")
    problems = set(library_problems(library, everything.keys() - library.keys()))
    problems.update(layer_problems(everything), confinement_problems())
    for target in everything.values():
        is_source = target.path.startswith("Sources/")
        available = target.dependencies.union(*(everything[name].dependencies for name in target.dependencies & everything.keys()))
        for file in target.files():
            text = file.read_text()
            if is_source:
                problems.update(system_problems(file, text), connection_problems(file, text))
            for module in set(IMPORT.findall(text)) - available - TOOLCHAIN - SYSTEM_MODULES:
                problems.add(f"{target.path} imports {module}, which is not among its dependencies in Package.swift")
            for member in PRIVATE_MEMBER.findall(text) if is_source else []:
                problems.add(f"{file.relative_to(ROOT)} uses {member}, which is not public API")
            if is_source and file.name not in ERROR_DECODERS and ERROR_TEXT.search(text):
                problems.add(f"{file.relative_to(ROOT)} looks at an error's text: use its type, which the decoder of its wire chooses")
            if is_source and DEBUG_ASSERTION.search(text):
                problems.add(f"{file.relative_to(ROOT)} has an assertion that no release evaluates: use precondition or checkInvariant")
    for problem in sorted(problems):
        print(problem, file=sys.stderr)
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
