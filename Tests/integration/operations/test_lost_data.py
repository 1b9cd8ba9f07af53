"""Output that cannot be written and files that cannot be read do not go unnoticed."""
import os
import signal
import subprocess

import pytest
from harness import DEADLINE, Agent, wait_until

from .tools import ACL, ROOT


@pytest.fixture(scope="module")
def agent(binary):
    with Agent(binary, "127.144.0.1") as agent:
        agent.put("/v1/kv/a", "1")
        yield agent


def run(agent, line, output):
    return subprocess.run([agent.binary, *line.split()], stdout=output, stderr=subprocess.PIPE, text=True, check=False,
                          env=os.environ | agent.cli_environment(), timeout=DEADLINE)


@pytest.mark.parametrize("line", [
    "kv export", "kv get a", "members", "keygen", "version", "--version", "kv -help", "watch -type=key -key=a",
    # It would run until it is interrupted.
    "watch -changes -prefix=a -index=1",
])
def test_a_command_fails_if_its_output_cannot_be_written(agent, line):
    with open("/dev/full", "w") as full:
        done = run(agent, line, full)
    assert done.returncode == 1 and done.stderr.count("No space left on device") == 1, done.stderr


def test_a_certificate_that_cannot_be_written_leaves_no_file_in_the_way(binary, tmp_path):
    line = 'trap "" XFSZ; ulimit -f 0; exec "$0" tls ca create'
    done = subprocess.run(["sh", "-c", line, binary], cwd=tmp_path, capture_output=True, text=True, check=False, timeout=DEADLINE)
    assert done.returncode == 1 and "file too large" in done.stderr
    assert not list(tmp_path.iterdir())


def test_a_closed_pipe_ends_a_command_silently(agent):
    reading, writing = os.pipe()
    os.close(reading)
    with open(writing, "w") as pipe:
        done = run(agent, "kv export", pipe)
    assert (done.returncode, done.stderr) == (-signal.SIGPIPE, "")


def test_each_damaged_file_is_named_once_with_its_cause_and_consequence(binary):
    consequences = {
        "serf/local.snapshot": "retry_join", "serf/remote.snapshot": "retry_join", "check-statuses.json": "initial status",
        "server_metadata.json": "server_rejoin_age_max", "acl-bootstrap-reset": "bootstrapped",
        "raft/differing-tables": "next comparison", "checks": "registrations",
    }
    with Agent(binary, "127.144.0.2", ACL, mode="server", token=ROOT) as server:
        def warnings():
            return [line for line in server.log.read_text().splitlines() if "[WARN]" in line and " damaged " in line]

        server.restart()
        assert warnings() == []
        server.stop()
        for name in *consequences, "raft/commit":
            if name == "raft/differing-tables":
                # Any text in this file is a list of tables.
                (server.data_dir / name).mkdir()
            else:
                (server.data_dir / name).write_text("garbage")
        server.start().wait_until_ready()
        assert server.request("PUT", "/v1/acl/bootstrap").status == 403
        for name, consequence in consequences.items():
            line, = wait_until(f"a warning names {name}", lambda name=name: [
                line for line in warnings() if f"file={server.data_dir / name}" in line.split()])
            assert consequence in line and "reason=" in line, line
        # Raft's own files have no consequence: they are repaired.
        wait_until("the repair", lambda: "a damaged file is repaired: file=commit" in server.log.read_text())
        line, = (line for line in server.log.read_text().splitlines() if str(server.data_dir / "raft/commit") in line)
        assert "repairing it" in line and "the checksum does not match" in line, line
        # Lines that were appended to the garbage would be lost with it.
        wait_until("the members are saved", lambda: (text := (server.data_dir / "serf/local.snapshot").read_text())
                   and "garbage" not in text and f"alive: {server.name} " in text)
