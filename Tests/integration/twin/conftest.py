import shutil

import pytest
from harness import PROJECT

from .scenario import run

LOGS = PROJECT / ".build/twin"


@pytest.fixture(scope="session")
def results(request, binary, consul):
    """What the selected scenarios have observed. Most of them wait for minutes, so they all run before the first comparison."""
    if hasattr(request.config, "workerinput"):
        pytest.fail("Every worker would run all scenarios: leave out -n", pytrace=False)
    shutil.rmtree(LOGS, ignore_errors=True)
    scenarios = [marker.args[0] for item in request.session.items for marker in item.iter_markers("scenario")]
    return run(scenarios, {"ours": binary, "consul": consul}, LOGS, request.config.getoption("twins"))
