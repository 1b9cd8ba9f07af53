"""The files and commands of docs/guides/common-setups.md, and the datacenter that the page assumes."""
import contextlib
import os
import re
from collections.abc import Iterator
from pathlib import Path

import dns.exception
import dns.message
import dns.query
from harness import PROJECT, Cluster, NoAnswer
from operations.pages import BLOCK, Example, Shell, examples
from operations.tools import ACL, ROOT

PAGE = PROJECT / "docs/guides/common-setups.md"
INTRODUCTION = "Common setups"
CODE = re.compile(r"^```(\w*)\n(.*?)^```", re.DOTALL | re.MULTILINE)


def file(language: str) -> str:
    """The page's only block in that language."""
    [text] = [text for found, text in CODE.findall(PAGE.read_text()) if found == language]
    return str(text)


def run(shell: Shell, heading: str, language: str) -> None:
    """Runs the `sh` blocks of a section, which prepare for its program, or the `console` blocks, which show that it works."""
    [section] = [text for text in re.split(r"^#+ ", PAGE.read_text(), flags=re.MULTILINE) if text.startswith(f"{heading}\n")]
    found = [example for block in BLOCK.finditer(section) if block[1] == language for example in examples(block[0])]
    assert found, f"{heading} has no {language} block"
    for example in found:
        shell.check(example)


@contextlib.contextmanager
def datacenter(binary: str, folder: Path, servers: int = 1, clients: int = 1) -> Iterator[tuple[Cluster, Shell]]:
    """Denies by default. The first client agent also listens on 127.0.0.1, and the shell is that of an operator beside it."""
    client_acl = {"enabled": True, "default_policy": "deny", "enable_token_persistence": True}
    cluster = Cluster(binary, config=ACL, client_config={"acl": client_acl}, servers=servers, clients=clients, token=ROOT)
    cluster.clients[0].config["client_addr"] = f"{cluster.clients[0].ip} 127.0.0.1"
    (folder / "consul").symlink_to(binary)
    with cluster, Shell(folder, {"PATH": f"{folder}:{os.environ['PATH']}", "CONSUL_HTTP_TOKEN": ROOT}) as shell:
        for agent in cluster.clients:
            token = agent.put("/v1/acl/token", {"NodeIdentities": [{"NodeName": agent.name, "Datacenter": "dc1"}]})
            agent.put("/v1/agent/token/agent", {"Token": token["SecretID"]})
            shell.check(Example(f"export CONSUL_HTTP_ADDR={agent.ip}:8500\n"))
            run(shell, INTRODUCTION, "sh")
        yield cluster, shell


def ask(name: str, server: str, port: int = 53) -> dns.message.Message:
    try:
        return dns.query.udp(dns.message.make_query(name, "A", use_edns=0), server, 0.5, port)
    except dns.exception.Timeout as problem:
        raise NoAnswer(True, f"from {server} port {port}") from problem


def addresses(name: str, server: str, port: int = 53) -> set[str]:
    return {str(record) for records in ask(name, server, port).answer for record in records}
