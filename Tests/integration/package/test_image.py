"""The image of a release, run as containers."""
import json
import shlex
import subprocess

import pytest
import yaml
from harness import PROJECT, get, wait_until

from .containers import Image
from .sandbox import Sandbox

SERVER = ["agent", "-server", "-bootstrap-expect=1", "-bind=127.0.0.1"]


@pytest.fixture(scope="module")
def built(release, tmp_path_factory):
    folder = tmp_path_factory.mktemp("image")
    with Sandbox(folder) as sandbox:
        yield Image(sandbox, release.image, folder)


@pytest.fixture
def image(built):
    yield built
    built.remove_containers()


@pytest.fixture
def folders(tmp_path):
    """For bind mounts. They belong to root."""
    for name in "data", "config":
        (tmp_path / name).mkdir()
    return tmp_path / "data", tmp_path / "config"


def settings(container, ip="127.0.0.1"):
    """Those of the agent, once it has a leader."""
    wait_until("a leader", lambda: not container.process.is_running or "8300" in get(f"http://{ip}:8500/v1/status/leader")[1])
    assert container.process.is_running, container.process.output()
    return json.loads(get(f"http://{ip}:8500/v1/agent/self")[1])["DebugConfig"]


def test_without_arguments_it_is_a_development_agent_of_the_user_consul(image):
    container = image.run()
    agent = settings(container)
    assert (agent["DevMode"], agent["ClientAddrs"]) == (True, ["0.0.0.0"])
    assert container.execute("ps -o uid=,gid=,comm= -C tini,consul").stdout.split() == ["100", "1000", "tini", "100", "1000", "consul"]
    assert container.execute("grep CapEff /proc/$(pgrep -x consul)/status").stdout.split()[1] == "0" * 16
    assert "alive" in image.run(["members"]).output_at_exit()
    assert "alive" in image.run(["consul", "members"]).output_at_exit()
    assert "Proconsul" in image.run(["--version"]).output_at_exit()
    assert image.run(["sh", "-c", "test -s /usr/share/proconsul/NOTICES && echo other"]).output_at_exit() == "other\n"
    container.send("TERM")
    assert "exiting" in container.output_at_exit()


def test_mounted_folders_are_taken_over_and_keep_the_data(image, folders):
    data, config = folders
    (config / "dc.hcl").write_text('datacenter = "west"')
    mounts = {"/consul/data": data, "/consul/config": config}
    first = image.run(SERVER, mounts=mounts, variables={"CONSUL_LOCAL_CONFIG": '{"log_level": "debug"}'})
    assert (settings(first)["Datacenter"], settings(first)["Logging"]["LogLevel"].lower()) == ("west", "debug")
    assert [(folder.stat().st_uid, folder.stat().st_gid) for folder in folders] == [(100, 1000)] * 2
    assert first.execute("consul kv put color blue").returncode == 0
    first.send("TERM")
    first.output_at_exit()

    # As in a volume of an image whose user had another ID.
    subprocess.run(["chown", "-R", "999:999", data], check=True)
    second = image.run(SERVER, mounts=mounts, variables={"CONSUL_LOCAL_CONFIG": "{}"})
    assert settings(second)["Logging"]["LogLevel"].lower() == "info"
    assert second.execute("consul kv get color").stdout == "blue\n"


@pytest.mark.parametrize(("file", "variables", "arguments", "expected"), [
    ("", {}, [], "/consul/data"),
    ('data_dir = "/tmp/file"', {}, [], "/tmp/file"),
    ("", {"CONSUL_LOCAL_CONFIG": '{"data_dir": "/tmp/local"}'}, [], "/tmp/local"),
    ('data_dir = "/tmp/file"', {"CONSUL_DATA_DIR": "/variable"}, [], "/variable"),
    ('data_dir = "/tmp/file"', {"CONSUL_DATA_DIR": "/variable"}, ["-data-dir=/tmp/flag", "-config-format=hcl"], "/tmp/flag"),
])
def test_a_configured_data_directory_is_used(image, folders, file, variables, arguments, expected):
    _, config = folders
    (config / "agent.hcl").write_text(file)
    container = image.run(SERVER + arguments, mounts={"/consul/config:ro": config}, variables=variables)
    assert settings(container)["DataDir"] == expected


