"""The package and its unit under systemd, on a machine that had no Consul."""
import json
import subprocess

from harness import get, wait_until
from harness.secured import ACCESS_CONTROL, ROOT_TOKEN

from . import stand_ins

EXAMPLES = "/usr/share/doc/proconsul/examples"
INSTALL = "dpkg -i /root/proconsul.deb"
AS_SINGLE_SERVER = f"cp {EXAMPLES}/single-server.hcl /etc/consul.d"


def unit(machine, name):
    return machine.run(f"systemctl show --value --property={name} consul")


def wait_for_leader():
    wait_until("a leader", lambda: "8300" in get("http://127.0.0.1:8500/v1/status/leader")[1])


def test_the_package_is_installed_run_upgraded_and_removed(machine):
    assert "systemctl enable --now consul" in machine.run(INSTALL)
    assert (unit(machine, "ActiveState"), unit(machine, "UnitFileState")) == ("inactive", "disabled")
    assert machine.run("stat -c '%U:%G %a' /etc/consul.d /opt/consul") == "root:consul 750\nconsul:consul 750"
    # Settings here would silently merge with the files that an operator adds.
    assert machine.run("grep -hv -e '^#' -e '^$' /etc/consul.d/*") == 'data_dir = "/opt/consul"'
    machine.run(f"for role in client server; do consul validate -quiet /etc/consul.d {EXAMPLES}/$role.hcl; done")

    machine.run(f"{AS_SINGLE_SERVER}; systemctl enable --now consul")
    wait_for_leader()
    machine.run("consul kv put config/color blue")
    assert machine.run("consul lock jobs/nightly 'echo alone'") == "alone"
    assert "app.js" in get("http://127.0.0.1:8500/ui/")[1]

    agent = unit(machine, "MainPID")
    assert machine.run("pgrep -x consul") == agent
    assert "systemctl restart consul" in machine.run(INSTALL)
    assert unit(machine, "MainPID") == agent
    machine.run(f"kill -9 {agent}")
    wait_until("the value after a restart", lambda: machine.attempt("consul kv get config/color").stdout == "blue\n")

    # A server does not leave its cluster on SIGTERM, which outside systemd means exit code 1.
    machine.run("systemctl stop consul")
    assert (unit(machine, "ActiveState"), unit(machine, "Result")) == ("inactive", "success")

    machine.run("systemctl start consul; dpkg -r proconsul; test ! -e /usr/bin/consul; test -e /etc/consul.d/consul.hcl")
    assert machine.attempt("pgrep -u consul").stdout == ""
    machine.run("dpkg -P proconsul; test -s /opt/consul/node-id")
    assert machine.run("find /etc /var/lib/proconsul* -name 'consul.*' ! -type d -o -name '*server.hcl' 2> /dev/null || true") == \
        "/etc/consul.d/single-server.hcl"


def test_the_unit_allows_port_53_and_ping_and_reports_reloads_without_a_token(machine):
    def configure(**service):
        options = {**ACCESS_CONTROL, "ports": {"dns": 53}, "enable_local_script_checks": True, "service": {"token": ROOT_TOKEN, **service}}
        machine.write("/etc/consul.d/test.json", json.dumps(options))

    def ask(path):
        return json.loads(get(f"http://127.0.0.1:8500/v1/agent/{path}?token={ROOT_TOKEN}")[1])

    def check_result(name):
        check = ask("checks")[f"service:{name}"]
        return check["Output"] and (check["Status"], check["Output"])

    machine.run(f"{INSTALL}; {AS_SINGLE_SERVER}")
    configure(name="router", check={"args": ["ping", "-c1", "127.0.0.1"], "interval": "1s"})
    machine.run("systemctl start consul")
    wait_for_leader()
    status, output = wait_until("the result of ping", lambda: check_result("router"))
    assert status == "passing", output
    assert "status: NXDOMAIN" in subprocess.check_output(["dig", "@127.0.0.1", "nothing.service.consul"], text=True)

    configure(name="web")
    assert "403" in machine.attempt("consul reload").stdout
    machine.run("systemctl reload consul")
    assert list(ask("services")) == ["web"]

    # Only the running agent can find this fault, since `validate` allows for files that exist only where the agent runs.
    machine.write("/etc/consul.d/tls.hcl", 'tls { defaults { cert_file = "/etc/absent.pem"\n key_file = "/etc/absent.pem" } }')
    configure(name="api")
    machine.run("consul validate -quiet /etc/consul.d")
    for _ in range(2):
        assert machine.attempt("systemctl reload consul").returncode != 0
        assert (unit(machine, "ActiveState"), list(ask("services"))) == ("active", ["web"])
    wait_until("the reason in the journal", lambda: "/etc/absent.pem" in machine.run("journalctl --unit=consul"))
    machine.run("rm /etc/consul.d/tls.hcl; systemctl reload consul")
    assert list(ask("services")) == ["api"]

    # A setuid program stands for sudo.
    machine.run("install -m 4755 /usr/bin/id /usr/local/bin/privileged-id")
    configure(name="script", check={"args": ["privileged-id", "-un"], "interval": "1s"})
    machine.run("systemctl reload consul")
    wait_until("a confined script", lambda: check_result("script") == ("passing", "consul\n"))
    machine.run(f"install -Dm 0644 -t /etc/systemd/system/consul.service.d {EXAMPLES}/unconfined.conf; systemctl daemon-reload")
    machine.run("systemctl restart consul")
    wait_until("an unconfined script", lambda: check_result("script") == ("passing", "root\n"))

    machine.write("/etc/consul.d/broken.hcl", "server = ")
    assert machine.attempt("systemctl reload consul").returncode != 0
    assert machine.attempt("systemctl restart consul").returncode != 0
    assert unit(machine, "Result") == "exit-code"


def test_an_upgrade_keeps_the_unedited_configuration_of_0_2(machine, tmp_path):
    machine.copy_in(stand_ins.package_of_0_2(tmp_path), "/root/old.deb")
    machine.run(f"dpkg -i /root/old.deb; {INSTALL}")
    assert machine.path("/etc/consul.d/consul.hcl").read_text() == stand_ins.SINGLE_SERVER_OF_0_2
