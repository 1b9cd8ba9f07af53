"""Three of our servers beside three of etcd, on the same work with keys.

Both run with their default settings, without TLS or access control, and sync every write to disk. Each is called at its leader in its
clients' own protocol, we in HTTP/1.1 and etcd in gRPC, with 64 requests under way. Transactions and single calls use etcd's JSON gateway.
"""
import abc
import base64
import contextlib
import http.client
import json
import os
import statistics
import tempfile
import time
from pathlib import Path
from typing import Any

from harness import DEADLINE, Missing, Process, program, wait_until_passes

from .agents import COMMON, PREFIX
from .data import VALUE, set_key
from .load import compiled, find, output_of
from .measure import Figures, Run, Yardstick
from .watchers import latencies

IPS = [f"{PREFIX}.240.{number}" for number in (1, 2, 3)]
BATCH = 64
READS = ["consistent_read", "stale_read"]


def _call(ip: str, port: int, method: str, path: str, body: object = None, timeout: float = 60) -> Any:
    with contextlib.closing(http.client.HTTPConnection(ip, port, timeout=timeout)) as connection:
        connection.request(method, path, None if body is None else json.dumps(body))
        response = connection.getresponse()
        text = response.read()
        assert response.status == 200, f"{path}: {response.status} {text[:200]!r}"
        return json.loads(text)


class Servers(abc.ABC):
    def __init__(self, binary: str, folder: Path) -> None:
        self.binary = binary
        self.folder = folder
        self.body = folder / "body"
        self.processes: dict[str, Process] = {}

    @abc.abstractmethod
    def command(self, ip: str) -> list[str]: ...

    @abc.abstractmethod
    def leader(self) -> str:
        """Its address. Fails unless all three servers vote."""

    @abc.abstractmethod
    def put(self, ip: str, keys: list[str], timeout: float = 60) -> None:
        """Writes the keys in one transaction."""

    @abc.abstractmethod
    def index(self, ip: str) -> int:
        """Rises with each write."""

    @abc.abstractmethod
    def load_arguments(self, ip: str, load: str) -> list[str]:
        """For h2load."""

    @abc.abstractmethod
    def watch_arguments(self) -> list[str]:
        """The port and the paths for fanout.c."""

    def start(self, ip: str) -> None:
        self.processes[ip] = Process(self.command(ip), self.folder / f"{ip}.log")

    def cpu_seconds(self) -> float:
        return sum(process.cpu_seconds() for process in self.processes.values())

    def wait_for_leader(self) -> str:
        return wait_until_passes("three servers have a leader", self.leader, 60)


class Ours(Servers):
    def command(self, ip: str) -> list[str]:
        config = self.folder / "config.json"
        config.write_text(json.dumps(COMMON))
        return [self.binary, "agent", "-server", "-bootstrap-expect=3", f"-node=n{ip[-1]}", f"-bind={ip}", f"-client={ip}",
                f"-config-file={config}", f"-data-dir={self.folder / ip}", "-retry-interval=1s", *(f"-retry-join={it}" for it in IPS)]

    def leader(self) -> str:
        views = [_call(ip, 8500, "GET", "/v1/operator/raft/configuration")["Servers"] for ip in IPS]
        assert all([server["Voter"] for server in view] == [True] * 3 for view in views)
        [address] = [server["Address"] for server in views[0] if server["Leader"]]
        return str(address.removesuffix(":8300"))

    def put(self, ip: str, keys: list[str], timeout: float = 60) -> None:
        _call(ip, 8500, "PUT", "/v1/txn", [set_key(key) for key in keys], timeout)

    def index(self, ip: str) -> int:
        return int(_call(ip, 8500, "GET", "/v1/agent/self")["Stats"]["raft"]["last_log_index"])

    def load_arguments(self, ip: str, load: str) -> list[str]:
        url = f"http://{ip}:8500/v1/kv/key"
        if load in READS:
            return ["--h1", "-c64", f"{url}?{load.removesuffix('_read')}"]
        self.body.write_text(VALUE)
        # A write that changes nothing would be cheaper than etcd's, so the flags differ.
        return ["--h1", "-c64", "-d", str(self.body), "-H", ":method: PUT", *(f"{url}?flags={number}" for number in range(997))]

    def watch_arguments(self) -> list[str]:
        return ["8500", "/v1/kv/key", "/v1/kv/key"]


