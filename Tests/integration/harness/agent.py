"""An agent of Proconsul or Consul as a real process."""
import contextlib
import http.server
import json
import os
import re
import shutil
import signal
import socketserver
import ssl
import subprocess
import tempfile
import threading
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any, ClassVar, Literal, Self, TypeVar

from .client import Client, NoAnswer, Response
from .process import Command, Process
from .programs import Missing
from .waiting import DEADLINE, wait_until

Config = Mapping[str, Any]
Mode = Literal["dev", "server", "client"]
AnyServer = TypeVar("AnyServer", bound=socketserver.BaseServer)

JOIN_OUTCOME = re.compile(r"\(LAN\) (joined|gave up)|Join cluster failed")

# What suits tests better than the agent's own defaults.
TUNING: dict[Mode, Config] = {
    "dev": {
        "telemetry": {"prometheus_retention_time": "60s", "disable_hostname": True},
        "dns_config": {"service_ttl": {"*": "0s"}},
    },
    "server": {
        "performance": {"raft_multiplier": 1},
        "session_ttl_min": "2s",
        # An operator who restarts servers all the time does not want them to be removed meanwhile.
        "autopilot": {"cleanup_dead_servers": False},
        # Small, so that snapshots are taken and installed while servers die.
        "raft_snapshot_threshold": 400,
        "raft_snapshot_interval": "2s",
        "raft_trailing_logs": 200,
        "limits": {"http_max_conns_per_client": 2000},
    },
    "client": {},
}


