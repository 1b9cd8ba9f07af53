"""What the built-in proxy does about instances that fail or are slow."""
import concurrent.futures

import pytest
from harness import wait_until

from .calls import ask, exchange, who
from .marks import builtin_only
from .scripted import Scripted

pytestmark = builtin_only

NEVER_EJECT = {"max_failures": 1000}


@pytest.fixture
def start_two(mesh, start_pair):
    """Two instances that take turns."""
    mesh.configure({"Kind": "service-resolver", "Name": "api", "LoadBalancer": {"Policy": "round_robin"}})
    return lambda **options: start_pair(2, options)


def test_a_request_ends_at_its_timeout(pair):
    pair.route("hasty", RequestTimeout="300ms", PrefixRewrite="/s")
    assert ask(pair.api, "/low") == (504, "upstream request timeout")


def test_a_slow_try_is_repeated_at_another_instance(start_two):
    pair = start_two(per_try_timeout_ms=2000, passive_health_check=NEVER_EJECT)
    pair.route("patient", NumRetries=3, RetryOn=["5xx"], RequestTimeout="1h")
    pair.instances[0].is_stuck = True
    assert {who(pair.api, "/stuck") for _ in range(3)} == {"api-1"}
    assert "/stuck" in pair.instances[0].seen


def test_failures_are_retried_within_a_budget(start_two):
    pair = start_two(passive_health_check=NEVER_EJECT)
    first, second = pair.instances
    pair.route("patient", NumRetries=3, RetryOn=["5xx"])
    first.is_ill = True
    assert {who(pair.api, "/ill") for _ in range(10)} == {"api-1"} and "/ill" in first.seen
    second.is_ill = True
    with concurrent.futures.ThreadPoolExecutor(8) as threads:
        assert set(threads.map(lambda _: who(pair.api, "/storm"), range(300))) == {503}
    tries = (first.seen + second.seen).count("/storm")
    assert 400 <= tries <= 300 + 100 + 300 / 5, f"{tries} tries for 300 requests"


def test_requests_beyond_the_limit_are_refused(start_two):
    pair = start_two(limits={"max_concurrent_requests": 2})
    pair.route("patient", RequestTimeout="1h")
    with concurrent.futures.ThreadPoolExecutor(5) as threads:
        answers = [threads.submit(ask, pair.api, "/slow") for _ in range(5)]
        wait_until("three are answered while two are held", lambda: sum(answer.done() for answer in answers) >= 3)
        for instance in pair.instances:
            instance.release.set()
    assert sorted(answer.result()[0] for answer in answers) == [200, 200, 503, 503, 503]


def test_an_instance_is_ejected_after_five_failures(start_two):
    pair = start_two()
    wait_until("both answer", lambda: {who(pair.api), who(pair.api)} == {"api-0", "api-1"})
    pair.instances[0].is_ill = True
    answers = [who(pair.api) for _ in range(30)]
    assert answers.count(503) == 5 and set(answers[10:]) == {"api-1"}, answers


@pytest.mark.parametrize("policy", ["ring_hash", "maglev"])
def test_a_user_stays_with_one_instance(mesh, start_pair, policy):
    pair = start_pair(3)
    mesh.configure({"Kind": "service-resolver", "Name": "api", "LoadBalancer": {"Policy": policy, "HashPolicies": [
        {"Field": "header", "FieldValue": "X-User", "Terminal": True},
        {"Field": "cookie", "FieldValue": "seat", "CookieConfig": {"Session": True}}]}})
    pair.route(policy)
    seats = [[who(pair.api, headers={"x-user": str(user)}) for user in range(30)] for _ in range(2)]
    assert seats[0] == seats[1] and len(set(seats[0])) == 3, seats
    assert b"set-cookie: seat=" in exchange(pair.api, b"GET / HTTP/1.0\r\n\r\n")


def test_the_caller_does_not_wait_for_a_mirror(mesh, start_pair):
    pair = start_pair(options={"mirror_to": "shadow"})
    pair.route("patient", RequestTimeout="1h")
    mesh.configure({"Kind": "service-resolver", "Name": "shadow", "RequestTimeout": "1h"})
    shadow = mesh.service("shadow", 9100, handler=Scripted)
    mesh.sidecars("shadow")
    wait_until("web reaches shadow", lambda: who(mesh.at(9192)) == "shadow")
    shadow.is_stuck = True
    assert who(pair.api, "/both") == "api-0"
    wait_until("shadow gets a copy", lambda: "/both" in shadow.seen)
    shadow.release.set()
