"""Agents that fail, leave and return."""
import time

from harness import let_pass, wait_until

from . import About, Setting, scenario
from .names import ask, header
from .side import start
from .timing import seconds_until

MEMBERS = Setting("members")
STATUSES = {1: "alive", 2: "leaving", 3: "left", 4: "failed"}


def with_service(side, name, config=None):
    """A client agent with a service, and a session that holds a key, all of its own name."""
    agent = side.new_client(name, config)
    agent.put("/v1/agent/service/register", {"Name": name})
    wait_until("the service is in the catalog", lambda: agent.get(f"/v1/health/service/{name}?passing"))
    # Consul registers its node again if a first sync falls into its leaving.
    let_pass(6, "the first sync is over")
    assert agent.put(f"/v1/kv/{name}?acquire={agent.put('/v1/session/create')['ID']}")
    return agent


def member(observer, name):
    return next((STATUSES[it["Status"]] for it in observer.get("/v1/agent/members") if it["Name"] == name), None)


def is_found(side, name):
    return bool(side.clients[0].get(f"/v1/health/service/{name}?passing"))


def state(side, name):
    let_pass(5, "each side gets the same time to update its catalog")
    observer = side.clients[0]
    return {
        "member": member(observer, name), "checks": [(it["CheckID"], it["Status"], it["Output"]) for it in observer.get(f"/v1/health/node/{name}")],
        "instances": len(observer.get(f"/v1/catalog/service/{name}")), "locked": "Session" in observer.get(f"/v1/kv/{name}")[0],
        "DNS": [header(ask(observer, f"{name}.{kind}.consul")) for kind in ("service", "node")],
    }


@scenario(MEMBERS)
def test_an_agent_that_crashes_returns_and_is_forced_to_leave(side):
    agent = with_service(side, "crashing")
    agent.kill()
    observed = {"it is noticed": About(seconds_until(lambda: not is_found(side, "crashing")), 12), "failed": state(side, "crashing")}
    start(agent)
    observed |= {"it is back": About(seconds_until(lambda: is_found(side, "crashing")), 8), "returned": state(side, "crashing")}
    agent.kill()
    wait_until("it has failed", lambda: member(side.servers[0], "crashing") == "failed")
    side.servers[0].put("/v1/agent/force-leave/crashing")
    observed["forced to leave"] = state(side, "crashing")
    side.servers[0].put("/v1/agent/force-leave/crashing?prune")
    # Consul's other agents sometimes keep listing a member that had left before it was pruned.
    return observed | {"pruned": state(side, "crashing") | {"member": member(side.servers[0], "crashing")}}


@scenario(MEMBERS)
def test_an_agent_that_leaves_and_returns(side):
    agent = with_service(side, "leaving")
    began = time.monotonic()
    agent.process.terminate()
    observed = {"it is gone": About(seconds_until(lambda: not is_found(side, "leaving")), 3), "exit status": agent.process.wait(60)}
    observed |= {"it has ended": About(time.monotonic() - began, 4), "left": state(side, "leaving")}
    start(agent)
    return observed | {"it is back": About(seconds_until(lambda: is_found(side, "leaving")), 8), "returned": state(side, "leaving")}


@scenario(MEMBERS)
def test_an_agent_that_stands_still_or_restarts_quickly(side):
    agent = with_service(side, "pausing", {"leave_on_terminate": False})
    agent.pause()
    let_pass(2, "the short pause")
    agent.resume()
    observed = {"after a short pause": state(side, "pausing")}
    agent.pause()
    observed["it is noticed"] = About(seconds_until(lambda: not is_found(side, "pausing")), 12)
    agent.resume()
    observed |= {"it is back": About(seconds_until(lambda: is_found(side, "pausing")), 30), "after a long pause": state(side, "pausing")}
    agent.stop()
    agent.join = []
    start(agent)
    wait_until("it has joined again", lambda: agent.ask("/v1/status/leader") and is_found(side, "pausing"), 120)
    return observed | {"restarted without retry_join": state(side, "pausing")}


