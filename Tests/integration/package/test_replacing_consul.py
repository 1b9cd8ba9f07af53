"""The package is installed over a stand-in for HashiCorp's, and replaced by it again, under systemd."""
import json
from pathlib import Path

import pytest
from harness import wait_until, wait_until_passes
from harness.secured import ROOT_TOKEN, secured_cluster

from . import stand_ins

CLIENT = "127.131.9.1"
APT = "apt-get install -y -o APT::Sandbox::User=root"
# Contents, owners and modes.
LIST_FILES = "find /etc/consul.d /opt/consul /var/consul -printf '%p %u:%g %m\\n' -type f -exec md5sum {} ';' 2> /dev/null | sort"


@pytest.fixture(scope="module")
def consul_package(consul, tmp_path_factory):
    package = stand_ins.consul_package(tmp_path_factory.mktemp("consul"), consul)
    yield package
    package.unlink()


@pytest.fixture
def machine(machine, consul_package):
    machine.copy_in(consul_package, "/root/consul.deb")
    machine.run("dpkg -i /root/consul.deb")
    return machine


def test_a_client_with_an_unedited_consul_hcl_stays_that_client_there_and_back(machine, binary, tmp_path):
    def ask(path):
        return json.loads(machine.run(f"curl -sSf -H 'X-Consul-Token: {ROOT_TOKEN}' 127.0.0.1:8500/v1/{path}"))

    def start(command):
        """Returns the agent's version, once it serves as the same node with the same service."""
        machine.run(command)
        wait_until("the client", lambda: machine.attempt(f"consul kv get -token={ROOT_TOKEN} color").stdout == "blue\n")
        # Consul 1.8 refuses tokens until it has noticed which ACL system the servers have.
        agent = wait_until_passes("the client's description", lambda: ask("agent/self"))["Config"]
        identities.add((agent["NodeID"], agent["NodeName"], agent["Server"]))
        return agent["Version"]

    identities = set()
    cluster = secured_cluster(binary, tmp_path, "127.131", {"connect": {"enabled": False}}, servers=1)
    options = cluster.clients.pop().config | {"bind_addr": CLIENT, "retry_join": [cluster.servers[0].ip], "disable_update_check": True}
    for name in "ca_file", "cert_file", "key_file":
        machine.write(f"/etc/consul.d/{name}.pem", Path(options[name]).read_text())
        options[name] = f"/etc/consul.d/{name}.pem"
    machine.write("/etc/consul.d/client.json", json.dumps(options))
    with cluster:
        cluster.servers[0].put("/v1/kv/color", b"blue")
        original = start("systemctl enable --now consul")
        machine.run(f"consul services register -token={ROOT_TOKEN} -name=web")

        assert "THE AGENT IS NOT RUNNING" in machine.run(f"{APT} /root/proconsul.deb")
        assert machine.run("systemctl is-enabled consul") == "enabled"
        assert start("systemctl start consul") != original
        assert list(ask("agent/services")) == ["web"]
        machine.run(f"consul services register -token={ROOT_TOKEN} -name=api")

        machine.run(f"{APT} /root/consul.deb")
        assert machine.run("systemctl is-enabled consul") == "enabled"
        assert start("systemctl start consul") == original
        assert sorted(ask("agent/services")) == ["api", "web"]
    assert [is_server for _, _, is_server in identities] == [False]


@pytest.mark.parametrize("preparation", [
    pytest.param("echo 'server = true' >> consul.hcl; echo CONSUL_HTTP_SSL=true > consul.env", id="edited"),
    pytest.param("""rm consul.hcl consul.env; echo '{"data_dir": "/var/consul"}' > config.json; install -do consul /var/consul""", id="deleted"),
])
def test_dpkg_asks_nothing_and_changes_no_file_there_and_back(machine, preparation):
    machine.run(f"cd /etc/consul.d; {preparation}; echo state > /opt/consul/node-id; chown -R consul: . /opt/consul")
    before = machine.run(LIST_FILES)
    for step in "dpkg -i /root/proconsul.deb", "dpkg -r proconsul; dpkg -i /root/consul.deb", "dpkg -P proconsul":
        machine.run(step)
        assert machine.run(LIST_FILES) == before, step
    assert "consul" not in machine.run("dpkg-divert --list")


@pytest.mark.parametrize("command", [
    pytest.param("dpkg -i /root/proconsul.deb; dpkg -P consul", id="later"),
    pytest.param(f"{APT} --purge /root/proconsul.deb", id="at-once"),
])
def test_purging_consuls_package_takes_neither_the_configuration_nor_the_user(machine, command):
    # With a free ID above that of the user, a new user would not get the same by chance.
    machine.run("usermod -u 321 consul; groupmod -g 322 consul; chown -R consul:consul /opt/consul /etc/consul.d")
    machine.run("cd /etc/consul.d; echo 'server = true' >> consul.hcl; echo CONSUL_HTTP_SSL=true > consul.env")
    before = machine.run(LIST_FILES)
    machine.run(command)
    assert machine.attempt("dpkg --status consul").returncode != 0
    assert machine.run(LIST_FILES) == before
