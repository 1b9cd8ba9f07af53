"""The page "Production" works as it is printed, on four machines with the package under systemd."""
import contextlib
import os
import shlex

import pytest
from harness import wait_until
from harness.lan import Lan
from operations.pages import Shell

from .sandbox import Sandbox

MACHINES = ["server-1", "server-2", "server-3", "client-1"]
# The sandboxes have no D-Bus, which systemd-resolved asks for but can do without.
PREPARE = """
    hostname {name}
    dpkg -i /root/proconsul.deb
    dpkg -i --force-depends /root/systemd-resolved_*.deb
    ln -sf /run/systemd/resolve/stub-resolv.conf /etc/resolv.conf
    mkdir /mnt/backups
"""


@pytest.mark.duration(60)
def test_the_page_leads_from_empty_machines_to_a_checked_datacenter(own_network, debian, package, tmp_path):
    lan = Lan()
    with contextlib.ExitStack() as stack:
        machines = {}
        for name in MACHINES:
            (tmp_path / name).mkdir()
            with lan.new_host():
                machines[name] = stack.enter_context(Sandbox(tmp_path / name, debian))
        for name, machine in machines.items():
            wait_until("the end of booting", lambda it=machine: it.attempt("systemctl is-system-running").stdout.strip() in ("running", "degraded"))
            machine.copy_in(package, "/root/proconsul.deb")
            machine.run(PREPARE.format(name=name))
            stack.callback(lambda it=machine: print(it.attempt("journalctl --no-pager --lines=25 --unit='consul*'").stdout))

        # In place of ssh, which runs its arguments in a shell on the named machine.
        cases = "".join(f'{name}) exec {shlex.join(machine.command("")[:-1])} "$*";;\n' for name, machine in machines.items())
        (tmp_path / "ssh").write_text(f'#!/bin/sh\nhost=$1\nshift\ncase $host in\n{cases}esac\nexit 255\n')
        (tmp_path / "ssh").chmod(0o755)
        with Shell(tmp_path, {"PATH": f"{tmp_path}:{os.environ['PATH']}", "HOME": str(tmp_path)}) as shell:
            shell.follow("docs/operating/production.md")
