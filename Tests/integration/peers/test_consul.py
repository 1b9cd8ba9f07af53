"""Agents, servers and snapshot archives of Proconsul and of a real Consul work together, by the checks in ../shared/peers."""
import os
import subprocess
import sys

import pytest
from harness import SHARED


@pytest.mark.shared("the checks of agents, servers and archives beside a real Consul (peers/mixed.py)")
@pytest.mark.duration(40)
def test_both_kinds_of_agent_work_together(binary, consul, tmp_path):
    environment = os.environ | {"BINARY": binary, "CONSUL": consul, "TMPDIR": str(tmp_path)}
    subprocess.run([sys.executable, "-B", SHARED / "peers/mixed.py"], env=environment, check=True)