@scenario(Setting("servers"))
def test_servers_that_fail_until_there_is_no_quorum(side):
    client = side.clients[0]
    side.add_instance("lasting", "lasting", "10.10.0.1")
    session = client.put("/v1/session/create", {"TTL": "15s", "Checks": []})["ID"]
    leader = side.cluster.wait_for_leader()
    let_pass(15, "the session uses up its TTL")
    leader.kill()
    wait_until("a write", lambda: client.request("PUT", "/v1/kv/after", "").status == 200)
    observed = {"the new leader gives a session its whole time": About(seconds_until(lambda: client.ask(f"/v1/session/info/{session}") == []), 6)}
    observed["voters"] = len(client.get("/v1/operator/raft/configuration")["Servers"])
    observed["the dead server"] = member(client, leader.name)
    observed["servers in DNS"] = len(ask(client, "consul.service.consul").answer)
    health = client.request("GET", "/v1/operator/autopilot/health")
    observed["autopilot"] = health.status, health.json()["Healthy"], health.json()["FailureTolerance"]
    second = side.cluster.wait_for_leader()
    second.kill()
    let_pass(25, "the outage")

    def outcome(method, path):
        began = time.monotonic()
        response = client.request(method, path, timeout=60)
        return response.status, "No cluster leader" in response.text, About(time.monotonic() - began, 3)

    observed |= {f"without a quorum: {method} {path}": outcome(method, path) for method, path in [
        ("PUT", "/v1/kv/after"), ("GET", "/v1/kv/after"), ("GET", "/v1/kv/after?stale"), ("GET", "/v1/health/service/lasting"),
        ("GET", "/v1/health/service/lasting?stale"), ("GET", "/v1/health/service/lasting?max_stale=5s"), ("GET", "/v1/status/leader")]}
    observed["without a quorum: DNS"] = header(ask(client, "lasting.service.consul"))
    return observed


@scenario(MEMBERS)
def test_a_node_that_is_removed_from_the_catalog_returns(side):
    with_service(side, "removed")
    side.servers[0].put("/v1/catalog/deregister", {"Node": "removed"})
    wait_until("the service and serfHealth are back", lambda: is_found(side, "removed") and side.clients[0].get("/v1/health/node/removed"), 150)
    return state(side, "removed")


@scenario(Setting("growing"))
def test_servers_that_join_leave_and_restart(side):
    client = side.clients[0]

    def voters():
        return sum(it["Voter"] for it in (client.ask("/v1/operator/raft/configuration") or {"Servers": []})["Servers"])

    def joining(name):
        return start(side.new_agent(name, {"bootstrap_expect": 0}, mode="server", join=[server.ip for server in side.servers]))

    let_pass(15, "only an established leader waits for servers to be stable")
    began = time.monotonic()
    fourth, fifth = joining("fourth"), joining("fifth")
    observed = {"they vote": About(seconds_until(lambda: voters() == 5), 15), "they vote early": time.monotonic() - began < 10}
    began = time.monotonic()
    fifth.put("/v1/agent/leave")
    observed["a server leaves"] = fifth.process.wait(60), About(time.monotonic() - began, 5), voters(), member(client, "fifth")
    observed["a server is stopped"] = fourth.stop()
    observed["it is removed"] = About(seconds_until(lambda: voters() == 3), 15)
    for server in side.servers:
        server.kill()
    let_pass(20, "the outage")
    for server in side.servers:
        start(server)
    wait_until("a write", lambda: client.request("PUT", "/v1/kv/after", "").status == 200, 120)
    side.cluster.wait_until_whole()
    wait_until("all nodes are healthy", lambda: client.ask("/v1/health/state/critical") == [])
    return observed | {"nodes after all servers have crashed": [it["Node"] for it in client.get("/v1/catalog/nodes")]}
