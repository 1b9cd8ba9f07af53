"""The rig finds bugs that are put into real agents."""
import pytest

from .planted import BUGS


@pytest.mark.duration(30)
@pytest.mark.parametrize("name", BUGS)
def test_a_planted_bug_is_found(rig, unoptimised, tmp_path, name):
    bug = BUGS[name]
    arguments = ["--faults", bug.fault, "--rounds", 3] if bug.fault else ["--faults", "--rounds", 5]
    arguments.append(f"--binary={unoptimised}")
    status, output = rig("--planted", name, "--servers", 3, "--workloads", bug.workload, "--folder", tmp_path, *arguments)
    assert status == 1 and f"BROKEN: {bug.guarantee}" in output
    (run,) = tmp_path.iterdir()
    assert {"plan.json", "record.jsonl", "server-1.log", "findings.txt"} <= {file.name for file in run.iterdir()}
    assert 'class="offending"' in (run / "timeline.html").read_text()


@pytest.mark.duration(20)
def test_the_binary_that_ships_has_no_planted_bugs(rig):
    status, _ = rig("--planted=stolen-lock", "--servers", 3, "--workloads=locks", "--faults", "--rounds", 4)
    assert status == 0
