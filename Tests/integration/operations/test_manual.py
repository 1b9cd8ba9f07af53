"""The examples in the pages on monitoring, and the compose file, work as written."""
import json
import os
import subprocess
import tarfile

import pytest

from .tools import blocks

PAGES = [f"docs/operating/{name}.md" for name in ("monitoring", "troubleshooting", "audit-log")]


def examples(language):
    return [block for page in PAGES for block in blocks(page, language)]


@pytest.fixture
def environment(binary, tmp_path):
    """Variables with which `consul` is the program under test."""
    (tmp_path / "consul").symlink_to(binary)
    return {"PATH": f"{tmp_path}:{os.environ['PATH']}", "TMPDIR": str(tmp_path)}


def test_the_commands_of_the_manual_work_and_their_report_holds_no_secret(start_agent, environment, tmp_path):
    ip, secrets = "127.125.5.1", ["aGlzIGlzIGEgZ29zc2lwIGtleSBvZiAzMiBieXRlcy4=", "token-of-agent", "token-of-service", "key-of-collector", "password-of-check", "token-of-watch"]
    hidden = {"encrypt": secrets[0], "acl": {"tokens": {"agent": secrets[1]}}, "telemetry": {"otlp": {"headers": {"key": secrets[3]}}},
              "service": {"name": "web", "token": secrets[2],
                          "check": {"http": f"http://{ip}:8500/v1/status/leader", "interval": "1s", "header": {"Authorization": [secrets[4]]}}},
              "watches": [{"type": "nodes", "token": secrets[5], "args": ["true"]},
                          {"type": "nodes", "handler_type": "http", "http_handler_config": {"path": f"http://{ip}:1", "header": {"a": [secrets[5]]}}}]}
    config = tmp_path / "config"
    config.mkdir()
    (config / "hidden.json").write_text(json.dumps(hidden))
    for number, block in enumerate(examples("hcl")):
        (config / f"{number}.hcl").write_text(block.replace("/var/lib/consul", str(tmp_path)).replace("127.0.0.1", ip))
    start_agent(ip=ip, arguments=[f"-config-dir={config}"], tuned=False)
    done = subprocess.run(["sh", "-exc", "".join(examples("sh"))], cwd=tmp_path, capture_output=True, text=True,
                          env={**environment, "CONSUL_HTTP_ADDR": f"{ip}:8500"}, check=False)
    assert done.returncode == 0 and "WARN" not in done.stderr, done.stderr + done.stdout[:2000]
    with tarfile.open(tmp_path / "report.tar.gz") as archive:
        files = {member.name: archive.extractfile(member).read().decode() for member in archive}
    assert sum("/diagnosis-" in name for name in files) >= 2 and files["report/consul.log"], list(files)
    leaks = [(name, secret) for name, text in files.items() for secret in secrets if secret in text]
    assert not leaks, leaks
