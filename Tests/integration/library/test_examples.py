"""The examples of the Swift library, as Tests/build-examples has built them, beside a real agent."""
import concurrent.futures
import contextlib
import queue
import socket
import socketserver
import subprocess
import threading
import time

import grpc
from agent import Agent, eventually, get
from identities import OwnAuthority
from scripted import rest
from tools import PROJECT, api, blocks

EXAMPLES = PROJECT / ".build-examples/examples/.build/release"
IP = "127.128.1.1"
TOUR = """color: blue
color: green
rolled back at: [1] ["tour/color", "tour/previous"]
checks: ["fine", "fine"]
called: [8081, 8081, 8082, 8082]
query: [8081, 8082]
moved to: [5433]
external: 192.0.2.7 5433 r1 ["reachable"]
event: 1.2
lock delay: 15s
"""


def command(name, *arguments):
    return ["env", f"CONSUL_HTTP_ADDR={IP}:8500", "SWIFT_BACKTRACE=enable=no", "stdbuf", "-oL", EXAMPLES / name, *arguments]


def run(*arguments):
    return subprocess.check_output(command(*arguments), text=True, timeout=60)


@contextlib.contextmanager
def running(*arguments):
    """The process; `line()` waits for what it prints next."""
    with subprocess.Popen(command(*arguments), stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True) as process:
        lines = queue.Queue()
        reader = threading.Thread(target=lambda: [lines.put(line.strip()) for line in process.stdout])
        reader.start()
        process.line = lambda: lines.get(timeout=30)
        try:
            yield process
        finally:
            process.kill()
            reader.join()


def pages(_):
    lines = {line.strip() for file in PROJECT.glob("examples/swift/Sources/*/*.swift") for line in file.read_text().splitlines()}
    for page in "docs/swift.md", "Sources/ConsulClient/ConsulClient.docc/ConsulClient.md":
        shown = {line.strip() for block in blocks(page, "swift") for line in block.splitlines()}
        assert shown and shown <= lines, shown - lines


def tour(binary):
    reference = PROJECT / ".build/consul/consul"
    for program in [binary] + [reference] * reference.exists():
        with Agent(program, IP):
            output = run("Tour")
            assert output == TOUR, output


def registration(binary):
    def passes():
        return api(IP, "GET /v1/health/service/web?passing")

    # It starts before its agent, and the second agent knows nothing of it.
    with running("Register") as program:
        with Agent(binary, IP):
            eventually("a passing instance", passes)
        with Agent(binary, IP):
            eventually("the instance again", passes)
            api(IP, "PUT /v1/agent/check/fail/service:web:ttl")
            eventually("the next heartbeat", passes)
            program.terminate()
            assert program.wait(10) == 0 and api(IP, "GET /v1/catalog/service/web") == []


def settings(binary):
    with contextlib.ExitStack() as stack:
        with Agent(binary, IP):
            program = stack.enter_context(running("Settings"))
            assert program.line() == "timeout: 60"
            for key, value in ("web/other", "1"), ("webshop/http/timeout", "2"), ("web/http/timeout", "30\n"):
                api(IP, f"PUT /v1/kv/{key}", value)
            assert program.line() == "timeout: 30"
        with Agent(binary, IP):
            assert program.line() == "timeout: 60"
            api(IP, "PUT /v1/kv/web/http/timeout", "5")
            assert program.line() == "timeout: 5"


def resolver(binary):
    with Agent(binary, IP) as agent, contextlib.ExitStack() as stack:
        for name, host, tag in ("a", IP, "v2"), ("b", "localhost", "v2"), ("c", IP, "v1"):
            method = grpc.unary_unary_rpc_method_handler(lambda _, __, name=name: name.encode())
            server = grpc.server(concurrent.futures.ThreadPoolExecutor(1), [grpc.method_handlers_generic_handler("hello.Greeter", {"SayHello": method})])
            agent.register("hello", name, host, server.add_insecure_port(f"{host}:0"), Tags=[tag], Check={"TTL": "1h", "Status": "passing"})
            server.start()
            stack.callback(server.stop, 0)
        program = stack.enter_context(running("Greeter", f"consul://{IP}:8500/hello?healthy=true&tag=v2"))

        def answers():
            print("you\n" * 4, end="", file=program.stdin, flush=True)
            return "".join(sorted(program.line() for _ in range(4)))

        eventually("round robin", lambda: answers() == "aabb")
        api(IP, "PUT /v1/agent/check/fail/service:a")
        eventually("only the healthy one", lambda: answers() == "bbbb")


def mesh(binary):
    def greeting(port):
        with contextlib.suppress(OSError), socket.create_connection((IP, port), 5) as connection:
            return connection.recv(100)

    with (Agent(binary, IP) as agent, running("Native", "serve", "api", "19090"),
          socketserver.TCPServer((IP, 0), lambda connection, *_: connection.sendall(b"hello from db")) as database):
        api(IP, "PUT /v1/connect/intentions/exact?source=stranger&destination=api", {"Action": "deny"})
        eventually("the service", lambda: api(IP, "GET /v1/health/connect/api"))
        assert run("Native", "call", "web", "api") == "hello from api\n"
        assert run("Native", "call", "stranger", "api").startswith("refused")
        assert get("http://127.0.0.1:19090")[0] == 0
        anonymous = subprocess.run(["openssl", "s_client", "-quiet", "-connect", "127.0.0.1:19090"], input="", text=True, capture_output=True, check=False, timeout=10)
        assert "hello" not in anonymous.stdout
        agent.register("bank", "bank", "127.0.0.1", 19090, Connect={"Native": True})
        assert "not the service bank" in run("Native", "call", "web", "bank")

        threading.Thread(target=database.serve_forever, daemon=True).start()
        agent.servers.append(database)
        proxy = {"LocalServiceAddress": IP, "Upstreams": [{"DestinationName": "api", "LocalBindAddress": IP, "LocalBindPort": 9191}]}
        agent.register("db", "db", IP, database.server_address[1], Connect={"SidecarService": {"Proxy": proxy, "Check": {"TTL": "1h", "Status": "passing"}}})
        agent.start([binary, "connect", "proxy", f"-http-addr={IP}:8500", "-sidecar-for", "db"])
        eventually("a sidecar calls it", lambda: greeting(9191) == b"hello from api")
        assert run("Native", "call", "web", "db").startswith("hello from db")

        api(IP, "PUT /v1/connect/ca/configuration", {"Provider": "consul", "Config": {"PrivateKeyType": "ec", "PrivateKeyBits": 384}})
        assert run("Native", "call", "newcomer", "api") == "hello from api\n"


def expiry(binary):
    """A caller cannot resume its session once its certificate has expired."""
    with OwnAuthority(binary, IP) as agent, running("Native", "serve", "api", "19090"):
        eventually("the service", lambda: api(IP, "GET /v1/health/connect/api"))
        lifetime, session = 5, None
        caller = agent.context(agent.leaf("web")["ServiceURI"], seconds=lifetime)

        def connect():
            return caller.wrap_socket(socket.create_connection(("127.0.0.1", 19090), 5), session=session)

        for is_resumed in False, True:
            with connect() as connection:
                assert connection.recv(100) == b"hello from api" and connection.session_reused == is_resumed
                session = connection.session
        time.sleep(lifetime + 1)
        assert rest(connect()) == b"", "an expired caller is served"


TESTS = [pages, tour, registration, settings, resolver, mesh, expiry]
