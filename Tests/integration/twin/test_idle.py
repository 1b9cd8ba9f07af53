"""What agents do while little happens."""
import collections
import contextlib
import functools
import time

from harness import wait_until

from . import Setting, scenario
from .names import ask
from .timing import side_by_side


def rewritten(agent, seconds, act):
    """The bytes of the files in the data directory that have changed, counted every second. For a file that grew, its growth."""
    def files():
        found = {}
        for path in agent.data_dir.rglob("*"):
            with contextlib.suppress(FileNotFoundError):
                if path.is_file():
                    found[path] = path.stat()
        return found

    sizes, before = collections.Counter(), files()
    for _ in range(seconds):
        if act:
            act(agent)
        time.sleep(1)
        after = files()
        for path, now in after.items():
            earlier = before.get(path)
            if not earlier or earlier.st_mtime_ns != now.st_mtime_ns:
                has_grown = earlier and earlier.st_ino == now.st_ino and earlier.st_size < now.st_size
                sizes[path.name] += now.st_size - (earlier.st_size if has_grown else 0)
        before = after
    return sizes


@scenario(Setting("idle"))
def test_repeated_lookups_write_next_to_nothing_to_the_disk(side):
    for number in range(20):
        side.add_instance("steady", f"steady-{number}", f"10.9.0.{number + 1}")
    side.clients[0].call("POST", "/v1/query", {"Name": "steady", "Service": {"Service": "steady"}})
    side.clients[0].put("/v1/kv/steady", "1")
    side.settle()

    def written(name, act):
        agent = side.new_client(name)
        time.sleep(5)
        if not act:
            agent.put("/v1/agent/check/register", {"Name": "steady", "TCP": f"{agent.ip}:8500", "Interval": "1s"})
        rewritten(agent, 15, act)
        sizes = rewritten(agent, 75, act)
        return {file: size for file, size in sizes.items() if size > 4000}

    acts = {
        "dns": lambda agent: ask(agent, "steady.service.consul"),
        "near": lambda agent: agent.get("/v1/health/service/steady?near=_agent"),
        "reads": lambda agent: (agent.get("/v1/kv/steady?stale"), agent.get("/v1/health/service/steady"), agent.get("/v1/catalog/services")),
        "queries": lambda agent: (ask(agent, "steady.query.consul"), agent.get("/v1/query/steady/execute?limit=3")),
        "check": None,
    }
    return side_by_side({name: functools.partial(written, name, act) for name, act in acts.items()})


@scenario(Setting("election", clients=8))
def test_full_syncs_are_spread_out_after_an_election(side):
    leader = side.cluster.wait_for_leader()
    witness = next(server for server in side.servers if server is not leader)
    leader.kill()
    wait_until("a new leader", lambda: side.cluster.leader() not in (None, leader))
    time.sleep(20)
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
