"""Programs that were written for Consul Enterprise's namespaces, or for none."""
import json
import os
import subprocess
from pathlib import Path

import consul as py_consul
import pytest
from harness import conda_program, wait_until
from harness.secured import client_files, create_token
from peers.test_terraform import PROJECT
from peers.test_vault import Vault

from .teams import create_namespace


def test_py_consul_works_in_the_namespace_of_its_token(agent, tmp_path):
    files = client_files(tmp_path)
    teams = {name: py_consul.Consul(agent.ip, 8501, create_namespace(agent, name), "https", verify=files.ca, cert=(files.certificate, files.key))
             for name in "ab"}
    for name, client in teams.items():
        session = client.session.create(name)
        assert client.kv.put("leader", name, acquire=session)
        client.agent.service.register("web", tags=[name])
    for name, client in teams.items():
        assert client.kv.get("leader")[1]["Value"] == name.encode()
        assert [session["Name"] for session in client.session.list()[1]] == [name]
        found = wait_until("the catalog has the service", lambda client=client: client.health.service("web")[1])
        assert [instance["Service"]["Tags"] for instance in found] == [[name]]


@pytest.mark.duration(15)
def test_vault_creates_and_revokes_tokens_in_a_namespace(agent, tmp_path):
    vault = Vault(agent, "127.53.8.1", 'storage "inmem" {}')
    vault.unseal(vault.call("PUT", "sys/init", {"secret_shares": 1, "secret_threshold": 1}))
    wait_until("Vault is active", vault.is_active)
    files = client_files(tmp_path)
    create_namespace(agent, "a")
    vault.call("POST", "sys/mounts/consul", {"type": "consul"})
    vault.call("PUT", "consul/config/access", {
        "address": f"{agent.ip}:8501", "scheme": "https", "token": create_token(agent, 'namespace "a" { acl = "write" }'),
        "ca_cert": Path(files.ca).read_text(),
        "client_cert": Path(files.certificate).read_text(), "client_key": Path(files.key).read_text(),
    })
    vault.call("PUT", "consul/roles/a", {"consul_policies": ["namespace-management"], "consul_namespace": "a", "partition": "default"})
    lease = vault.call("GET", "consul/creds/a")
    token = lease["data"]["token"]
    assert lease["data"]["consul_namespace"] == "a"
    assert [agent.request("PUT", f"/v1/kv/k?ns={name}", "x", token=token).status for name in ("a", "default")] == [200, 403]
    vault.call("PUT", "sys/leases/revoke", {"lease_id": lease["lease_id"], "sync": True})
    assert agent.request("PUT", "/v1/kv/k", "x", token=token).status == 403


@pytest.mark.duration(15)
def test_terraform_keeps_its_state_and_its_lock_in_a_namespace(agent, tmp_path):
    create_namespace(agent, "a")
    agent.write("main.tf", PROJECT.format(ip=agent.ip, files=client_files(tmp_path)))
    token = create_token(agent, 'namespace "a" { key_prefix "" { policy = "write" } session_prefix "" { policy = "write" } }')
    environment = {"CHECKPOINT_DISABLE": "1", "CONSUL_HTTP_TOKEN": token, "CONSUL_NAMESPACE": "a", "HOME": str(tmp_path)}
    for arguments in ["init"], ["apply", "-auto-approve", "-var=size=1"]:
        subprocess.run([conda_program("terraform"), *arguments], cwd=agent.folder, env=os.environ | environment, timeout=120, check=True)
    assert json.loads(agent.request("GET", "/v1/kv/terraform/state?raw&ns=a").body)["outputs"]["length"]["value"] == 1000
    assert agent.get("/v1/kv/?keys") == []
