"""A datacenter as production guides build it: mutual TLS, a gossip key, and access control that denies by default."""
import base64
import contextlib
import os
import ssl
import subprocess
import uuid
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any, NamedTuple

from .agent import Agent, Config
from .certificates import server_certificate
from .cluster import Cluster
from .enrolled import Enrolled

ROOT_TOKEN = "b0b0b0b0-0000-4000-8000-000000000001"
# `master` is the name that Consul 1.8 knows, too.
ACCESS_CONTROL: Config = {
    "primary_datacenter": "dc1",
    "acl": {"enabled": True, "default_policy": "deny", "tokens": {"master": ROOT_TOKEN, "agent": ROOT_TOKEN}},
}


def secured_cluster(binary: str, folder: Path, prefix: str, config: Config, *, servers: int = 3, client_only: Config | None = None,
                    **options: Any) -> Cluster:
    """Servers and one client agent, whose requests carry the root token. The certificates are written to `folder`."""
    server_config = {
        **config, **ACCESS_CONTROL, **server_certificate(binary, folder),
        "encrypt": base64.b64encode(b"k" * 32).decode(),
        "verify_incoming": True, "verify_outgoing": True, "verify_server_hostname": True,
    }
    command = [binary, "tls", "cert", "create", "-client", f"-additional-ipaddress={prefix}.{servers + 1}.1"]
    subprocess.run(command, cwd=folder, check=True, capture_output=True)
    files = client_files(folder)
    client_config = {**server_config, "cert_file": files.certificate, "key_file": files.key, **(client_only or {})}
    return Cluster(binary, prefix, server_config, servers=servers, clients=1, client_config=client_config, token=ROOT_TOKEN,
                   **options)


def https_cluster(binary: str, folder: Path, prefix: str, config: Config | None = None, *, servers: int = 1,
                  **options: Any) -> Cluster:
    """A `secured_cluster` with a mesh and no plain port: HTTPS on 8501 asks for a client certificate, and gRPC is on 8503."""
    listeners = {"connect": {"enabled": True}, "ports": {"http": -1, "https": 8501, "grpc_tls": 8503}}
    cluster = secured_cluster(binary, folder, prefix, {**listeners, **(config or {})}, servers=servers, **options)
    _use_https(cluster.agents, folder)
    return cluster


def _use_https(agents: Sequence[Agent], folder: Path) -> None:
    files = client_files(folder)
    context = ssl.create_default_context(cafile=files.ca)
    context.load_cert_chain(files.certificate, files.key)
    # The certificate of the servers does not name their addresses.
    context.check_hostname = False
    for agent in agents:
        agent.tls = context
        agent.cli_variables = {
            "CONSUL_CACERT": files.ca, "CONSUL_CLIENT_CERT": files.certificate, "CONSUL_CLIENT_KEY": files.key,
            "CONSUL_TLS_SERVER_NAME": "localhost", "CONSUL_GRPC_ADDR": f"https://{agent.ip}:8503", "CONSUL_GRPC_CACERT": files.ca,
        }


class ClientFiles(NamedTuple):
    ca: str
    certificate: str
    key: str


def client_files(folder: Path) -> ClientFiles:
    """What a program needs to reach the HTTPS port of the cluster whose certificates are in `folder`."""
    return ClientFiles(f"{folder}/consul-agent-ca.pem", f"{folder}/dc1-client-consul-0.pem", f"{folder}/dc1-client-consul-0-key.pem")


@contextlib.contextmanager
def enrolled_https_client(binary: str, folder: Path, prefix: str, commands: str, files: Sequence[str],
                          config: Config | None = None) -> Iterator[Agent]:
    """The client agent of an enrolled datacenter, with the ports of `https_cluster`.

    commands: create the `client_files` in `folder`.
    files: further configuration of the agent, in HCL.
    """
    with Enrolled(binary, prefix=prefix) as datacenter:
        subprocess.run(["bash", "-ec", f'consul() {{ "{binary}" "$@"; }}\n{commands}'], cwd=folder, check=True,
                       env=os.environ | datacenter.first.cli_environment())
        agent = datacenter.machine("client-1", f"-join-token={datacenter.join_token()}", config=config)
        agent.arguments += [f"-config-file={agent.write(f'{number}.hcl', text)}" for number, text in enumerate(files)]
        _use_https([agent], folder)
        datacenter.wait_until_serving(agent.start())
        yield agent


def create_token(agent: Agent, rules: str) -> str:
    """The secret of a new token with these rules."""
    policy = agent.put("/v1/acl/policy", {"Name": f"rules-{uuid.uuid4()}", "Rules": rules})
    return str(agent.put("/v1/acl/token", {"Policies": [{"ID": policy["ID"]}]})["SecretID"])
