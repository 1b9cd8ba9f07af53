"""Servers whose files are damaged, and the writes that they have to keep."""
import base64
import functools
import json
import uuid
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import Any

from harness import Agent, Cluster, wait_until, wait_until_passes
from harness.metrics import PROMETHEUS
from rig.machines import raft_files
from rig.machines.raft_files import Span

SETTINGS = {**PROMETHEUS, "autopilot": {"server_stabilization_time": "200ms", "cleanup_dead_servers": False}}
FOUND = "a file is damaged, repairing it"
REPAIRED = "a damaged file is repaired"
CAUGHT_UP = "this server has caught up, and votes"
NO_COPY = "no server has an intact copy of"
# So many elections have to fail before a test believes that none will succeed.
FAILED_ELECTIONS = 3


def raft(server: Agent) -> Path:
    return server.data_dir / "raft"


def record(server: Agent, key: str) -> Span:
    """Where a server's log has the write of a key."""
    entry = raft_files.entry_with(raft(server), value_of(key))
    assert entry, f"{server.name} lacks {key}"
    return entry.span


def value_of(key: str) -> str:
    return f"<value of {key}>"


def applied_index(server: Agent) -> int:
    return int(server.get("/v1/agent/self")["Stats"]["raft"]["applied_index"])


def newest_snapshot(server: Agent) -> Span:
    """The state in it."""
    return raft_files.used_part(max(raft(server).glob("snapshots/*/state.bin"), key=lambda file: file.stat().st_mtime_ns))


def start(*servers: Agent) -> None:
    """Their logs begin anew, so that a line in them is about this start."""
    for server in servers:
        server.log.write_text("")
        server.start()


def cut_power(*servers: Agent) -> None:
    """None of them learns of another's end."""
    for server in servers:
        server.pause()
    for server in servers:
        server.kill()


def wait_for_line(server: Agent, text: str) -> None:
    def has_logged() -> bool:
        if not server.is_running:
            raise RuntimeError(f"{server.name} has ended: {server.logs()}")
        return text in server.process.output()

    wait_until(f"{server.name} logs '{text}'", has_logged)


def assert_no_leader(*servers: Agent) -> None:
    """Waits until several elections have failed. Pre-votes leave no trace but the report that servers log after ten seconds."""
    def highest_term() -> int:
        for server in servers:
            server.assert_running()
            leader = server.get("/v1/status/leader")
            assert not leader, f"{server.name} follows {leader}"
        return max(int(server.get("/v1/agent/self")["Stats"]["raft"]["term"]) for server in servers)

    first, = wait_until("they answer", lambda: [highest_term()])
    wait_until("several elections have failed", lambda: highest_term() > first + FAILED_ELECTIONS
               or any("no leader for" in server.process.output() for server in servers))


def write_peers_json(server: Agent, among: Iterable[Agent]) -> None:
    listed = [{"id": (it.data_dir / "node-id").read_text().strip(), "address": f"{it.ip}:8300"} for it in among]
    (raft(server) / "peers.json").write_text(json.dumps(listed))


def keys_at(server: Agent, mode: str = "stale") -> dict[str, str]:
    listed = server.ask(f"/v1/kv/kept/?recurse&{mode}") or []
    return {it["Key"].removeprefix("kept/"): base64.b64decode(it["Value"]).decode() for it in listed}


class Datacenter(Cluster):
    """Remembers the writes that it has acknowledged."""

    def __init__(self, binary: str, config: dict[str, Any] | None = None, **options: Any) -> None:
        super().__init__(binary, "127.117", {**SETTINGS, **(config or {})}, **options)
        self.acknowledged: dict[str, str] = {}

    def name_ids_in_configuration(self) -> None:
        """Before the start. A server then keeps its ID on an empty disk."""
        for server in self.servers:
            server.config["node_id"] = str(uuid.uuid4())

    def leader_first(self) -> list[Agent]:
        leader = self.wait_for_leader()
        return sorted(self.servers, key=lambda server: server is not leader)

    def write(self, server: Agent, *keys: str) -> None:
        for key in keys:
            wait_until_passes(f"the write of {key}", functools.partial(server.put, f"/v1/kv/kept/{key}", value_of(key)))
            self.acknowledged[key] = value_of(key)

    def wait_for_keys(self, servers: Sequence[Agent] = ()) -> None:
        """Until each of the servers has a leader, and every acknowledged write in its own state."""
        for server in servers or self.servers:
            def is_current(server: Agent = server) -> bool:
                server.assert_running()
                return server.ask("/v1/catalog/nodes?consistent") is not None

            wait_until(f"{server.name} has a leader", is_current)
            assert wait_until("a read", functools.partial(keys_at, server, "consistent")) == self.acknowledged
        index = max(map(applied_index, servers or self.servers))
        for server in servers or self.servers:
            wait_until(f"{server.name} has caught up", functools.partial(_has_applied, server, index))
            assert keys_at(server) == self.acknowledged

    def wait_until_commit_is_stored(self, servers: Sequence[Agent] = ()) -> None:
        index = max(map(applied_index, servers or self.servers))
        wait_until("the commit index is stored", lambda: all(raft_files.stored_commit(raft(it)) >= index for it in servers or self.servers))


def _has_applied(server: Agent, index: int) -> bool:
    return applied_index(server) >= index
