"""When blocking queries return."""
import functools
import time

from harness import let_pass, wait_until_steady

from . import About, Listed, Setting, scenario
from .timing import side_by_side

# Writes of other scenarios would raise the indexes.
INDEXES = Setting("indexes")
SPREAD = Listed("waits up to a sixteenth longer", {"mean": About(82.5, 2.5), "spread": True, "early": False})

ROUTES = [
    *(f"/v1/{route}" for route in [
        "catalog/nodes", "catalog/services", "catalog/node/one", "catalog/node-services/one", "catalog/service/api", "catalog/connect/api",
        "health/service/api", "health/service/api?passing", "health/service/api?tag=v2", "health/service/other", "health/connect/api",
        "health/checks/api", "health/node/one", "health/state/critical", "health/state/passing", "catalog/nodes?node-meta=rack:7",
        "kv/app/a", "kv/app/?recurse", "kv/app/?keys", "kv/app/deep/?recurse", "config/service-defaults", "config/service-defaults/api"]),
]


def register(node, service=None, check=None, **fields):
    return "PUT", "/v1/catalog/register", {"Node": node, "Address": "10.7.0.1", "Service": service, "Check": check, **fields}


def deregister(node, **fields):
    return "PUT", "/v1/catalog/deregister", {"Node": node, **fields}


def proxy(name, destination="api"):
    return {"Kind": "connect-proxy", "Service": name, "Port": 21000, "Proxy": {"DestinationServiceName": destination}}


def check(name, status, service=""):
    return {"CheckID": name, "Name": name, "Status": status, "ServiceID": service}


CHANGES = {
    "an instance": register("one", {"Service": "api"}, check("api", "passing", "api")),
    "a second instance": register("two", {"Service": "api", "Tags": ["v2"]}),
    "a proxy": register("one", proxy("api-proxy")),
    "a proxy of another name": register("two", proxy("api-sidecar-proxy")),
    "a newer instance": register("two", {"Service": "unrelated"}),
    "the older proxy goes": deregister("one", ServiceID="api-proxy"),
    "a failing check": register("one", None, check("api", "critical", "api")),
    "a check of the node": register("two", None, check("disk", "critical")),
    "the check of the node goes": deregister("two", CheckID="disk"),
    "a tag goes": register("two", {"Service": "api"}),
    "metadata of the node": register("one", NodeMeta={"rack": "7"}),
    "an address": register("one", Address="10.7.0.2"),
    "the check goes": deregister("one", CheckID="api"),
    "an instance gets another name": register("one", {"ID": "api", "Service": "other"}),
    "the proxy gets another destination": register("two", proxy("api-sidecar-proxy", "other")),
    "the last instance goes with its node": deregister("two"),
    "the last node goes": deregister("one"),
    "a key": ("PUT", "/v1/kv/app/a", "1"),
    "a deeper key": ("PUT", "/v1/kv/app/deep/b", "1"),
    "a newer key": ("PUT", "/v1/kv/app/c", "1"),
    "the older key goes": ("DELETE", "/v1/kv/app/a"),
    "a wider prefix goes": ("DELETE", "/v1/kv/ap?recurse"),
    "a config entry": ("PUT", "/v1/config", {"Kind": "service-defaults", "Name": "api", "Protocol": "http"}),
    "the config entry goes": ("DELETE", "/v1/config/service-defaults/api"),
}


@scenario(INDEXES, listed=dict.fromkeys(
    ["/v1/catalog/node/one", "/v1/catalog/node-services/one", "/v1/*/connect/api"], Listed("rises whenever the body changes", ours=[])))
def test_the_index_rises_whenever_the_body_changes(side):
    agent = side.clients[0]
    wait_until_steady("the first syncs of the agents have changed their nodes", lambda: agent.get("/v1/catalog/nodes"), 10)

    def read():
        return {route: agent.request("GET", route) for route in ROUTES}

    missed = {route: [] for route in ROUTES}
    changed = set()
    before = read()
    for what, request in CHANGES.items():
        agent.call(*request)
        after = read()
        for route in ROUTES:
            if before[route].body != after[route].body:
                changed.add(route)
                if after[route].consul_index <= before[route].consul_index:
                    missed[route].append(what)
        before = after
    assert changed == set(ROUTES)
    return missed


@scenario(listed={"client: *cached": SPREAD, "server: *cached": SPREAD})
def test_a_blocking_query_waits_for_its_time_and_a_random_sixteenth(side):
    side.add_instance("waiting", "waiting", "10.7.1.1")
    agents = {"client": side.new_client("waiting-client"), "server": side.servers[1]}
    agents["client"].put("/v1/kv/waiting", "")
    side.settle()

    def wait(agent, path, seconds, ahead=0):
        index = agent.request("GET", path).consul_index + ahead
        began = time.monotonic()
        response = agent.request("GET", f"{path}&index={index}&wait={seconds}s", timeout=seconds + 60)
        assert response.status == 200, response.text
        return time.monotonic() - began

    def waits(agent, path):
        times = side_by_side({number: functools.partial(wait, agent, path, 80) for number in range(16)}).values()
        return {"mean": About(sum(times) / len(times), 2.5), "spread": max(times) - min(times) > 1.5, "early": min(times) < 80}

    paths = ["/v1/kv/waiting?stale", "/v1/health/service/waiting?passing", "/v1/health/service/waiting?cached"]
    return side_by_side({
        **{f"{name}: {path}": functools.partial(waits, agent, path) for name, agent in agents.items() for path in paths},
        **{f"an index from the future: {path}": lambda path=path: About(wait(agents["client"], path, 10, 10**6), 3) for path in paths},
    })


@scenario()
def test_a_blocking_query_returns_for_its_own_changes_only(side):
    agent = side.new_client("waking")
    side.add_instance("waking", "waking-1", "10.7.2.1")
    agent.put("/v1/kv/waking/a", "1")
    side.settle()

    def returns(path, change):
        """Whether the query returns long before its time."""
        index = agent.request("GET", path).consul_index
        began = time.monotonic()
        side_by_side({"query": lambda: agent.request("GET", f"{path}&index={index}&wait=6s"),
                      "change": lambda: let_pass(1, "the query blocks") or change()})
        return time.monotonic() - began < 5.5

    changes = {
        "the same registration": lambda: side.add_instance("waking", "waking-1", "10.7.2.1"),
        "another service of the node": lambda: side.add_instance(f"beside-{time.monotonic_ns()}", "waking-1", "10.7.2.1"),
        "a new port": lambda: side.add_instance("waking", "waking-1", "10.7.2.1", time.monotonic_ns() // 10**6 % 60000),
    }
    health = {f"{path}: {what}": returns(f"/v1/health/service/waking?{path}", change) for what, change in changes.items() for path in ["stale", "cached"]}
    keys = {"the same value": ("a", "1"), "a longer key": ("ab", "1"), "a new value": ("a", "2")}
    return health | {what: returns("/v1/kv/waking/a?stale", functools.partial(agent.put, f"/v1/kv/waking/{key}", value))
                     for what, (key, value) in keys.items()}
