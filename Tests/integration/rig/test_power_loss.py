"""What a client agent has acknowledged before it loses its power."""
import os
import subprocess

import pytest
from harness import Agent, Missing

from .machines.disk import Disk


@pytest.fixture
def disk(tmp_path):
    if os.geteuid() != 0:
        raise Missing("a loop device needs root")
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
