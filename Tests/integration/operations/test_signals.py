"""Commands that run for long clean up after any signal, and a program that is ended takes its children along."""
import os
import signal
import subprocess
import uuid
from pathlib import Path

import pytest
from harness import Agent, wait_until


@pytest.fixture(scope="module")
def agent(binary):
    with Agent(binary, "127.143.0.1", {"enable_script_checks": True, "disable_remote_exec": False}) as running:
        yield running


class Family:
    """A script with children of every kind, which write their process IDs into a file."""

    def __init__(self, folder, *, daemon=False):
        self.file = folder / f"{uuid.uuid4()}.ids"
        self.file.touch()
        child = f"sh -c 'echo $$ >> {self.file}; exec sleep 600'"
        kinds = [f"{child} &", f"({child} &);", f"env -i {child} &", f"(trap '' TERM; {child}) &" if daemon else f"{child} &"]
        self.script = " ".join([*kinds, f"(setsid {child} &);" if daemon else "", f"{child}; true"])
        self.count = self.script.count("sleep")

    def living(self):
        def lives(process):
            try:
                return ") Z " not in Path(f"/proc/{process}/stat").read_text()
            except (FileNotFoundError, ProcessLookupError):
                return False

        return [process for process in self.file.read_text().split()[:self.count] if lives(process)]

    def wait_for_start(self):
        wait_until("all children run", lambda: len(self.living()) == self.count)

    def wait_for_end(self):
        wait_until("all children have ended", lambda: not self.living())


def start(agent, *words):
    # The tests themselves may run under nohup, which commands would respect.
    return agent.spawn(["env", "--default-signal=HUP", agent.binary, *words], agent.cli_environment())


@pytest.mark.duration(6)
def test_nothing_runs_on_after_a_lock_is_lost(agent, tmp_path):
    family = Family(tmp_path, daemon=True)
    lock = start(agent, "lock", "lost", family.script)
    family.wait_for_start()
    agent.put(f"/v1/session/destroy/{agent.get('/v1/kv/lost/.lock')[0]['Session']}")
    assert lock.wait(60) == 1 and family.living() == []


@pytest.mark.parametrize(("number", "status"), [(signal.SIGHUP, -signal.SIGHUP), (signal.SIGINT, 0), (signal.SIGTERM, 0)])
@pytest.mark.parametrize("words", [["lock", "signalled"], ["watch", "-type=nodes"], ["watch", "-changes", "-index=1"]], ids=" ".join)
def test_a_signal_ends_the_children_and_gives_the_lock_back(agent, tmp_path, words, number, status):
    agent.put("/v1/kv/changed", str(uuid.uuid4()))
    family = Family(tmp_path)
    command = start(agent, *words, family.script)
    family.wait_for_start()
    command.send_signal(number)
    assert command.wait(60) == status and family.living() == []
    assert agent.ask("/v1/kv/signalled/.lock") is None


def test_a_lock_whose_reader_is_gone_still_ends_its_children(agent, tmp_path):
    family = Family(tmp_path)
    with subprocess.Popen([agent.binary, "lock", "unread", family.script], stderr=subprocess.PIPE, env=os.environ | agent.cli_environment()) as lock:
        family.wait_for_start()
        lock.stderr.close()
        agent.put(f"/v1/session/destroy/{agent.get('/v1/kv/unread/.lock')[0]['Session']}")
        assert lock.wait(60) == -signal.SIGPIPE and family.living() == []


def test_a_lock_under_nohup_outlives_a_hangup(agent, tmp_path):
    go = tmp_path / "go"
    script = f"echo waiting; until [ -e {go} ]; do sleep 0.1; done; echo finished"
    lock = agent.spawn(["nohup", agent.binary, "lock", "nohup", script], agent.cli_environment())
    wait_until("the program runs", lambda: "waiting" in lock.output())
    lock.send_signal(signal.SIGHUP)
    go.touch()
    assert lock.wait(60) == 0 and "finished" in lock.output()


def test_a_proxy_outlives_a_hangup(agent):
    proxy = start(agent, "connect", "proxy", "-service=web", "-upstream=db:127.143.0.1:9191", "-drain-time=0s")
    wait_until("it listens", lambda: "listen" in proxy.output())
    proxy.send_signal(signal.SIGHUP)
    wait_until("it says so", lambda: "nothing to reload" in proxy.output())
    assert proxy.stop() == 0


def test_a_check_that_is_removed_ends_its_children(agent, tmp_path):
    family = Family(tmp_path)
    agent.put("/v1/agent/check/register", {"Name": "hangs", "Args": ["sh", "-c", family.script], "Interval": "1s", "Timeout": "1h"})
    family.wait_for_start()
    agent.put("/v1/agent/check/deregister/hangs")
    family.wait_for_end()


def test_a_remote_command_that_is_interrupted_ends_its_children(agent, tmp_path):
    family = Family(tmp_path)
    command = start(agent, "exec", "-wait=1s", family.script)
    family.wait_for_start()
    command.stop()
    family.wait_for_end()


def test_a_watch_that_is_removed_ends_its_children(binary, tmp_path):
    family = Family(tmp_path)
    with Agent(binary, "127.143.0.2", {"watches": [{"type": "key", "key": "a", "args": ["sh", "-c", family.script]}]}) as watching:
        family.wait_for_start()
        watching.config = {}
        watching.write_config()
        watching.cli("reload")
        family.wait_for_end()


@pytest.mark.parametrize(("main_process", "status"), [("$$", 0), ("1", 1)])
def test_a_server_that_any_unit_of_systemd_stops_has_not_failed(binary, tmp_path, main_process, status):
    command = f"SYSTEMD_EXEC_PID={main_process} exec {binary} agent -server -bootstrap -data-dir={tmp_path} -bind=127.0.9.1 -client=127.0.9.1"
    with subprocess.Popen(["sh", "-c", command], stdout=subprocess.PIPE, text=True) as server:
        next(line for line in server.stdout if "Synced node info" in line)
        server.terminate()
        server.communicate()
    assert server.returncode == status
