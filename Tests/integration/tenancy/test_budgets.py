"""A limit that is reached is visible, and never keeps anybody from removing its cause."""
import concurrent.futures
import threading

from harness import wait_until

from .teams import create_namespace
from .test_namespaces import status


def test_a_flood_of_writes_blocks_no_cure(agent):
    flooder = create_namespace(agent, "shop")
    accessor = agent.call("GET", "/v1/acl/token/self", token=flooder)["AccessorID"]
    session = agent.put("/v1/session/create?ns=shop", {})["ID"]
    for name in "abc":
        agent.register("web", name, agent.ip, 80, Namespace="shop", Check={"TTL": "1h", "Status": "passing"})
        assert agent.put(f"/v1/kv/{name}?ns=shop&acquire={session}")
    semaphore = "/v1/kv/slots/.lock?ns=shop&flags=16210313421097356768"
    agent.put(semaphore, {"Limit": 2, "Holders": {session: True}})
    agent.put("/v1/namespace/shop", {"Budget": {"WritesPerSecond": 1}})
    is_limited, is_over = threading.Event(), threading.Event()

    def flood():
        with agent.client(token=flooder) as client:
            while not is_over.wait(0.005):
                if client.call("PUT", "/v1/kv/flood", "x").status == 429:
                    is_limited.set()

    with concurrent.futures.ThreadPoolExecutor() as pool:
        pool.submit(flood)
        try:
            wait_until("the limit is reached", is_limited.is_set)
            for name in "abc":
                assert agent.put(f"/v1/kv/{name}?ns=shop&release={session}")
                agent.put(f"/v1/agent/check/fail/service:{name}?ns=shop")
            wait_until("all have failed", lambda: agent.get("/v1/health/service/web?ns=shop&passing") == [])
            agent.put("/v1/agent/check/pass/service:a?ns=shop")
            wait_until("one has recovered", lambda: agent.get("/v1/health/service/web?ns=shop&passing"))
            assert agent.put(f"{semaphore}&cas={agent.get(semaphore)[0]['ModifyIndex']}", {"Limit": 2, "Holders": {}})
            for name in "abc":
                agent.put(f"/v1/connect/intentions/exact?ns=shop&source=a&destination={name}", {"Action": "deny"})
                agent.call("DELETE", f"/v1/config/service-intentions/{name}?ns=shop")
            agent.put(f"/v1/session/destroy/{session}?ns=shop")
            assert "namespace shop (1 writes per second)" in agent.request("GET", "/v1/operator/diagnose").text
            agent.call("DELETE", f"/v1/acl/token/{accessor}?ns=shop")
        finally:
            is_over.set()
    wait_until("deleting what does not exist is limited", lambda: status(agent, "DELETE /v1/kv/absent?ns=shop") == 429)


def test_tokens_and_config_entries_are_limited_also_after_a_restore(agent):
    agent.cli("namespace", "create", "-name=shop", "-max-tokens=1", "-max-config-entries=1")
    token = agent.put("/v1/acl/token?ns=shop", {})
    agent.put("/v1/config?ns=shop", {"Kind": "service-defaults", "Name": "a"})
    agent.put("/v1/snapshot", agent.request("GET", "/v1/snapshot").body)

    def additions():
        return [status(agent, "PUT /v1/acl/token?ns=shop", {}), status(agent, "PUT /v1/config?ns=shop", {"Kind": "service-defaults", "Name": "b"})]

    assert additions() == [507, 507]
    assert "namespace shop (1 of 1 tokens)" in agent.request("GET", "/v1/operator/diagnose").text
    agent.call("DELETE", f"/v1/acl/token/{token['AccessorID']}?ns=shop")
    agent.call("DELETE", "/v1/config/service-defaults/a?ns=shop")
    assert additions() == [200, 200]
