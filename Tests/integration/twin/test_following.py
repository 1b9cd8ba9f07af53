"""Caches, watches, events and commands that follow what changes."""
import json
import time

from harness import assert_stays, let_pass, wait_until

from . import About, Listed, scenario
from .names import ask
from .side import start
from .timing import seconds_until, side_by_side


@scenario(listed={"DNS follows: query": Listed("the current result of the query", ours=About(0, 3))})
def test_the_cache_follows_changes_or_says_how_old_it_is(side):
    agent = side.new_client("caching", {"dns_config": {"use_cache": True, "cache_max_age": "15s"}})
    side.add_instance("caching", "caching-1", "10.13.0.1")
    # DNS has a query of its own, so that it does not renew what HTTP reads.
    for name in "caching", "over-http":
        agent.call("POST", "/v1/query", {"Name": name, "Service": {"Service": "caching"}})
    side.settle()

    def read(path, control=None):
        response = agent.request("GET", f"/v1/{path}?cached", headers={"Cache-Control": control} if control else {})
        found = response.json()
        return len(found["Nodes"] if "query" in path else found), response.headers["X-Cache"], About(int(response.headers["Age"] or -9), 4)

    def instances(kind):
        return len(ask(agent, f"caching.{kind}.consul").answer)

    paths = ["health/service/caching", "catalog/service/caching", "query/over-http/execute"]
    observed = {f"at first: {path}": read(path) for path in paths}
    observed["DNS at first"] = instances("service"), instances("query")
    side.add_instance("caching", "caching-2", "10.13.0.2")
    began = time.monotonic()
    observed |= side_by_side({f"DNS follows: {kind}": lambda kind=kind: About(seconds_until(lambda: instances(kind) == 2), 3)
                              for kind in ("service", "query")})
    let_pass(began + 20 - time.monotonic(), "the answers reach the same age on both sides")
    for control in None, "max-age=60", "max-age=1", "must-revalidate", "no-cache":
        observed |= {f"{control}: {path}": read(path, control) for path in paths}
    return observed


@scenario(listed={"a reload": Listed("unchanged watches keep running", ours={})})
def test_watches_run_their_handlers_once_for_each_change(side):
    kinds = {"key": {"key": "watched/a"}, "keyprefix": {"prefix": "watched/"}, "service": {"service": "watched", "passingonly": True},
             "checks": {"service": "watched"}, "event": {"name": "watched"}}
    watches = [{"type": kind, **options, "args": ["sh", "-c", f"cat >> {kind}.seen"]} for kind, options in kinds.items()]
    agent = side.new_client("watching", {"watches": watches})
    other = side.clients[0]

    def seen():
        """The number of entries in each run since the last call."""
        let_pass(4, "each side gets the same time to run its handlers")
        runs = {}
        for file in sorted(agent.folder.glob("*.seen")):
            runs[file.stem] = [len(it) if isinstance(it := json.loads(line), list) else bool(it) for line in file.read_text().splitlines()]
            file.unlink()
        return runs

    wait_until("all watches have begun", lambda: len(list(agent.folder.glob("*.seen"))) == len(kinds))
    changes = {
        "the start": lambda: None,
        "a key": lambda: other.put("/v1/kv/watched/a", "1"),
        "the same value": lambda: other.put("/v1/kv/watched/a", "1"),
        "another key": lambda: other.put("/v1/kv/watched/b", "1"),
        "an instance": lambda: side.add_instance("watched", "watched", "10.13.1.1"),
        "a failure": lambda: side.add_instance("watched", "watched", "10.13.1.1", status="critical"),
        "an event": lambda: other.put("/v1/event/fire/watched", "1"),
        "the same event": lambda: other.put("/v1/event/fire/watched", "1"),
        "an event for other nodes": lambda: other.put("/v1/event/fire/watched?node=nobody", "1"),
        "a reload": lambda: agent.put("/v1/agent/reload"),
        "a deletion": lambda: other.call("DELETE", "/v1/kv/watched/?recurse"),
    }
    observed = {}
    for what, change in changes.items():
        change()
        observed[what] = seen()
    return observed


@scenario(listed={"its session destroyed": Listed("exits with 1 after a lost lock", ours=(About(15, 9), 1))})
def test_the_lock_command_hands_over_when_its_holder_ends(side):
    agent = side.new_client("locking")

    def handover(name, end):
        def contender(role):
            script = f"touch {name}.{role}; exec sleep 100"
            return agent.spawn([side.binary, "lock", f"locking/{name}", script], agent.cli_environment())

        holder = contender("holder")
        wait_until("the first holds the lock", (agent.folder / f"{name}.holder").exists)
        successor = contender("successor")
        assert_stays("the successor runs", (agent.folder / f"{name}.successor").exists, False, 3)
        end(holder, agent.get(f"/v1/kv/locking/{name}/.lock")[0]["Session"])
        seconds = seconds_until((agent.folder / f"{name}.successor").exists)
        successor.stop()
        return About(seconds, 9), holder.wait(30)

    return side_by_side({
        "terminated": lambda: handover("terminated", lambda holder, _: holder.terminate()),
        "killed": lambda: handover("killed", lambda holder, _: holder.kill()),
        "its session destroyed": lambda: handover("destroyed", lambda _, session: agent.put(f"/v1/session/destroy/{session}")),
    })


@scenario(listed=dict.fromkeys(
    ["after a crash: service:changed", "after a crash: service:replaced"], Listed("keeps its [last status]", ours="passing")))
def test_a_reload_applies_the_files_and_keeps_the_rest(side):
    def service(name, port=80):
        return {"name": name, "port": port, "check": {"ttl": "1h"}}

    agent = side.new_client("reloading", {"services": [service("unchanged"), service("changed"), service("dropped"), service("replaced")]})
    agent.put("/v1/agent/service/register", {"Name": "from-api", "Port": 80, "Check": {"TTL": "1h"}})
    agent.put("/v1/agent/service/register", {"Name": "replaced", "Port": 82, "Check": {"TTL": "1h"}})
    for name in "unchanged", "changed", "dropped", "replaced", "from-api":
        agent.put(f"/v1/agent/check/pass/service:{name}")
    agent.put("/v1/agent/service/maintenance/changed?enable=true")

    def catalog():
        let_pass(5, "each side gets the same time to sync")
        node = side.servers[0].get("/v1/catalog/node/reloading")
        checks = {it["CheckID"]: it["Status"] for it in side.servers[0].get("/v1/health/node/reloading")}
        return {name: it["Port"] for name, it in node["Services"].items()}, checks, node["Node"]["Meta"].get("rack")

    def index():
        return side.servers[0].request("GET", "/v1/health/service/unchanged").consul_index

    observed = {"at first": catalog()}
    before = index()
    agent.put("/v1/agent/reload")
    observed |= {"the same files": catalog(), "watchers are woken": index() != before}
    agent.config |= {"services": [service("unchanged"), service("changed", 81), service("added"), service("replaced")], "node_meta": {"rack": "7"}}
    agent.write_config()
    agent.put("/v1/agent/reload")
    observed["other files"] = catalog()
    agent.deregister("unchanged")
    observed["deregistered"] = catalog()
    agent.kill()
    start(agent)
    let_pass(10, "each side gets the same time to rejoin")
    services, checks, _ = catalog()
    return observed | {"after a crash": services} | {f"after a crash: {name}": status for name, status in checks.items()}


@scenario()
def test_a_new_agent_gets_a_coordinate(side):
    agent = side.new_client("located")
    seconds = seconds_until(lambda: agent.ask("/v1/coordinate/node/located"), pause=1)
    return {"it is in the catalog": About(seconds, 25)}
