"""The resources of tutorials and the usual layouts of Helm charts, applied to a cluster with traffic."""
import collections
import contextlib
import json

import pytest
from harness import wait_until

from .cluster import PATIENCE, Servers
from .traffic import call
from .tutorial_resources import RESOURCES
from .workloads import SERVE, account, allow, alone, pod, resource, service

pytestmark = [pytest.mark.kubernetes_outages, pytest.mark.usefixtures("installation")]


@pytest.fixture(scope="module")
def installation(kubernetes):
    kubernetes.run("helm install consul $CHART --namespace consul --create-namespace --set server.replicas=1,controller.replicas=1")
    kubernetes.await_installation()
    kubernetes.apply(*service("shop", pod("shop")))
    kubernetes.await_rollout("deployment/shop")
    return Servers(kubernetes)


@contextlib.contextmanager
def calls(kubernetes, *addresses):
    """Calls each address from `shop` all the time. Yields how often each pod answered at each address; no call may fail."""
    answers = {address: collections.Counter() for address in addresses}
    for address in addresses:
        wait_until(f"a call to {address}", lambda address=address: call(kubernetes, "shop", address), PATIENCE)
    kubernetes.execute("shop", f"""
        rm -f /tmp/stop /tmp/done
        (until [ -e /tmp/stop ]; do
           for address in {" ".join(addresses)}; do echo $address $(timeout 10 wget -qO- http://$address || echo FAILED); done
           sleep 0.05
         done; touch /tmp/done) > /tmp/answers 2> /dev/null < /dev/null &""")
    yield answers
    stop = "until [ $(wc -l < /tmp/answers) -ge 60 ]; do sleep 0.1; done; touch /tmp/stop; until [ -e /tmp/done ]; do sleep 0.1; done"
    for line in kubernetes.execute("shop", f"{stop}; cat /tmp/answers").stdout.splitlines():
        address, _, answer = line.partition(" ")
        answers[address][answer or "FAILED"] += 1
    failed = sum(counts["FAILED"] for counts in answers.values())
    print(f"{sum(counts.total() for counts in answers.values())} requests, {failed} failed")
    assert failed == 0 and all(answers.values()), answers


def wait_for_calls(kubernetes, count):
    """Within `calls`: until so many more have been made."""
    kubernetes.execute("shop", f"goal=$(($(wc -l < /tmp/answers) + {count})); until [ $(wc -l < /tmp/answers) -ge $goal ]; do sleep 0.1; done")


def member(name, owner, labels, ports=(8080,), command=SERVE):
    """A pod of the service account `owner`."""
    template = pod(owner, command=["sh", "-c", command], ports=[{"containerPort": port} for port in ports])
    template["metadata"]["labels"] = labels
    template["spec"]["containers"][0]["name"] = name
    return alone(name, template)


def front(name, selector, ports=None, **spec):
    listed = [{"name": f"port-{port}", "port": port, "targetPort": target} for port, target in (ports or {80: 8080}).items()]
    return {"apiVersion": "v1", "kind": "Service", "metadata": {"name": name}, "spec": {"selector": selector, "ports": listed, **spec}}


def start(kubernetes, *pods, namespace="default"):
    kubernetes.run(f"kubectl --namespace={namespace} apply -f -", json.dumps({"apiVersion": "v1", "kind": "List", "items": pods}))
    names = " ".join(f"pod/{item['metadata']['name']}" for item in pods)
    kubernetes.run(f"kubectl --namespace={namespace} wait --for=condition=Ready --timeout={PATIENCE:g}s {names}")


@pytest.fixture(autouse=True)
def no_pods_afterwards(kubernetes):
    yield
    kubernetes.run("kubectl delete pods --selector=app!=shop --grace-period=1 --wait=false")


def test_each_service_reaches_only_its_own_pods_of_a_shared_account(kubernetes, installation):
    kubernetes.apply(account("pg"), allow("pg", "shop", "pg"), front("pg-rw", {"role": "primary"}), front("pg-ro", {"role": "replica"}),
                     front("pg-any", {"chart": "pg"}))
    start(kubernetes, member("pg-1", "pg", {"chart": "pg", "role": "primary"}))
    with calls(kubernetes, "pg-rw", "pg-any") as answers:
        start(kubernetes, member("pg-2", "pg", {"chart": "pg", "role": "replica"}),
              member("migration", "pg", {"job": "migration"}, (), "exec sleep inf"), member("worker", "pg", {"chart": "pg"}, (), "exec sleep inf"))
        kubernetes.run("kubectl create namespace staging; kubectl --namespace=staging create serviceaccount pg")
        start(kubernetes, member("stray", "pg", {"chart": "pg", "role": "primary"}), namespace="staging")
        wait_until("all pods", lambda: len(installation.instances("pg", "passing")) == 5)
        wait_for_calls(kubernetes, 120)
    assert {address: set(counts) for address, counts in answers.items()} == {"pg-rw": {"pg-1"}, "pg-any": {"pg-1", "pg-2"}}
    assert kubernetes.run("kubectl exec migration --container=migration -- wget -qO- http://pg-rw") == "pg-1"

    everywhere = installation.instances("pg-sidecar-proxy")[0]["TaggedAddresses"]["consul-virtual"]["Address"]
    with calls(kubernetes, "pg-ro", everywhere) as answers:
        pass
    assert {address: set(counts) for address, counts in answers.items()} == {"pg-ro": {"pg-2"}, everywhere: {"pg-1", "pg-2", "stray"}}

    kubernetes.run("kubectl delete namespace staging --wait=false; kubectl label --overwrite pod/pg-1 role=replica")
    wait_until("no primary", lambda: not call(kubernetes, "shop", "pg-rw"))
    assert [call(kubernetes, "shop", "pg-rw") for _ in range(3)] == [""] * 3
    kubernetes.run("kubectl label --overwrite pod/pg-2 role=primary")
    with calls(kubernetes, "pg-rw") as answers:
        pass
    assert set(answers["pg-rw"]) == {"pg-2"}


