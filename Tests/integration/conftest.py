"""Options and fixtures of all suites, their network namespaces, and their order.

Write `--binary=PATH` with the equals sign: pytest takes a path that stands alone for one of tests.
"""
import os
import threading
from collections.abc import Callable, Generator, Iterator
from pathlib import Path

import costs
import pytest
import summary
from harness import (
    PROJECT,
    SHARED,
    Agent,
    Missing,
    Process,
    enter_own_network,
    namespaces,
)

HERE = Path(__file__).parent
NO_NAMESPACE = pytest.StashKey[str]()


def pytest_addoption(parser: pytest.Parser) -> None:
    group = parser.getgroup("proconsul")
    group.addoption("--binary", default=PROJECT / ".build/release/proconsul", help="the program under test")
    group.addoption("--unoptimised", default=PROJECT / ".build/quick/release/proconsul", help="the build that has planted bugs")
    group.addoption("--consul", default=PROJECT / ".build/consul/consul", help="a real Consul, from Tests/integration/download.sh")
    group.addoption("--extended", choices=["also", "no", "only"], default="also", help="whether tests with the marker `extended` run")
    group.addoption("--rounds", type=int, help="rounds of changing addresses (default: 21), and of planned restarts (9)")
    group.addoption("--outage", type=int, default=0, help="further seconds for which real programs have to do without servers")
    group.addoption("--seed", type=int, default=0, help="determines the random choices of tests")
    group.addoption("--meshes", type=int, default=20, help="how many random meshes the differential test runs")
    group.addoption("--first-mesh", type=int, default=0, help="the seed of the first of them")
    group.addoption("--twins", type=int, default=3, help="how many pairs of datacenters the twin runs at a time")
    group.addoption("--debian", help="a folder that debootstrap has filled, from `make package-programs`")
    group.addoption("--packages", default=PROJECT / ".build/test-dist", help="the files of a release, from `make test-dist`")
    group.addoption("--helm", help="the Helm of the tests of Kubernetes (default: that of Tests/integration/download.sh)")
    group.addoption("--costs", type=int, default=0, help="lists so many tests that take the most processor time")
    group.addoption("--record-instructions", action="store_true", help="renews the figures of speed/instructions.json")
    group.addoption("--screenshots", action="store_true", help="renews the pictures of docs/guides/ui.md")


# Last, so that other plugins of a worker have reached the controller before the worker leaves its network.
@pytest.hookimpl(trylast=True)
def pytest_configure(config: pytest.Config) -> None:
    config.pluginmanager.register(summary.Summary())
    if count := config.getoption("costs"):
        config.pluginmanager.register(costs.Costs(count))
    is_controller = config.getoption("dist", "no") != "no" and not hasattr(config, "workerinput")
    if is_controller:
        if problem := _why_no_namespace():
            raise pytest.UsageError(f"Tests cannot run in parallel, for they use the same ports: {problem}")
        return
    # Before the tests are imported: the threads that libraries start have to be in the namespace, too.
    try:
        enter_own_network()
    except Missing as problem:
        config.stash[NO_NAMESPACE] = str(problem)
    for name in list(os.environ):
        if name.startswith("CONSUL_") or name.lower() in ("http_proxy", "https_proxy", "all_proxy"):
            del os.environ[name]


def _why_no_namespace() -> str:
    problems = [""]

    def attempt() -> None:
        try:
            enter_own_network()
        except Missing as problem:
            problems.append(str(problem))

    thread = threading.Thread(target=attempt)
    thread.start()
    thread.join()
    return problems[-1]


def pytest_report_header(config: pytest.Config) -> list[str]:
    lines = [f"binary: {config.getoption('binary')}"]
    if problem := config.stash.get(NO_NAMESPACE, ""):
        lines.append(f"Tests use this machine's own loopback, where the ports of Consul have to be free: {problem}")
    return lines


def pytest_itemcollected(item: pytest.Item) -> None:
    """A test has the marker of its folder."""
    item.add_marker(item.path.relative_to(HERE).parts[0])
    if "seed" in getattr(item, "fixturenames", ()):
        item.add_marker("seeded")
    if "unoptimised" in getattr(item, "fixturenames", ()):
        item.add_marker("planted")
    summary.allow_retry(item)


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    _select_by_extended(config, items)
    _begin_with_the_longest(config, items)


