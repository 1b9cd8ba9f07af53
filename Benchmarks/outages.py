"""Discovery while the servers are away, and mirrors of the catalog."""
import contextlib
import select
import socket
import time

import dns.exception
import dns.message
import dns.query
from harness import Agent, wait_until

from .agents import cluster
from .data import address, put_all
from .measure import Figures, Run, medians, milliseconds_since, percentile

# Seconds. Resolvers give a server about as long.
DNS_TIMEOUT = 2


def _register(agent: Agent, number: int) -> None:
    agent.put("/v1/catalog/register", {"Node": f"n{number}", "Address": address(number), "Service": {"Service": "web"}})


def _addresses(agent: Agent) -> int:
    try:
        response = dns.query.udp(dns.message.make_query("web.service.consul", "A"), agent.ip, DNS_TIMEOUT, 8600)
    except dns.exception.Timeout:
        return 0
    return sum(len(records) for records in response.answer)


def _percent_answered(agent: Agent, seconds: float) -> float:
    end = time.monotonic() + seconds
    answered = [_addresses(agent) > 0]
    while time.monotonic() < end:
        time.sleep(0.1)
        answered.append(_addresses(agent) > 0)
    return 100 * sum(answered) / len(answered)


def _outage(run: Run, fault: str) -> Figures:
    with cluster(run, clients=1) as datacenter:
        [client] = datacenter.clients
        _register(client, 1)
        # A follower learns of a commit only with the next message of the leader.
        wait_until("every server has the service", lambda: all(_addresses(server) for server in datacenter.servers))
        wait_until("the name resolves", lambda: _addresses(client))
        away = datacenter.servers[:2] if fault == "no_quorum" else datacenter.servers
        for server in away:
            server.pause() if fault == "frozen" else server.kill()
        figures = {f"{fault}_percent": _percent_answered(client, run.seconds())}
        client.kill()
        client.start().wait_until_ready()
        figures[f"{fault}_restarted_percent"] = _percent_answered(client, run.seconds())
        for server in away:
            server.resume() if fault == "frozen" else server.start()
        wait_until("there is a leader", lambda: datacenter.servers[0].ask("/v1/catalog/nodes"))
        _register(datacenter.servers[0], 2)
        began = time.monotonic()
        wait_until("the answer is fresh", lambda: _addresses(client) == 2, 120)
        return figures | {f"{fault}_fresh_s": time.monotonic() - began}


def servers_away(run: Run) -> Figures:
    faults = ["killed"] if run.is_quick else ["killed", "frozen", "no_quorum"]
    return {name: figure for fault in faults for name, figure in _outage(run, fault).items()}


def mirrors(run: Run) -> Figures:
    """The time includes that of this program to read the answers."""
    with cluster(run, clients=1) as datacenter, contextlib.ExitStack() as connections:
        [client] = datacenter.clients
        put_all(client, "/v1/catalog/register", range(run.size(5000)),
                lambda number: {"Node": f"n{number % 100}", "Address": address(number % 100), "Service": {"Service": f"s{number}"}}, 8)
        sockets = [connections.enter_context(socket.create_connection((client.ip, client.port))) for _ in range(run.size(1000))]
        by_number = {it.fileno(): it for it in sockets}
        poll = connections.enter_context(select.epoll())
        for connection in sockets:
            poll.register(connection, select.EPOLLIN)
        changes = []
        for number in range(run.repeats(9)):
            index = client.request("GET", "/v1/catalog/contents").consul_index
            for connection in sockets:
                connection.sendall(f"GET /v1/catalog/changes?stale&index={index} HTTP/1.1\r\nHost: agent\r\n\r\n".encode())
            run.settle(1)
            began = time.monotonic()
            _register(datacenter.servers[0], 1000 + number)
            delays: list[float] = []
            size = 0
            while len(delays) < len(sockets):
                ready = poll.poll(60)
                assert ready, "a mirror got no answer"
                for descriptor, _ in ready:
                    response = by_number[descriptor].recv(1 << 16)
                    size += len(response)
                    if response.endswith(b"]"):
                        delays.append(milliseconds_since(began))
            changes.append({"p50_ms": percentile(delays, 50), "p99_ms": percentile(delays, 99), "bytes": size / len(sockets)})
        return medians(changes)
