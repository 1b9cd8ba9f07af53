"""Floods are refused with 429, and everybody else is served."""
import collections
import contextlib
import http.client
import socket
import threading
import time

import grpc
from agent import Agent, eventually
from cluster import ask
from tools import api, consul, datacenter, send

# Filters make the agent look at each instance anew.
EXPENSIVE = "/v1/health/service/web?stale&filter=Service.ID+matches+%22x.*y%22"


@contextlib.contextmanager
def flood(ip, path, connections):
    """Counts status and Retry-After of requests that are sent as fast as they are answered."""
    answers, stop = collections.Counter(), threading.Event()

    def repeat():
        with contextlib.closing(http.client.HTTPConnection(ip, 8500, timeout=60)) as connection:
            while not stop.is_set():
                connection.request("GET", path)
                response = connection.getresponse()
                response.read()
                answers[response.status, response.headers["Retry-After"]] += 1

    threads = [threading.Thread(target=repeat) for _ in range(connections)]
    for thread in threads:
        thread.start()
    try:
        yield answers
    finally:
        stop.set()
        for thread in threads:
            thread.join()


def reads(binary):
    settings = {"limits": {"http_max_conns_per_client": 0, "overload": {"max_delay": "100ms"}}}
    with datacenter(binary, "127.127", settings) as ((leader, _, _), _):
        ip = leader.ip
        api(ip, "PUT /v1/catalog/register", {"Node": "n", "Address": "192.0.2.1"})
        for batch in range(50):
            api(ip, "PUT /v1/txn", [{"Service": {"Verb": "set", "Node": "n", "Service": {"Service": "web", "ID": f"web-{batch}-{number}"}}}
                                    for number in range(100)])
        term = api(ip, "GET /v1/agent/self")["Stats"]["raft"]["term"]
        with flood(ip, EXPENSIVE, 300) as answers:
            eventually("refusals", lambda: answers[429, "1"], 60)
            for number in range(10):
                api(ip, "PUT /v1/kv/a", number)
                assert api(ip, "GET /v1/kv/a?raw") == number
            busiest = api(ip, "GET /v1/agent/requests")["Clients"][0]
            assert busiest["Route"] == "/v1/health/service/" and busiest["Refused"], busiest
        assert set(answers) == {(200, None), (429, "1")}, answers
        eventually("service again", lambda: send(ip, f"GET {EXPENSIVE}").status == 200, 5)
        assert api(ip, "GET /v1/agent/self")["Stats"]["raft"]["term"] == term
        assert f"{leader.name} refused" in consul(binary, ip, "operator diagnose")[1]


def writes(binary):
    """No disk commits within a microsecond, so only the smallest window of writes may wait."""
    settings = {"limits": {"http_max_conns_per_client": 0, "overload": {"max_delay": "1us"}}}
    with datacenter(binary, "127.129", settings) as ((leader, *followers), _), contextlib.ExitStack() as stack:
        connections = [stack.enter_context(contextlib.closing(http.client.HTTPConnection(leader.ip, 8500, timeout=20))) for _ in range(800)]
        statuses = {}

        def burst():
            keys = [str(len(statuses) + number) for number in range(len(connections))]
            for number, (key, connection) in enumerate(zip(keys, connections, strict=True)):
                connection.request("PUT", f"/v1/kv/{key}")
                # Their disks stall in the middle of it.
                for follower in followers if number == 200 else []:
                    follower.stop()
            time.sleep(0.05)
            for follower in followers:
                follower.resume()
            for key, connection in zip(keys, connections, strict=True):
                with connection.getresponse() as response:
                    response.read()
                    statuses[key] = response.status
            return 429 in statuses.values()

        for connection in connections:
            connection.connect()
        eventually("refusals", burst, 60)
        stored = set(eventually("the keys", lambda: ask(leader.ip, "/v1/kv/?keys")))
        assert all((key in stored) == (status == 200) for key, status in statuses.items() if status != 500)


def watches(binary):
    with Agent(binary, "127.127.5.1", {"limits": {"overload": {"max_watches": 20}}}) as agent:
        def status():
            return send(agent.ip, "GET /v1/kv/a?index=99999&wait=1ms").status

        with contextlib.ExitStack() as waiting:
            for _ in range(25):
                connection = waiting.enter_context(socket.create_connection((agent.ip, 8500)))
                connection.sendall(b"GET /v1/kv/a?index=99999 HTTP/1.1\r\nHost: a\r\n\r\n")
            eventually("a refusal", lambda: status() == 429)
            assert send(agent.ip, "GET /v1/kv/a").status == 404
        eventually("room again", lambda: all(status() == 404 for _ in range(30)))


def proxies(binary):
    with (Agent(binary, "127.127.6.1", {"limits": {"overload": {"max_proxies": 2}}}) as agent,
          grpc.insecure_channel(f"{agent.ip}:8502") as channel):
        connect = channel.stream_stream("/envoy.service.discovery.v3.AggregatedDiscoveryService/DeltaAggregatedResources")
        over = threading.Event()
        streams = [connect(iter(over.wait, True)) for _ in range(3)]
        try:
            assert eventually("a refusal", lambda: [it.code() for it in streams if it.done()]) == [grpc.StatusCode.RESOURCE_EXHAUSTED]
        finally:
            over.set()


TESTS = [reads, writes, watches, proxies]
