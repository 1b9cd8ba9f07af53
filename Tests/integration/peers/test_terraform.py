"""Terraform keeps its state in the KV store, and locks it with a session."""
import json
import os
import subprocess

import pytest
from harness import conda_program, wait_until
from harness.secured import client_files, create_token, https_cluster

RULES = """
key_prefix "terraform/" { policy = "write" }
session_prefix "" { policy = "write" }
"""
PROJECT = """
terraform {{
  backend "consul" {{
    address   = "{ip}:8501"
    scheme    = "https"
    path      = "terraform/state"
    ca_file   = "{files.ca}"
    cert_file = "{files.certificate}"
    key_file  = "{files.key}"
  }}
}}
variable "size" {{ type = number }}
resource "terraform_data" "text" {{
  input            = join("", [for _ in range(var.size) : format("%01000d", 7)])
  triggers_replace = var.size
  provisioner "local-exec" {{ command = "touch applying; while [ -e hold ]; do sleep 0.1; done" }}
}}
output "length" {{ value = length(terraform_data.text.output) }}
"""


@pytest.mark.duration(25)
def test_terraform_locks_and_stores_its_state(binary, tmp_path):
    terraform = conda_program("terraform")
    with https_cluster(binary, tmp_path, "127.141") as cluster:
        agent = cluster.clients[0]
        agent.write("main.tf", PROJECT.format(ip=agent.ip, files=client_files(tmp_path)))
        environment = {"CHECKPOINT_DISABLE": "1", "CONSUL_HTTP_TOKEN": create_token(agent, RULES), "HOME": str(tmp_path)}

        def run(*arguments, check=True):
            result = subprocess.run([terraform, *arguments], cwd=agent.folder, env=os.environ | environment, capture_output=True,
                                    text=True, timeout=120, check=False)
            assert not check or result.returncode == 0, result.stderr
            return result

        run("init")
        agent.write("hold", "")
        first = agent.spawn([terraform, "apply", "-auto-approve", "-var=size=1"], environment)
        wait_until("the first run applies", (agent.folder / "applying").exists)
        second = run("plan", "-var=size=2", check=False)
        assert "Error acquiring the state lock" in second.stderr
        (agent.folder / "hold").unlink()
        assert first.wait(60) == 0, first.output()
        assert json.loads(agent.request("GET", "/v1/kv/terraform/state?raw").body)["outputs"]["length"]["value"] == 1000

        # Terraform splits a state that exceeds the size of a value, if it recognises the refusal.
        run("apply", "-auto-approve", "-var=size=400")
        assert "chunks" in json.loads(agent.request("GET", "/v1/kv/terraform/state?raw").body)
        assert run("output", "-raw", "length").stdout == "400000"
        assert agent.request("GET", "/v1/kv/terraform/state/.lock").status == 404
