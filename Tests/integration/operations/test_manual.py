"""What docs/operating.md and the compose file say works as it is written."""
import json
import os
import pathlib
import subprocess
import tarfile
import tempfile

import yaml
from agent import eventually
from cluster import ask
from tools import PROJECT, blocks


def environment(binary, folder, **more):
    pathlib.Path(folder, "consul").symlink_to(binary)
    return {"PATH": f"{folder}:{os.environ['PATH']}", "TMPDIR": folder, **more}


def commands(binary):
    ip, secrets = "127.125.5.1", ["aGlzIGlzIGEgZ29zc2lwIGtleSBvZiAzMiBieXRlcy4=", "token-of-agent", "token-of-service", "key-of-collector", "password-of-check", "token-of-watch"]
    hidden = {"encrypt": secrets[0], "acl": {"tokens": {"agent": secrets[1]}}, "telemetry": {"otlp": {"headers": {"key": secrets[3]}}},
              "service": {"name": "web", "token": secrets[2],
                          "check": {"http": f"http://{ip}:8500/v1/status/leader", "interval": "1s", "header": {"Authorization": [secrets[4]]}}},
              "watches": [{"type": "nodes", "token": secrets[5], "args": ["true"]},
                          {"type": "nodes", "handler_type": "http", "http_handler_config": {"path": f"http://{ip}:1", "header": {"a": [secrets[5]]}}}]}
    with tempfile.TemporaryDirectory() as folder:
        config = pathlib.Path(folder, "config")
        config.mkdir()
        (config / "hidden.json").write_text(json.dumps(hidden))
        for number, block in enumerate(blocks("docs/operating.md", "hcl")):
            (config / f"{number}.hcl").write_text(block.replace("/var/lib/consul", folder).replace("127.0.0.1", ip))
        with subprocess.Popen([binary, "agent", "-dev", f"-bind={ip}", f"-client={ip}", f"-config-dir={config}"], stdout=subprocess.DEVNULL) as agent:
            try:
                eventually("an agent", lambda: ask(ip, "/v1/catalog/nodes"))
                done = subprocess.run(["sh", "-exc", "".join(blocks("docs/operating.md", "sh"))], cwd=folder, capture_output=True, text=True,
                                      env=environment(binary, folder, CONSUL_HTTP_ADDR=f"{ip}:8500"), check=False)
            finally:
                agent.kill()
        assert done.returncode == 0 and "WARN" not in done.stderr, done.stderr + done.stdout[:2000]
        with tarfile.open(f"{folder}/report.tar.gz") as archive:
            files = {member.name: archive.extractfile(member).read().decode() for member in archive}
        assert sum("/diagnosis-" in name for name in files) >= 2 and files["report/consul.log"], list(files)
        leaks = [(name, secret) for name, text in files.items() for secret in secrets if secret in text]
        assert not leaks, leaks


def compose(binary):
    """Without Docker: each service is a process of the image's entrypoint, with an address in place of its name."""
    services = yaml.safe_load((PROJECT / "packaging/docker/compose.yml").read_text())["services"]
    entrypoint, processes = PROJECT / "packaging/docker/entrypoint", []
    with tempfile.TemporaryDirectory() as folder, tempfile.TemporaryDirectory() as empty:
        shared = environment(binary, folder, CONSUL_CONFIG_DIR=empty, CONSUL_HTTP_ADDR="127.125.0.1:8500")

        def run(*command):
            return subprocess.run([entrypoint, *command], env=shared, capture_output=True, text=True, check=False).stdout

        try:
            for name, service in services.items():
                ip = name.replace("consul-server-", "127.125.0.")
                config = service["environment"]["CONSUL_LOCAL_CONFIG"].replace("consul-server-", "127.125.0.").replace("0.0.0.0", ip)
                processes.append(subprocess.Popen([entrypoint, *service["command"].split(), f"-bind={ip}"], stdout=subprocess.DEVNULL,
                                                  env={**shared, "CONSUL_LOCAL_CONFIG": config, "CONSUL_DATA_DIR": f"{folder}/{name}"}))
            eventually("three voters", lambda: run(*service["healthcheck"]["test"][1:]).count("true") == 3, 40)
            assert run("members").count("alive") == 3 and run("echo", "other") == "other\n"
        finally:
            for process in processes:
                process.kill()
                process.wait()


TESTS = [commands, compose]
