"""The examples of the Swift library beside a real agent."""
import concurrent.futures
import contextlib
import queue
import socket
import socketserver
import ssl
import subprocess
import threading

import grpc
import pytest
from harness import DEADLINE, PROJECT, Agent, Missing, get, let_pass, wait_until
from harness.secured import create_token, secured_cluster
from mesh.certificates import LIFETIME, OwnAuthority
from operations.tools import blocks

EXAMPLES = PROJECT / ".build/example-programs"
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


@pytest.fixture
def agent(binary):
    with Agent(binary, IP) as agent:
        yield agent


def command(name, *arguments, environment=()):
    if not (EXAMPLES / name).exists():
        raise Missing(f"{EXAMPLES / name} does not exist: run `make library`")
    return ["env", f"CONSUL_HTTP_ADDR={IP}:8500", *environment, "SWIFT_BACKTRACE=enable=no", "stdbuf", "-oL", EXAMPLES / name, *arguments]


def is_refused(connect):
    try:
        with connect() as connection:
            return connection.recv(100) == b""
    except (ssl.SSLError, ConnectionError):
        return True


def run(*arguments, **options):
    return subprocess.check_output(command(*arguments, **options), text=True, timeout=2 * DEADLINE)


@contextlib.contextmanager
def running(*arguments, **options):
    """The process; `line()` waits for what it prints next."""
    with subprocess.Popen(command(*arguments, **options), stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True) as process:
        lines = queue.Queue()
        reader = threading.Thread(target=lambda: [lines.put(line.strip()) for line in process.stdout])
        reader.start()
        process.line = lambda: lines.get(timeout=DEADLINE)
        try:
            yield process
        finally:
            process.kill()
            reader.join()


@pytest.mark.parametrize("page", ["docs/guides/swift.md", "Sources/Client/ConsulClient/ConsulClient.docc/ConsulClient.md"])
def test_pages_show_only_code_of_the_examples(page):
    lines = {line.strip() for file in PROJECT.glob("examples/swift/Sources/*/*.swift") for line in file.read_text().splitlines()}
    shown = {line.strip() for block in blocks(page, "swift") for line in block.splitlines()}
    assert shown and shown <= lines, shown - lines


@pytest.mark.parametrize("server", ["binary", "consul"], ids=["proconsul", "consul"])
def test_the_tour_prints_what_it_should(request, server):
    with Agent(request.getfixturevalue(server), IP):
        assert run("Tour") == TOUR


@pytest.mark.duration(15)
def test_a_registration_is_kept_up_and_ends_with_its_program(binary):
    def passes():
        return agent.get("/v1/health/service/web?passing")

    # It starts before its agent, which knows nothing of it after a restart.
    with running("Register") as program, Agent(binary, IP) as agent:
        wait_until("a passing instance", passes)
        agent.restart()
        wait_until("the instance again", passes)
        agent.put("/v1/agent/check/fail/service:web:ttl")
        wait_until("the next heartbeat", passes)
        program.terminate()
        assert program.wait(DEADLINE) == 0
        assert agent.get("/v1/catalog/service/web") == []


def test_settings_follow_their_keys_across_a_restart(agent):
    with running("Settings") as program:
        assert program.line() == "timeout: 60"
        for key, value in ("web/other", "1"), ("webshop/http/timeout", "2"), ("web/http/timeout", "30\n"):
            agent.put(f"/v1/kv/{key}", value)
        assert program.line() == "timeout: 30"
        agent.restart()
        assert program.line() == "timeout: 60"
        agent.put("/v1/kv/web/http/timeout", "5")
        assert program.line() == "timeout: 5"


def test_the_grpc_resolver_takes_turns_among_healthy_instances(agent):
    with contextlib.ExitStack() as stack:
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

        wait_until("round robin", lambda: answers() == "aabb")
        agent.put("/v1/agent/check/fail/service:a")
        wait_until("only the healthy one", lambda: answers() == "bbbb")


