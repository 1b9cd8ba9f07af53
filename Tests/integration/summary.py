"""What a green run did not prove: tests that were left out or skipped, and those that needed a retry. Crashes fail the run."""
import collections
import os

import pytest

# The beginning of the reason for the only kind of skip that CI allows.
LEFT_OUT = "../shared is absent: "
# The names of properties of a report.
RETRY = "retry"
CRASH = "crash"

Report = pytest.TestReport | pytest.CollectReport


def _reason(report: Report) -> str:
    text = report.longrepr[2] if isinstance(report.longrepr, tuple) else str(report.longrepr)
    return text.removeprefix("Skipped: ")


def allow_retry(item: pytest.Item) -> None:
    """In CI, a test that is marked with `retry(reason)` gets a second try. No other test does.

    The reason has to lie outside the product. Where data is lost or access is granted once in many runs, a second try hides it.
    """
    if item.get_closest_marker("flaky"):
        raise pytest.UsageError(f"{item.nodeid}: instead of `flaky`, use the marker `retry` with a reason")
    if not (marker := item.get_closest_marker("retry")):
        return
    if len(marker.args) != 1 or not marker.args[0]:
        raise pytest.UsageError(f"{item.nodeid}: the marker `retry` needs a reason")
    if os.environ.get("CI") == "true":
        item.add_marker(pytest.mark.flaky(reruns=1))


def forbid_skip_in_ci(report: Report) -> None:
    if report.skipped and os.environ.get("CI") == "true" and not _reason(report).startswith(LEFT_OUT):
        report.longrepr = f"In CI a skip is a failure: {_reason(report)}"
        report.outcome = "failed"


class Summary:
    def __init__(self) -> None:
        self.skips: collections.Counter[str] = collections.Counter()
        self.retries: set[str] = set()
        self.crashes: set[str] = set()

    def pytest_collectreport(self, report: pytest.CollectReport) -> None:
        if report.skipped:
            self.skips[_reason(report)] += 1

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        if report.skipped:
            self.skips[_reason(report)] += 1
        if str(report.outcome) == "rerun":
            cause = next((line for line in report.longreprtext.splitlines() if line.startswith("E ")), "")
            self.retries.add(f"{report.nodeid}: {cause.removeprefix('E ').strip()[:300]}")
        self.retries |= {str(value) for name, value in report.user_properties if name == RETRY}
        self.crashes |= {f"{report.nodeid}: {value}" for name, value in report.user_properties if name == CRASH}

    def pytest_sessionfinish(self, session: pytest.Session) -> None:
        if self.crashes:
            session.exitstatus = pytest.ExitCode.TESTS_FAILED

    @pytest.hookimpl(trylast=True)
    def pytest_terminal_summary(self, terminalreporter: pytest.TerminalReporter) -> None:
        terminalreporter.section(f"retries: {len(self.retries)}", yellow=bool(self.retries))
        for retry in sorted(self.retries):
            terminalreporter.line(f"RETRIED {retry}")
        for crash in sorted(self.crashes):
            terminalreporter.line(f"CRASHED {crash}", red=True)
        if self.skips:
            terminalreporter.section(f"NOT RUN: {self.skips.total()} tests", "!", red=True, bold=True)
        for reason, count in sorted(self.skips.items()):
            terminalreporter.line(f"{count:4}  {reason}", red=True)
