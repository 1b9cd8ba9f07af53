"""The scripts that decide what is tested, and the workflows for GitHub Actions."""
import ast
import importlib
import json
import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest
import yaml
from harness import PROJECT, conda_program, wait_until

WORKFLOW = PROJECT / ".github/workflows/ci.yml"


@pytest.fixture
def script(monkeypatch):
    monkeypatch.syspath_prepend(PROJECT / ".ci")
    return importlib.import_module


@pytest.fixture
def start(tmp_path):
    """Starts a copy of a script, with shell code in place of make."""
    scripts = shutil.copytree(PROJECT / ".ci", tmp_path / "main/.ci")
    (tmp_path / "logs").mkdir()

    def start(command, make):
        for name, code in {"install-system-packages": "", "make": make}.items():
            (scripts / name).write_text(f"#!/bin/sh\n{code}\n")
            (scripts / name).chmod(0o755)
        variables = {"PATH": f"{scripts}:{os.environ['PATH']}", "TMPDIR": str(tmp_path / "logs"), "BUILD_CACHE": ""}
        return subprocess.Popen(f".ci/{command}".split(), cwd=scripts.parent, env=os.environ | variables)

    return start


@pytest.mark.parametrize(("command", "target"), [("run", "dynamic"), ("run", "lint"), ("run", "test"), ("extended library planted", "library")])
@pytest.mark.parametrize(("ending", "status"), [("exit 0", 0), ("exit 2", 1), ("kill -KILL $$", 1), ('rm -r "${TMPDIR:?}"/*; exit 2', 1)])
def test_a_run_passes_only_if_every_stage_has_passed(start, command, target, ending, status):
    assert start(command, f'[ "$1" = {target} ] || exit 0; {ending}').wait(60) == status


@pytest.fixture
def targets(start, tmp_path):
    """Runs a script. Returns its status, and the targets that it has made, in their order."""
    def targets(command, failing="none"):
        made = tmp_path / "made"
        made.write_text("")
        return start(command, f"echo $1 >> '{made}'; [ $1 != {failing} ]").wait(60), made.read_text().split()

    return targets


def test_a_failure_of_lint_ends_the_run_before_the_build(targets):
    assert targets("run", failing="lint") == (1, ["sources", "lint"])


def test_a_failure_of_the_unit_tests_ends_the_run_before_any_other_test(targets):
    status, made = targets("run", failing="test")
    assert (status, set(made)) == (1, {"sources", "lint", "package-programs", "dynamic", "test-programs", "test"})


def test_a_later_failure_holds_up_only_the_stages_that_need_it(targets):
    _, everything = targets("run")
    status, made = targets("run", failing="package-programs")
    assert (status, set(everything) - set(made)) == (1, {"test", "speed-tests", "integration-tests", "rig-tests"})
    status, made = targets("run", failing="speed-tests")
    assert (status, set(made)) == (1, set(everything))


@pytest.mark.parametrize(("command", "status", "expected"), [
    ("run lint", 0, ["sources", "lint"]),
    ("run --here speed rig", 0, ["sources", "package-programs", "dynamic", "speed-tests", "rig-tests"]),
    ("extended twin", 0, ["twin"]),
    ("run lint twin", 2, []),
])
def test_named_stages_run_once_with_what_they_need(targets, command, status, expected):
    found, made = targets(command)
    assert (found, sorted(made)) == (status, sorted(expected))


def test_what_one_script_leaves_out_the_other_runs():
    def stages(script, choice):
        return sorted(re.findall(rf"^define (?:--\w+ )?(\S+) .*--extended={choice}\b", (PROJECT / ".ci" / script).read_text(), re.MULTILINE))

    assert stages("run", "no") == stages("extended", "only") != []


def test_a_run_that_is_told_to_stop_ends_its_stages(start, tmp_path):
    noted = tmp_path / "pid"
    run = start("extended library", f"echo $$ > '{noted}'; exec sleep 600")
    make = wait_until("make runs", lambda: noted.exists() and noted.read_text().strip())
    run.terminate()
    assert run.wait(60) != 0
    wait_until("make has ended", lambda: not Path(f"/proc/{make}/exe").exists())


