"""Installs the package in a clean Debian, runs its unit's commands there, kills the agent, upgrades and removes it.

`--debian` names a folder that debootstrap has filled; a copy of it is changed.
"""
import pathlib
import re
import shutil
import socket
import subprocess

import pytest
from harness import DEADLINE, PROJECT, Missing, get, wait_until


@pytest.fixture
def root(pytestconfig, tmp_path):
    clean = pathlib.Path(pytestconfig.getoption("debian"))
    if not clean.is_dir():
        raise Missing(f"{clean} does not exist: run `make dist-test`, or pass --debian")
    copy = tmp_path / "root"
    subprocess.run(["cp", "-a", clean, copy], check=True)
    yield copy
    shutil.rmtree(copy)


def test_the_package_is_installed_run_upgraded_and_removed(binary, root):
    def inside(command, user="root"):
        # The mount of /proc ends with the command.
        return ["unshare", f"--mount-proc={root}/proc",
                "chroot", f"--userspec={user}", root, "env", "-i", "PATH=/usr/sbin:/usr/bin", "sh", "-ec", command]

    def run(command, user="root"):
        return subprocess.check_output(inside(command, user), text=True, stdin=subprocess.DEVNULL).strip()

    def unit(key):
        return re.findall(rf"^{key}=(.*)", (root / "usr/lib/systemd/system/consul.service").read_text(), re.MULTILINE)

    def start():
        """As systemd would, until the agent is ready and feeds the watchdog."""
        name = f"notify-{len(agents)}"
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
            manager.bind(f"\0{name}")
            manager.settimeout(DEADLINE)
            command = f"NOTIFY_SOCKET=@{name} WATCHDOG_USEC=400000 exec {unit('ExecStart')[0]}"
            agents.append(subprocess.Popen(inside(command, unit("User")[0]), stdout=subprocess.DEVNULL))
            assert [manager.recv(100) for _ in range(3)] == [b"READY=1", b"WATCHDOG=1", b"WATCHDOG=1"]
        return agents[-1]

    agents = []
    for version in "1", "2":
        subprocess.run([PROJECT / "packaging/build", binary, root / "tmp", version], check=True)
    run("dpkg -i /tmp/proconsul_1_*.deb; for file in /usr/share/doc/proconsul/examples/*; do consul validate -quiet $file; done")
    assert run("cd /tmp; tar -xf proconsul_1_*.tar.gz; COMP_LINE='consul kv pu' proconsul_1_*/bin/consul") == "put"
    assert "sidecar" in run("zcat /usr/share/man/man1/consul-connect-proxy.1.gz")
    agent = start()
    run("""consul kv put config/color blue; echo 'service { name = "web" }' >> /etc/consul.d/consul.hcl""")
    run(f"MAINPID={agent.pid}; {'; '.join(unit('ExecReload'))}", "consul")
    wait_until("the service of the reloaded file", lambda: "web" in run("consul catalog services"))
    assert run("consul lock jobs/nightly 'echo alone'") == "alone"
    assert "app.js" in get("http://127.0.0.1:8500/ui/")[1]
    run("dpkg -i /tmp/proconsul_2_*.deb; grep web /etc/consul.d/consul.hcl")
    agent.kill()
    agent.wait()
    agent = start()
    assert run("consul kv get config/color") == "blue"
    agent.terminate()
    agent.wait()
    run("dpkg -r proconsul; test ! -e /usr/bin/consul; grep web /etc/consul.d/consul.hcl; dpkg -P proconsul; test -s /var/lib/consul/node-id")
