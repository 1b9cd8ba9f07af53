"""The test suite of py-consul, a client library, passes against our agent."""
import importlib.metadata
import os
import re
import subprocess
import sys

import pytest
from harness import PROJECT, Missing

# It asks for the coordinate of an agent that has just started. Consul has none yet either, and its answer lacks the index that the
# library demands.
LEFT_OUT = "tests/api/test_coordinates.py::TestCoordinates::test_coordinate_update"
# Together they are the whole suite.
PARTS = {"api": ["tests/api"], "clients": ["tests", "--ignore=tests/api"]}


@pytest.mark.duration(60)
@pytest.mark.parametrize("part", PARTS)
def test_the_suite_of_py_consul_passes(part, binary, record_retry):
    suite = PROJECT / f".build/py-consul-{importlib.metadata.version('py-consul')}"
    if not suite.is_dir():
        raise Missing(f"{suite} does not exist: run Tests/integration/download.sh")
    environment = {name: value for name, value in os.environ.items() if not name.startswith("PYTEST_")}
    environment |= {"PROCONSUL": binary, "PYTHONPATH": str(PROJECT / "Tests/integration")}
    options = ["-rfER", "-q", "-o", "addopts=", "-p", "no:cacheprovider", "-p", "conformance.py_consul_plugin"]
    result = subprocess.run([sys.executable, "-m", "pytest", *options, f"--deselect={LEFT_OUT}", *PARTS[part]],
                            cwd=suite, env=environment, stdout=subprocess.PIPE, text=True, check=False)
    print(result.stdout)
    for case in re.findall(r"^RERUN (\S+)", result.stdout, re.MULTILINE):
        record_retry(f"py-consul, a case that does not wait for its condition: {case}")
    assert result.returncode == 0
    assert "skipped" not in result.stdout.splitlines()[-1]
