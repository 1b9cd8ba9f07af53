"""gRPC servers, and a client that finds them as docs/guides/proxyless-grpc.md says."""
import collections
import concurrent.futures
import contextlib
import json
import os
import subprocess
import sys
import threading
from collections.abc import Iterator, Mapping
from pathlib import Path

import grpc  # type: ignore[import-untyped]
from harness import Agent, Process, wait_until_passes
from operations.tools import blocks

GUIDE = "docs/guides/proxyless-grpc.md"

# gRPC reads its bootstrap file once, so each client is a process. A line of input asks for calls; a line of output has their results.
CLIENT = """
import json, sys, grpc
{open_channel}
def call(method, metadata):
    try:
        return channel.unary_unary(f"/demo.Hello/{{method}}")(b"", metadata=list(metadata.items()), timeout=50).decode()
    except grpc.RpcError as error:
        return f"{{error.code().name}}: {{error.details()}}"
for line in sys.stdin:
    count, method, metadata = json.loads(line)
    print(json.dumps([call(method, metadata) for _ in range(count)]), flush=True)
"""


@contextlib.contextmanager
def instance(name: str, address: str) -> Iterator[None]:
    """A server that answers with its name. `Flaky` does so only when it is retried, and `Slow` after 30 s."""
    def who(_: bytes, context: grpc.ServicerContext) -> bytes:
        return name.encode()

    def flaky(_: bytes, context: grpc.ServicerContext) -> bytes:
        if "grpc-previous-rpc-attempts" not in dict(context.invocation_metadata()):
            context.abort(grpc.StatusCode.RESOURCE_EXHAUSTED, "try again")
        return name.encode()

    def slow(_: bytes, context: grpc.ServicerContext) -> bytes:
        ended = threading.Event()
        if context.add_callback(ended.set):
            ended.wait(30)
        return name.encode()

    methods = {"Who": who, "Admin": who, "Old": who, "Flaky": flaky, "Slow": slow}
    handlers = {method: grpc.unary_unary_rpc_method_handler(answer) for method, answer in methods.items()}
    server = grpc.server(concurrent.futures.ThreadPoolExecutor(2), [grpc.method_handlers_generic_handler("demo.Hello", handlers)])
    server.add_insecure_port(address)
    server.start()
    try:
        yield
    finally:
        server.stop(0).wait()


SERVER = """
import concurrent.futures, grpc
address = "{address}"
{listen}
methods = {{name: grpc.unary_unary_rpc_method_handler(lambda *_: b"native") for name in ("Who", "Admin")}}
server.add_generic_rpc_handlers([grpc.method_handlers_generic_handler("demo.Hello", methods)])
server.start()
server.wait_for_termination()
"""


def bootstrap_file(agent: Agent, folder: Path, host: str, token: str, identity: str | None) -> str:
    """With an identity, it also starts the command that keeps its certificate."""
    first, second = blocks(GUIDE, "json")
    bootstrap = json.loads(first.replace("127.0.0.1", host).replace("/etc/consul.d", str(folder)).replace("TOKEN", token))
    if identity:
        files = folder / token
        files.mkdir()
        command = blocks(GUIDE, "sh")[0].replace("hello", identity).replace("/run/mesh", str(files)).split()[1:]
        agent.cli(*command, "-once", token=token)
        agent.spawn([agent.binary, *command], agent.cli_environment(token))
        more = json.loads(second.replace("/run/mesh", str(files)).replace("10s", "1s"))
        bootstrap["node"]["metadata"] |= more.pop("node")["metadata"]
        bootstrap |= more
    return agent.write(f"bootstrap-{token}.json", json.dumps(bootstrap))


def native_server(agent: Agent, folder: Path, token: str, address: str) -> Process:
    """An instance of hello that enforces its intentions."""
    program = SERVER.format(address=address, listen=blocks(GUIDE, "python")[2])
    return agent.spawn([sys.executable, "-c", program], {"GRPC_XDS_BOOTSTRAP": bootstrap_file(agent, folder, agent.ip, token, "hello")})


class Caller:
    """A process with a channel to xds:///hello. `folder` has the certificates; `host` is that of the agent's gRPC port."""

    def __init__(self, agent: Agent, folder: Path, host: str, token: str, identity: str | None = None) -> None:
        path = bootstrap_file(agent, folder, host, token, identity)
        program = CLIENT.format(open_channel=blocks(GUIDE, "python")[1 if identity else 0])
        self.process = subprocess.Popen([sys.executable, "-c", program], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
                                        env=os.environ | {"GRPC_XDS_BOOTSTRAP": path})

    def calls(self, count: int, method: str = "Who", metadata: Mapping[str, str] | None = None) -> collections.Counter[str]:
        """How often each instance has answered, or each error has occurred."""
        assert self.process.stdin and self.process.stdout
        print(json.dumps([count, method, metadata or {}]), file=self.process.stdin, flush=True)
        return collections.Counter(json.loads(self.process.stdout.readline()))

    def call(self, method: str = "Who", metadata: Mapping[str, str] | None = None) -> str:
        return next(iter(self.calls(1, method, metadata)))

    def reaches(self, *names: str, method: str = "Who") -> None:
        """Waits until calls go to all these instances and to no other, and none fails."""
        def check() -> None:
            answers = self.calls(20, method)
            assert set(answers) == set(names), answers

        wait_until_passes(f"calls reach {names}", check)

    def close(self) -> None:
        self.process.kill()
        self.process.communicate()
