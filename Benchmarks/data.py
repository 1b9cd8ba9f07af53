"""Fills agents with keys and instances."""
import base64
import concurrent.futures
from collections.abc import Callable, Sequence

from harness import Agent, Client

KEY = "/v1/kv/bench/key"
VALUE = "x" * 256
# What instances typically carry.
LABELS = {"Tags": ["v1", "production"], "Meta": {"version": "1.2.3", "region": "us-west"}}


def put(client: Client, path: str, body: object) -> None:
    response = client.call("PUT", path, body)
    assert response.status == 200, f"{path}: {response.status} {response.text[:200]}"


def put_all(agent: Agent, path: str, numbers: Sequence[int], body: Callable[[int], object], connections: int) -> None:
    """Writes one body for each number."""
    def write_share(first: int) -> None:
        with agent.client(timeout=120) as client:
            for number in numbers[first::connections]:
                put(client, path, body(number))

    with concurrent.futures.ThreadPoolExecutor(connections) as pool:
        list(pool.map(write_share, range(connections)))


def set_key(key: str, value: str = VALUE) -> object:
    """An operation of a transaction."""
    return {"KV": {"Verb": "set", "Key": key, "Value": base64.b64encode(value.encode()).decode()}}


def transact(agent: Agent, count: int, operation: Callable[[int], object], batch: int = 64, connections: int = 1, query: str = "") -> None:
    """Carries out `count` operations, `batch` of them in each transaction."""
    def transaction(first: int) -> object:
        return [operation(number) for number in range(first, min(first + batch, count))]

    put_all(agent, f"/v1/txn?{query}".removesuffix("?"), range(0, count, batch), transaction, connections)


def address(number: int) -> str:
    return f"10.{number >> 16 & 255}.{number >> 8 & 255}.{number & 255}"
