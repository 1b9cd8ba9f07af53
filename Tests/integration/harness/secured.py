"""A datacenter as production guides build it: mutual TLS, a gossip key, and access control that denies by default."""
import base64
import subprocess
import uuid
from pathlib import Path
from typing import Any

from .agent import Agent, Config
from .certificates import server_certificate
from .cluster import Cluster

ROOT_TOKEN = "b0b0b0b0-0000-4000-8000-000000000001"
# `master` is the name that Consul 1.8 knows, too.
ACCESS_CONTROL: Config = {
    "primary_datacenter": "dc1",
    "acl": {"enabled": True, "default_policy": "deny", "tokens": {"master": ROOT_TOKEN, "agent": ROOT_TOKEN}},
}


def secured_cluster(binary: str, folder: Path, prefix: str, config: Config, *, servers: int = 3, **options: Any) -> Cluster:
    """Servers and one client agent, whose requests carry the root token. The certificates are written to `folder`."""
    server_config = {
        **config, **ACCESS_CONTROL, **server_certificate(binary, folder),
        "encrypt": base64.b64encode(b"k" * 32).decode(),
        "verify_incoming": True, "verify_outgoing": True, "verify_server_hostname": True,
    }
    command = [binary, "tls", "cert", "create", "-client", f"-additional-ipaddress={prefix}.{servers + 1}.1"]
    subprocess.run(command, cwd=folder, check=True, capture_output=True)
    client_config = server_config | {
        "cert_file": f"{folder}/dc1-client-consul-0.pem",
        "key_file": f"{folder}/dc1-client-consul-0-key.pem",
    }
    return Cluster(binary, prefix, server_config, servers=servers, clients=1, client_config=client_config, token=ROOT_TOKEN,
                   **options)


def create_token(agent: Agent, rules: str) -> str:
    """The secret of a new token with these rules."""
    policy = agent.put("/v1/acl/policy", {"Name": f"rules-{uuid.uuid4()}", "Rules": rules})
    return str(agent.put("/v1/acl/token", {"Policies": [{"ID": policy["ID"]}]})["SecretID"])
