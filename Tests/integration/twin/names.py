"""DNS queries, and the programs that people put between their applications and an agent."""
import re
import subprocess
from typing import Any

import dns.exception
import dns.flags
import dns.message
import dns.query
import dns.rcode
from harness import Agent, program, wait_until

AGENT_PORT = 8600
DNSMASQ_PORT = 5301
BIND_PORT = 5302
RECURSOR_PORT = 5303
# Seconds.
TIMEOUT = 10

# An empty root zone of its own keeps BIND from asking the root servers.
BIND = """
options {{
  directory "{folder}"; pid-file none; session-keyfile none;
  listen-on port {port} {{ {ip}; }}; listen-on-v6 {{ none; }};
  recursion yes; allow-query {{ any; }}; dnssec-validation no;
}};
controls {{ }};
zone "." {{ type primary; file "root.zone"; }};
zone "consul" {{ type forward; forward only; forwarders {{ {ip} port {agent_port}; }}; }};
"""
ROOT_ZONE = """
. 60 SOA ns. nobody. 1 60 60 60 60
. 60 NS ns.
ns. 60 A 127.0.0.1
consul. 60 NS ns.
a.example. 60 A 192.0.2.1
b.example. 60 A 192.0.2.2
"""


def query(name: str, kind: str = "A", **options: Any) -> dns.message.Message:
    return dns.message.make_query(name, kind, **options)


def send(agent: Agent, message: dns.message.Message, *, tcp: bool = False, port: int = AGENT_PORT) -> dns.message.Message:
    """Records stay apart and in their order. The library would otherwise drop a second CNAME."""
    transport = dns.query.tcp if tcp else dns.query.udp
    return transport(message, agent.ip, TIMEOUT, port, one_rr_per_rrset=True)


def ask(agent: Agent, name: str, kind: str = "A", *, tcp: bool = False, port: int = AGENT_PORT, **options: Any) -> dns.message.Message:
    return send(agent, query(name, kind, **options), tcp=tcp, port=port)


def header(response: dns.message.Message) -> str:
    return f"{dns.rcode.to_text(response.rcode())} {dns.flags.to_text(response.flags)}"


def content(response: dns.message.Message) -> list[str]:
    """The header and the sorted records, without the serial number of an SOA record, which is the time."""
    sections = {"answer": response.answer, "authority": response.authority, "additional": response.additional}
    records = [f"{section}: {record}" for section, records in sections.items() for record in sorted(map(str, records))]
    return [header(response), *(re.sub(r"( SOA \S+ \S+) \d+", r"\1", record) for record in records)]


def _wait_for(agent: Agent, port: int, name: str) -> None:
    def answers() -> bool:
        try:
            return dns.query.udp(query(name), agent.ip, 1, port).rcode() == dns.rcode.NOERROR
        except (dns.exception.Timeout, OSError):
            return False

    wait_until(f"port {port} answers", answers)


def _dnsmasq(agent: Agent, port: int, *options: str) -> None:
    agent.spawn([program("dnsmasq", "Debian: dnsmasq-base"), "--no-daemon", "--conf-file=/dev/null", "--no-resolv", "--no-hosts",
                 "--bind-interfaces", f"--listen-address={agent.ip}", f"--port={port}", *options])


def start_dnsmasq(agent: Agent) -> None:
    """Forwards the domain to the agent."""
    _dnsmasq(agent, DNSMASQ_PORT, f"--server=/consul/{agent.ip}#{AGENT_PORT}")
    _wait_for(agent, DNSMASQ_PORT, "consul.service.consul")


def start_bind(agent: Agent) -> None:
    """Forwards the domain to the agent, and knows `a.example` and `b.example`."""
    # BIND listens only on the addresses that an interface lists.
    subprocess.run([program("ip", "Debian: iproute2"), "address", "add", f"{agent.ip}/32", "dev", "lo"], check=True)
    agent.write("root.zone", ROOT_ZONE)
    config = agent.write("named.conf", BIND.format(folder=agent.folder, ip=agent.ip, port=BIND_PORT, agent_port=AGENT_PORT))
    agent.spawn([program("named", "Debian: bind9"), "-g", "-4", "-n", "1", "-c", config])
    _wait_for(agent, BIND_PORT, "consul.service.consul")


def start_recursor(agent: Agent) -> str:
    """Knows `a.example`, `b.example` and `alias.example`. Returns its address."""
    _dnsmasq(agent, RECURSOR_PORT, "--local=/#/", "--local-ttl=60", "--host-record=a.example,192.0.2.1,2001:db8::1",
             "--host-record=b.example,192.0.2.2,2001:db8::2", "--cname=alias.example,a.example")
    _wait_for(agent, RECURSOR_PORT, "a.example")
    return f"{agent.ip}:{RECURSOR_PORT}"
