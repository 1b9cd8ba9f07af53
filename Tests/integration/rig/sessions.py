"""The requests about sessions that locks and semaphores share."""
from typing import Any

from .actor import Actor
from .machines.datacenter import EXTERNAL_NODE
from .machines.machine import Machine
from .record import Operation

# Seconds.
TTL = 2


def create_session(actor: Actor, machine: Machine, name: str, arguments: dict[str, Any], behavior: str = "release") -> Operation:
    """Nothing but its TTL ends it. The result is its ID."""
    body = {"Name": name, "Node": EXTERNAL_NODE["Node"], "NodeChecks": [], "TTL": f"{TTL}s", "LockDelay": "0s", "Behavior": behavior}
    return actor.send(machine, "create", arguments, "PUT /v1/session/create", body, result=lambda response: response.json()["ID"])


def renew_session(actor: Actor, machine: Machine, arguments: dict[str, Any]) -> Operation:
    """The result says whether the session exists."""
    return actor.send(machine, "renew", arguments, f"PUT /v1/session/renew/{arguments['session']}",
                      result=lambda response: response.status == 200, statuses=(200, 404))


def destroy_session(actor: Actor, machine: Machine, arguments: dict[str, Any]) -> Operation:
    return actor.send(machine, "destroy", arguments, f"PUT /v1/session/destroy/{arguments['session']}")
