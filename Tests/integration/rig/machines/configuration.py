"""The options of the agents: ACLs that deny by default, mutual TLS on every port, and encrypted gossip."""
import base64
import ssl
import subprocess
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from harness import Agent, server_certificate
from harness.secured import ROOT_TOKEN, client_files

from ..plan import Members, Plan
from .network import Host

# The default token of all agents, for DNS. It may read the catalog.
DNS_TOKEN = "b0b0b0b0-0000-4000-8000-000000000002"
# Seconds. Both are far below their defaults, so that a short run sees them pass.
TOKEN_TTL = 1
ANTI_ENTROPY_INTERVAL = 3
# Seconds, in an enrolled datacenter.
CERTIFICATE_TTL = 20


class Configuration:
    def __init__(self, plan: Plan, binary: str, folder: Path, servers: Sequence[Host], clients: Sequence[Host]) -> None:
        """Creates the certificates in `folder`."""
        self._servers = servers
        self._files = client_files(folder)
        has_mesh = plan.members != Members.CONSUL
        self._options: dict[str, Any] = {
            **server_certificate(binary, folder),
            "verify_incoming": True, "verify_outgoing": True, "verify_server_hostname": True,
            "encrypt": base64.b64encode(b"k" * 32).decode(),
            "primary_datacenter": "dc1",
            "acl": {"enabled": True, "default_policy": "deny", "token_ttl": f"{TOKEN_TTL}s", "policy_ttl": f"{TOKEN_TTL}s",
                    "tokens": {"master": ROOT_TOKEN, "agent": ROOT_TOKEN, "default": DNS_TOKEN}},
            "connect": {"enabled": has_mesh},
            "ports": {"http": -1, "https": 8501} | ({"grpc_tls": 8503} if has_mesh else {}),
            "ae_interval": f"{ANTI_ENTROPY_INTERVAL}s",
            "leave_on_terminate": False,
            "disable_update_check": True,
            "limits": {"http_max_conns_per_client": 2000},
        }
        if {"namespaces", "deletions"} & set(plan.workloads):
            self._options["tenancy"] = {"enabled": True}
        self._server_options = {
            "autopilot": {"cleanup_dead_servers": plan.random("autopilot").random() < 0.5, "server_stabilization_time": "1s"},
        }
        self._is_enrolled = plan.members == Members.ENROLLED
        addresses = [f"-additional-ipaddress={host.access_address}" for host in clients]
        subprocess.run([binary, "tls", "cert", "create", "-client", *addresses], cwd=folder, check=True, capture_output=True)
        self._tls = ssl.create_default_context(cafile=self._files.ca)
        self._tls.load_cert_chain(self._files.certificate, self._files.key)
        # The certificate of the servers does not name their addresses.
        self._tls.check_hostname = False

    def agent(self, binary: str, name: str, host: Host, *, is_server: bool = False) -> Agent:
        is_server = is_server or host in self._servers
        own = self._server_options if is_server else {"cert_file": self._files.certificate, "key_file": self._files.key}
        agent = Agent(binary, host.access_address, {**self._options, **own, "bind_addr": host.cluster_address},
                      mode="server" if is_server else "client", name=name, token=ROOT_TOKEN, tls=self._tls,
                      join=[server.cluster_address for server in self._servers])
        if self._is_enrolled:
            _leave_security_to_enrollment(agent)
        agent.cli_variables = {
            "CONSUL_CACERT": self._files.ca, "CONSUL_CLIENT_CERT": self._files.certificate, "CONSUL_CLIENT_KEY": self._files.key,
            "CONSUL_GRPC_ADDR": f"https://{agent.ip}:8503", "CONSUL_GRPC_CACERT": self._files.ca,
        }
        return agent


def _leave_security_to_enrollment(agent: Agent) -> None:
    """The files remain for HTTPS and gRPC, where the rig's clients need a CA that is never rotated."""
    options = agent.config
    files = {name: options.pop(name) for name in ("ca_file", "cert_file", "key_file", "verify_incoming")}
    for name in "verify_outgoing", "verify_server_hostname", "encrypt":
        del options[name]
    options |= {
        "tls": {"https": files, "grpc": {**files, "verify_incoming": False}},
        "acl": {"token_ttl": f"{TOKEN_TTL}s", "policy_ttl": f"{TOKEN_TTL}s", "tokens": {"master": ROOT_TOKEN, "default": DNS_TOKEN}},
        "enrollment": {"certificate_ttl": f"{CERTIFICATE_TTL}s"},
        "bootstrap_expect": 0,
    }
    agent.join = []
