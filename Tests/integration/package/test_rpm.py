"""The RPM, installed by rpm itself on a Debian under systemd."""
import os
import subprocess

import pytest
from harness import PROJECT

from . import stand_ins
from .test_debian import AS_SINGLE_SERVER, unit, wait_for_leader
from .test_replacing_consul import LIST_FILES

# Debian's rpm otherwise advises against installing anything.
RPM = "rpm --force-debian"
INSTALL = f"{RPM} --upgrade /root/proconsul.rpm"


@pytest.fixture(scope="module")
def rpm(release):
    return release.file("proconsul-*.rpm")


@pytest.fixture
def machine(machine, rpm, tmp_path):
    machine.copy_in(rpm, "/root/proconsul.rpm")
    machine.copy_in(stand_ins.base_system_rpm(tmp_path), "/root/base.rpm")
    machine.run(f"{RPM} --install /root/base.rpm")
    return machine


def earlier_rpm(package, folder):
    """The same files as a build from before release 0.4.9."""
    subprocess.run(["dpkg-deb", "--extract", package, folder / "stage"], check=True)
    subprocess.run(["rm", "-r", folder / "stage/usr/share/lintian"], check=True)
    variables = {"PACKAGE_VERSION": "0.4.9~20270101.000000", "GZIP_LEVEL": "1"}
    subprocess.run([PROJECT / "packaging/rpm/build", folder / "stage", folder], env=os.environ | variables, check=True)
    (built,) = folder.glob("proconsul-*.rpm")
    return built


def test_the_rpm_is_installed_run_upgraded_and_removed(machine, package, tmp_path):
    machine.copy_in(earlier_rpm(package, tmp_path), "/root/earlier.rpm")
    assert "systemctl enable --now consul" in machine.run(f"{RPM} --install /root/earlier.rpm")
    assert (unit(machine, "ActiveState"), unit(machine, "UnitFileState")) == ("inactive", "disabled")
    assert machine.run("stat -c '%U:%G %a' /etc/consul.d /opt/consul") == "root:consul 750\nconsul:consul 750"
    machine.run(f"{AS_SINGLE_SERVER}; echo 'datacenter = \"west\"' >> /etc/consul.d/consul.hcl; systemctl enable --now consul")
    wait_for_leader()
    machine.run("consul kv put color blue")

    agent, configuration = unit(machine, "MainPID"), machine.run("tail /etc/consul.d/*")
    assert "systemctl restart consul" in machine.run(INSTALL)
    assert (unit(machine, "MainPID"), unit(machine, "UnitFileState")) == (agent, "enabled")
    assert "0.4.9" not in machine.run("rpm --verify proconsul; rpm --query proconsul")
    machine.run("systemctl restart consul")
    wait_for_leader()
    assert machine.run("systemctl reload consul; consul kv get -datacenter=west color") == "blue"

    machine.run(f"{RPM} --erase proconsul; test -s /opt/consul/node-id")
    assert machine.attempt("pgrep -u consul").stdout == ""
    assert machine.run("find /usr /etc/systemd /var/lib -name '*consul*'") == "/var/lib/consul"
    assert machine.run("tail /etc/consul.d/*") == configuration


@pytest.mark.parametrize(("preparation", "state"), [
    pytest.param("systemctl enable --now consul", "enabled", id="unedited"),
    pytest.param("echo 'server = true' >> consul.hcl; echo CONSUL_HTTP_SSL=true > consul.env; systemctl start consul", "disabled", id="edited"),
    pytest.param("""rm consul.hcl consul.env; echo '{"data_dir": "/var/consul"}' > config.json""", "disabled", id="deleted"),
])
def test_replacing_consuls_rpm_changes_no_file(machine, tmp_path, preparation, state):
    machine.copy_in(stand_ins.consul_rpm(tmp_path), "/root/consul.rpm")
    machine.run(f"{RPM} --install /root/consul.rpm; cd /etc/consul.d; {preparation}; echo state > /opt/consul/node-id")
    before = machine.run(LIST_FILES)
    assert "THE AGENT IS NOT RUNNING" in machine.run(INSTALL)
    assert machine.run("rpm --query --all --queryformat '%{NAME}\\n' | sort").split() == ["base", "proconsul"]
    assert (unit(machine, "Description"), unit(machine, "UnitFileState")) == ("Proconsul agent", state)
    assert machine.run(LIST_FILES) == before

    # On the way back, Consul's package brings the files that the directory lacks, and gives all of them to its user.
    checksums = machine.run("md5sum /etc/consul.d/* /opt/consul/*")
    machine.run(f"{RPM} --erase proconsul; {RPM} --install /root/consul.rpm; echo '{checksums}' | md5sum --check")


def test_the_rpm_needs_no_feature_that_rpm_4_14_lacks(rpm, tmp_path):
    """That is the rpm of RHEL 8."""
    def query(*options):
        return subprocess.check_output(["rpm", f"--dbpath={tmp_path}", "--query", "--package", *options, rpm], text=True)

    features = {line.split()[0].removeprefix("rpmlib(").rstrip(")") for line in query("--requires").splitlines() if "(" in line}
    assert features - {"TildeInVersions"} == {"CompressedFileNames", "FileDigests", "PayloadFilesHavePrefix"}
    assert query("--queryformat=%{PAYLOADCOMPRESSOR} %{FILEDIGESTALGO}") == "gzip 8"
