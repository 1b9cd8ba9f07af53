"""What a client agent has acknowledged before it loses its power, and first starts that lose theirs."""
import itertools
import os
import shutil
import signal
import subprocess
from pathlib import Path

import pytest
from harness import Agent, pace, wait_until_passes
from harness.enrolled import Enrolled
from harness.namespaces import enter_own_mounts

from .machines.disk import Disk
from .machines.system import path_of


@pytest.fixture
def disk(tmp_path):
    enter_own_mounts()
    disk = Disk(tmp_path / "disk")
    yield disk
    subprocess.run(["umount", "--lazy", disk.folder], check=True)


@pytest.mark.parametrize("change", ["service/deregister/web", "service/maintenance/web?enable=false", "check/deregister/alive"])
def test_what_was_removed_does_not_come_back(binary, disk, change):
    def registrations():
        return list(agent.get("/v1/agent/services")), sorted(agent.get("/v1/agent/checks"))

    agent = Agent(binary, mode="client")
    agent.data_dir = disk.folder / "data"
    with agent:
        agent.register("web", "web", agent.ip, 80, Check={"CheckID": "alive", "TTL": "1h"})
        agent.put("/v1/agent/service/maintenance/web?enable=true")
        disk.flush()
        agent.put(f"/v1/agent/{change}")
        acknowledged = registrations()
        disk.lose_power()
        agent.kill()
        disk.regain_power()
        agent.start().wait_until_ready()
        assert registrations() == acknowledged


def start_and_lose_power(agent, disk, syncs):
    """Cuts the power once the agent has synced so many times. Returns whether its start was complete by then.

    The disk changes only at a sync, and each sync is held back long enough for the cut to come first.
    """
    trace = agent.folder / "trace"
    trace.write_text("")
    agent.log.write_text("")
    agent.data_dir = disk.folder / "data"
    shutil.rmtree(agent.data_dir, ignore_errors=True)
    disk.flush()
    agent.wrapper = [path_of("strace"), "-qq", "-f", "--seccomp-bpf", "-o", trace, "-e", "trace=fsync,fdatasync",
                     "-e", "inject=fsync,fdatasync:delay_enter=15ms"]
    agent.start()
    while not (is_complete := "running" in agent.process.output()) and trace.read_text().count("= 0") < syncs:
        agent.assert_running()
        pace(0.002)
    traced = int(Path(f"/proc/{agent.process.pid}/task/{agent.process.pid}/children").read_text())
    os.kill(traced, signal.SIGSTOP)
    disk.lose_power()
    os.kill(traced, signal.SIGKILL)
    agent.process.wait()
    wait_until_passes("the agent's files are closed", disk.regain_power)
    agent.wrapper = []
    return is_complete


@pytest.mark.duration(30)
@pytest.mark.parametrize("restores", [False, pytest.param(True, marks=pytest.mark.extended)])
def test_init_survives_a_loss_of_power_after_each_of_its_syncs(binary, disk, tmp_path, restores):
    flags = []
    if restores:
        with Enrolled(binary) as lost:
            lost.first.put("/v1/kv/color", "blue")
            lost.first.cli("snapshot", "save", str(tmp_path / "backup.snap"))
        flags = [f"-restore={tmp_path}/backup.snap"]
    for syncs in itertools.count(1):
        datacenter = Enrolled(binary)
        server = datacenter.first
        server.arguments += flags
        is_complete = start_and_lose_power(server, disk, syncs)
        file = server.data_dir / "management-token"
        written = file.read_text().strip() if file.exists() else None
        with datacenter:
            assert written in (None, datacenter.token), syncs
            assert written or not is_complete
            assert [it["Node"] for it in server.get("/v1/operator/enrollment/machines") if it["EnrolledAt"]] == ["server-1"]
            assert len(server.get("/v1/acl/tokens")) == 4 + restores, syncs
            assert server.request("GET", "/v1/kv/color?raw").text == ("blue" if restores else "")
        if is_complete:
            break
    assert syncs > 10


@pytest.mark.extended
@pytest.mark.duration(20)
@pytest.mark.parametrize("mode", ["client", "server"])
def test_a_join_survives_a_loss_of_power_after_each_of_its_syncs_and_uses_its_token_once(binary, disk, mode):
    with Enrolled(binary) as datacenter:
        for syncs in itertools.count(1):
            token = datacenter.join_token("-uses=1", *(["-server"] if mode == "server" else []))
            agent = datacenter.machine(f"{mode}-after-{syncs}", f"-join-token={token}", mode=mode)
            is_complete = start_and_lose_power(agent, disk, syncs)
            datacenter.wait_until_serving(agent.start())
            datacenter.first.cli("operator", "enrollment", "expel", "-keep-keys", agent.name)
            agent.kill()
            if is_complete:
                break
        assert syncs > 5
