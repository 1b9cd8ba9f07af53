"""Join tokens reach the agent and nothing else, and the page "Production" never writes an empty token."""
import os
import subprocess

import pytest
from harness import wait_until
from operations.tools import blocks


@pytest.mark.parametrize("variable", ["CONSUL_JOIN_TOKEN", "CONSUL_JOIN_TOKEN_FILE"])
def test_no_program_of_the_agent_inherits_the_join_token(create, tmp_path, variable):
    def record(name):
        return f"env > {tmp_path}/{name}.part; mv {tmp_path}/{name}.part {tmp_path}/{name}"

    datacenter = create()
    token = datacenter.join_token()
    client = datacenter.machine("client-1", config={
        "enable_local_script_checks": True, "disable_remote_exec": False, "acl": {"tokens": {"agent": datacenter.token}},
        "checks": [{"name": "script", "args": ["sh", "-c", record("check")], "interval": "1s"}],
        "watches": [{"type": "nodes", "token": datacenter.token, "args": ["sh", "-c", record("watch")]}],
        "retry_join": [f"exec={tmp_path}/discover"],
    })
    (tmp_path / "discover").write_text(f"#!/bin/sh\n{record('discovery')}\necho {datacenter.first.ip}\n")
    (tmp_path / "discover").chmod(0o755)
    client.environment = {variable: client.write("token", token) if variable.endswith("FILE") else token, "COLOR": "blue"}
    datacenter.wait_until_serving(client.start())
    client.cli("exec", "-node=client-1", record("exec"))
    for name in "check", "watch", "discovery", "exec":
        wait_until(f"the {name} has run", (tmp_path / name).exists)
        names = {line.split("=")[0] for line in (tmp_path / name).read_text().splitlines()}
        assert names & {"COLOR", variable} == {"COLOR"}, name


@pytest.mark.parametrize("options", [[], ["-e"], ["-i"]], ids=["script", "strict", "interactive"])
def test_production_writes_no_token_that_could_not_be_created(tmp_path, options):
    (tmp_path / "ssh").write_text(f'#!/bin/sh\ncase "$*" in *"token create"*) exit 1;; esac\necho "$*" >> {tmp_path}/calls\n')
    (tmp_path / "ssh").chmod(0o755)
    all_blocks = blocks("docs/operating/production.md", "sh")
    [functions] = [block for block in all_blocks if block.startswith("admin()")]
    for block in all_blocks:
        if "token=$(" in block:
            subprocess.run(["bash", "--norc", *options], input=functions + block, text=True, capture_output=True, check=False,
                           env={"PATH": f"{tmp_path}:{os.environ['PATH']}", "HOME": str(tmp_path)}, start_new_session=True)
    calls = (tmp_path / "calls").read_text()
    assert "policy create" in calls
    assert not [name for name in ("role.hcl", "web.hcl", "cat > /etc/consul-backups.token") if name in calls]
