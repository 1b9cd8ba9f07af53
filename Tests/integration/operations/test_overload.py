"""Floods are refused with 429, and everybody else is served."""
import collections
import contextlib
import http.client
import select
import socket
import threading

import grpc
import pytest
from harness import DEADLINE, let_pass, wait_until

from .tools import command

# Filters make the agent look at each instance anew.
EXPENSIVE = "/v1/health/service/web?stale&filter=Service.ID+matches+%22x.*y%22"


@contextlib.contextmanager
def flood(agent, path, connections):
    """Counts status and Retry-After of requests that are sent as fast as they are answered."""
    answers, stop = collections.Counter(), threading.Event()

    def repeat(client):
        with client:
            while not stop.is_set():
                response = client.call("GET", path)
                answers[response.status, response.headers["Retry-After"]] += 1

    # All are accepted before the flood begins, or other callers would wait behind them in the listener's queue.
    clients = [agent.client(2 * DEADLINE) for _ in range(connections)]
    for client in clients:
        client.call("GET", "/v1/status/leader")
    threads = [threading.Thread(target=repeat, args=(client,)) for client in clients]
    for thread in threads:
        thread.start()
    try:
        yield answers
    finally:
        stop.set()
        for thread in threads:
            thread.join()


@pytest.mark.extended
@pytest.mark.duration(20)
def test_a_flood_of_reads_is_refused_and_others_are_served(start_datacenter):
    settings = {"limits": {"http_max_conns_per_client": 0, "overload": {"max_delay": "100ms"}}}
    (leader, _, _), _ = start_datacenter(settings)
    leader.put("/v1/catalog/register", {"Node": "n", "Address": "192.0.2.1"})
    for batch in range(50):
        leader.put("/v1/txn", [{"Service": {"Verb": "set", "Node": "n", "Service": {"Service": "web", "ID": f"web-{batch}-{number}"}}}
                               for number in range(100)])
    term = leader.get("/v1/agent/self")["Stats"]["raft"]["term"]
    with flood(leader, EXPENSIVE, 300) as answers:
        wait_until("refusals", lambda: answers[429, "1"])
        # Every further round keeps all cores busy for seconds.
        for number in range(3):
            leader.put("/v1/kv/a", number)
            assert leader.get("/v1/kv/a?raw") == number
        busiest = leader.get("/v1/agent/requests")["Clients"][0]
        assert busiest["Route"] == "/v1/health/service/" and busiest["Refused"], busiest
    assert set(answers) == {(200, None), (429, "1")}, answers
    wait_until("service again", lambda: leader.request("GET", EXPENSIVE).status == 200)
    assert leader.get("/v1/agent/self")["Stats"]["raft"]["term"] == term
    assert f"{leader.name} refused" in command(leader, "operator diagnose")[1]


def test_refused_writes_are_not_stored(start_datacenter):
    """No disk commits within a microsecond, so only the smallest window of writes may wait."""
    settings = {"limits": {"http_max_conns_per_client": 0, "overload": {"max_delay": "1us"}}}
    (leader, *followers), _ = start_datacenter(settings)
    with contextlib.ExitStack() as stack:
        connections = [stack.enter_context(contextlib.closing(http.client.HTTPConnection(leader.ip, 8500, timeout=DEADLINE))) for _ in range(800)]
        statuses = {}

        def burst():
            keys = [str(len(statuses) + number) for number in range(len(connections))]
            for number, (key, connection) in enumerate(zip(keys, connections, strict=True)):
                connection.request("PUT", f"/v1/kv/{key}")
                # Their disks stall in the middle of it.
                for follower in followers if number == 200 else []:
                    follower.pause()
            let_pass(0.05, "the stall")
            for follower in followers:
                follower.resume()
            for key, connection in zip(keys, connections, strict=True):
                with connection.getresponse() as response:
                    response.read()
                    statuses[key] = response.status
            return 429 in statuses.values()

        for connection in connections:
            connection.connect()
        wait_until("refusals", burst)
        stored = set(wait_until("the keys", lambda: leader.ask("/v1/kv/?keys")))
        assert all((key in stored) == (status == 200) for key, status in statuses.items() if status != 500)


def test_watches_beyond_the_limit_are_refused(start_agent):
    agent = start_agent({"limits": {"overload": {"max_watches": 20}}})
    def status():
        return agent.request("GET", "/v1/kv/a?index=99999&wait=1ms").status

    with contextlib.ExitStack() as waiting:
        connections = [waiting.enter_context(socket.create_connection((agent.ip, 8500))) for _ in range(25)]
        for connection in connections:
            connection.sendall(b"GET /v1/kv/a?index=99999 HTTP/1.1\r\nHost: a\r\n\r\n")
        # A watch that came earlier would take the place of one of these, and leave it free.
        wait_until("those beyond the limit are answered", lambda: len(select.select(connections, [], [], 0)[0]) >= 5)
        wait_until("a refusal", lambda: status() == 429)
        assert agent.request("GET", "/v1/kv/a").status == 404
    wait_until("room again", lambda: all(status() == 404 for _ in range(30)))


def test_proxies_beyond_the_limit_are_refused(start_agent):
    agent = start_agent({"limits": {"overload": {"max_proxies": 2}}})
    with grpc.insecure_channel(f"{agent.ip}:8502") as channel:
        connect = channel.stream_stream("/envoy.service.discovery.v3.AggregatedDiscoveryService/DeltaAggregatedResources")
        over = threading.Event()
        streams = [connect(iter(over.wait, True)) for _ in range(3)]
        try:
            assert wait_until("a refusal", lambda: [it.code() for it in streams if it.done()]) == [grpc.StatusCode.RESOURCE_EXHAUSTED]
        finally:
            over.set()
