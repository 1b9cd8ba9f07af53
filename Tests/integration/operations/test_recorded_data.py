"""The data directories of all earlier releases open whole, and get a format number."""
import json
import tarfile
import time

import pytest
import recorded
from harness import assert_stays, wait_until, wait_until_passes
from rig.machines.clock import Clock, with_dynamic_libraries

HOUR = 3600


class Opened:
    """A recorded server at the time of its recording, so that nothing in it has expired."""

    def __init__(self, binary, name):
        self.agent = recorded.keeper(with_dynamic_libraries(binary), name)
        self.expected = json.loads((recorded.FOLDER / name / "answers.json").read_text())
        with tarfile.open(recorded.FOLDER / name / "data.tar.xz") as archive:
            archive.extractall(self.agent.folder)
            self.offset = int(max(member.mtime for member in archive) - time.time()) + 60
        self.clock = Clock(self.agent.folder / "clock")
        self.advance(0)
        self.agent.environment |= {"LD_PRELOAD": self.clock.library, **self.clock.environment}

    def advance(self, seconds):
        self.offset += seconds
        self.clock.set(self.offset)

    def assert_whole(self, but=()):
        expected = {name: answer for name, answer in self.expected.items() if not any(part in name for part in but)}

        def compare():
            assert list(recorded.losses(expected, recorded.answers(self.agent, expected))) == []

        wait_until_passes("the recorded answers", compare, 20)

    def stamp(self):
        path = self.agent.data_dir / "data-format"
        return int(path.read_text()) if path.exists() else None

    def finding(self):
        findings = self.agent.get("/v1/operator/diagnose")["Findings"]
        return "".join(finding["Finding"] for finding in findings if finding["Check"] == "upgrade")


@pytest.mark.parametrize("name", sorted(folder.name for folder in recorded.FOLDER.iterdir()))
def test_a_directory_gives_the_recorded_answers_before_and_after_its_format_rises(binary, name):
    opened = Opened(binary, name)
    with opened.agent as agent:
        opened.assert_whole()
        newest = agent.put("/v1/operator/upgrade/finish")["Format"]
        wait_until("the directory is stamped", lambda: opened.stamp() == newest)
        agent.kill()
        agent.start().wait_until_ready()
        opened.assert_whole()

        agent.cli("snapshot", "save", "state.snap")
        agent.put("/v1/kv/later", b"x")
        agent.cli("snapshot", "restore", "state.snap")
        opened.assert_whole(but=["-history"])


def test_the_format_rises_a_day_after_the_upgrade_even_across_a_restart(binary):
    opened = Opened(binary, "ead93a57")
    with opened.agent as agent:
        wait_until("diagnose names the time", lambda: "You can go back to the previous one until" in opened.finding())
        promise = opened.finding()
        opened.advance(23 * HOUR)
        agent.restart()
        wait_until("diagnose names the same time", lambda: opened.finding() == promise)
        assert_stays("the stamp", opened.stamp, None, 2)

        opened.advance(2 * HOUR)
        newest = wait_until("the directory is stamped", opened.stamp)
        wait_until("the upgrade has ended", lambda: "no upgrade is under way" in opened.finding())
        agent.cli("snapshot", "inspect", str(agent.data_dir / f"before-format-{newest}.snap"))
        assert "already" in agent.cli("operator", "upgrade", "finish").stdout
