"""What agents do while little happens."""
import collections
import contextlib
import functools
import time

from harness import let_pass, pace, wait_until

from . import Setting, scenario
from .names import ask
from .timing import side_by_side

# In 75 s. A client agent renews its last good answers at growing intervals after its start, and then every five minutes.
REWRITES_MAX = 3


def rewrites(agent, seconds, act):
    """Acts once a second, and counts how often each file of the data directory has changed."""
    def files():
        found = {}
        for path in agent.data_dir.rglob("*"):
            with contextlib.suppress(FileNotFoundError):
                if path.is_file():
                    found[path] = path.stat().st_mtime_ns
        return found

    counts, before = collections.Counter(), files()
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        act(agent)
        pace(1)
        after = files()
        counts.update(path.name for path, changed in after.items() if before.get(path) != changed)
        before = after
    return counts


@scenario(Setting("idle"))
def test_repeated_lookups_and_checks_do_not_keep_rewriting_files(side):
    for number in range(20):
        side.add_instance("steady", f"steady-{number}", f"10.9.0.{number + 1}")
    side.clients[0].call("POST", "/v1/query", {"Name": "steady", "Service": {"Service": "steady"}})
    side.clients[0].put("/v1/kv/steady", "1")
    side.settle()

    def written(name, act):
        agent = side.new_client(name)
        agent.put("/v1/agent/check/register", {"Name": "steady", "TCP": f"{agent.ip}:8500", "Interval": "1s"})
        rewrites(agent, 20, act)
        return {file: count for file, count in rewrites(agent, 75, act).items() if count > REWRITES_MAX}

    acts = {
        "lookups": lambda agent: (ask(agent, "steady.service.consul"), agent.get("/v1/health/service/steady?near=_agent"),
                                  agent.get("/v1/kv/steady?stale"), agent.get("/v1/catalog/services")),
        "queries": lambda agent: (ask(agent, "steady.query.consul"), agent.get("/v1/query/steady/execute")),
        "limited-queries": lambda agent: agent.get("/v1/query/steady/execute?limit=3"),
    }
    return side_by_side({name: functools.partial(written, name, act) for name, act in acts.items()})


@scenario(Setting("election", clients=8))
def test_full_syncs_are_spread_out_after_an_election(side):
    leader = side.cluster.wait_for_leader()
    witness = next(server for server in side.servers if server is not leader)
    leader.kill()
    wait_until("a new leader", lambda: side.cluster.leader() not in (None, leader))
    let_pass(20, "the syncs that the election has caused are over")
    # A full sync shows by removing a service that the agent does not know.
    for agent in side.clients:
        witness.put("/v1/catalog/register", {"Node": agent.name, "Address": agent.ip, "SkipNodeUpdate": True, "Service": {"Service": "foreign"}})
    began = time.monotonic()
    synced = {}

    def all_have_synced():
        waiting = {it["Node"] for it in witness.get("/v1/catalog/service/foreign")}
        for agent in side.clients:
            if agent.name not in waiting:
                synced.setdefault(agent.name, time.monotonic() - began)
        return not waiting

    wait_until("all agents have synced", all_have_synced, 150)
    # Eight random times in a minute are this close in one of 10,000 runs.
    return {"they are more than 12 s apart": max(synced.values()) - min(synced.values()) > 12}
