"""When sessions end, and when their locks can be taken again."""
from . import About, scenario
from .timing import seconds_until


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
