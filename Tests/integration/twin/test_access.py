"""How long tokens work, and what discovery does without permission."""
import functools

from harness import let_pass, wait_until

from . import NEWER, About, Listed, Setting, scenario
from .names import ask, header
from .timing import seconds_until, side_by_side

ROOT = "5ec7e700-0000-4000-8000-000000000001"
GUARDED = Setting("access", config={
    "primary_datacenter": "dc1", "acl": {"enabled": True, "default_policy": "deny", "tokens": {"master": ROOT, "agent": ROOT}}}, token=ROOT)
READER = 'service_prefix "" { policy = "read" } node_prefix "" { policy = "read" } key_prefix "" { policy = "read" }'


def new_client(side, name):
    agent = side.new_client(name)
    # Consul begins in the mode of its older ACLs.
    wait_until("the agents know policies", lambda: all(it.ask("/v1/acl/policies") for it in [*side.servers, agent]), 120)
    return agent


def new_token(side, name, rules, **fields):
    policy = side.servers[0].put("/v1/acl/policy", {"Name": name, "Rules": rules})
    token = side.servers[0].put("/v1/acl/token", {"Policies": [{"ID": policy["ID"]}], **fields})
    return token | {"Policy": policy}


def reading(agent, path, token):
    response = agent.request("GET", path, token=token["SecretID"])
    return response.status, len(response.json()) if response.status == 200 else None


@scenario(GUARDED)
def test_a_token_stops_working_when_it_is_deleted_narrowed_or_expired(side):
    agent = new_client(side, "revoking")
    side.add_instance("guarded", "guarded", "10.12.0.1")
    endings = {
        "deleted": lambda token: side.servers[0].call("DELETE", f"/v1/acl/token/{token['AccessorID']}"),
        "narrowed": lambda token: side.servers[0].put(f"/v1/acl/policy/{token['Policy']['ID']}", {"Name": token["Policy"]["Name"], "Rules": ""}),
        "expired": lambda _: None,
    }
    paths = ["/v1/health/service/guarded", "/v1/health/service/guarded?stale", "/v1/agent/members"]

    def outcome(ending, path, token):
        seconds = seconds_until(lambda: not reading(agent, path, token)[1], pause=1)
        # The agent itself may go on trusting a token for `token_ttl`, but need not.
        is_cached = path == "/v1/agent/members" and ending != "expired"
        return seconds < 36 if is_cached else About(seconds, 6), reading(agent, path, token)

    def outcomes(ending):
        token = new_token(side, ending, READER, **({"ExpirationTTL": "1m"} if ending == "expired" else {}))
        for path in paths:
            wait_until("the token works", lambda path=path: reading(agent, path, token)[1])
        endings[ending](token)
        return side_by_side({path: functools.partial(outcome, ending, path, token) for path in paths})

    observed = side_by_side({ending: functools.partial(outcomes, ending) for ending in endings})
    return {f"{ending}: {path}": observed[ending][path] for ending in endings for path in paths}


@scenario(GUARDED, listed={"*anonymous: /v1/health/connect/*": Listed(NEWER, ours=(403, None))})
def test_a_busy_agent_refuses_what_a_quiet_one_refuses(side):
    agent = new_client(side, "refusing")
    side.add_instance("refused", "refused", "10.12.0.2")
    tokens = {"reader": new_token(side, "reader", READER), "no nodes": new_token(side, "no-nodes", 'service_prefix "" { policy = "read" }'),
              "unknown": {"SecretID": "5ec7e700-0000-4000-8000-00000000dead"}, "anonymous": {"SecretID": ""}}
    paths = [f"/v1/health/{kind}/refused?{mode}" for kind in ("service", "connect") for mode in ("stale", "cached")]
    side.settle()

    def read(state):
        return {f"{state}, {name}: {path}": reading(agent, path, token) for name, token in tokens.items() for path in paths}

    def hurry():
        with agent.client(token=tokens["reader"]["SecretID"]) as client:
            for _ in range(150):
                client.call("GET", paths[0])

    quiet = read("quiet")
    for _ in range(2):
        side_by_side(dict.fromkeys(range(4), hurry))
        busy = read("busy")
    return quiet | busy | {"DNS without a token": [header(ask(agent, f"refused.{kind}.consul")) for kind in ("service", "node")]}


@scenario(GUARDED, listed={"the deregistered service remains": Listed(NEWER, ours=False)})
def test_a_service_whose_token_is_gone_does_not_hold_up_the_others(side):
    agent = new_client(side, "syncing")
    tokens = {name: new_token(side, name, f'service "{name}" {{ policy = "write" }}') for name in ("orphan", "sibling", "departing")}

    def catalog():
        let_pass(5, "each side gets the same time to sync")
        return {it["ServiceID"]: it["Status"] for it in agent.get("/v1/health/node/syncing")}

    side.settle()
    for name, token in tokens.items():
        agent.call("PUT", "/v1/agent/service/register", {"Name": name, "Check": {"TTL": "1h", "Status": "passing"}}, token=token["SecretID"])
    observed = {"at first": catalog()}
    for name in "orphan", "departing":
        agent.call("DELETE", f"/v1/acl/token/{tokens[name]['AccessorID']}")
    for name in "orphan", "sibling":
        agent.put(f"/v1/agent/check/fail/service:{name}")
    agent.deregister("departing")
    statuses = catalog()
    observed |= {"the deregistered service remains": bool(statuses.pop("departing", None)), "without their tokens": statuses}
    agent.put("/v1/agent/service/register", {"Name": "orphan", "Check": {"TTL": "1h"}})
    return observed | {"registered again": catalog()["orphan"]}