@pytest.mark.parametrize("workflow", sorted(WORKFLOW.parent.iterdir()), ids=lambda path: path.stem)
def test_actionlint_accepts_the_workflow(workflow):
    done = subprocess.run([conda_program("actionlint"), workflow], cwd=PROJECT, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


def test_the_workflow_runs_all_stages():
    job = yaml.safe_load(WORKFLOW.read_text())["jobs"]["all"]
    assert job["steps"][-1]["run"].splitlines()[-1] == ".ci/${{ matrix.script }}"
    assert """'["run", "extended"]' || '["run"]'""" in job["strategy"]["matrix"]["script"]


def test_make_takes_exact_versions_of_all_packages_and_the_library_keeps_ranges(script):
    def requirements(**variables):
        packages = [it["sourceControl"][0] for it in script("manifest").manifest(**variables)["dependencies"]]
        return {package["identity"]: package["requirement"] for package in packages}

    checkouts = json.loads((PROJECT / ".build/workspace-state.json").read_text())["object"]["dependencies"]
    built = {it["packageRef"]["identity"]: {"exact": [it["state"]["checkoutState"]["version"]]} for it in checkouts}
    assert requirements(PROCONSUL_BUILD_KIND="release") == built
    assert {kind for requirement in requirements().values() for kind in requirement} == {"range"}


@pytest.mark.parametrize(("text", "is_refused"), [
    ("import Subprocess\nimport SystemPackage", True),
    ("import System", True),
    ("import ProconsulProcesses\nimport Subprocess", False),
    ("import SystemPackage", False),
])
def test_the_linter_refuses_imports_that_work_on_one_system_only(script, text, is_refused):
    assert bool(list(script("check_imports").system_problems(PROJECT / "Sources/CLI/Command.swift", text))) == is_refused


@pytest.mark.parametrize(("file", "expected"), [
    ("Sources/Store/Tree.swift", ["ServerTests", "StoreTests"]),
    ("Sources/Server/Node.swift", ["ServerTests"]),
    ("Sources/ServerTools/Tool.swift", []),
    ("Tests/Store/TreeTests.swift", ["StoreTests"]),
    ("Sources/Agent/Main/Agent.swift", ["ProconsulAgentTests"]),
    ("Package.swift", ["ServerTests", "StoreTests"]),
    ("docs/README.md", []),
])
def test_an_edit_selects_the_tests_that_depend_on_it(script, file, expected):
    modules = {"Store": ("Sources/Store", []), "Server": ("Sources/Server", ["Store"]),
               "Agent": ("Sources/Agent/Main", ["Server", "Store"]),
               "StoreTests": ("Tests/Store", ["Store"]), "ServerTests": ("Tests/Server", ["Server", "Store"]),
               "ProconsulAgentTests": ("Tests/Agent", ["Agent", "Server", "Store"])}
    package = {name: script("manifest").Target(path, name.endswith("Tests"), set(imports), []) for name, (path, imports) in modules.items()}
    assert script("check").affected_tests([file], package) == expected


@pytest.mark.parametrize(("text", "is_refused"), [
    ("let seed = UInt64.random(in: 0...(.max))", True),
    ("let name = names.randomElement()", True),
    ("var random = SystemRandomNumberGenerator()", True),
    ("let size = Int.random(\n  in: 0..<count(of: a), using: &random)", False),
    ("let id = Identifier.random()", False),
    ("  @Test func rejects() {\n    _ = try? Key(text)\n  }\n  func other() {\n    #expect(true)\n  }", True),
    ("  @Test func rejects() {\n    _ = try? Key(text)\n    #expect(log.isEmpty)\n  }", False),
])
def test_the_linter_refuses_tests_without_a_seed_or_a_result(script, text, is_refused):
    assert bool(list(script("check_tests").problems(text))) == is_refused


@pytest.mark.parametrize(("text", "is_refused"), [
    ("try await Task.sleep(for: .seconds(1))", True),
    ("try await clock.sleep(until: end)", True),
    ("Thread.sleep(forTimeInterval: 1)", True),
    ("usleep(1000)", True),
    ("sleep(1)", True),
    ('run("sleep 60")', False),
    ("try await eventually { node.isLeader }", False),
])
def test_the_linter_refuses_a_sleep_in_swift(script, text, is_refused):
    assert bool(list(script("check_tests").swift_sleeps(text))) == is_refused


@pytest.mark.parametrize(("text", "is_refused"), [
    ("time.sleep(1)", True),
    ("from time import sleep as rest", True),
    ("pool.submit(time.sleep, 1)", True),
    ("page.wait_for_timeout(100)", True),
    ("threading.Event().wait(1)", True),
    ("write(); pace(1); read()", True),
    ("while True: write(); pace(1)", False),
    ("while not done.wait(1): write()", False),
    ('agent.spawn(["sleep", "600"])', False),
])
def test_the_linter_refuses_a_sleep_in_python(script, text, is_refused):
    assert bool(list(script("check_tests").python_sleeps(ast.parse(text)))) == is_refused


LONG = "word " * 23 + "end"


@pytest.mark.parametrize(("text", "expected"), [
    ("Short lines\nstay apart.", None),
    (f"{LONG} goes on\nhere.", f"{LONG}\ngoes on here."),
    (f"- a\n- {LONG} goes on\n- c", f"- a\n- {LONG}\n  goes on\n- c"),
    (f"{LONG} `a b`", f"{LONG}\n`a b`"),
    (f"{LONG}ed - 1", f"{LONG[:-4]}\nended - 1"),
    (f"| {LONG} | {LONG} |", None),
    (f"Run:\n\n    {LONG} {LONG}", None),
    (f"```\n{LONG} {LONG}\n```", None),
])
def test_only_prose_is_wrapped_and_it_keeps_its_meaning(script, text, expected):
    assert script("wrap_prose").wrapped(text) == (expected or text)