def test_each_port_of_a_service_reaches_its_target_whatever_the_pod_declares(kubernetes):
    both = f"mkdir /tmp/other; echo other > /tmp/other/index.html; httpd -p 9090 -h /tmp/other; {SERVE}"
    kubernetes.apply(account("quiet"), account("twin"), allow("quiet", "shop"), allow("twin", "shop"),
                     front("quiet", {"app": "quiet"}), front("twin", {"app": "twin"}, {80: 8080, 90: 9090}))
    start(kubernetes, member("quiet", "quiet", {"app": "quiet"}, ()), member("twin", "twin", {"app": "twin"}, (9090, 8080), both))
    with calls(kubernetes, "quiet", "twin:80", "twin:90") as answers:
        pass
    assert {address: set(counts) for address, counts in answers.items()} == {"quiet": {"quiet"}, "twin:80": {"twin"}, "twin:90": {"other"}}
    assert kubernetes.get("pod/quiet")["spec"]["containers"][0]["lifecycle"]["preStop"]


def test_a_rollout_that_changes_the_service_account_fails_no_request(kubernetes):
    kubernetes.apply(account("green"), allow("green", "shop"), allow("blue", "shop"), *service("blue", pod("blue"), replicas=2))
    kubernetes.await_rollout("deployment/blue")
    with calls(kubernetes, "blue"):
        kubernetes.run("kubectl set serviceaccount deployment/blue green")
        kubernetes.await_rollout("deployment/blue")
        wait_until("the end of the old pods", lambda: len(kubernetes.pods("blue")) == 2)
    kubernetes.run("kubectl delete deployment blue --wait=false")


def test_the_pods_behind_a_headless_service_reach_each_other(kubernetes):
    def answer(source, address):
        return kubernetes.attempt(f"kubectl exec {source} --container=ring -- timeout 5 wget -qO- http://{address}").stdout.strip()

    both = f"mkdir /tmp/peers; echo peer of $HOSTNAME > /tmp/peers/index.html; httpd -p 7000 -h /tmp/peers; {SERVE}"
    # As in many databases, no pod is ready before it has found the others.
    template = pod("ring", command=["sh", "-c", both], ports=[{"containerPort": 8080}, {"name": "peers", "containerPort": 7000}],
                   readinessProbe={"exec": {"command": ["false"]}})
    kubernetes.apply(account("ring"), allow("ring", "ring"), front("ring", {"app": "ring"}, clusterIP="None", publishNotReadyAddresses=True), {
        "apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "ring"},
        "spec": {"serviceName": "ring", "replicas": 2, "podManagementPolicy": "Parallel", "selector": {"matchLabels": {"app": "ring"}},
                 "template": template}})
    for source, target in [("ring-0", "ring-1"), ("ring-1", "ring-0"), ("ring-0", "ring-0")]:
        wait_until(f"a call to {target}", lambda source=source, target=target: answer(source, f"{target}.ring:8080") == target, PATIENCE)
        assert answer(source, f"{target}.ring:7000") == f"peer of {target}"
    assert call(kubernetes, "shop", "ring-0.ring:8080") == ""
    kubernetes.run("kubectl delete statefulset ring --wait=false")