def test_addresses_come_from_interfaces(image):
    for name, address in ("cluster0", "10.131.0.1"), ("clients0", "10.131.1.1"):
        subprocess.run(f"ip link add {name} type bridge && ip address add {address}/24 dev {name} && ip link set {name} up", shell=True, check=True)
    try:
        container = image.run(["agent", "-dev"], variables={"CONSUL_BIND_INTERFACE": "cluster0", "CONSUL_CLIENT_INTERFACE": "clients0"})
        agent = settings(container, "10.131.1.1")
        assert (agent["BindAddr"], agent["ClientAddrs"]) == ("10.131.0.1", ["10.131.1.1"])
        refused = image.run(["agent", "-dev"], variables={"CONSUL_CLIENT_INTERFACE": "absent0"})
        assert "absent0" in refused.output_at_exit() and refused.process.returncode == 1
    finally:
        subprocess.run("ip link delete cluster0; ip link delete clients0", shell=True, check=True)


def test_port_53_needs_its_variable_and_checks_can_ping(image):
    check = {"name": "ping", "args": ["ping", "-c1", "127.0.0.1"], "interval": "1s"}
    variables = {"CONSUL_LOCAL_CONFIG": json.dumps({"enable_local_script_checks": True, "check": check})}
    assert "permission denied" in image.run(["-dev", "-dns-port=53"], variables=variables).output_at_exit().lower()
    container = image.run(["-dev", "-dns-port=53"], variables=variables | {"CONSUL_ALLOW_PRIVILEGED_PORTS": ""})
    settings(container)
    wait_until("an answer", lambda: subprocess.check_output(["dig", "+short", "@127.0.0.1", "consul.service.consul"]) == b"127.0.0.1\n")
    wait_until("a passing ping", lambda: json.loads(get("http://127.0.0.1:8500/v1/agent/checks")[1])["ping"]["Status"] == "passing")
    assert container.execute("ps -o uid= -C consul").stdout.split() == ["100"]


def test_users_and_owners_can_be_left_alone(image, folders):
    data, _ = folders
    settings(image.run(SERVER, mounts={"/consul/data": data}, variables={"CONSUL_DISABLE_PERM_MGMT": ""}))
    assert (data.stat().st_uid, (data / "node-id").stat().st_uid) == (0, 0)


def test_it_runs_as_the_helm_chart_starts_it(image, folders):
    data, config = folders
    data.chmod(0o777)
    (config / "server.json").write_text('{"recursors": ["127.0.0.9"]}')
    command = f"exec /usr/local/bin/docker-entrypoint.sh consul {shlex.join(SERVER)} -config-dir=/consul/config"
    container = image.run([command], entrypoint=["/bin/sh", "-ec"], user=(100, 1000), read_only=True,
                          mounts={"/consul/data": data, "/consul/config:ro": config}, variables={"CONSUL_LOCAL_CONFIG": '{"datacenter": "k8s"}'})
    agent = settings(container)
    assert (agent["Datacenter"], agent["DataDir"], agent["DNSRecursors"]) == ("k8s", "/consul/data", ["127.0.0.9"])
    assert container.execute("""curl -s 127.0.0.1:8500/v1/status/leader | jq -r .""").stdout == "127.0.0.1:8300\n"


def test_the_compose_file_makes_a_cluster(image):
    """Each service has an address in place of its name."""
    services = yaml.safe_load((PROJECT / "packaging/docker/compose.yml").read_text())["services"]
    for name, service in services.items():
        ip = name.replace("consul-server-", "127.125.0.")
        config = service["environment"]["CONSUL_LOCAL_CONFIG"].replace("consul-server-", "127.125.0.").replace("0.0.0.0", ip)
        container = image.run([*service["command"].split(), f"-bind={ip}"], variables={"CONSUL_LOCAL_CONFIG": config, "CONSUL_HTTP_ADDR": f"{ip}:8500"})
    health_check = shlex.join(service["healthcheck"]["test"][1:])
    wait_until("three voters", lambda: container.execute(health_check).stdout.count("true") == 3)