def _select_by_extended(config: pytest.Config, items: list[pytest.Item]) -> None:
    """This is no part of `-m`, so that one expression names a stage's tests, and the two scripts of CI divide them without a gap."""
    choice: str = config.getoption("extended")
    if choice == "also":
        return

    def is_chosen(item: pytest.Item) -> bool:
        return bool(item.get_closest_marker("extended")) == (choice == "only")

    config.hook.pytest_deselected(items=[item for item in items if not is_chosen(item)])
    items[:] = filter(is_chosen, items)


def _begin_with_the_longest(config: pytest.Config, items: list[pytest.Item]) -> None:
    workers = getattr(config, "workerinput", {}).get("workercount", 0)
    # The tests of one Kubernetes build on each other.
    if not workers or any(item.get_closest_marker("kubernetes") for item in items):
        return
    items.sort(key=lambda item: -item.get_closest_marker("duration", pytest.mark.duration(0).mark).args[0])
    # Each worker is handed two tests at first. The second waits for the first, so it is a short one.
    if len(items) >= 2 * workers:
        for worker in range(workers):
            items.insert(2 * worker + 1, items.pop())


def pytest_runtest_setup(item: pytest.Item) -> None:
    for marker in item.iter_markers("shared"):
        if not SHARED.is_dir():
            pytest.skip(f"{summary.LEFT_OUT}{marker.args[0]}")


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(call: pytest.CallInfo[None]) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    if call.excinfo and isinstance(call.excinfo.value, Missing):
        try:
            pytest.skip(str(call.excinfo.value))
        except pytest.skip.Exception:
            call.excinfo = pytest.ExceptionInfo.from_current()
    report = yield
    if report.failed:
        report.sections += [(f"logs of {agent.name}", agent.logs()) for agent in Agent.unclosed]
    summary.forbid_skip_in_ci(report)
    return report


@pytest.hookimpl(wrapper=True)
def pytest_make_collect_report() -> Generator[None, pytest.CollectReport, pytest.CollectReport]:
    report = yield
    summary.forbid_skip_in_ci(report)
    return report


@pytest.fixture(autouse=True)
def _nothing_outlives_the_test(request: pytest.FixtureRequest) -> Iterator[None]:
    """What fixtures of a wider scope have started stays."""
    earlier = list(Agent.unclosed)
    with namespaces.ending_processes():
        yield
        for agent in [agent for agent in Agent.unclosed if agent not in earlier]:
            agent.close()
    request.node.user_properties += [(summary.CRASH, crash) for crash in Process.new_crashes()]


@pytest.fixture
def own_network() -> Iterator[None]:
    """A namespace for this test alone, which changes interfaces or packet filters. It comes before fixtures that start agents."""
    with namespaces.own_network(), namespaces.ending_processes():
        yield


@pytest.fixture(scope="session")
def binary(pytestconfig: pytest.Config) -> str:
    path: str = os.path.abspath(pytestconfig.getoption("binary"))
    if not os.path.isfile(path):
        pytest.fail(f"{path} does not exist: run `make build`, or pass --binary", pytrace=False)
    return path


@pytest.fixture(scope="session")
def unoptimised(pytestconfig: pytest.Config) -> str:
    """The path of the build in which PROCONSUL_PLANTED_BUG has an effect."""
    path: str = os.path.abspath(pytestconfig.getoption("unoptimised"))
    if not os.path.isfile(path):
        raise Missing(f"{path} does not exist: run `make quick`, or pass --unoptimised")
    return path


@pytest.fixture(scope="session")
def consul(pytestconfig: pytest.Config) -> str:
    """The path of a real Consul."""
    path: str = os.path.abspath(pytestconfig.getoption("consul"))
    if not os.path.isfile(path):
        raise Missing(f"{path} does not exist: run Tests/integration/download.sh, or pass --consul")
    return path


@pytest.fixture
def seed(pytestconfig: pytest.Config) -> int:
    """For random choices. A failing test shows it."""
    chosen: int = pytestconfig.getoption("seed")
    print(f"--seed {chosen}")
    return chosen


@pytest.fixture
def record_retry(request: pytest.FixtureRequest) -> Callable[[str], None]:
    """Has the closing summary name something that was tried again."""
    return lambda what: request.node.user_properties.append((summary.RETRY, what))
