"""What an agent does with the results of its checks: it logs their causes, and deregisters services that stay critical."""

import pytest
from harness import Agent, assert_stays, wait_until

FAILURES = {
    "refused": ({"TCP": "127.12.1.1:1", "Interval": "1s"}, "connection refused"),
    "status": ({"HTTP": "http://127.12.1.1:8500/v1/absent", "Interval": "1s"}, "404 Not Found"),
    "silent-script": ({"Args": ["sh", "-c", "exit 3"], "Interval": "1s"}, "exit code 3"),
    "script": ({"Args": ["sh", "-c", "echo disk is full; exit 1"], "Interval": "1s"}, "exit code 1: disk is full"),
    "expired": ({"TTL": "1s"}, "TTL expired"),
    "reported": ({"TTL": "1h"}, "queue is stuck"),
    "alias": ({"AliasService": "absent"}, "absent"),
}


def test_a_check_that_fails_from_the_start_is_logged_once_with_its_cause(binary):
    with Agent(binary, "127.12.1.1", {"enable_script_checks": True, "log_level": "info"}) as agent:
        for name, (definition, _) in FAILURES.items():
            agent.register(name, name, agent.ip, 80, Check={"CheckID": name, **definition})
        agent.put("/v1/agent/check/fail/reported?note=queue+is+stuck")

        def warnings(name):
            return [line for line in agent.log.read_text().splitlines() if "[WARN]" in line and f"check={name} " in line]

        wait_until("each check is logged", lambda: all(map(warnings, FAILURES)))
        assert_stays("the warnings of each check", lambda: {name: len(warnings(name)) for name in FAILURES}, dict.fromkeys(FAILURES, 1), 2)
        for name, (_, cause) in FAILURES.items():
            [line] = warnings(name)
            assert cause in line and f"service={name}" in line


@pytest.mark.extended
@pytest.mark.duration(15)
def test_the_period_until_deregistration_starts_with_the_first_failure_of_a_registration(binary):
    period = 6
    with Agent(binary, "127.12.2.1", {"check_deregister_interval_min": "1s"}) as agent:
        def register(name, **check):
            agent.register(name, name, agent.ip, 80, Check={"DeregisterCriticalServiceAfter": f"{period}s", **check})

        register("unchecked", TTL="1h")
        for name in ("dead", "restarted"):
            register(name, TTL="1h")
            agent.put(f"/v1/agent/check/fail/service:{name}")
        register("restarted", TTL="1h")
        register("never-up", TCP=f"{agent.ip}:1", Interval="1s")
        wait_until("the failed services are gone", lambda: not {"dead", "never-up"} & agent.get("/v1/agent/services").keys())
        assert_stays("the services", lambda: set(agent.get("/v1/agent/services")), {"unchecked", "restarted"}, 2)
