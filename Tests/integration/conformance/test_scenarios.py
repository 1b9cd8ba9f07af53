"""Exchanges that were recorded with Consul come out alike, except for the steps in Tests/differences.txt."""
import importlib.util
import os
import re
import subprocess
import sys

import pytest
from harness import PROJECT, SHARED, namespaces, program

from .replay import marked

FOLDER = SHARED / "conformance"
SCENARIOS = [line for line in (PROJECT / "Tests/conformance.txt").read_text().splitlines() if line and not line.startswith("#")]
# The second number of the agents' addresses.
BLOCK = 40
# Not loopback, whose addresses some scenarios list.
INTERFACE = """
link add private0 type veth peer name private1
address add 10.0.0.1/32 dev private0
link set private0 up
link set private1 up
"""
# `until` looks for its text in the whole result, where these can match too early.
EXACT_WAITS = {
    # A random id or a time can contain it.
    "404": '"status": 404',
    # It means an event of that name, and is also the key of every JSON body.
    '"json"': '"Name": "json"',
    # It means the reason, and is also the type of a condition that does not hold yet.
    "Accepted": '"Reason": "Accepted"',
}

# A check first runs after a random part of its interval, as in Consul, and some recordings were made before that.
EARLY_CHECK = "/Output: expected '', found 'dial tcp "

pytestmark = pytest.mark.shared("the recorded exchanges with Consul (Tests/conformance.txt)")


def duration(name):
    """An agent that tries to join another before that one listens waits half a minute for its next attempt."""
    path = FOLDER / f"scenarios/{name}.yaml"
    return 30 if path.exists() and re.search("retry[-_]join", path.read_text()) else 1


def may_retry(name):
    """A busy machine can outlast a step that sleeps for a fixed time. Nothing about access control gets a second try."""
    text = (FOLDER / f"scenarios/{name}.yaml").read_text()
    return re.search(r"\bsleep:", text) and not re.search(r"\bacl\b|intention", text, re.IGNORECASE)


def with_exact_wait(step):
    if "http" in step and step.get("until") in EXACT_WAITS:
        return step | {"until": EXACT_WAITS[step["until"]]}
    return step


@pytest.fixture(scope="session")
def conform():
    """The module conform.py, which performs scenarios and compares the results."""
    specification = importlib.util.spec_from_file_location("conform", FOLDER / "conform.py")
    module = importlib.util.module_from_spec(specification)
    specification.loader.exec_module(module)
    return module


@pytest.fixture(scope="session")
def python_folder(tmp_path_factory):
    """Scenarios start `python3` and expect the packages of this one. Its own folder also has an Envoy that refuses the recorded
    bootstrap files, for which `consul connect envoy` would print others."""
    script = tmp_path_factory.mktemp("python") / "python3"
    script.write_text(f'#!/bin/sh\nexec "{sys.executable}" "$@"\n')
    script.chmod(0o755)
    return script.parent


@pytest.fixture(autouse=True)
def private_address():
    """An agent without `bind_addr` looks for the machine's private address, and a namespace has none."""
    if not namespaces.is_in_own_network():
        yield
        return
    ip = program("ip", "Debian: iproute2")
    subprocess.run([ip, "-batch", "-"], input=INTERFACE, text=True, check=True)
    yield
    subprocess.run([ip, "link", "delete", "private0"], check=True)


@pytest.mark.parametrize("name", [pytest.param(name, marks=pytest.mark.duration(duration(name))) for name in SCENARIOS])
def test_answers_are_those_of_consul(name, conform, binary, python_folder, tmp_path, monkeypatch, record_retry):
    monkeypatch.setenv("PATH", str(python_folder), prepend=os.pathsep)
    scenario = marked(FOLDER / f"scenarios/{name}.yaml", tmp_path)

    class Run(conform.Run):
        def until(self, step, perform):
            return super().until(with_exact_wait(step), perform)

    def failures():
        results = Run(binary, scenario, BLOCK).perform()
        steps = conform.judge(name, scenario, FOLDER / f"golden/{name}.json", results, False)
        return [f"step {number} ({conform.describe(step)[:100]}): {'; '.join(notes[:4])}"
                for number, step, outcome, notes in steps if outcome == "fail"]

    found = failures()
    if found and may_retry(name):
        record_retry(f"{name}, which sleeps for a fixed time: {found[0][:200]}")
        found = failures()
    elif found and all(EARLY_CHECK in failure for failure in found):
        record_retry(f"{name}, in which a check has run sooner than in the recording: {found[0][:200]}")
        found = failures()
    if found:
        pytest.fail("\n".join(found), pytrace=False)
