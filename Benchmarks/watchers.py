"""Thousands of blocking queries: how soon they are answered, and what they cost while they wait."""
import contextlib
import re
import select
import socket
import time
from collections.abc import Sequence

from harness import Agent, Process, program, wait_until

from .agents import cluster, single_agent
from .data import KEY, VALUE
from .load import compiled, find, output_of, writes, wrk
from .measure import Figures, Run, medians, milliseconds_since, percentile


def _watch_key(agent: Agent, watchers: int, changes: int, path: str = KEY) -> Process:
    """Starts fanout.c, which changes the key every 1.5 s."""
    return agent.spawn([compiled("fanout"), agent.ip, str(agent.port), path, KEY, str(watchers), str(changes)])


def latencies(output: str) -> Figures:
    """The medians of the rounds that fanout.c has printed."""
    return medians([{"p50_ms": float(p50), "p99_ms": float(p99)} for p50, p99 in re.findall(r"p50_ms ([\d.]+) p99_ms ([\d.]+)", output)])


def of_one_key(run: Run) -> Figures:
    return changes_of_one_key(run, run.size(5000), KEY)


def changes_of_one_key(run: Run, count: int, path: str) -> Figures:
    """So many watchers wait at a path."""
    with single_agent(run) as agent:
        agent.put(KEY, "initial!")
        idle = peak = agent.process.memory()
        watchers = _watch_key(agent, count, run.repeats(3), path)
        while watchers.is_running:
            peak = max(peak, agent.process.memory())
            time.sleep(0.1)
        assert watchers.returncode == 0, watchers.output()
        return latencies(watchers.output()) | {
            "kb_per_watcher": (peak - idle) * 1024 / count,
            "kb_per_watcher_afterwards": (agent.process.memory() - idle) * 1024 / count,
        }


def beside_writes(run: Run) -> Figures:
    """Writes to other keys: without watchers, beside idle ones, and beside watchers that are all woken every 1.5 s."""
    script = writes("other", 10_000, len(VALUE))

    def measure(prefix: str, changes: int | None) -> Figures:
        with single_agent(run) as agent:
            agent.put(KEY, "initial!")
            watchers = None if changes is None else _watch_key(agent, run.size(5000), changes)
            run.settle(3)
            figures = wrk(agent.url, run.seconds(), script=script).figures(prefix)
            assert watchers is None or watchers.is_running, watchers.output()
            return figures

    figures = measure("", changes=0) | measure("woken_", changes=999) | measure("without_", changes=None)
    return figures | {f"{prefix}per_s_x_without": figures[f"{prefix}per_s"] / figures["without_per_s"] for prefix in ("", "woken_")}


class _Watcher:
    """A connection on which a query waits for the service `web`."""

    def __init__(self, agent: Agent) -> None:
        self.ip = agent.ip
        self.socket = socket.create_connection((agent.ip, agent.port))
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.index = 0
        self.received = b""

    def ask(self) -> None:
        self.received = b""
        self.socket.sendall(f"GET /v1/health/service/web?index={self.index}&wait=120s HTTP/1.1\r\nHost: {self.ip}\r\n\r\n".encode())

    def receive(self) -> bool:
        """Whether the answer is complete now."""
        piece = self.socket.recv(65536)
        assert piece, "a watcher was disconnected"
        self.received += piece
        head, separator, body = self.received.partition(b"\r\n\r\n")
        headers = head.decode().lower()
        if not separator or len(body) < int(find(r"content-length: (\d+)", headers)[1]):
            return False
        self.index = int(find(r"x-consul-index: (\d+)", headers)[1])
        return True


class _Watchers:
    def __init__(self, agent: Agent, count: int) -> None:
        self.by_descriptor = {watcher.socket.fileno(): watcher for watcher in (_Watcher(agent) for _ in range(count))}
        self.poll = select.epoll()
        for descriptor in self.by_descriptor:
            self.poll.register(descriptor, select.EPOLLIN)

    def ask(self) -> None:
        for watcher in self.by_descriptor.values():
            watcher.ask()

    def wait_for_answers(self, since: float) -> Sequence[float]:
        """The milliseconds until each had its answer."""
        times: list[float] = []
        while missing := len(self.by_descriptor) - len(times):
            ready = self.poll.poll(30)
            assert ready, f"{missing} watchers got no answer"
            elapsed = milliseconds_since(since)
            times += [elapsed for descriptor, _ in ready if self.by_descriptor[descriptor].receive()]
        return times

    def close(self) -> None:
        self.poll.close()
        for watcher in self.by_descriptor.values():
            watcher.socket.close()


def _change_service(server: Agent, output: str) -> None:
    server.put("/v1/catalog/register", {
        "Node": "watched",
        "Address": "10.0.0.1",
        "Service": {"Service": "web", "Port": 80},
        "Check": {"Name": "up", "CheckID": "up", "Status": "passing", "ServiceID": "web", "Output": output},
    })


def _burden_on(server: Agent, client: Agent) -> Figures:
    """What the server holds for the watchers of a client agent."""
    def gauge(name: str) -> float:
        """The sum over all its labels."""
        gauges = server.get("/v1/agent/metrics")["Gauges"]
        return sum(float(gauge["Value"]) for gauge in gauges if gauge["Name"].endswith(name))

    connections = output_of(program("ss", "Debian: iproute2"), "-Htn", "state", "established",
                            "dst", f"{server.ip}:8300", "src", client.ip)
    # Gauges are those of the last complete interval of 10 s. Old versions of Consul use no streams.
    with contextlib.suppress(AssertionError):
        wait_until("the server counts a stream", lambda: gauge("grpc.server.streams"), 25)
    return {"connections_to_server": len(connections.splitlines()), "streams_to_server": gauge("grpc.server.streams"),
            "queries_at_server": gauge("rpc.queries_blocking")}


def _watch_service(run: Run, agent: Agent, server: Agent) -> Figures:
    """The watchers wait at `agent`; the changes are written to `server`."""
    count = run.size(2000)
    repeats = run.repeats(5)
    idle = agent.process.memory()
    changes = []
    costs: Figures = {}
    with contextlib.closing(_Watchers(agent, count)) as watchers:
        # The first answers bring the index to wait for.
        watchers.ask()
        watchers.wait_for_answers(time.monotonic())
        for number in range(repeats):
            watchers.ask()
            run.settle(1.5)
            if number == repeats - 1:
                costs["kb_per_watcher"] = (agent.process.memory() - idle) * 1024 / count
                if agent is not server:
                    costs |= _burden_on(server, agent)
            began = time.monotonic()
            _change_service(server, f"change {number} for {agent.name}")
            times = watchers.wait_for_answers(began)
            changes.append({"p50_ms": percentile(times, 50), "p99_ms": percentile(times, 99)})
    return medians(changes) | costs


def at_a_client_agent(run: Run) -> Figures:
    """Watchers of one service at a client agent, beside as many at its server."""
    with cluster(run, servers=1, clients=1) as datacenter:
        server, client = datacenter.agents
        _change_service(server, "first")
        at_server = _watch_service(run, server, server)
        figures = _watch_service(run, client, server)
    figures |= {f"server_{name}": value for name, value in at_server.items()}
    return figures | {"p99_x_server": figures["p99_ms"] / at_server["p99_ms"]}
