"""Vault keeps its data and its leader's lock in the KV store, and hands out ACL tokens, as docs/guides/vault.md sets it up."""
from pathlib import Path

import pytest
from harness import Client, conda_program, wait_until
from harness.secured import client_files, create_token, https_cluster
from operations.tools import blocks

from .enrolled import enrolled_agent

GUIDE = "docs/guides/vault.md"
SERVER = """
api_addr      = "http://{ip}:8200"
cluster_addr  = "https://{ip}:8201"
disable_mlock = true
listener "tcp" {{
  address     = "{ip}:8200"
  tls_disable = true
}}
"""


@pytest.fixture(params=["files", "enrolled"])
def agent(request, binary, tmp_path):
    """The client agent."""
    if request.param == "enrolled":
        with enrolled_agent(binary, tmp_path, "127.140") as client:
            yield client
    else:
        with https_cluster(binary, tmp_path, "127.140") as cluster:
            yield cluster.clients[0]


class Vault:
    def __init__(self, agent, ip, storage):
        self.ip = ip
        config = agent.write(f"vault-{ip}.hcl", storage + SERVER.format(ip=ip))
        self.process = agent.spawn([conda_program("vault"), "server", f"-config={config}"])
        self.token = ""
        wait_until(f"Vault at {ip} answers", lambda: self.request("GET", "sys/seal-status").status == 200)

    def request(self, method, path, body=None):
        with Client(self.ip, port=8200, timeout=60) as client:
            return client.call(method, f"/v1/{path}", body, headers={"X-Vault-Token": self.token})

    def call(self, method, path, body=None):
        response = self.request(method, path, body)
        assert response.status in (200, 204), f"{path}: {response.status} {response.text}"
        return response.json()

    def unseal(self, keys):
        self.token = keys["root_token"]
        self.call("PUT", "sys/unseal", {"key": keys["keys"][0]})

    def is_active(self):
        return self.request("GET", "sys/health").status == 200


def storage_of_the_guide(agent, folder):
    policy, storage = blocks(GUIDE, "hcl")[:2]
    return (storage.replace("127.0.0.1", agent.ip).replace("/etc/vault.d/tls", str(folder))
            .replace("VAULT-TOKEN", create_token(agent, policy)))


def tagged(agent, tag):
    return [entry["Service"]["Address"] for entry in agent.get(f"/v1/health/service/vault?passing&tag={tag}")]


@pytest.mark.duration(30)
def test_a_standby_takes_over_the_secrets_and_the_service_name(agent, tmp_path):
    storage = storage_of_the_guide(agent, tmp_path)
    first = Vault(agent, "127.140.8.1", storage)
    keys = first.call("PUT", "sys/init", {"secret_shares": 1, "secret_threshold": 1})
    first.unseal(keys)
    wait_until("the first is active", first.is_active)
    first.call("POST", "sys/mounts/secret", {"type": "kv"})
    first.call("PUT", "secret/db", {"password": "correct horse"})

    second = Vault(agent, "127.140.9.1", storage)
    second.unseal(keys)
    wait_until("both are registered", lambda: (tagged(agent, "active"), tagged(agent, "standby")) == ([first.ip], [second.ip]))

    first.process.stop()
    wait_until("the second is active", second.is_active)
    assert second.call("GET", "secret/db")["data"] == {"password": "correct horse"}
    wait_until("the name leads to the second", lambda: tagged(agent, "active") == [second.ip])


@pytest.mark.duration(15)
def test_the_secrets_engine_creates_and_revokes_tokens(agent, tmp_path):
    vault = Vault(agent, "127.140.8.1", 'storage "inmem" {}')
    vault.unseal(vault.call("PUT", "sys/init", {"secret_shares": 1, "secret_threshold": 1}))
    wait_until("Vault is active", vault.is_active)
    files = client_files(tmp_path)
    vault.call("POST", "sys/mounts/consul", {"type": "consul"})
    vault.call("PUT", "consul/config/access", {
        "address": f"{agent.ip}:8501", "scheme": "https", "token": create_token(agent, 'acl = "write"'),
        "ca_cert": Path(files.ca).read_text(),
        "client_cert": Path(files.certificate).read_text(), "client_key": Path(files.key).read_text(),
    })
    agent.put("/v1/acl/policy", {"Name": "web-config", "Rules": 'key_prefix "web/" { policy = "write" }'})
    vault.call("PUT", "consul/roles/web", {"consul_policies": ["web-config"], "service_identities": ["web"], "ttl": "1h"})

    lease = vault.call("GET", "consul/creds/web")
    token = lease["data"]["token"]
    assert agent.request("PUT", "/v1/kv/web/port", "80", token=token).status == 200
    assert agent.request("PUT", "/v1/kv/db/port", "80", token=token).status == 403
    assert agent.request("PUT", "/v1/agent/service/register", {"Name": "web"}, token=token).status == 200

    vault.call("PUT", "sys/leases/revoke", {"lease_id": lease["lease_id"], "sync": True})
    assert agent.request("PUT", "/v1/kv/web/port", "81", token=token).status == 403
