"""The one file of the zip is all that a machine needs. Every `consul` of these tests has a root of its own; other programs do not."""
import os
import shlex
import subprocess

import pytest
from harness import PROJECT, program
from operations.pages import REPEATED, Example, Shell, examples

ROOTS = [
    "empty",
    pytest.param("empty-with-proc", marks=pytest.mark.other_systems),
    pytest.param("debian", marks=pytest.mark.other_systems),
]
# Lets a server vote without the usual wait of ten seconds.
QUICK = """-hcl='autopilot { server_stabilization_time = "200ms" }'"""


@pytest.fixture(params=ROOTS)
def shell(request, own_network, release, tmp_path):
    """Its working directory is the only one that it shares with `consul`."""
    root = tmp_path / "root"
    if request.param == "debian":
        subprocess.run(["cp", "-a", request.getfixturevalue("debian"), root], check=True)
    (root / "work").mkdir(parents=True)
    subprocess.run([program("unzip", "Debian: unzip"), "-q", release.zip, "-d", root], check=True)
    enter = ["unshare", f"--root={root}", "--wd=/work"]
    if request.param != "empty":
        (root / "proc").mkdir(exist_ok=True)
        enter.append("--mount-proc")
    (tmp_path / "consul").write_text(f'#!/bin/sh\nexec {shlex.join(enter)} /consul "$@"\n')
    (tmp_path / "consul").chmod(0o755)
    with Shell(root / "work", {"PATH": f"{tmp_path}:{os.environ['PATH']}"}) as shell:
        yield shell
    print(subprocess.run("tail -n 20 *.log", shell=True, cwd=root / "work", capture_output=True, text=True, check=False).stdout)


def test_the_tutorial_works(shell):
    """Without its optional step, for Envoy needs libraries."""
    sections = (PROJECT / "docs/start/tutorial.md").read_text().split("\n## ")
    steps = list(examples("\n".join(section for section in sections if "(optional)" not in section.partition("\n")[0])))
    assert any(step.output == "hello from api\n" for step in steps)
    for step in steps:
        shell.check(step)


def test_three_servers_make_a_secured_datacenter_that_outlives_the_first(shell):
    def start(number, flags):
        address = f"127.0.0.{number}"
        return Example(f"consul agent -server -node=s{number} -data-dir=s{number} -bind={address} -client={address} {QUICK} {flags} "
                       f"> s{number}.log 2>&1 &\n")

    for step in [
        start(1, "-init"),
        Example("first=$!; export CONSUL_HTTP_TOKEN_FILE=s1/management-token"),
        Example(f"token=$(consul operator join-token create -server -uses=2)  {REPEATED}"),
        start(2, "-join-token=$token"),
        start(3, "-join-token=$token"),
        Example(f"consul operator raft list-peers | grep -c true  {REPEATED}", "3"),
        Example("consul kv put color blue; kill -KILL $first; export CONSUL_HTTP_ADDR=127.0.0.3:8500"),
        Example(f"consul kv get color  {REPEATED}", "blue"),
        Example("curl -s $CONSUL_HTTP_ADDR/v1/kv/color", "…Permission denied…"),
    ]:
        shell.check(step)
