"""What Kubernetes or the servers refuse for one object affects only that object, and is reported on it."""
import contextlib
import json
import socket
import threading
import time
import urllib.error
from collections import Counter

import pytest
from harness import wait_until

from .cluster import PATIENCE, Servers
from .gateways import SETTLING, Gateways, echo, gateway, install, listener, route, to
from .workloads import PREFIX, allow, resource, within

pytestmark = pytest.mark.kubernetes_outages

NODE = "10.88.0.1"
ADMISSION = "admissionregistration.k8s.io/v1"
FROM_CONTROLLER = "request.userInfo.username == 'system:serviceaccount:consul:consul-controller'"


@pytest.fixture(scope="module")
def servers(kubernetes):
    install(kubernetes, "--set syncCatalog.enabled=true,syncCatalog.toConsul=false,syncCatalog.toK8S=true")
    kubernetes.run("kubectl create namespace team")
    kubernetes.apply(*echo("shop", sidecar=True), allow("shop", "front"), gateway("front"), route("steady", "front", to("shop", "/steady")))
    kubernetes.await_rollout("deployment/shop")
    return Servers(kubernetes)


@pytest.fixture
def api(kubernetes, servers):
    """Calls the Gateway `front` during the whole test, and requires that no request fails."""
    answers: Counter[str | int] = Counter()
    stop = threading.Event()
    with contextlib.closing(Gateways(kubernetes)) as gateways:
        def call() -> None:
            while not stop.wait(0.05):
                try:
                    answers[gateways.call("front", "/steady").summary] += 1
                except Exception as error:  # noqa: BLE001
                    answers[repr(error)] += 1

        gateways.expect("front", {"/steady": "shop"})
        caller = threading.Thread(target=call)
        caller.start()
        yield gateways
        stop.set()
        caller.join()
    print(f"{answers.total()} requests, {answers.total() - answers['shop']} failed")
    assert list(answers) == ["shop"], answers


@contextlib.contextmanager
def intercepting(kubernetes, namespace, *objects):
    """Applies admission rules, and waits until they stop a ConfigMap that the test uses as a probe."""
    probe = f"kubectl --namespace={namespace} create configmap probe --dry-run=server --request-timeout=3s"
    kubernetes.apply(*objects)
    try:
        wait_until("the admission rules", lambda: kubernetes.attempt(probe).returncode != 0)
        yield
    finally:
        Gateways(kubernetes).delete(*objects)
        wait_until("the end of the admission rules", lambda: kubernetes.attempt(probe).returncode == 0)


def matching(namespace, resources):
    rules = [{"apiGroups": ["*"], "apiVersions": ["*"], "operations": ["CREATE", "UPDATE", "DELETE"], "resources": [*resources, "configmaps"]}]
    selector = {"matchLabels": {"kubernetes.io/metadata.name": namespace}}
    return rules, selector, [{"name": "controller", "expression": f"{FROM_CONTROLLER} || request.name == 'probe'"}]


def refusing(kubernetes, namespace, *resources):
    """An admission policy answers the controller's writes with 403."""
    rules, selector, conditions = matching(namespace, resources)
    common = {"apiVersion": ADMISSION, "metadata": {"name": "frozen"}}
    policy = {"matchConstraints": {"resourceRules": rules, "namespaceSelector": selector}, "matchConditions": conditions,
              "validations": [{"expression": "false", "reason": "Forbidden", "message": "change freeze"}]}
    return intercepting(kubernetes, namespace, {**common, "kind": "ValidatingAdmissionPolicy", "spec": policy},
                        {**common, "kind": "ValidatingAdmissionPolicyBinding", "spec": {"policyName": "frozen", "validationActions": ["Deny"]}})


def warnings(kubernetes, what, namespace="default"):
    """The messages of the controller's Events about an object, which are found by its uid as `kubectl describe` does."""
    uid = kubernetes.get(f"--namespace={namespace} {what}")["metadata"]["uid"]
    selector = f"involvedObject.uid={uid},reason=ConsulSyncFailed"
    return [event["message"] for event in kubernetes.get(f"--namespace={namespace} events --field-selector={selector}")["items"]]


def expect_warning(kubernetes, what, text, namespace="default"):
    wait_until(f"an Event about {what}", lambda: any(text in it for it in warnings(kubernetes, what, namespace)), SETTLING)


def add_and_delete_a_route(api, name):
    """Returns the seconds that the slower of the two changes took."""
    added = route(name, "front", to("shop", f"/{name}"))
    start = time.monotonic()
    api.apply(added)
    api.expect("front", {f"/{name}": "shop"})
    served = time.monotonic()
    api.expect_status(f"httproute/{name}", {"front.Accepted": True})
    deleted = time.monotonic()
    api.delete(added)
    api.expect("front", {f"/{name}": 404})
    stopped = time.monotonic()
    print(f"a new route was served after {served - start:.1f} s, and a deleted one stopped after {stopped - deleted:.1f} s")
    return max(served - start, stopped - deleted)


