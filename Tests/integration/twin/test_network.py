"""Connections that are silent for long."""
import functools
import os
import socket
import subprocess
import time

from harness import NoAnswer, let_pass, program, wait_until
from harness.firewall import ForgetfulFirewall

from . import About, Listed, Setting, scenario
from .names import query
from .timing import seconds_until, side_by_side

# Seconds. Consul probes the connections of its HTTP server after 30.
MEMORY = 45


@scenario(Setting("firewall"))
def test_a_firewall_that_forgets_silent_connections_does_no_harm(side):
    firewall = ForgetfulFirewall(MEMORY)
    client = side.clients[0]
    # A former leader has connections to the other follower, which fall silent.
    follower = side.cluster.wait_for_leader()
    follower.pause()
    leader = wait_until("another leader", lambda: (it := side.cluster.leader()) is not follower and it)
    follower.resume()
    side.cluster.wait_until_whole()
    side.add_instance("silent", "silent", "10.8.0.1")

    def is_answered(agent):
        path = "/v1/health/service/silent"
        try:
            return len(agent.call("GET", f"{path}?index={agent.request('GET', path).consul_index}&wait=5m", timeout=MEMORY + 25)) == 2
        except NoAnswer:
            return False

    def change():
        let_pass(MEMORY + 5, "the firewall forgets silent connections")
        firewall.enforce()
        side.add_instance("silent", "silent-2", "10.8.0.2")

    observed = side_by_side({"a blocking query at a client": lambda: is_answered(client),
                             "a blocking query at a follower": lambda: is_answered(follower), "change": change})
    leader.kill()
    seconds = seconds_until(lambda: client.request("PUT", "/v1/kv/after", "", timeout=3).status == 200)
    # Consul's followers wait for up to 10 s before an election, which may need a second round.
    return observed | {"writes resume within 25 s of the leader's crash": seconds < 25}


@scenario()
def test_every_connection_is_probed(side):
    client, server = side.new_client("probed", {"ports": {"grpc": 8502}}), side.servers[0]
    with socket.create_server((client.ip, 81)):
        client.put("/v1/agent/check/register", {"Name": "hanging", "HTTP": f"http://{client.ip}:81", "Interval": "1s", "Timeout": "1m"})
        ports = [(client.ip, 8500), (client.ip, 8502), (client.ip, 8600), (client.ip, 8301), (server.ip, 8300), (server.ip, 8302)]

        def timers(condition):
            """Of the agents' sockets. Other scenarios in this process dial the same ports."""
            command = [program("ss", "Debian: iproute2"), "-tnopH", "state", "established", condition]
            lines = subprocess.run(command, capture_output=True, text=True, check=True).stdout.splitlines()
            return [line for line in lines if f"pid={os.getpid()}," not in line]

        def is_probed(condition):
            """Within 30 s. A socket that is sending shows another timer, and times of a minute or more have `min`."""
            lines = wait_until(f"a silent socket with {condition}", lambda: [line for line in timers(condition) if "timer:(on" not in line])
            return all("keepalive" in line and "min" not in line for line in lines)

        observed = {"dialled: servers": is_probed("dport = 8300"), "dialled: a check": is_probed("dport = 81")}
        for ip, port in ports:
            with socket.create_connection((ip, port)) as connection:
                accepted = f"dport = {connection.getsockname()[1]} and src {ip}:{port}"
                wait_until(f"a probe on port {port}", lambda accepted=accepted: any("keepalive" in line for line in timers(accepted)))
                observed[f"accepted: {port}"] = is_probed(accepted)
        assert all(observed.values()), observed
        return observed


@scenario(listed={name: Listed("A caller that connects and sends nothing", ours=About(seconds, 3))
                  for name, seconds in {"DNS, no query": 10, "HTTP, no request": 10, "gossip": 20}.items()})
def test_how_long_listeners_wait_for_silent_callers(side):
    agent, server = side.new_client("listening"), side.servers[0]
    question = query("consul.service.consul").to_wire(prepend_length=True)

    def closed_after(ip, port, sent):
        with socket.create_connection((ip, port), 70) as connection:
            began = time.monotonic()
            connection.sendall(sent)
            try:
                while connection.recv(65536):
                    pass
            except TimeoutError:
                return None
            except ConnectionResetError:
                pass
            return About(time.monotonic() - began, 4)

    callers = {
        "DNS, no query": (agent.ip, 8600, b""), "DNS, after an answer": (agent.ip, 8600, question), "HTTP, no request": (agent.ip, 8500, b""),
        "HTTP, after a response": (agent.ip, 8500, b"GET /v1/status/leader HTTP/1.1\r\nHost: agent\r\n\r\n"),
        "HTTP/1.0": (agent.ip, 8500, b"GET /v1/status/leader HTTP/1.0\r\n\r\n"), "gossip": (agent.ip, 8301, b""), "RPC": (server.ip, 8300, b""),
    }
    return side_by_side({name: functools.partial(closed_after, *caller) for name, caller in callers.items()})


@scenario()
def test_an_http_request_is_answered_after_a_half_close(side):
    agent = side.clients[0]
    agent.put("/v1/kv/half-closed", "1")

    def status(request):
        with socket.create_connection((agent.ip, 8500), 30) as connection:
            connection.sendall(request.encode())
            connection.shutdown(socket.SHUT_WR)
            return connection.makefile().readline().strip()

    return {line: status(f"{line} HTTP/1.1\r\nHost: agent\r\nContent-Length: 0\r\n\r\n") for line in [
        "GET /v1/agent/services", "GET /v1/kv/half-closed", "GET /v1/health/service/consul?stale", "PUT /v1/kv/half-closed"]}
