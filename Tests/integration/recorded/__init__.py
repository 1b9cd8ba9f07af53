"""The data directories of earlier releases in Tests/data: docs/internals/releasing.md.

Each folder has a single server's directory as it was after a kill, and the answers that the server gave.
"""
import hashlib
import json
from collections.abc import Iterable, Iterator
from typing import Any

from harness import PROJECT, Agent

FOLDER = PROJECT / "Tests/data"
# All secrets are made up.
ROOT_TOKEN = "f3b7c0de-0000-4000-8000-00000000000a"
READER_ACCESSOR = "f3b7c0de-0000-4000-8000-00000000000b"
READER_TOKEN = "f3b7c0de-0000-4000-8000-00000000000c"
# The one answer that is not named after its path.
READER_ANSWER = "kept token reads"
VOLATILE = {"ModifyIndex", "Index", "LastContact", "ModifyTime"}


def keeper(binary: str, name: str) -> Agent:
    """The server of a recording, not yet started. The end of the recording's name selects its features."""
    config: dict[str, Any] = {
        "acl": {"enabled": True, "default_policy": "deny", "tokens": {"initial_management": ROOT_TOKEN, "agent": ROOT_TOKEN}},
        "node_id": "aaaaaaaa-0000-4000-8000-000000000001", "performance": {"raft_multiplier": 1}, "connect": {"enabled": True},
        "ports": {"grpc_tls": 8503}, "kv_history": {"prefixes": [{"prefix": "kept/", "retention": "8760h"}]},
    }
    if name.endswith("-tenancy"):
        config["tenancy"] = {"enabled": True}
    if name.endswith("-enrolled"):
        config |= {"enrollment": {"init": True}, "acl": {"tokens": {"initial_management": ROOT_TOKEN}}, "bootstrap_expect": 0,
                   "config_history": {"retention": "8760h"}}
    return Agent(binary, "127.88.1.1", config, mode="server", name="keeper", token=ROOT_TOKEN, tuned=False)


def answers(agent: Agent, names: Iterable[str]) -> dict[str, Any]:
    def answer(name: str) -> list[Any]:
        if name == READER_ANSWER:
            response = agent.request("GET", "/v1/kv/config/app1/key001?raw", token=READER_TOKEN)
            return [response.status, response.text]
        response = agent.request("GET", name)
        return [response.status, comparable(response.json()) if response.status == 200 else response.text[:200]]

    return {name: answer(name) for name in names}


def comparable(value: Any) -> Any:
    if isinstance(value, dict):
        return {key: comparable(member) for key, member in sorted(value.items()) if key not in VOLATILE}
    if isinstance(value, list):
        return sorted(map(comparable, value), key=lambda element: json.dumps(element, sort_keys=True))
    if isinstance(value, str) and len(value) > 2000:
        return "sha256 " + hashlib.sha256(value.encode()).hexdigest()
    return value


def losses(recorded: Any, found: Any, place: str = "") -> Iterator[str]:
    """What is gone or has changed. A later release may show further fields."""
    is_live_check = place.endswith(".Output") and (recorded == "" or recorded.startswith("dial tcp"))
    is_derived = place.startswith("./v1/config/") and place.endswith(".Hash")
    if is_live_check or is_derived:
        return
    if isinstance(recorded, dict) and isinstance(found, dict):
        for key, member in recorded.items():
            yield from losses(member, found[key], f"{place}.{key}") if key in found else [f"{place}.{key} is gone"]
    elif isinstance(recorded, list) and isinstance(found, list) and len(recorded) == len(found):
        for number, (one, other) in enumerate(zip(recorded, found, strict=True)):
            yield from losses(one, other, f"{place}[{number}]")
    elif recorded != found:
        yield f"{place} was {recorded!r:.100}, and is {found!r:.100}"
