"""When sessions end, and when their locks can be taken again."""

from harness import let_pass, wait_until

from . import About, scenario
from .timing import seconds_until, side_by_side


@scenario()
def test_a_session_ends_at_twice_its_ttl_and_its_lock_is_free_after_the_delay(side):
    agent = side.clients[0]
    successor = agent.put("/v1/session/create", {"Checks": []})["ID"]
    session = agent.put("/v1/session/create", {"TTL": "10s", "Checks": []})["ID"]
    assert agent.put(f"/v1/kv/expiring?acquire={session}")
    return {
        "the session ends": About(seconds_until(lambda: not agent.get(f"/v1/session/info/{session}")), 3),
        "the lock is free": About(seconds_until(lambda: agent.put(f"/v1/kv/expiring?acquire={successor}")), 3),
    }


@scenario()
def test_renewals_keep_a_session_and_only_an_invalidation_delays_its_lock(side):
    agent = side.new_client("sessions")
    successor = agent.put("/v1/session/create")["ID"]

    def holding(key, **fields):
        session = agent.put("/v1/session/create", fields)["ID"]
        assert agent.put(f"/v1/kv/{key}?acquire={session}")
        return session

    def delay(key, end, **fields):
        end(holding(key, **fields))
        wait_until("the lock is released", lambda: "Session" not in (agent.ask(f"/v1/kv/{key}") or [{}])[0])
        status = agent.request("GET", f"/v1/kv/{key}").status
        return status, About(seconds_until(lambda: agent.put(f"/v1/kv/{key}?acquire={successor}")), 3)

    def destroy(session):
        agent.put(f"/v1/session/destroy/{session}")

    def renewed():
        session = holding("renewed", TTL="10s")
        for _ in range(3):
            let_pass(14, "more than the TTL, and less than twice as much")
            agent.put(f"/v1/session/renew/{session}")
        seconds = seconds_until(lambda: not agent.get(f"/v1/session/info/{session}"))
        return About(seconds, 3), agent.request("PUT", f"/v1/session/renew/{session}").status

    def checked(name, ending):
        agent.put("/v1/agent/check/register", {"Name": name, "TTL": "1h", "Status": "passing"})
        wait_until("the check is in the catalog", lambda: any(it["CheckID"] == name for it in agent.get("/v1/health/node/sessions")))
        return delay(name, lambda _: agent.put(f"/v1/agent/check/{ending}/{name}"), Checks=[name], LockDelay="8s")

    return side_by_side({
        "renewed": renewed,
        "released": lambda: delay("released", lambda session: agent.put(f"/v1/kv/released?release={session}")),
        "destroyed": lambda: delay("destroyed", destroy),
        "deleting": lambda: delay("deleting", destroy, Behavior="delete"),
        "no delay": lambda: delay("undelayed", destroy, LockDelay="0s"),
        "a delay as a small number": lambda: delay("numbered", destroy, LockDelay=7),
        "a delay above the maximum": lambda: delay("delayed", destroy, LockDelay="100s"),
        "its check fails": lambda: checked("session-failing", "fail"),
        "its check is removed": lambda: checked("session-removed", "deregister"),
    })