class TestResources:
    @pytest.fixture(autouse=True)
    def api(self, kubernetes):
        kubernetes.apply(*service("api", pod("api", ports=[{"containerPort": 8080}, {"containerPort": 9200}])), allow("api", "shop"))
        kubernetes.await_rollout("deployment/api")
        yield
        kubernetes.run("kubectl delete deployment api --cascade=foreground")

    @staticmethod
    def put(kubernetes, kind, name, spec):
        kubernetes.apply(resource(kind, name, spec))

        def is_synced():
            item = kubernetes.get(f"{kind}/{name}")
            condition = item.get("status", {}).get("conditions", [{}])[0]
            return condition.get("status") == "True" and condition["observedGeneration"] == item["metadata"]["generation"]

        wait_until(f"{kind} {name}: {spec}", is_synced)

    @staticmethod
    def assert_all_ready(kubernetes):
        for item in kubernetes.pods("api") + kubernetes.pods("shop"):
            assert kubernetes.run(f"curl --silent http://{item['status']['podIP']}:20200/ready") == "LIVE"
            assert not any(container["restartCount"] for container in item["status"]["initContainerStatuses"])

    def test_no_port_in_the_defaults_of_all_proxies_stops_running_or_new_pods(self, kubernetes):
        addresses = ["0.0.0.0:20000", "0.0.0.0:15001", "0.0.0.0:8080", "0.0.0.0:9200", "192.0.2.1:9102", "${POD_IP}:9102", "0.0.0.0:20200"]
        specs = [{"config": {"bind_port": 21000}, "transparentProxy": {"outboundListenerPort": 15002}}]
        specs += [{"expose": {"paths": [{"path": "/m", "localPathPort": 9103, "listenerPort": port} for port in (20000, 20200, 8080)]}}]
        specs += [{"config": {"envoy_prometheus_bind_addr": address}} for address in addresses]
        with calls(kubernetes, "api"):
            for spec in specs:
                self.put(kubernetes, "ProxyDefaults", "global", spec)
                kubernetes.run("kubectl rollout restart deployment/api")
                kubernetes.await_rollout("deployment/api")
                wait_until("the end of the old pod", lambda: len(kubernetes.pods("api")) == 1)
                self.assert_all_ready(kubernetes)
        for host in ("localhost", kubernetes.pods("api")[0]["status"]["podIP"]):
            assert "envoy_server_live" in kubernetes.execute("api", f"wget -qO- http://{host}:20200/metrics").stdout

    @pytest.mark.parametrize(("kind", "name", "is_refused"), [
        ("ProxyDefaults", "global", True), ("ServiceDefaults", "api", True), ("ServiceDefaults", "on-machines", False)])
    def test_an_extension_that_would_make_pods_unready_is_refused(self, kubernetes, kind, name, is_refused):
        arguments = {"listenerType": "inbound", "config": {"grpcService": {"target": {"uri": "127.0.0.1:4317"}}}}
        spec = {"envoyExtensions": [{"name": "builtin/otel-access-logging", "required": True, "arguments": arguments}]}
        done = kubernetes.attempt("kubectl apply --dry-run=server -f -", json.dumps(resource(kind, name, spec)))
        assert (done.returncode != 0) == is_refused
        assert ("would fail" if is_refused else "works only with Envoy") in done.stderr

    def test_tls_settings_with_which_sidecars_cannot_connect_are_refused(self, kubernetes):
        spec = {"tls": {"incoming": {"tlsMaxVersion": "TLSv1_2", "cipherSuites": ["TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"]}}}
        done = kubernetes.attempt("kubectl apply --dry-run=server -f -", json.dumps(resource("Mesh", "mesh", spec)))
        assert done.returncode != 0 and "no cipher suite in common" in done.stderr

    def test_a_service_without_pods_is_redirected_or_fails_over(self, kubernetes, installation):
        kubernetes.apply(front("alias", {"app": "alias"}), *service("old", pod("old")), allow("alias", "shop"), allow("old", "shop"))
        self.put(kubernetes, "ServiceResolver", "alias", {"redirect": {"service": "api"}})
        self.put(kubernetes, "ServiceResolver", "old", {"failover": {"*": {"targets": [{"service": "api"}]}}})
        wait_until("a call to the old pod", lambda: call(kubernetes, "shop", "old").startswith("old-"), PATIENCE)
        [virtual] = [ip for ip in installation.get("/v1/discovery-chain/alias")["Chain"]["AutoVirtualIPs"] if ":" not in ip]
        with calls(kubernetes, "alias", virtual, "old"):
            kubernetes.run("kubectl delete deployment old --cascade=foreground")
            wait_until("the end of the old pod", lambda: not installation.instances("old"))
            wait_for_calls(kubernetes, 120)
        assert {call(kubernetes, "shop", address) for address in ("alias", virtual, "old")} == {kubernetes.pods("api")[0]["metadata"]["name"]}
        kubernetes.run("kubectl delete serviceresolver alias old")

    def test_the_resources_of_tutorials_fail_no_request(self, kubernetes):
        # A change of the protocol ends the connections that are open.
        self.put(kubernetes, *RESOURCES[0])
        with calls(kubernetes, "api"):
            for kind, name, spec in RESOURCES[1:]:
                self.put(kubernetes, kind, name, spec)
                wait_for_calls(kubernetes, 10)
                self.assert_all_ready(kubernetes)


def test_an_unchanged_pod_is_not_registered_again(kubernetes):
    """The controller has compared the catalog with its plan every 30 seconds of the other tests."""
    assert 1 <= sum("registered an instance" in line and "id=shop-" in line for line in kubernetes.controller_log().splitlines()) <= 3
