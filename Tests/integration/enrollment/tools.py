"""What the tests of enrollment look at."""
import contextlib
import socket
import ssl
import subprocess
import threading
from collections.abc import Iterator, Sequence

from harness import DEADLINE, Agent, NoAnswer, program, wait_until
from harness.enrolled import credentials

# First bytes on the server port (docs/internals/wire/rpc.md).
RPC, RAFT, TLS = b"\0", b"\1", b"\3"
# The request `Status.Ping`, in MessagePack.
PING = b"\x82\xadServiceMethod\xabStatus.Ping\xa3Seq\x01\x80"


def refusal(agent: Agent) -> str:
    """Starts an agent that has to give up, and returns its last message."""
    assert agent.start().process.wait(DEADLINE) == 1
    return agent.process.output().rsplit("==> ", 1)[-1]


def identity(client: Agent) -> ssl.SSLContext:
    """A context that presents the certificate that a client agent has now."""
    held = credentials(client)
    context = anonymous()
    context.load_cert_chain(client.write("identity.pem", held["Certificate"] + "\n" + held["Key"]))
    return context


def anonymous() -> ssl.SSLContext:
    context = ssl.create_default_context()
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    return context


def answers_ping(server: Agent, context: ssl.SSLContext | None) -> bool:
    """Whether the server port answers a call, in plaintext without a context."""
    with socket.create_connection((server.ip, 8300), timeout=DEADLINE) as plain:
        try:
            if context:
                plain.sendall(TLS)
            with context.wrap_socket(plain) if context else plain as connection:
                connection.sendall(RPC + PING)
                return b"Status.Ping" in connection.recv(1000)
        except (ssl.SSLError, ConnectionError):
            return False


def gossip_keys(agent: Agent) -> dict[str, int]:
    """The keys of the LAN pool, each with the number of members that have it."""
    return dict(next(pool["Keys"] for pool in agent.get("/v1/operator/keyring") if not pool["WAN"]))


def gauge(agent: Agent, name: str) -> float:
    return float(next((it["Value"] for it in agent.get("/v1/agent/metrics")["Gauges"] if it["Name"].endswith(name)), 0))


def members(agent: Agent) -> set[str]:
    return {member["Name"] for member in agent.ask("/v1/agent/members") or [] if member["Status"] == 1}


def resolve(agent: Agent, name: str) -> list[str]:
    command = [program("dig", "Debian: dnsutils"), "+short", f"@{agent.ip}", "-p", "8600", name]
    return sorted(subprocess.run(command, capture_output=True, text=True, check=True).stdout.split())


def wait_until_changes_end(agent: Agent) -> None:
    wait_until("no change is in progress", lambda: (agent.ask("/v1/operator/enrollment") or {}).get("Changes") == [])


@contextlib.contextmanager
def no_request_fails(agents: Sequence[Agent]) -> Iterator[None]:
    """Writes and reads through each agent while the block runs."""
    failures: list[str] = []
    counts = dict.fromkeys(agents, 0)
    is_over = threading.Event()

    def use(agent: Agent) -> None:
        with agent.client() as client:
            while not is_over.wait(0.02):
                value = str(counts[agent])
                try:
                    written = client.call("PUT", f"/v1/kv/{agent.name}", value)
                    read = client.call("GET", f"/v1/kv/{agent.name}?consistent&raw")
                    if (written.status, read.status, read.text) != (200, 200, value):
                        failures.append(f"{agent.name}: {written.status} {written.text}, {read.status} {read.text}")
                except NoAnswer as problem:
                    failures.append(f"{agent.name}: {problem}")
                counts[agent] += 1

    threads = [threading.Thread(target=use, args=(agent,)) for agent in agents]
    for thread in threads:
        thread.start()
    try:
        yield
    finally:
        is_over.set()
        for thread in threads:
            thread.join()
    assert not failures, failures[:5]
    assert all(counts.values()), counts
