"""The differential test notices when a real proxy does something else than the model says."""
import pytest

from .checker import Checker, report
from .model import outcomes
from .placement import Placement
from .scenario import Door, Instance, Request, Scenario
from .testbed import Testbed

DOOR = Door("sidecar", "svc-web", 10_001, "svc-api")
REQUESTS = {
    "denied": Request(DOOR, path="/admin"),
    "routed": Request(DOOR, path="/old/x"),
    "retried": Request(DOOR, path="/old/x", failures=1, failure="503"),
    "split": Request(DOOR, path="/split"),
    "hashed": Request(DOOR, path="/hashed", headers=(("x-t-user", "ann"),)),
}
HASHING = {"Policy": "maglev", "HashPolicies": [{"Field": "header", "FieldValue": "x-t-user"}]}


def shop(denied="/admin", weights=(50, 50), balancer=HASHING, **route):
    destination = {"ServiceSubset": "v1", "PrefixRewrite": "/new", "RetryOn": ["5xx"], "RequestHeaders": {"Set": {"x-t-a": "1"}},
                   "ResponseHeaders": {"Remove": ["x-t-b"]}, **route}
    subsets = {"all": {}, **{version: {"Filter": f"Service.Meta.version == {version}"} for version in ("v1", "v2")}}
    return Scenario("allow", [Instance("instance-1", "svc-api", "v1"), Instance("instance-2", "svc-api", "v2")], [DOOR], [
        {"Kind": "service-defaults", "Name": "svc-api", "Protocol": "http"},
        {"Kind": "service-resolver", "Name": "svc-api", "Subsets": subsets, "LoadBalancer": balancer},
        {"Kind": "service-splitter", "Name": "svc-api", "Splits": [
            {"Weight": weights[0], "ServiceSubset": "v1"}, {"Weight": weights[1], "ServiceSubset": "v2"}]},
        {"Kind": "service-router", "Name": "svc-api", "Routes": [
            {"Match": {"HTTP": {"PathPrefix": "/old"}}, "Destination": destination},
            {"Match": {"HTTP": {"PathPrefix": "/hashed"}}, "Destination": {"ServiceSubset": "all"}}]},
        {"Kind": "service-intentions", "Name": "svc-api", "Sources": [
            {"Name": "svc-web", "Permissions": [{"Action": "deny", "HTTP": {"PathExact": denied}}]}]}])


# How the proxies' mesh differs from the model's, and the requests that show it.
LIES = [
    ({}, set()),
    ({"denied": "/other"}, {"denied"}),
    ({"ServiceSubset": "v2"}, {"routed", "retried"}),
    ({"PrefixRewrite": "/newer"}, {"routed", "retried"}),
    ({"RequestHeaders": {}}, {"routed", "retried"}),
    ({"ResponseHeaders": {}}, {"routed", "retried"}),
    ({"RetryOn": []}, {"retried"}),
    ({"weights": (100, 0)}, {"split"}),
    ({"balancer": {"Policy": "round_robin"}}, {"hashed"}),
]


@pytest.mark.duration(10)
def test_the_checker_notices_each_kind_of_wrong_answer(binary):
    probes = [(request, outcomes(shop(), request)) for request in REQUESTS.values()]
    with Testbed(binary, "builtin", "allow", 78, Placement({})) as testbed:
        for lie, noticed_by in LIES:
            testbed.deploy(shop(**lie))
            found = Checker(testbed.ask).check(probes)
            text = report(7, shop(), {"builtin": found}, {"builtin": testbed.ask})
            assert {disagreement.probe[0] for disagreement in found} == {REQUESTS[name] for name in noticed_by}, f"{lie}\n{text}"
            assert "--first-mesh=7" in text and text.count("WRONG") == len(noticed_by)
