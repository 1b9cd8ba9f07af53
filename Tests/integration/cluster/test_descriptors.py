"""Takes all file descriptors of a server, by clients that wait and by the system, and checks that it lives through both.

One server on loopback may open few files. Clients with 200 blocking queries each connect until it has none left for them: it
must not be busy with refusing, go on with those that are connected, and write. Then it may not open anything at all: writes that
need a new file are refused with the reason, and taken again as soon as it may. Nothing that was acknowledged is lost.
"""
import contextlib
import os
import re
import resource
import signal
import socket
from pathlib import Path

import pytest
from harness import DEADLINE, Agent, let_pass, wait_until, wait_until_steady

HARD, SOFT = 512, 256
CLIENTS, QUERIES = 4, 200
# Bytes of a value: some 30 of them fill a segment of the log.
VALUE = b"v" * (500 << 10)
# The share of a core above which a server that has nothing to do is spinning.
BUSY = 0.25
CONFIG = {
    "enable_local_script_checks": True,
    "check": {"id": "limit", "name": "limit", "args": ["/bin/sh", "-c", "ulimit -S -n"], "interval": "1s"},
}


@pytest.fixture
def server(binary):
    """A server that is started with few file descriptors."""
    # This process holds the other ends of the connections.
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    limited = ["/bin/sh", "-c", f'ulimit -S -n {SOFT}; ulimit -H -n {HARD}; exec "$0" "$@"']
    with Agent(binary, config=CONFIG, mode="server", wrapper=limited) as agent:
        yield agent


@pytest.fixture
def client(server):
    """A connection that was made while there were descriptors."""
    with server.client() as connection:
        assert write(connection, "awaited", b"later", {})
        yield connection


def limit(server, soft):
    resource.prlimit(server.process.pid, resource.RLIMIT_NOFILE, (soft, HARD))


def share_of_a_core(server, seconds):
    before = server.process.cpu_seconds()
    let_pass(seconds, "the measurement")
    return (server.process.cpu_seconds() - before) / seconds


def log_lines(server, text):
    return [line for line in server.process.output().splitlines() if re.search(text, line, re.IGNORECASE)]


def waiting_queries(server, source, index):
    """Connections of one client, each with a query that waits for a change."""
    sockets = []
    request = f"GET /v1/kv/awaited?index={index}&wait=5m HTTP/1.1\r\nHost: {server.ip}\r\n\r\n".encode()
    for _ in range(QUERIES):
        connection = socket.create_connection((server.ip, 8500), timeout=30, source_address=(source, 0))
        connection.sendall(request)
        connection.setblocking(False)
        sockets.append(connection)
    return sockets


def answered(sockets):
    count = 0
    for connection in sockets:
        try:
            count += connection.recv(64).startswith(b"HTTP/1.1 200")
        except OSError:
            pass
    return count


def write(client, key, value, written):
    """Whether it was taken; what was refused has to say why."""
    status, text, _ = client.call("PUT", f"/v1/kv/{key}", value)
    if status == 200:
        assert text.strip() == b"true"
        written[key] = value
        return True
    assert status == 500
    assert b"too many open files" in text.lower()
    return False


def health(client):
    """The check that prints the limit it was started with."""
    return client.call("GET", "/v1/agent/checks").json()["limit"]


def check_after_crash(server, written):
    server.assert_running()
    server.kill()
    server.start()
    server.wait_until_ready()
    with server.client() as client:
        lost = [key for key, value in written.items() if client.call("GET", f"/v1/kv/{key}?raw")[:2] != (200, value)]
    assert not lost


def test_the_agent_raises_its_own_limit_but_not_that_of_its_programs(server, client):
    assert resource.prlimit(server.process.pid, resource.RLIMIT_NOFILE)[0] == HARD
    wait_until("programs have the limit of the start", lambda: health(client)["Output"].strip() == str(SOFT))


@pytest.mark.duration(10)
def test_a_server_serves_and_writes_while_clients_hold_all_descriptors(server, client):
    written = {}
    index = client.call("GET", "/v1/kv/awaited").consul_index
    sockets = []
    for number in range(CLIENTS):
        sockets += waiting_queries(server, f"127.0.9.{number + 1}", index)
    wait_until("the log tells of the shortage", lambda: log_lines(server, "too many open files"))
    wait_until_steady("no more clients are accepted", lambda: len(os.listdir(f"/proc/{server.process.pid}/fd")), 0.3)
    assert share_of_a_core(server, 3) < BUSY

    taken = sum(write(client, f"crowded/{number}", VALUE, written) for number in range(50))
    assert taken == 50, "descriptors are kept back for the log"
    assert write(client, "awaited", b"now", written)
    served = 0

    def are_served():
        nonlocal served
        served += answered(sockets)
        return served >= HARD // 2

    wait_until("those who are connected get their answers", are_served)
    assert len(log_lines(server, "too many open files")) < 5, "the log says the same again and again"

    for connection in sockets:
        connection.close()
    wait_until("new clients are served after the others have gone", lambda: server.ask("/v1/status/leader"))
    check_after_crash(server, written)


@pytest.mark.duration(10)
def test_a_server_that_may_open_nothing_says_why_and_recovers(server, client):
    written = {}
    server.put("/v1/agent/service/register", {"Name": "api"})
    wait_until("the check passes", lambda: health(client)["Status"] == "passing")
    limit(server, 3)
    refused = 0
    for number in range(200):
        refused += not write(client, f"starved/{number}", VALUE, written)
        if refused == 5:
            break
        assert client.call("GET", "/v1/kv/awaited?raw").body == b"later", "reads go on"
    assert refused, "the log needed no new segment in 100 MB"
    wait_until("a check that cannot run says why", lambda: "too many open files" in health(client)["Output"].lower())
    assert health(client)["Status"] == "critical"
    server.process.send_signal(signal.SIGHUP)
    wait_until("a reload that cannot read is refused", lambda: log_lines(server, "failed to reload"))
    assert "api" in client.call("GET", "/v1/agent/services").json()
    assert share_of_a_core(server, 2) < BUSY

    limit(server, HARD)
    wait_until("writes are taken again", lambda: write(client, "healed", b"yes", written))
    wait_until("new clients are served again", lambda: server.ask("/v1/status/leader"))
    wait_until("the check passes again", lambda: health(client)["Status"] == "passing")
    check_after_crash(server, written)


@pytest.mark.parametrize("port", [8300, 8500, 8502, 8600])
def test_a_burst_of_connections_waits_in_the_backlog(binary, port):
    """A connection that finds the backlog full is dropped, and its client tries again only after a second."""
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    count = min(2000, int(Path("/proc/sys/net/core/somaxconn").read_text()))
    with Agent(binary) as agent, contextlib.ExitStack() as connections:
        agent.pause()
        for _ in range(count):
            connections.enter_context(socket.create_connection((agent.ip, port), timeout=DEADLINE))
        agent.resume()
        connections.close()
        wait_until("the agent answers", lambda: agent.ask("/v1/status/leader"))
