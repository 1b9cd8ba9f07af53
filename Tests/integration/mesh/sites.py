"""Datacenters with ACLs and TLS whose proxies and gateways run beside a client agent, each with a token of its own."""
import base64
import contextlib
import itertools
import subprocess
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

from harness import Agent, Cluster, program, wait_until
from harness.secured import ROOT_TOKEN, create_token

from .mesh import Kind, Mesh, Proxy

# Between datacenters only these ports are used: that of the first gateway, and that of the second.
WAN_PORTS = (9443, 9444)
WAN_PACKETS = [f"tcp {end} {port}" for end in ("dport", "sport") for port in WAN_PORTS]
GATEWAY_RULES = """
  service "mesh-gateway" { policy = "write" }
  service_prefix "" { policy = "read" }
  node_prefix "" { policy = "read" }
  agent_prefix "" { policy = "read" }
"""


class Site:
    """Sites with the same `folder` share the CA of their agents. The client agent is always `binary`."""

    def __init__(self, binary: str, folder: Path, name: str, prefix: str, kind: Kind, *, servers: int = 1,
                 server_binary: str | None = None, primary: str | None = None, config: Mapping[str, Any] | None = None) -> None:
        """`config` is for the servers."""
        self.name = name
        tokens = {"agent": ROOT_TOKEN, "master" if primary in (None, name) else "replication": ROOT_TOKEN}
        common = {
            "datacenter": name, "primary_datacenter": primary or name, "encrypt": base64.b64encode(b"k" * 32).decode(),
            "acl": {"enabled": True, "default_policy": "deny", "enable_token_replication": True, "tokens": tokens},
            "verify_incoming_rpc": True, "verify_outgoing": True, "verify_server_hostname": True, "connect": {"enabled": True},
        }
        self.cluster = Cluster(binary, prefix, {**common, **(config or {})}, servers=servers, clients=1,
                               client_config=common | {"ports": {"grpc_tls": 8502}}, token=ROOT_TOKEN)
        for server in self.cluster.servers:
            server.binary = server_binary or binary
            server.config |= certificate(binary, folder, name, "server", f"-node={server.name}")
        self.agent.config |= certificate(binary, folder, name, "client", f"-additional-ipaddress={self.agent.ip}")
        self.mesh = Mesh(self.agent, kind)

    @property
    def agent(self) -> Agent:
        return self.cluster.clients[0]

    def wan_address(self, number: int = 0) -> str:
        return self.mesh.at(WAN_PORTS[number])

    def gateway(self, number: int = 0, rules: str = "", **more: object) -> Proxy:
        """Starts a mesh gateway, which is marked as critical within a second of its end."""
        port, identifier = 8443 + number, f"gateway-{number}"
        self.agent.register(
            "mesh-gateway", identifier, self.mesh.ip, port, Kind="mesh-gateway",
            TaggedAddresses={"wan": {"Address": self.mesh.ip, "Port": WAN_PORTS[number]}},
            Proxy={"Config": {"envoy_gateway_bind_tagged_addresses": True}},
            Check={"TCP": self.mesh.at(port), "Interval": "1s"}, **more)
        token = create_token(self.agent, GATEWAY_RULES + rules)
        return self.mesh.proxy("-gateway=mesh", f"-proxy-id={identifier}", *self._credentials(token))

    def sidecar(self, service: str) -> Proxy:
        token = self.agent.put("/v1/acl/token", {"ServiceIdentities": [{"ServiceName": service}]})["SecretID"]
        return self.mesh.proxy("-sidecar-for", service, *self._credentials(token))

    def _credentials(self, token: str) -> list[str]:
        """A secondary datacenter gets a token and its policy one after the other. The client agent would cache a refusal."""
        def is_replicated(server: Agent) -> bool:
            response = server.request("GET", "/v1/catalog/nodes?stale", token=token)
            return response.status == 200 and bool(response.json())

        wait_until("the token works", lambda: all(is_replicated(server) for server in self.cluster.servers if server.is_running))
        tls = [f"-grpc-addr=https://{self.mesh.at(8502)}", f"-grpc-ca-file={self.agent.config['ca_file']}"]
        return [f"-token={token}", *(tls if self.mesh.kind == "envoy" else [])]


def certificate(binary: str, folder: Path, datacenter: str, role: str, *arguments: str) -> dict[str, str]:
    def run(*words: str) -> None:
        subprocess.run([binary, "tls", *words], cwd=folder, check=True, capture_output=True)

    authority = folder / "consul-agent-ca.pem"
    if not authority.exists():
        run("ca", "create")
    stem = folder / f"{datacenter}-{role}-consul-{len(list(folder.glob(f'{datacenter}-{role}-*-key.pem')))}"
    run("cert", "create", f"-{role}", f"-dc={datacenter}", *arguments)
    return {"ca_file": str(authority), "cert_file": f"{stem}.pem", "key_file": f"{stem}-key.pem"}


@contextlib.contextmanager
def packet_filter(*rules: str) -> Iterator[None]:
    """Applies these nftables rules to incoming packets. Only with the fixture `own_network`."""
    nft = program("nft", "Debian: nftables")
    table = f"table ip sites {{\n chain input {{\n type filter hook input priority 0\n {'; '.join(rules)}\n }}\n }}\n"
    subprocess.run([nft, "-f", "-"], input=table, text=True, check=True)
    try:
        yield
    finally:
        subprocess.run([nft, "delete", "table", "ip", "sites"], check=True)


def partition() -> contextlib.AbstractContextManager[None]:
    return packet_filter(*(f"{match} drop" for match in WAN_PACKETS))


def only_gateways_between(*networks: str) -> contextlib.AbstractContextManager[None]:
    drops = [f"ip saddr {source} ip daddr {target} drop" for source, target in itertools.permutations(networks, 2)]
    return packet_filter(*(f"{match} accept" for match in WAN_PACKETS), *drops)
