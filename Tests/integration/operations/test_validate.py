"""`consul validate` refuses what a start refuses, and accepts what starts."""
import json
import subprocess

import pytest
from harness import DEADLINE

SCRIPT = {"name": "c", "args": ["true"], "interval": "1h"}
NO_HTTP = {"ports": {"http": -1}}
REFUSED = {
    "script check": ({"check": SCRIPT}, "cripts"),
    "script check of a service": ({"service": {"name": "a", "check": SCRIPT}}, "cripts"),
    "script check of a sidecar": ({"service": {"name": "a", "port": 1, "connect": {"sidecar_service": {"check": SCRIPT}}}}, "cripts"),
    "Docker check": ({"check": {**SCRIPT, "docker_container_id": "x"}}, "cripts"),
    "check of an unknown service": ({"check": {"name": "c", "ttl": "1h", "service_id": "ghost"}}, "ghost"),
    "check without a name": ({"check": {"id": "c", "ttl": "1h"}}, 'check ""'),
    "weight": ({"service": {"name": "a", "weights": {"passing": 70000}}}, "65535"),
    "proxy without a destination": ({"service": {"name": "a", "kind": "connect-proxy", "port": 1}}, 'service "a"'),
    "no port for a sidecar": ({"ports": {"sidecar_min_port": 21000, "sidecar_max_port": 21000},
                               "services": [{"name": name, "port": 1, "connect": {"sidecar_service": {}}} for name in "ab"]}, "21000"),
    "log level": ({"log_level": "loud"}, "loud"),
    "syslog facility": ({"enable_syslog": True, "syslog_facility": "LOCAL9"}, "LOCAL9"),
    "node id": ({"node_id": "1"}, "UUID"),
    "default policy": ({"acl": {"default_policy": "maybe"}}, "maybe"),
    "verification without a CA": ({"tls": {"defaults": {"verify_outgoing": True}}}, "CA"),
    "CA file without a certificate": ({"tls": {"defaults": {"ca_file": "agent.json"}}}, "no PEM certificate"),
    "recursor": ({"recursors": ["127.0.0.1:70000"]}, "70000"),
    "domain": ({"domain": "a..b"}, "a..b"),
    "watch": ({"watches": [{"type": "key", "args": ["true"]}]}, "watches[0]"),
    "watch without the API": ({**NO_HTTP, "watches": [{"type": "nodes", "args": ["true"]}]}, "HTTP API"),
    "remote exec without the API": ({**NO_HTTP, "disable_remote_exec": False}, "HTTP API"),
    "mode of a socket": ({"addresses": {"http": "unix://http.sock"}, "unix_sockets": {"mode": "rw"}}, "socket mode"),
}


def run(binary, folder, config, *command):
    (folder / "agent.json").write_text(json.dumps({"data_dir": "data", "bind_addr": "127.120.0.1", "client_addr": "127.120.0.1", **config}))
    return subprocess.run([binary, *command, "agent.json"], cwd=folder, capture_output=True, text=True, timeout=DEADLINE, check=False)


@pytest.mark.parametrize(("config", "words"), REFUSED.values(), ids=REFUSED)
def test_validate_gives_the_reason_of_a_start(binary, tmp_path, config, words):
    validated = run(binary, tmp_path, config, "validate", "-quiet")
    assert validated.returncode == 1 and words in validated.stderr, validated.stderr
    assert not (tmp_path / "data").exists()
    started = run(binary, tmp_path, config, "agent", "-config-file")
    assert started.returncode == 1 and validated.stderr.removeprefix("Config validation failed: ") in started.stderr


@pytest.mark.parametrize(("config", "warning"), [
    ({"enable_local_script_checks": True, "check": SCRIPT}, ""),
    ({"service": {"name": "a", "port": 1, "connect": {"sidecar_service": {}}}, "check": {"name": "c", "ttl": "1h", "service_id": "a-sidecar-proxy"}}, ""),
    ({"addresses": {"http": "unix:///absent/http.sock"}, "unix_sockets": {"user": "absent"}, "log_file": "/absent/log"}, ""),
    ({"tls": {"defaults": {"ca_file": "/absent/ca.pem", "verify_outgoing": True}}}, "/absent/ca.pem"),
    ({"client_addr": '{{ GetInterfaceIP "absent0" }}'}, "yields no address"),
])
def test_validate_accepts_what_starts_on_another_machine(binary, tmp_path, config, warning):
    result = run(binary, tmp_path, config, "validate")
    assert result.returncode == 0 and (warning in result.stderr if warning else not result.stderr), result.stderr


def test_loopback_addresses_are_not_global(binary, tmp_path):
    result = run(binary, tmp_path, {"client_addr": '{{ GetAllInterfaces | include "name" "^lo$" | include "flags" "global unicast" | include "rfc" "1122" }}'}, "validate")
    assert "yields no address" in result.stderr


def test_a_configured_check_may_belong_to_a_service_that_the_api_has_registered(start_agent):
    agent = start_agent(mode="server")
    agent.put("/v1/agent/service/register", {"Name": "web"})
    agent.config["check"] = {"name": "c", "ttl": "1h", "service_id": "web"}
    agent.write_config()
    agent.cli("validate", str(agent.config_file))
    agent.cli("reload")
    agent.restart()
    agent.wait_until_ready()
    assert agent.get("/v1/agent/checks")["c"]["ServiceName"] == "web"
    agent.deregister("web")
    assert agent.cli("validate", str(agent.config_file), check=False).returncode == 1