class Agent:
    """An agent with the usual ports on a loopback address of its own, and the programs that were started beside it.

    `with` starts it and waits until it is ready. At the end of the block everything is ended and the folder is removed; after
    an exception the logs are printed first. `binary`, `ip` and `config` may be changed between two starts.
    """

    # Those that were started and not closed, whose logs a failing test shows.
    unclosed: ClassVar[list["Agent"]] = []

    def __init__(self, binary: str, ip: str = "127.0.0.1", config: Config | None = None, *, mode: Mode = "dev",
                 name: str | None = None, join: Sequence[str] = (), token: str = "", tls: ssl.SSLContext | None = None,
                 arguments: Sequence[str] = (), wrapper: Command = (), environment: Mapping[str, str] | None = None,
                 tuned: bool = True) -> None:
        """
        config: replaces options of the harness, key by key at the top level.
        join: the addresses of the servers. A server expects so many, or only itself.
        token: goes with every request and command.
        tls: requests use HTTPS, on port 8501 unless `config` names another.
        arguments: further arguments of `agent`.
        wrapper: the words in front of the command, such as `["taskset", "-c", "0"]`.
        tuned: whether `TUNING` applies.
        """
        self.binary = binary
        self.ip = ip
        self.config = dict(config or {})
        self.mode = mode
        self.name = name or f"{mode}-{ip.replace('.', '-')}"
        self.join = list(join)
        self.token = token
        self.tls = tls
        self.arguments = list(arguments)
        self.wrapper = list(wrapper)
        self.environment = dict(environment or {})
        self.tuned = tuned
        # What commands need besides the address and the token, such as certificates.
        self.cli_variables: dict[str, str] = {}
        self.folder = Path(tempfile.mkdtemp(prefix="agent-", dir=os.environ.get("BENCH_DIR")))
        self.data_dir = self.folder / "data"
        self.config_file = self.folder / "agent.json"
        self.log = self.folder / "agent.log"
        self.is_paused = False
        self._process: Process | None = None
        self._programs: list[Process] = []
        self._servers: list[socketserver.BaseServer] = []

    def __repr__(self) -> str:
        return f"<{self.name} at {self.ip}>"

    # The process

    def __enter__(self) -> Self:
        try:
            self.start()
            self.wait_until_ready()
            self._wait_for_first_join()
        except BaseException as problem:
            self.__exit__(type(problem))
            raise
        return self

    def __exit__(self, kind: type[BaseException] | None = None, *_: object) -> None:
        if kind not in (None, Missing, GeneratorExit):
            print(self.logs())
        self.close()

    @property
    def process(self) -> Process:
        assert self._process, f"{self.name} was never started"
        return self._process

    @property
    def is_running(self) -> bool:
        return self._process is not None and self._process.is_running

    def write_config(self) -> None:
        """Every start does this; a test does it before it has the agent reload."""
        options: dict[str, Any] = {"node_name": self.name, "bind_addr": self.ip, "client_addr": self.ip}
        if self.mode != "dev":
            options |= {"server": self.mode == "server", "data_dir": str(self.data_dir), "log_level": "INFO"}
        if self.mode == "server":
            options["bootstrap_expect"] = len(self.join) or 1
        if self.join:
            options |= {"retry_join": self.join, "retry_interval": "1s"}
        if self.tuned:
            options |= TUNING[self.mode]
        self.config_file.write_text(json.dumps(options | self.config))

    def start(self) -> Self:
        """Starts it with what is in its data directory, and does not wait."""
        assert not self.is_running, f"{self.name} is running already"
        self.write_config()
        mode = ["-dev"] if self.mode == "dev" else []
        command = [*self.wrapper, self.binary, "agent", *mode, f"-config-file={self.config_file}", *self.arguments]
        self._process = Process(command, self.log, self.folder, self.environment)
        self.is_paused = False
        if self not in Agent.unclosed:
            Agent.unclosed.append(self)
        return self

    def wait_until_ready(self) -> None:
        """Until it answers; an agent that needs no other is also in its catalog."""
        is_alone = self.mode != "client" and self.config.get("bootstrap_expect", len(self.join)) <= 1

        def is_ready() -> bool:
            self.assert_running()
            if is_alone:
                return any(node["Node"] == self.name for node in self.ask("/v1/catalog/nodes") or [])
            return bool(self.request("GET", "/v1/agent/self"))

        wait_until(f"{self.name} is ready", is_ready)

    def _wait_for_first_join(self) -> None:
        """A client agent answers before it has joined, and until then it denies every token and fails every call to a server."""
        has_server = any(agent.ip in self.join and agent.is_running and not agent.is_paused for agent in Agent.unclosed)
        if self.mode == "client" and has_server and self.config.get("log_level", "info").lower() in ("info", "debug", "trace"):
            wait_until(f"{self.name} has tried to join", lambda: JOIN_OUTCOME.search(self.process.output()))

    def assert_running(self) -> None:
        assert self.is_running, f"{self.name} has ended with status {self.process.returncode}"

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()
        self.is_paused = False

    def stop(self, seconds: float = DEADLINE) -> int:
        """Tells it to end, as service managers do, and returns its exit status."""
        self.is_paused = False
        return self.process.stop(seconds)

    def restart(self) -> None:
        self.stop()
        self.start()
        self.wait_until_ready()

    def pause(self) -> None:
        self.process.send_signal(signal.SIGSTOP)
        self.is_paused = True

    def resume(self) -> None:
        self.process.send_signal(signal.SIGCONT)
        self.is_paused = False

    def close(self) -> None:
        """Ends the agent and everything beside it, and removes the folder."""
        for process in reversed(self._programs):
            process.terminate()
        for process in self._programs:
            # Programs get the time to end their own children.
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(10)
            process.kill()
            process.wait()
        if self._process:
            self.kill()
        for server in self._servers:
            server.shutdown()
            server.socket.close()  # type: ignore[attr-defined]
        self._programs.clear()
        self._servers.clear()
        if self in Agent.unclosed:
            Agent.unclosed.remove(self)
        shutil.rmtree(self.folder, ignore_errors=True)

    def logs(self, characters: int = 3000) -> str:
        """The end of every log in the folder. Of a crash report, only the thread that crashed is included."""
        def end(log: Path) -> str:
            before, heading, report = log.read_text(errors="replace").rpartition("*** Program crashed")
            return before[-characters:] + heading + "\n\n".join(report.split("\n\n")[:2]) if heading else report[-characters:]

        return "\n".join(f"--- {self.name}: {log.name}\n{end(log)}" for log in sorted(self.folder.glob("*.log")))

    # Requests and commands

    @property
    def port(self) -> int:
        ports = self.config.get("ports", {})
        return int(ports.get("https", 8501) if self.tls else ports.get("http", 8500))

    @property
    def url(self) -> str:
        return f"{'https' if self.tls else 'http'}://{self.ip}:{self.port}"

    def client(self, timeout: float = 30, token: str | None = None) -> Client:
        """A connection for many requests."""
        return Client(self.ip, timeout, port=self.port, token=self.token if token is None else token, tls=self.tls)

    def request(self, method: str, path: str, body: object = None, *, token: str | None = None,
                headers: Mapping[str, str] | None = None, timeout: float = 30) -> Response:
        """The response, whatever its status, or `NoAnswer`. Text and bytes are sent as they are, other bodies as JSON."""
        with self.client(timeout, token) as client:
            return client.call(method, path, body, headers=headers)

    def call(self, method: str, path: str, body: object = None, *, token: str | None = None,
             headers: Mapping[str, str] | None = None, timeout: float = 30) -> Any:
        """The decoded JSON of a response that has to be a success."""
        response = self.request(method, path, body, token=token, headers=headers, timeout=timeout)
        assert response.status == 200, f"{self.name} answered {method} {path} with {response.status} {response.text}"
        return response.json()

    def get(self, path: str) -> Any:
        return self.call("GET", path)

    def put(self, path: str, body: object = None) -> Any:
        return self.call("PUT", path, body)

    def ask(self, path: str, timeout: float = 5) -> Any:
        """Like `get`, but None for any failure or a last good answer: for conditions of `wait_until`."""
        try:
            response = self.request("GET", path, timeout=timeout)
        except NoAnswer:
            return None
        return response.json() if response.status == 200 and "X-Consul-Last-Good-Age" not in response.headers else None

    def register(self, name: str, identifier: str, ip: str, port: int, **more: object) -> None:
        self.put("/v1/agent/service/register", {"Name": name, "ID": identifier, "Address": ip, "Port": port, **more})

    def deregister(self, identifier: str) -> None:
        self.put(f"/v1/agent/service/deregister/{identifier}")

    def cli_environment(self, token: str | None = None) -> dict[str, str]:
        """The variables by which commands and client libraries find this agent."""
        return {
            "CONSUL_HTTP_ADDR": self.url if self.tls else f"{self.ip}:{self.port}",
            "CONSUL_GRPC_ADDR": f"{self.ip}:{self.config.get('ports', {}).get('grpc', 8502)}",
            "CONSUL_HTTP_TOKEN": self.token if token is None else token,
            **self.cli_variables,
        }

    def cli(self, *arguments: str, stdin: str = "", token: str | None = None, check: bool = True,
            timeout: float = 120) -> subprocess.CompletedProcess[str]:
        """Runs a command of the agent's binary against it. With `check` it has to succeed."""
        result = subprocess.run([self.binary, *arguments], input=stdin, capture_output=True, text=True, check=False,
                                cwd=self.folder, env=os.environ | self.cli_environment(token), timeout=timeout)
        assert not check or result.returncode == 0, f"{' '.join(arguments)}: {result.stdout}{result.stderr}"
        return result

    # What runs beside it

    def write(self, name: str, text: str) -> str:
        """Writes a file into the agent's folder and returns its path."""
        path = self.folder / name
        path.write_text(text)
        return str(path)

    def spawn(self, command: Command, environment: Mapping[str, str] | None = None) -> Process:
        """Starts a program in the agent's folder. It ends when the agent is closed."""
        log = self.folder / f"{len(self._programs) + 1}-{Path(command[0]).name}.log"
        self._programs.append(Process(command, log, self.folder, environment))
        return self._programs[-1]

    def host(self, server: AnyServer) -> AnyServer:
        """Runs a server on a thread until the agent is closed."""
        threading.Thread(target=server.serve_forever, args=(0.1,), daemon=True).start()
        self._servers.append(server)
        return server

    def serve(self, ip: str, port: int, text: str) -> None:
        """Runs a web server that answers every GET with a text."""
        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                body = text.encode()
                self.send_response(200)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *_: object) -> None:
                pass

        class Server(socketserver.ThreadingTCPServer):
            allow_reuse_address = True
            daemon_threads = True

        self.host(Server((ip, port), Handler))
