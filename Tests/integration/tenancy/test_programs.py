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

TEAM = """
terraform {
  required_providers {
    consul = { source = "hashicorp/consul" }
  }
}
resource "consul_acl_policy" "discovery" {
  name  = "discovery"
  rules = "namespace_prefix \\"\\" { service_prefix \\"\\" { policy = \\"read\\" } }"
}
resource "consul_namespace" "shop" {
  name            = "shop"
  description     = "The shop"
  meta            = { owner = "sales" }
  policy_defaults = [consul_acl_policy.discovery.name]
}
resource "consul_acl_policy" "keys" {
  namespace = consul_namespace.shop.name
  name      = "keys"
  rules     = "key_prefix \\"\\" { policy = \\"read\\" }"
}
resource "consul_acl_token" "web" {
  namespace = consul_namespace.shop.name
  policies  = [consul_acl_policy.keys.name]
}
resource "consul_keys" "settings" {
  namespace = consul_namespace.shop.name
  key {
    path  = "db/url"
    value = "postgres://shop"
  }
}
resource "consul_config_entry" "web" {
  namespace   = consul_namespace.shop.name
  kind        = "service-defaults"
  name        = "web"
  config_json = jsonencode({ Protocol = "http", Expose = {}, MeshGateway = {}, TransparentProxy = {} })
}
"""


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


@pytest.mark.duration(20)
def test_terraforms_provider_makes_a_namespace_with_its_contents_and_destroys_it(agent, tmp_path):
    terraform = conda_program("terraform")
    agent.write("main.tf", TEAM)
    environment = os.environ | agent.cli_environment() | {"CHECKPOINT_DISABLE": "1", "HOME": str(tmp_path)}

    def run(*arguments):
        result = subprocess.run([terraform, *arguments, "-no-color"], cwd=agent.folder, env=environment, capture_output=True, text=True,
                                timeout=120, check=False)
        assert result.returncode == 0, result.stdout[-2000:] + result.stderr

    run("init", f"-plugin-dir={Path(terraform).parents[1]}/plugins")
    run("apply", "-auto-approve")
    token, = agent.get("/v1/acl/tokens?ns=shop")
    assert agent.request("GET", "/v1/kv/db/url?raw", token=token["SecretID"]).text == "postgres://shop"
    assert agent.get("/v1/config/service-defaults/web?ns=shop")["Protocol"] == "http"
    # The exit code says that it reads back what it has written.
    run("plan", "-detailed-exitcode")
    run("destroy", "-auto-approve")
    assert [it["Name"] for it in agent.get("/v1/namespaces")] == ["default"]
