"""The plain manifests, and what a sidecar costs."""
import os
import statistics
from datetime import datetime

from harness import PROJECT, wait_until

from .cluster import PATIENCE, Servers
from .workloads import allow, alone, pod, service

MANIFESTS = PROJECT / "packaging/kubernetes/consul.yaml"
# The figures of docs/reference/performance.md are for 10 and 100.
PODS = int(os.environ.get("KUBERNETES_PODS", "10"))


def test_the_manifests_are_those_of_the_chart(kubernetes):
    assert kubernetes.run(str(MANIFESTS.with_name("manifests"))) == MANIFESTS.read_text().strip(), "run `make manifests`"


def test_one_apply_installs_a_mesh_in_which_every_new_pod_gets_requests(kubernetes):
    # Between releases, the image has another tag than that in the manifests.
    kubernetes.run(f"""sed -E 's,([ "=])proconsul:[0-9.]+,\\1{kubernetes.image},' {MANIFESTS} | kubectl apply -f -""")
    kubernetes.await_installation()
    kubernetes.apply(*service("api", pod("api"), replicas=PODS - 2), *service("shop", pod("shop")), allow("*", "shop"),
                     *service("single", pod("single"), replicas=0))
    kubernetes.await_rollout("deployment/shop")
    kubernetes.await_rollout("deployment/api")
    address = kubernetes.get("service/single")["spec"]["clusterIP"]
    loop = f"while :; do timeout 1 wget -qO- http://{address}; sleep 0.02; done"
    kubernetes.execute("shop", f"({loop}) > /proc/1/fd/1 2> /dev/null < /dev/null &")

    # Each is the only instance of its service, so the first request does not depend on load balancing.
    delays = []
    for name in ("single-1", "single-2", "single-3"):
        kubernetes.apply(alone(name, pod("single", {"shutdown-delay-seconds": "0"})))
        kubernetes.run(f"kubectl wait --for=condition=Ready --timeout={PATIENCE:g}s pod/{name}")
        ready_at = datetime.now().astimezone()
        delays.append((first_answer(kubernetes, name) - ready_at).total_seconds())
        sizes = sidecar_sizes(kubernetes)
        kubernetes.run(f"kubectl delete pod/{name}")
    assert len(sizes) == PODS
    print(f"{PODS} pods: first request {sorted(round(delay, 2) for delay in delays)} s after ready; "
          f"a sidecar has {statistics.median(sizes):.1f} MiB, at most {max(sizes):.1f}")
    servers = Servers(kubernetes)
    wait_until("only the Deployment's instances", lambda: len(servers.instances("api")) == PODS - 2 and not servers.instances("single"))


def first_answer(kubernetes, name):
    def lines():
        log = kubernetes.run("kubectl logs deployment/shop --container=shop --timestamps --since=2m")
        return [line for line in log.splitlines() if line.endswith(name)]

    return datetime.fromisoformat(wait_until("the first request", lines)[0].split()[0])


def sidecar_sizes(kubernetes):
    """MiB of private memory."""
    lines = kubernetes.sandbox.run("for pid in $(pgrep -f '^consul connect proxy'); do grep RssAnon /proc/$pid/status; done")
    return [int(line.split()[1]) / 1024 for line in lines.splitlines()]


def test_the_chart_also_works_without_acls_and_tls(kubernetes):
    kubernetes.run(f"""
        kubectl delete deployment,service api shop single
        kubectl delete --wait=false --ignore-not-found -f {MANIFESTS}
        kubectl wait --for=delete namespace/consul --timeout={PATIENCE:g}s
        for number in 1 2 3; do kubectl patch pv volume-$number --patch='{{"spec": {{"claimRef": null}}}}'; done""")
    kubernetes.sandbox.run("rm -rf /var/lib/volume-?/*")
    kubernetes.run("helm install other $CHART --namespace=other --create-namespace "
                   "--set acls=false,tls=false,gossipEncryption=false,server.replicas=1,controller.replicas=1")
    kubernetes.await_rollout("statefulset/consul-server", "other")
    kubernetes.await_rollout("deployment/consul-controller", "other")
    # The name comes from the Service.
    anonymous = pod("db")
    anonymous["spec"]["serviceAccountName"] = "default"
    kubernetes.apply(*service("db", anonymous), *service("shop", pod("shop", {"connect-service-upstreams": "db.svc:9000"})))
    kubernetes.await_rollout("deployment/shop")
    wait_until("a call", lambda: kubernetes.execute("shop", "timeout 5 wget -qO- http://localhost:9000").stdout.startswith("db-"))
