import os

import pytest
from harness import conda_program
from package.conftest import release  # noqa: F401

from .cluster import running_kubernetes


@pytest.fixture(scope="session")
def helm(pytestconfig):
    chosen = pytestconfig.getoption("helm")
    return os.path.abspath(chosen) if chosen else conda_program("helm")


@pytest.fixture(scope="module")
def kubernetes(release, tmp_path_factory, helm):  # noqa: F811
    with running_kubernetes(release, tmp_path_factory.mktemp("kubernetes"), helm) as cluster:
        yield cluster


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item):
    report = yield
    cluster = getattr(item, "funcargs", {}).get("kubernetes")
    if report.failed and cluster:
        report.sections.append(("the cluster", cluster.describe()))
    return report