def test_a_refused_update_of_one_gateways_pod_stops_no_route(kubernetes, api):
    def pods():
        return kubernetes.get(f"--namespace=team pods --selector={PREFIX}gateway=side")["items"]

    with refusing(kubernetes, "team", "pods"):
        api.apply(*within("team", gateway("side")))
        pod = "pod/" + wait_until("the pod", pods, SETTLING)[0]["metadata"]["name"]
        expect_warning(kubernetes, pod, "change freeze", "team")
        for number in range(3):
            add_and_delete_a_route(api, f"new{number}")
        api.expect_status("--namespace=team gateway/side", {"Programmed": True})
        assert len(warnings(kubernetes, pod, "team")) == 1
    wait_until("the retry", lambda: f"{PREFIX}certificates-version" in pods()[0]["metadata"]["annotations"], SETTLING)


def test_a_gateway_keeps_its_address_when_its_service_cannot_be_updated(kubernetes, api):
    with refusing(kubernetes, "default", "services", "events"):
        kubernetes.apply(gateway("front", listener(), listener("other", port=81)))
        api.expect_status("gateway/front", {"Programmed": "False Invalid"})
        status = kubernetes.get("gateway/front")["status"]
        assert "change freeze" in json.dumps(status["conditions"])
        assert [it["value"] for it in status["addresses"]] == [api.address("front")]
        wait_until("the refusal of the Event", lambda: "cannot send an Event" in kubernetes.controller_log())
        add_and_delete_a_route(api, "meanwhile")
    api.expect_status("gateway/front", {"Programmed": True})
    api.expect("front", {"/steady": "shop"}, port=81)


def test_a_webhook_that_hangs_for_one_team_does_not_delay_another(kubernetes, api):
    rules, selector, conditions = matching("team", ["serviceaccounts", "secrets", "services", "deployments"])
    with socket.create_server((NODE, 0)) as silent:
        webhook = {"name": "silent.example.com", "clientConfig": {"url": f"https://{NODE}:{silent.getsockname()[1]}"}, "timeoutSeconds": 10,
                   "rules": rules, "namespaceSelector": selector, "matchConditions": conditions, "sideEffects": "None", "admissionReviewVersions": ["v1"]}
        configuration = {"apiVersion": ADMISSION, "kind": "ValidatingWebhookConfiguration", "metadata": {"name": "silent"}, "webhooks": [webhook]}
        with intercepting(kubernetes, "team", configuration):
            api.apply(*within("team", gateway("slow")))
            # Waiting for each of the Gateway's four objects would take 40 s per round.
            assert add_and_delete_a_route(api, "early") < 20
            expect_warning(kubernetes, "gateway/slow", "silent.example.com", "team")
            assert add_and_delete_a_route(api, "late") < 20
            api.expect_status("--namespace=team gateway/slow", {"Programmed": "False Pending"})
    api.expect_status("--namespace=team gateway/slow", {"Programmed": True})


def test_a_refused_status_stops_no_other_config_entry(kubernetes, servers, api):
    def names():
        return {entry["Name"] for entry in servers.get("/v1/config/service-defaults")}

    other = resource("ServiceDefaults", "other", {"protocol": "http"})
    with refusing(kubernetes, "team", "servicedefaults/status"):
        api.apply(resource("ServiceDefaults", "frozen", {"protocol": "http"}, namespace="team"))
        expect_warning(kubernetes, "servicedefaults/frozen", "change freeze", "team")
        api.apply(other)
        kubernetes.run("kubectl wait --for=condition=Synced servicedefaults/other")
        assert names() == {"frozen", "other"}
        api.delete(other)
        wait_until("the deletion", lambda: names() == {"frozen"})
    kubernetes.run("kubectl --namespace=team wait --for=condition=Synced servicedefaults/frozen")


def test_an_exported_service_keeps_its_endpoints_when_it_cannot_be_updated(kubernetes, servers):
    def register_and_expect(address):
        def endpoints():
            slices = kubernetes.get("--namespace=consul endpointslices --selector=kubernetes.io/service-name=legacy")["items"]
            return [endpoint["addresses"] for it in slices for endpoint in it["endpoints"]]

        servers.call("PUT", "/v1/catalog/register", {"Node": "machine", "Address": address, "Service": {"Service": "legacy", "Port": 80}})
        wait_until(f"the endpoint {address}", lambda: endpoints() == [[address]], SETTLING)

    register_and_expect("192.0.2.1")
    with refusing(kubernetes, "consul", "services"):
        kubernetes.run(f"kubectl --namespace=consul annotate service/legacy {PREFIX}digest-")
        expect_warning(kubernetes, "service/legacy", "change freeze", "consul")
        register_and_expect("192.0.2.2")


