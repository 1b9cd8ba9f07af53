import os
import subprocess
import sys

import pytest
from harness import PROJECT, Missing


@pytest.fixture
def rig(binary, tmp_path):
    """Runs the rig as a program, since it needs namespaces of its own. Returns its exit status and what it has printed."""
    if os.geteuid() != 0:
        raise Missing("the rig needs root")

    def run(*arguments):
        command = [sys.executable, "-B", "-m", "rig", f"--binary={binary}", *map(str, arguments)]
        result = subprocess.run(command, cwd=PROJECT / "Tests/integration", stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                text=True, check=False)
        print(result.stdout)
        return result.returncode, result.stdout

    return run
