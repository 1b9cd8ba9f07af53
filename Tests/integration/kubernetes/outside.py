"""What surrounds a cluster: a routed network with servers and machines, and a load balancer."""
import contextlib
import os
import ssl
import subprocess
import uuid
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from harness import Agent, Process, server_certificate, wait_until

from .cluster import Kubernetes

SERVER, MACHINE, PEER, CONSUL = (f"192.0.2.{number}" for number in (10, 20, 30, 40))
GOSSIP_KEY = "pUqJrVyVRj5jsiYEkM/tFQYfWyJIv4s3XkvDwy7Cu5s="
# Gives each Service of the type LoadBalancer an address, which kube-proxy then serves.
LOAD_BALANCER = r"""
    kubectl get services --all-namespaces --watch --output json |
      jq --raw-output --unbuffered 'select(.spec.type == "LoadBalancer" and .status.loadBalancer.ingress == null) |
                                    "\(.metadata.namespace) \(.metadata.name) \(.spec.clusterIP)"' |
      while read -r namespace name address; do
        kubectl --namespace "$namespace" patch service "$name" --subresource status \
          --patch "{\"status\": {\"loadBalancer\": {\"ingress\": [{\"ip\": \"198.51.100.${address##*.}\"}]}}}"
      done"""


class Outside:
    """A network namespace with the addresses above, whose way to everything else is the cluster's node."""

    def __init__(self, holder: Process, folder: Path) -> None:
        self.wrapper = ["nsenter", f"--target={holder.pid}", "--net"]
        self.folder = folder

    def output(self, script: str) -> str:
        """Whatever its exit status is."""
        return subprocess.run([*self.wrapper, "sh", "-ec", script], capture_output=True, text=True, check=False).stdout.strip()

    def fetch(self, arguments: str) -> str:
        return self.output(f"curl --silent --max-time 5 {arguments}")

    def server(self, binary: str, ip: str, config: dict[str, Any]) -> Agent:
        """A datacenter of one server, with ACLs, a gossip key and a certificate. `config` has to make it use that."""
        folder = self.folder / ip
        folder.mkdir()
        files = server_certificate(binary, folder, f"-additional-ipaddress={ip}")
        token = str(uuid.uuid4())
        usual = {"encrypt": GOSSIP_KEY, "connect": {"enabled": True}, "ports": {"http": -1, "https": 8501},
                 "acl": {"enabled": True, "default_policy": "deny", "tokens": {"master": token, "agent": token}},
                 "verify_outgoing": True, "verify_server_hostname": True, **files}
        server = Agent(binary, ip, usual | config, mode="server", token=token, wrapper=self.wrapper, tuned=False,
                       tls=ssl.create_default_context(cafile=files["ca_file"]))
        server.cli_variables["CONSUL_CACERT"] = files["ca_file"]
        return server


@contextlib.contextmanager
def surroundings(kubernetes: Kubernetes) -> Iterator[Outside]:
    holder = Process(["unshare", "--net", "sleep", "inf"], kubernetes.folder / "outside.log")
    balancer = Process(["bash", "-c", LOAD_BALANCER], kubernetes.folder / "balancer.log", kubernetes.folder, kubernetes.environment)
    try:
        wait_until("the namespace", lambda: os.readlink(f"/proc/{holder.pid}/ns/net") != os.readlink("/proc/thread-self/ns/net"))
        outside = Outside(holder, kubernetes.folder)
        there = " ".join(outside.wrapper)
        kubernetes.run(f"""
            ip link add outside type veth peer name eth0 netns {holder.pid}
            ip address add 192.0.2.1/24 dev outside
            ip link set outside up
            ip route add 198.51.100.0/24 dev pods
            for address in {SERVER} {MACHINE} {PEER} {CONSUL}; do {there} ip address add $address/24 dev eth0; done
            for device in lo eth0; do {there} ip link set $device up; done
            {there} ip route add default via 192.0.2.1""")
        yield outside
    finally:
        for process in (balancer, holder):
            process.kill()
            process.wait()
