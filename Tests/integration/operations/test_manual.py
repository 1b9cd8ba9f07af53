"""The examples in the pages on monitoring, and the compose file, work as written."""
import contextlib
import json
import os
import subprocess
import tarfile

import pytest
import yaml
from harness import PROJECT, Process, wait_until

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


def test_the_compose_file_makes_a_cluster(environment, tmp_path):
    """Without Docker: each service is a process of the image's entrypoint, with an address in place of its name."""
    services = yaml.safe_load((PROJECT / "packaging/docker/compose.yml").read_text())["services"]
    entrypoint = PROJECT / "packaging/docker/entrypoint"
    (tmp_path / "empty").mkdir()
    shared = {**environment, "CONSUL_CONFIG_DIR": str(tmp_path / "empty"), "CONSUL_HTTP_ADDR": "127.125.0.1:8500"}

    def run(*words):
        return subprocess.run([entrypoint, *words], env=shared, capture_output=True, text=True, check=False).stdout

    with contextlib.ExitStack() as containers:
        for name, service in services.items():
            ip = name.replace("consul-server-", "127.125.0.")
            config = service["environment"]["CONSUL_LOCAL_CONFIG"].replace("consul-server-", "127.125.0.").replace("0.0.0.0", ip)
            variables = {**shared, "CONSUL_LOCAL_CONFIG": config, "CONSUL_DATA_DIR": str(tmp_path / name)}
            container = Process([entrypoint, *service["command"].split(), f"-bind={ip}"], tmp_path / f"{name}.log", environment=variables)
            containers.enter_context(container)
            containers.callback(container.kill)
        wait_until("three voters", lambda: run(*service["healthcheck"]["test"][1:]).count("true") == 3)
        assert run("members").count("alive") == 3
        assert run("echo", "other") == "other\n"
