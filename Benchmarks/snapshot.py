"""Saving the state as an archive, and restoring it."""
import time

from .agents import single_agent
from .data import put, set_key, transact
from .measure import Figures, Run


def save_and_restore(run: Run) -> Figures:
    with single_agent(run, "server") as agent, agent.client(timeout=120) as client:
        transact(agent, run.size(200_000), lambda number: set_key(f"snap/{number}"))
        memory = agent.process.memory()
        began = time.monotonic()
        archive = client.call("GET", "/v1/snapshot")
        saved = time.monotonic()
        assert archive.status == 200, archive.text
        put(client, "/v1/snapshot", archive.body)
        return {"save_s": saved - began, "restore_s": time.monotonic() - saved, "mb": memory, "archive_mb": len(archive.body) / 1e6}