def test_a_native_service_is_a_member_of_the_mesh(agent):
    def greeting(port):
        with contextlib.suppress(OSError), socket.create_connection((IP, port), DEADLINE) as connection:
            return connection.recv(100)

    with running("Native", "serve", "api", "19090"):
        agent.put("/v1/connect/intentions/exact?source=stranger&destination=api", {"Action": "deny"})
        wait_until("the service", lambda: agent.get("/v1/health/connect/api"))
        assert run("Native", "call", "web", "api") == "hello from api\n"
        assert run("Native", "call", "stranger", "api").startswith("refused")
        assert get("http://127.0.0.1:19090")[0] == 0
        anonymous = subprocess.run(["openssl", "s_client", "-quiet", "-connect", "127.0.0.1:19090"], input="", text=True, capture_output=True, check=False, timeout=DEADLINE)
        assert "hello" not in anonymous.stdout
        agent.register("bank", "bank", "127.0.0.1", 19090, Connect={"Native": True})
        assert "not the service bank" in run("Native", "call", "web", "bank")

        database = agent.host(socketserver.TCPServer((IP, 0), lambda connection, *_: connection.sendall(b"hello from db")))
        proxy = {"LocalServiceAddress": IP, "Upstreams": [{"DestinationName": "api", "LocalBindAddress": IP, "LocalBindPort": 9191}]}
        agent.register("db", "db", IP, database.server_address[1], Connect={"SidecarService": {"Proxy": proxy, "Check": {"TTL": "1h", "Status": "passing"}}})
        agent.spawn([agent.binary, "connect", "proxy", f"-http-addr={IP}:8500", "-sidecar-for", "db"])
        wait_until("a sidecar calls it", lambda: greeting(9191) == b"hello from api")
        assert run("Native", "call", "web", "db").startswith("hello from db")

        agent.put("/v1/connect/ca/configuration", {"Provider": "consul", "Config": {"PrivateKeyType": "ec", "PrivateKeyBits": 384}})
        assert run("Native", "call", "newcomer", "api") == "hello from api\n"


def test_native_services_work_through_a_client_agent_with_tokens_and_https(binary, tmp_path):
    with secured_cluster(binary, tmp_path, "127.128", {"connect": {"enabled": True}, "ports": {"https": 8501}}, servers=1) as cluster:
        agent = cluster.clients[0]

        def environment(service):
            rules = f'service "{service}" {{ policy = "write" }} service_prefix "" {{ policy = "read" }} node_prefix "" {{ policy = "read" }}'
            return [
                f"CONSUL_HTTP_ADDR=https://{agent.ip}:8501", f"CONSUL_HTTP_TOKEN={create_token(agent, rules)}",
                f"CONSUL_CACERT={agent.config['ca_file']}",
                f"CONSUL_CLIENT_CERT={agent.config['cert_file']}", f"CONSUL_CLIENT_KEY={agent.config['key_file']}",
            ]

        web = environment("web")
        with running("Native", "serve", "api", "19090", environment=environment("api")):
            wait_until("the service", lambda: agent.get("/v1/health/connect/api"))
            assert run("Native", "call", "web", "api", environment=web).startswith("refused")
            agent.put("/v1/connect/intentions/exact?source=web&destination=api", {"Action": "allow"})
            wait_until("the intention", lambda: run("Native", "call", "web", "api", environment=web) == "hello from api\n")
            assert run("Native", "call", "stranger", "api", environment=environment("stranger")).startswith("refused")


@pytest.mark.duration(LIFETIME + 3)
def test_a_native_service_refuses_forged_denied_and_expired_callers_also_with_a_session(binary):
    authority = OwnAuthority()
    with Agent(binary, IP, authority.config) as agent, running("Native", "serve", "api", "19090"):
        wait_until("the service", lambda: agent.get("/v1/health/connect/api"))
        session = None
        identity = agent.get("/v1/agent/connect/ca/leaf/web")["ServiceURI"]
        caller = authority.context(agent, identity, seconds=LIFETIME)

        def connect():
            return caller.wrap_socket(socket.create_connection(("127.0.0.1", 19090), DEADLINE), session=session)

        forger = authority.context(agent, identity, signer=OwnAuthority().root_key)
        assert is_refused(lambda: forger.wrap_socket(socket.create_connection(("127.0.0.1", 19090), DEADLINE)))
        for _ in range(2):
            with connect() as connection:
                assert connection.recv(100) == b"hello from api" and not connection.session_reused
                session = connection.session
        intention = "/v1/connect/intentions/exact?source=web&destination=api"
        agent.put(intention, {"Action": "deny"})
        wait_until("a denied caller is refused", lambda: is_refused(connect))
        agent.put(intention, {"Action": "allow"})
        let_pass(LIFETIME + 1, "the caller's certificate expires")
        assert is_refused(connect), "an expired caller is served"
