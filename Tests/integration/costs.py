"""The processor time of each test, with that of the programs that it runs. On a machine with few cores, it decides how long CI takes."""
import collections
from collections.abc import Generator

import pytest
from harness import namespaces

# The name of a property of a report.
COST = "cpu_seconds"


class Costs:
    """A fixture that several tests share counts for the test during which it works."""

    def __init__(self, count: int) -> None:
        self.count = count
        self.used_before = 0.0
        # By test function, the cost of each of its cases.
        self.seconds: dict[str, list[float]] = collections.defaultdict(list)

    def pytest_collection_finish(self) -> None:
        self.used_before = namespaces.cpu_seconds_here()

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_teardown(self, item: pytest.Item) -> Generator[None, None, None]:
        try:
            yield
        finally:
            used = namespaces.cpu_seconds_here()
            # The time of a daemon is no longer counted once it has ended.
            item.user_properties.append((COST, max(used - self.used_before, 0.0)))
            self.used_before = used

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        if report.when == "teardown" and isinstance(cost := dict(report.user_properties).get(COST), float):
            self.seconds[report.nodeid.partition("[")[0]].append(cost)

    def pytest_terminal_summary(self, terminalreporter: pytest.TerminalReporter) -> None:
        terminalreporter.section(f"the most expensive tests, of {sum(map(sum, self.seconds.values())):.0f} s of CPU")
        for name, cases in sorted(self.seconds.items(), key=lambda entry: -sum(entry[1]))[:self.count]:
            terminalreporter.line(f"{sum(cases):6.1f} s {len(cases):4} × {name.removeprefix('Tests/integration/')}")