def test_a_wrong_annotation_is_reported_on_its_pod_which_stays_a_backend(kubernetes, api):
    pod = "pod/" + kubernetes.pods("shop")[0]["metadata"]["name"]
    kubernetes.run(f"kubectl annotate --overwrite {pod} {PREFIX}connect-service=bank")
    try:
        expect_warning(kubernetes, pod, "does not own the name")
        add_and_delete_a_route(api, "despite")
    finally:
        kubernetes.run(f"kubectl annotate --overwrite {pod} {PREFIX}connect-service=shop")


@contextlib.contextmanager
def rate_limit(kubernetes, servers, method, status, **rates):
    """Sets the servers' `request_limits` without a restart, and waits until a burst of requests gets the status."""
    def configure(mode):
        found = next(it for it in kubernetes.get("--namespace=consul configmaps")["items"] if "server.json" in it.get("data", {}))
        config = json.loads(found["data"]["server.json"])
        config.setdefault("limits", {})["request_limits"] = {"mode": mode, **rates}
        found["data"]["server.json"] = json.dumps(config)
        # The annotation makes the kubelet deliver the file at once.
        kubernetes.run(f"kubectl replace -f - && kubectl --namespace=consul annotate --overwrite pod/consul-server-0 limits={mode}", json.dumps(found))

    def burst():
        try:
            for _ in range(100):
                servers.call(method, "/v1/kv/probe")
        except urllib.error.HTTPError as error:
            return error.code
        return 200

    servers.call("PUT", "/v1/kv/probe")
    configure("enforcing")
    try:
        wait_until(f"the status {status}", lambda: burst() == status, PATIENCE)
        yield
    finally:
        configure("disabled")
        wait_until("the end of the limit", lambda: burst() == 200, PATIENCE)


def test_status_429_is_a_reason_to_retry(kubernetes, servers, api):
    seen = set()

    def reasons():
        routes = [it for it in kubernetes.get("httproutes")["items"] if it["metadata"]["name"].startswith("many")]
        statuses = [parent for it in routes for parent in it.get("status", {}).get("parents", [])]
        now = {it["reason"] for status in statuses for it in status["conditions"] if it["type"] == "Accepted"}
        seen.update(now, (it["reason"] for it in kubernetes.get("gateway/front")["status"]["conditions"]))
        return now

    with rate_limit(kubernetes, servers, "GET", 429, read_rate=5):
        api.apply(*(route(f"many{number}", "front/http", to("shop", f"/many{number}")) for number in range(40)))
        wait_until("a pending route", lambda: "Pending" in reasons(), SETTLING)
    wait_until("all routes", lambda: reasons() == {"Accepted"}, SETTLING)
    api.expect("front", {f"/many{number}": "shop" for number in range(40)})
    assert seen == {"Accepted", "Programmed", "Pending"}


def test_changes_are_pending_while_the_servers_limit_writes(kubernetes, servers, api):
    def reason():
        return [it["reason"] for it in kubernetes.get("servicedefaults/limited").get("status", {}).get("conditions", [])]

    with rate_limit(kubernetes, servers, "PUT", 503, write_rate=0.001):
        kubernetes.apply(gateway("front", listener(), listener("limited", port=82)))
        api.apply(route("limited", "front/http", to("shop", "/limited")), resource("ServiceDefaults", "limited", {"protocol": "http"}))
        api.expect_status("gateway/front", {"Accepted": True, "Programmed": "False Pending"})
        api.expect_status("httproute/limited", {"front.Accepted": "Unknown Pending"})
        wait_until("the status", lambda: reason() == ["Pending"], SETTLING)
        expect_warning(kubernetes, "httproute/limited", "rate limit")
    api.expect("front", {"/limited": "shop"})
    api.expect_status("gateway/front", {"Programmed": True})
    kubernetes.run("kubectl wait --for=condition=Synced servicedefaults/limited")


def test_diagnose_notices_that_no_controller_runs(kubernetes, servers, api):
    key = "consul-k8s/clusters/default/controller"

    def findings():
        return [it for it in servers.get("/v1/operator/diagnose")["Findings"] if it["Check"] == "kubernetes"]

    def expect(*statuses):
        wait_until(f"the findings {statuses}", lambda: tuple(it["Status"] for it in findings()) == statuses, SETTLING)

    def scale(replicas):
        kubernetes.run(f"kubectl --namespace=consul scale deployment/consul-controller --replicas={replicas}")
        kubernetes.await_rollout("deployment/consul-controller", "consul")

    expect("passing")
    locked = servers.get(f"/v1/kv/{key}")
    kubernetes.run("kubectl --namespace=consul rollout restart deployment/consul-controller")
    kubernetes.await_rollout("deployment/consul-controller", "consul")
    add_and_delete_a_route(api, "restarted")
    assert servers.get(f"/v1/kv/{key}") == locked

    scale(0)
    start = time.monotonic()
    expect("warning")
    print(f"diagnose warned after {time.monotonic() - start:.0f} s")
    assert f"consul kv delete {key}" in findings()[0]["Remedy"]
    servers.call("DELETE", f"/v1/kv/{key}")
    expect()
    scale(1)
    expect("passing")