def _base64(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def _field(number: int, text: str) -> bytes:
    """A field of a protobuf message, of less than 16 KiB."""
    size = [len(text)] if len(text) < 128 else [len(text) & 127 | 128, len(text) >> 7]
    return bytes([number << 3 | 2, *size]) + text.encode()


class Etcd(Servers):
    def command(self, ip: str) -> list[str]:
        return [self.binary, f"--name={ip}", f"--data-dir={self.folder / ip}", "--log-level=error", f"--listen-peer-urls=http://{ip}:2380",
                f"--initial-advertise-peer-urls=http://{ip}:2380", f"--listen-client-urls=http://{ip}:2379",
                f"--advertise-client-urls=http://{ip}:2379", f"--listen-client-http-urls=http://{ip}:2381",
                "--initial-cluster=" + ",".join(f"{it}=http://{it}:2380" for it in IPS)]

    def _status(self, ip: str) -> Any:
        return _call(ip, 2381, "POST", "/v3/maintenance/status", {})

    def leader(self) -> str:
        statuses = {ip: self._status(ip) for ip in IPS}
        leaders = [ip for ip, own in statuses.items() if all(it.get("leader") == own["header"]["member_id"] for it in statuses.values())]
        assert leaders
        return leaders[0]

    def put(self, ip: str, keys: list[str], timeout: float = 60) -> None:
        puts = [{"requestPut": {"key": _base64(key), "value": _base64(VALUE)}} for key in keys]
        _call(ip, 2381, "POST", "/v3/kv/txn", {"success": puts}, timeout)

    def index(self, ip: str) -> int:
        return int(self._status(ip)["header"]["revision"])

    def load_arguments(self, ip: str, load: str) -> list[str]:
        serializable = bytes([7 << 3, 1])
        message = _field(1, "key") + {"consistent_read": b"", "stale_read": serializable, "write": _field(2, VALUE)}[load]
        self.body.write_bytes(b"\0" + len(message).to_bytes(4, "big") + message)
        return ["-c4", "-m16", "-d", str(self.body), "-H", "content-type: application/grpc", "-H", "te: trailers",
                f"http://{ip}:2379/etcdserverpb.KV/{'Range' if load in READS else 'Put'}"]

    def watch_arguments(self) -> list[str]:
        return ["2379", "key", "2381"]


def _load(run: Run, servers: Servers, leader: str, load: str) -> Figures:
    cpu, index = servers.cpu_seconds(), servers.index(leader)
    text = output_of(program("h2load", "Debian: nghttp2-client"), f"-D{run.seconds(4)}", *servers.load_arguments(leader, load))
    done = int(find(r"status codes: (\d+) 2xx", text)[1])
    # gRPC reports errors with status 200, so the effect is checked.
    effect = int(find(r"\((\d+)\) data", text)[1]) / len(VALUE) if load in READS else servers.index(leader) - index
    assert done and effect >= done * 0.99, text
    return {f"{load}_per_s": done / run.seconds(4), f"{load}_cpu_us": (servers.cpu_seconds() - cpu) / done * 1e6}


def _failover(run: Run, servers: Servers) -> float:
    """Seconds from `kill -9` of the leader to the next write."""
    leader = servers.wait_for_leader()
    run.settle(2)
    survivor = next(ip for ip in IPS if ip != leader)
    began = time.monotonic()
    servers.processes[leader].kill()
    servers.processes[leader].wait()
    while True:
        # etcd does not repeat a write that it has sent to a dead leader.
        with contextlib.suppress(OSError, AssertionError):
            servers.put(survivor, ["key"], timeout=0.1)
            break
        assert time.monotonic() - began < DEADLINE, "no write succeeded after the leader was killed"
        time.sleep(0.01)
    seconds = time.monotonic() - began
    servers.start(leader)
    return seconds


def _measure(run: Run, kind: type[Servers], binary: str) -> Figures:
    with tempfile.TemporaryDirectory(prefix="bench-", dir=os.environ.get("BENCH_DIR")) as folder:
        servers = kind(binary, Path(folder))
        try:
            for ip in IPS:
                servers.start(ip)
            leader = servers.wait_for_leader()
            servers.put(leader, ["key"])
            run.settle(2)
            began = time.monotonic()
            for first in range(0, run.size(100_000), BATCH):
                servers.put(leader, [f"filled/{number}" for number in range(first, first + BATCH)])
            # Resident memory, since etcd keeps its values in a mapped file.
            figures = {"fill_s": time.monotonic() - began, "resident_mb": max(it.memory("VmRSS") for it in servers.processes.values())}
            for load in *READS, "write":
                figures |= _load(run, servers, leader, load)
            watched = latencies(output_of(compiled("fanout"), leader, *servers.watch_arguments(), str(run.size(5000)), str(run.repeats(3))))
            figures |= {f"watchers_{name}": value for name, value in watched.items()}
            return figures | {"failover_s": statistics.median(_failover(run, servers) for _ in range(run.repeats(3)))}
        finally:
            for process in servers.processes.values():
                process.kill()
                process.wait()


def ours(run: Run) -> Figures:
    return _measure(run, Ours, run.binary)


def _etcd(run: Run) -> Figures:
    if not run.etcd:
        raise Missing("name etcd 3.5 with --etcd, as `make bench` does")
    return _measure(run, Etcd, run.etcd)


YARDSTICK = Yardstick("etcd", _etcd)
