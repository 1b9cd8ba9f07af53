"""One client of a workload. It sends one request at a time, and records each."""
import base64
from collections.abc import Callable, Container
from random import Random
from typing import Any

from harness import Client, NoAnswer, Response, let_pass

from .machines.machine import Machine
from .record import Operation, Outcome, Record

# Seconds after which a client gives up on a request.
PATIENCE = 3.0
# Seconds before it connects again. Otherwise handshakes would keep a busy machine from recovering.
BACKOFF = 0.5


class Actor:
    def __init__(self, workload: str, name: str, random: Random, record: Record) -> None:
        self.name = name
        self.random = random
        self._workload = workload
        self._record = record
        self._connections: dict[str, Client] = {}
        self._written = 0

    def unique(self) -> str:
        """A value that nobody else writes."""
        self._written += 1
        return f"{self.name}.{self._written}"

    def begin(self, machine: Machine, kind: str, **arguments: object) -> Operation:
        return self._record.begin(self._workload, self.name, machine.name, kind, arguments)

    def send(self, machine: Machine, kind: str, arguments: dict[str, Any], request: str, body: object = None, *,
             result: Callable[[Response], object] = lambda response: None, statuses: Container[int] = (200,),
             token: str | None = None, patience: float = PATIENCE) -> Operation:
        """
        request: a method and a path.
        result: what is recorded of a response that has one of the `statuses`.
        """
        if machine.name not in self._connections:
            self._connections[machine.name] = machine.agent.client(PATIENCE)
        method, path = request.split(" ", 1)
        headers = {"X-Consul-Token": token} if token else {}
        operation = self.begin(machine, kind, **arguments)
        try:
            response = self._connections[machine.name].call(method, path, body, patience, headers)
        except NoAnswer as problem:
            self._record.fail(operation, Outcome.UNKNOWN if problem.sent else Outcome.REFUSED, str(problem))
            let_pass(BACKOFF, "a client backs off")
            return operation
        operation.status = response.status
        if age := response.headers.get("X-Consul-Last-Good-Age"):
            operation.arguments["age"] = int(age)
        if response.status in statuses:
            self._record.answer(operation, result(response))
        else:
            self._record.fail(operation, _outcome(response), f"{response.status} {response.text[:300].strip()}")
        return operation


def _outcome(response: Response) -> Outcome:
    is_certain = response.status < 500 or "No cluster leader" in response.text
    return Outcome.REFUSED if is_certain else Outcome.UNKNOWN


def verb(name: str, key: str, value: str | None = None, **fields: object) -> dict[str, Any]:
    """An operation of a transaction."""
    encoded = {} if value is None else {"Value": base64.b64encode(value.encode()).decode()}
    return {"KV": {"Verb": name, "Key": key, **encoded, **fields}}


def value_of(entry: dict[str, Any]) -> str:
    return base64.b64decode(entry.get("Value") or "").decode()


def entries_of(response: Response) -> list[dict[str, Any]]:
    """The keys in the response to a read or a transaction."""
    if response.status != 200:
        return []
    body = response.json()
    return [result["KV"] for result in body["Results"] or []] if isinstance(body, dict) else list(body)


def query(mode: str) -> str:
    """The parameter of a consistency mode."""
    return "" if mode == "default" else mode
