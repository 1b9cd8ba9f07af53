"""What a green run did not prove: tests that were left out or skipped, and those that needed a retry."""
import collections
import os

import pytest

# The beginning of the reason for the only kind of skip that CI allows.
LEFT_OUT = "../shared is absent: "
# The name of a property of a report.
RETRY = "retry"

Report = pytest.TestReport | pytest.CollectReport


def _reason(report: Report) -> str:
    text = report.longrepr[2] if isinstance(report.longrepr, tuple) else str(report.longrepr)
    return text.removeprefix("Skipped: ")


def forbid_skip_in_ci(report: Report) -> None:
    if report.skipped and os.environ.get("CI") == "true" and not _reason(report).startswith(LEFT_OUT):
        report.longrepr = f"In CI a skip is a failure: {_reason(report)}"
        report.outcome = "failed"


class Summary:
    def __init__(self) -> None:
        self.skips: collections.Counter[str] = collections.Counter()
        self.retries: list[str] = []

    def pytest_collectreport(self, report: pytest.CollectReport) -> None:
        if report.skipped:
            self.skips[_reason(report)] += 1

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        if report.skipped:
            self.skips[_reason(report)] += 1
        if report.when == "teardown":
            self.retries += [str(value) for name, value in report.user_properties if name == RETRY]

    @pytest.hookimpl(trylast=True)
    def pytest_terminal_summary(self, terminalreporter: pytest.TerminalReporter) -> None:
        terminalreporter.section(f"retries: {len(self.retries)}", yellow=bool(self.retries))
        for retry in sorted(self.retries):
            terminalreporter.line(retry)
        if self.skips:
            terminalreporter.section(f"NOT RUN: {self.skips.total()} tests", "!", red=True, bold=True)
        for reason, count in sorted(self.skips.items()):
            terminalreporter.line(f"{count:4}  {reason}", red=True)
