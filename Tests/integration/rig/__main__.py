"""Runs a real datacenter under faults, and checks what its clients were told. It needs root."""
import argparse
import os
import random
import shlex
import shutil
import sys
import tempfile
from pathlib import Path

from harness import PROJECT

from . import planted, run
from .faults import FAULTS
from .machines import system
from .machines.datacenter import Binaries
from .plan import Members, Plan
from .workloads import WORKLOADS


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="rig", description=__doc__)
    parser.add_argument("--seed", type=int, default=0)
    parser.add_argument("--rounds", type=int, default=len(FAULTS), help="how often faults begin and end; by default each comes once")
    parser.add_argument("--servers", type=int, choices=[3, 5], help="by default the seed decides")
    parser.add_argument("--members", type=Members, choices=list(Members), default=Members.CURRENT, help="what the agents run")
    parser.add_argument("--workloads", nargs="+", choices=WORKLOADS, help="by default all that the members support")
    parser.add_argument("--faults", nargs="*", choices=FAULTS, default=list(FAULTS), help="by default all")
    parser.add_argument("--planted", choices=planted.BUGS, help="a bug to put into the agents")
    parser.add_argument("--binary", default=PROJECT / ".build/release/proconsul")
    parser.add_argument("--consul", default=PROJECT / ".build/consul/consul")
    parser.add_argument("--former", default=PROJECT / ".build/former/proconsul", help="the release that an upgrade begins with")
    parser.add_argument("--folder", type=Path, default=PROJECT / ".build/rig", help="where a run that fails is kept")
    parser.add_argument("--keep", action="store_true", help="also keep a run that passes")
    parser.add_argument("--check", type=Path, metavar="RUN", help="only check the record of a run that was kept")
    return parser.parse_args()


def plan_of(arguments: argparse.Namespace) -> Plan:
    servers = arguments.servers or random.Random(arguments.seed).choice([3, 3, 5])
    workloads = arguments.workloads or [name for name, workload in WORKLOADS.items() if arguments.members in workload.members]
    return Plan(arguments.seed, arguments.members, servers, arguments.rounds, tuple(workloads), tuple(arguments.faults), arguments.planted)


def isolate() -> None:
    """Starts this program again as the first process of new namespaces. Its processes, networks and mounts all end with it."""
    if os.getpid() != 1:
        unshare = system.path_of("unshare")
        os.execv(unshare, [unshare, "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc", *sys.orig_argv])
    # libfaketime and Envoy name their shared memory after numbers that other runs have, too.
    system.run("mount", "-t", "tmpfs", "tmpfs", "/dev/shm")
    tempfile.tempdir = "/dev/shm"


def main() -> int:
    arguments = parse()
    if arguments.check:
        return 0 if run.check(arguments.check) else 1
    isolate()
    plan = plan_of(arguments)
    other = arguments.consul if plan.members == Members.CONSUL else arguments.former
    arguments.folder.mkdir(parents=True, exist_ok=True)
    folder = Path(tempfile.mkdtemp(prefix=f"{plan.seed}-", dir=arguments.folder)).resolve()
    print(f"seed {plan.seed}: {plan.servers} servers, members: {plan.members}; the record and the logs go to {folder}", flush=True)
    run.execute(plan, Binaries(os.path.abspath(arguments.binary), os.path.abspath(other)), folder)
    for disk in (folder / "disks").iterdir():
        system.run("umount", disk)
    shutil.rmtree(folder / "disks")
    if not run.check(folder):
        print(f"\nOpen {folder}/timeline.html. To repeat the run: make rig RIG_ARGUMENTS={shlex.quote(shlex.join(sys.argv[1:]))}")
        return 1
    if not arguments.keep:
        shutil.rmtree(folder)
    return 0


if __name__ == "__main__":
    sys.exit(main())
