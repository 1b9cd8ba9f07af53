"""Host names are resolved as the machine's files say, and an outage of DNS affects only the names that need it."""
import socket
import socketserver
import struct
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

import pytest
from harness import Agent, wait_until, wait_until_passes

SILENT, WORKING = "127.0.0.2", "127.0.0.3"
FAR_COUNT = 100


class NameServer(socketserver.BaseRequestHandler):
    """Gives each name below `test` the address 127.0.0.1."""

    def handle(self) -> None:
        query, server = self.request
        end = query.index(0, 12) + 5
        is_known = query[:end - 4].endswith(b"\x04test\0")
        answers = [b"\xc0\x0c" + struct.pack("!HHIH4B", 1, 1, 5, 4, 127, 0, 0, 1)] if is_known and query[end - 3] == 1 else []
        header = struct.pack("!5H", 0x8180 if is_known else 0x8183, 1, len(answers), 0, 0)
        server.sendto(query[:2] + header + query[12:end] + b"".join(answers), self.client_address)


class Machine(NamedTuple):
    agent: Agent
    hosts: Path
    settings: Path

    def outputs(self) -> dict[str, str]:
        return {name: check["Output"] for name, check in self.agent.get("/v1/agent/checks").items()}

    def await_output(self, name: str, part: str) -> None:
        def has_it() -> None:
            assert part in self.outputs()[name]
        wait_until_passes(f"the check {name} says {part}", has_it)

    def check(self, name: str, **kind: str) -> None:
        self.agent.put("/v1/agent/check/register", {"Name": name, "Interval": "1s", "Timeout": "2s", **kind})

    def dig(self, name: str) -> str:
        command = ["dig", "@127.0.0.1", "-p", "8600", "+tries=1", "+time=10", name]
        return subprocess.run(command, capture_output=True, text=True, check=True).stdout


@pytest.fixture
def machine(own_network: None, binary: str, tmp_path: Path) -> Iterator[Machine]:
    """An agent on a machine called `box`, whose name server is silent."""
    hosts, settings = tmp_path / "hosts", tmp_path / "resolv.conf"
    hosts.write_text("127.0.0.1 localhost\n")
    settings.write_text(f"nameserver {SILENT}\n")
    prepare = f'hostname box && mount --bind {hosts} /etc/hosts && mount --bind {settings} /etc/resolv.conf && exec "$@"'
    with socket.socket(type=socket.SOCK_DGRAM) as silent:
        silent.bind((SILENT, 53))
        with Agent(binary, wrapper=["unshare", "--mount", "--uts", "sh", "-c", prepare, "sh"]) as agent:
            agent.host(socketserver.UDPServer((WORKING, 53), NameServer))
            yield Machine(agent, hosts, settings)


def test_a_silent_name_server_fails_only_the_checks_that_need_it_and_changed_files_apply(machine):
    checks = [{"CheckID": f"far-{n}", "TCP": f"web-{n}.test:8500", "Interval": "1s", "Timeout": "2s"} for n in range(FAR_COUNT)]
    machine.agent.put("/v1/agent/service/register", {"Name": "far", "Checks": checks})
    machine.check("far-http", HTTP="http://web.test:8500/v1/status/leader")
    machine.check("far-grpc", GRPC="web.test:8502")
    machine.check("far-h2", H2PING="web.test:8500")
    machine.check("far-udp", UDP="web.test:8600")
    wait_until("all lookups have timed out", lambda: all(machine.outputs().values()))
    for name, host in [("near", "localhost"), ("below", "web.localhost"), ("own", "box")]:
        machine.check(name, HTTP=f"http://{host}:8500/v1/status/leader", Timeout="5s")
        wait_until(f"{name} has run", lambda name=name: machine.outputs()[name])
        assert "200 OK" in machine.outputs()[name]
    outputs = machine.outputs()
    for number in range(FAR_COUNT):
        assert outputs[f"far-{number}"] == f"dial tcp: lookup web-{number}.test: i/o timeout"
    assert outputs["far-udp"] == "dial udp: lookup web.test: i/o timeout"
    for name in ("far-http", "far-grpc", "far-h2"):
        assert "dial tcp: lookup web.test: i/o timeout" in outputs[name]

    machine.hosts.write_text("127.0.0.1 web-0.test\n")
    machine.await_output("far-0", "Success")
    machine.settings.write_text(f"nameserver {SILENT}\nnameserver {WORKING}\nsearch test\noptions timeout:1\n")
    machine.check("short", TCP="web:8500", Timeout="5s")
    machine.check("unknown", TCP="web.invalid.:8500", Timeout="5s")
    machine.await_output("short", "Success")
    machine.await_output("unknown", f"dial tcp: lookup web.invalid. on {WORKING}:53: no such host")


def test_a_recursor_may_have_a_name_that_resolves_late_or_to_the_agent_itself(machine):
    agent = machine.agent
    machine.settings.write_text(f"nameserver {WORKING}\n")
    agent.config["recursors"] = ["localhost:8600", "upstream.invalid"]
    agent.write_config()
    agent.cli("reload")
    assert "status: SERVFAIL" in machine.dig("web.test")
    wait_until("both are logged", lambda: "own DNS address" in agent.logs() and "no such host" in agent.logs())
    machine.hosts.write_text(f"{WORKING} upstream.invalid\n")
    wait_until("the recursor answers", lambda: "status: NOERROR" in machine.dig("web.test"))
    agent.restart()
    assert "status: NOERROR" in machine.dig("web.test")
