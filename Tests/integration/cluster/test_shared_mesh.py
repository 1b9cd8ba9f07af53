"""Lets agents of Proconsul and of a real Consul share one service mesh.

The primary datacenter has a server of Proconsul and a client agent of Consul, the secondary one a server of Consul and a client
agent of Proconsul. A service with a sidecar is registered at each client. Client and server have to find the sidecar, and the
names behind the addresses; the service gets a certificate that everybody trusts who knows the roots of the primary.
"""
import contextlib
import functools
import subprocess

import dns.reversename
import pytest
from harness import Agent, wait_until, wait_until_passes

from .names import resolve


class Datacenter:
    """A server, a client agent of the other kind, and the address of a service behind it."""

    def __init__(self, name, binaries, prefix, **config):
        self.name = name
        self.service_ip = f"{prefix}.3"
        config |= {"datacenter": name, "connect": {"enabled": True}}
        self.server = Agent(binaries[0], f"{prefix}.1", config, mode="server")
        self.client = Agent(binaries[1], f"{prefix}.2", {"datacenter": name}, mode="client", join=[self.server.ip])
        self.agents = [self.server, self.client]

    def register(self):
        # Nothing listens where the sidecar would: it is as well as its service.
        sidecar = {"Checks": [{"Name": "its service", "AliasService": "web"}]}
        self.client.put("/v1/agent/service/register", {
            "Name": "web", "Port": 80, "Address": self.service_ip, "Connect": {"SidecarService": sidecar}})

    def finds_sidecar(self):
        for agent in self.agents:
            found = [(row["Node"], row["ServiceKind"], row["ServiceName"], row["ServiceAddress"])
                     for row in agent.get("/v1/catalog/connect/web")]
            assert found == [(self.client.name, "connect-proxy", "web-sidecar-proxy", self.service_ip)], agent
            healthy = agent.get("/v1/health/connect/web?passing")
            assert [entry["Service"]["Proxy"]["DestinationServiceName"] for entry in healthy] == ["web"], agent

    def finds_names(self):
        for agent in self.agents:
            for ip, name in (self.client.ip, f"{self.client.name}.node."), (self.service_ip, "web.service."):
                found = resolve(agent, str(dns.reversename.from_address(ip)), "PTR")
                assert any(each.startswith(name) for each in found), f"{agent.name} finds {found} behind {ip}"

    def is_certified(self, primary):
        """The client has a certificate for its service, with the key to it, below the roots of the primary datacenter."""
        roots = primary.server.get("/v1/agent/connect/ca/roots")
        assert roots["Roots"]
        assert self.client.get("/v1/agent/connect/ca/roots")["ActiveRootID"] == roots["ActiveRootID"]
        issued = self.client.get("/v1/agent/connect/ca/leaf/web")
        identity = f"spiffe://{roots['TrustDomain']}/ns/default/dc/{self.name}/svc/web"
        assert issued["ServiceURI"] == identity
        chain = self.client.write("chain.pem", issued["CertPEM"])
        key = self.client.write("key.pem", issued["PrivateKeyPEM"])
        known = self.client.write("roots.pem", "".join(root["RootCert"] for root in roots["Roots"]))
        openssl("verify", "-CAfile", known, "-untrusted", chain, chain)
        assert identity in openssl("x509", "-in", chain, "-noout", "-ext", "subjectAltName")
        assert openssl("x509", "-in", chain, "-noout", "-pubkey") == openssl("pkey", "-in", key, "-pubout")


def openssl(*arguments):
    result = subprocess.run(["openssl", *arguments], capture_output=True, text=True, check=False)
    assert result.returncode == 0, result.stdout + result.stderr
    return result.stdout


@pytest.mark.duration(10)
def test_sidecars_names_and_certificates_work_across_both_kinds_of_agent(binary, consul):
    primary = Datacenter("dc1", [binary, consul], "127.1.1")
    secondary = Datacenter("dc2", [consul, binary], "127.1.2", primary_datacenter="dc1",
                           retry_join_wan=[primary.server.ip], retry_interval_wan="1s")
    agents = primary.agents + secondary.agents
    with contextlib.ExitStack() as stack:
        for agent in agents:
            stack.push(agent.start())
        wait_until("all agents know both datacenters",
                   lambda: all(len(agent.ask("/v1/catalog/datacenters") or []) == 2 for agent in agents))
        for datacenter in primary, secondary:
            datacenter.register()
            wait_until_passes(f"{datacenter.name}: the sidecar is found", datacenter.finds_sidecar)
            wait_until_passes(f"{datacenter.name}: addresses lead to names", datacenter.finds_names)
            wait_until_passes(f"{datacenter.name}: the service has a certificate", functools.partial(datacenter.is_certified, primary))
