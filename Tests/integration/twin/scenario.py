"""Turns a scenario into a test, and runs all scenarios on both sides at the same time."""
import collections
import contextlib
import functools
import threading
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple

import pytest
from harness import PROJECT

from .comparison import Listed, Observation, problems
from .side import Setting, Side
from .timing import side_by_side

SHARED = Setting("shared")
DIFFERENCES = PROJECT / "docs/reference/differences.md"
# Seconds. The first test waits for all scenarios.
TIMEOUT = 1800

Observe = Callable[[Side], Observation]


class Scenario(NamedTuple):
    observe: Observe
    setting: Setting


# By scenario and by the name of the side.
Results = Mapping[tuple[Scenario, str], Future[Observation]]


def scenario(setting: Setting = SHARED, listed: Mapping[str, Listed] | None = None) -> Callable[[Observe], Callable[[Results], None]]:
    """For a function that acts on a side and returns an observation. The test passes if both sides observe the same.

    The function asserts what has to hold on both sides, so that two failures do not pass for an agreement.
    """
    def decorate(observe: Observe) -> Callable[[Results], None]:
        this = Scenario(observe, setting)

        @pytest.mark.timeout(TIMEOUT)
        @pytest.mark.scenario.with_args(this)
        def test(results: Results) -> None:
            consuls = results[this, "consul"].result()
            print("Consul:", *(f"{name}: {value!r}" for name, value in consuls.items()), sep="\n  ")
            ours = results[this, "ours"].result()
            print("Ours:", *(f"{name}: {value!r}" for name, value in ours.items()), sep="\n  ")
            if found := problems(ours, consuls, listed or {}, DIFFERENCES.read_text()):
                pytest.fail("\n".join(found), pytrace=False)

        return test
    return decorate


def run(scenarios: Sequence[Scenario], binaries: Mapping[str, str], logs: Path, at_once: int) -> Results:
    """Returns when all have ended. `at_once` settings run at a time."""
    results: Results = {(it, name): Future() for it in scenarios for name in binaries}

    def observe(it: Scenario, name: str, side: Side) -> None:
        try:
            results[it, name].set_result(it.observe(side))
        except Exception as problem:  # noqa: BLE001
            problem.add_note(f"On the side {name!r}. Its logs are in {logs / it.setting.name / name}.")
            results[it, name].set_exception(problem)

    def run_side(setting: Setting, name: str, started: threading.Barrier) -> None:
        own = [it for it in scenarios if it.setting is setting]
        with contextlib.ExitStack() as stack:
            try:
                side = Side(binaries[name], setting)
                stack.enter_context(side.running(logs / setting.name / name))
            except Exception as problem:  # noqa: BLE001
                for it in own:
                    results[it, name].set_exception(problem)
                return
            finally:
                started.wait()
            with ThreadPoolExecutor(len(own)) as pool:
                for it in own:
                    pool.submit(observe, it, name, side)

    def run_setting(setting: Setting) -> None:
        started = threading.Barrier(len(binaries))
        side_by_side({name: functools.partial(run_side, setting, name, started) for name in binaries})

    # Many scenarios mean many agents, so the largest setting has the smallest beside it.
    settings = [setting for setting, _ in collections.Counter(it.setting for it in scenarios).most_common()]
    settings[1:] = reversed(settings[1:])
    with ThreadPoolExecutor(at_once) as pool:
        list(pool.map(run_setting, settings))
    assert all(result.done() for result in results.values()), "a scenario ended without an observation or an error"
    return results
