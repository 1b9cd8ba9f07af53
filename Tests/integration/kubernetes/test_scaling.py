"""Changes to the number of servers, while a client writes through the Service. Each test continues from the one before."""
import contextlib
import http.client
import json
import threading
import time

import pytest
from harness import wait_until, wait_until_passes

from .cluster import PATIENCE, Servers

pytestmark = pytest.mark.kubernetes_outages

INSTALL = "helm install consul $CHART --namespace=consul --create-namespace --set connectInject.enabled=false"
# Helm 4 otherwise refuses to change a number that kubectl has set.
UPGRADE = "helm upgrade consul $CHART --namespace=consul --reuse-values --force-conflicts "
PATCH = "kubectl --namespace=consul patch statefulset/consul-server --type=json --patch="
SCALE = "kubectl --namespace=consul scale statefulset/consul-server --replicas="


def names(count):
    return [f"consul-server-{number}" for number in range(count)]


def pods(kubernetes):
    return {pod["metadata"]["name"]: pod["metadata"]["uid"] for pod in kubernetes.get("--namespace=consul pods --selector=component=server")["items"]}


def raft(servers):
    return servers.get("/v1/operator/raft/configuration")["Servers"]


def lead(servers, name):
    def leads():
        server, = (server for server in raft(servers) if server["Node"] == name)
        if not server["Leader"]:
            servers.call("POST", f"/v1/operator/raft/transfer-leader?id={server['ID']}")
        assert server["Leader"]

    wait_until_passes(f"{name} leads", leads, PATIENCE)


def await_size(kubernetes, count):
    wait_until(f"{count} pods", lambda: sorted(pods(kubernetes)) == names(count), PATIENCE)
    kubernetes.await_rollout("statefulset/consul-server", "consul")
    servers = Servers(kubernetes)

    def is_settled():
        assert sorted((server["Node"], server["Voter"]) for server in raft(servers)) == [(name, True) for name in names(count)]
        # The statuses are those of members that are alive, and that have left.
        assert {member["Name"] for member in servers.get("/v1/agent/members") if member["Status"] != 3} == set(names(count))
        assert servers.get("/v1/operator/autopilot/configuration")["MinQuorum"] == count

    wait_until_passes(f"{count} voters", is_settled, PATIENCE)
    return servers


@contextlib.contextmanager
def writes_without_failure(servers, title):
    """Writes a new key with each request, never retries, and finally reads them all."""
    written, failures, durations = [], [], []
    stop = threading.Event()
    prefix = title.replace(" ", "-")

    def write():
        while not stop.wait(0.05):
            key, start = f"{prefix}/{len(durations)}", time.monotonic()
            try:
                if servers.call("PUT", f"/v1/kv/{key}", 1):
                    written.append(key)
            except (OSError, http.client.HTTPException) as error:
                failures.append(f"{time.strftime('%T')} {error!r}")
            durations.append(time.monotonic() - start)

    writer = threading.Thread(target=write)
    writer.start()
    try:
        yield
    finally:
        stop.set()
        writer.join()
        print(f"\n{title}: {len(durations)} writes, {len(failures)} failed, the slowest took {max(durations, default=0):.1f} s")
    assert failures == []
    assert len(written) == len(durations) > 20
    assert sorted(servers.get(f"/v1/kv/{prefix}/?keys")) == sorted(written)


def resize(kubernetes, title, script, count, *, restarts=False):
    before = pods(kubernetes)
    with writes_without_failure(Servers(kubernetes), title):
        kubernetes.run(script)
        await_size(kubernetes, count)
    after = pods(kubernetes)
    assert {before[name] != after[name] for name in before.keys() & after.keys()} == {restarts}


def refusal(kubernetes, settings):
    done = kubernetes.attempt(UPGRADE + settings)
    assert done.returncode != 0
    return done.stderr


def test_an_installation_that_waits_for_too_many_servers_starts_with_fewer(kubernetes):
    for number in (4, 5):
        kubernetes.sandbox.run(f"install -d -m 0777 /var/lib/volume-{number}")
        kubernetes.apply({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": f"volume-{number}"},
                          "spec": {"capacity": {"storage": "10Gi"}, "accessModes": ["ReadWriteOnce"], "hostPath": {"path": f"/var/lib/volume-{number}"}}})
    # The cluster has one node, so only one of the three pods can run.
    kubernetes.run(INSTALL + ",server.separateNodes=true")
    wait_until("a server that waits", lambda: "expecting 3 servers" in kubernetes.attempt(
        "kubectl --namespace=consul logs --selector=component=server --tail=-1").stdout, PATIENCE)
    kubernetes.run(UPGRADE + "--set server.replicas=1")
    await_size(kubernetes, 1)
    kubernetes.run(UPGRADE + "--set server.separateNodes=false")
    await_size(kubernetes, 1)


def test_new_servers_join_a_single_one_although_they_are_configured_to_bootstrap(kubernetes):
    resize(kubernetes, "1 to 3 with kubectl", SCALE + "3", 3)
    resize(kubernetes, "3 to 5", UPGRADE + "--set server.replicas=5", 5)


def test_five_servers_become_three_and_then_one(kubernetes):
    for former, count in [(5, 3), (3, 1)]:
        lead(Servers(kubernetes), names(former)[-1])
        resize(kubernetes, f"{former} to {count}", UPGRADE + f"--set server.replicas={count}", count)


def test_a_rollback_brings_back_the_servers_with_their_old_volumes(kubernetes):
    resize(kubernetes, "back to 3", "helm rollback consul --namespace=consul", 3)
    identities = kubernetes.sandbox.run("sha256sum /var/lib/volume-?/raft/cluster-id").splitlines()
    assert len(identities) == 5 and len({line.split()[0] for line in identities}) == 1


def test_the_servers_may_be_replaced_in_the_upgrade_that_removes_some(kubernetes):
    resize(kubernetes, "back to 5", UPGRADE + "--set server.replicas=5", 5)
    lead(Servers(kubernetes), "consul-server-3")
    resize(kubernetes, "5 to 3 with new pods", UPGRADE + "--set server.replicas=3,server.config.log_level=debug", 3, restarts=True)


def test_stopped_servers_keep_their_votes_and_are_not_removed(kubernetes):
    external = "--dry-run=server --set externalServers.enabled=true,externalServers.hosts={consul.example},clusterName=east,acls=false"
    assert "cannot be disabled while they run" in refusal(kubernetes, external)
    kubernetes.run(SCALE + "0")
    wait_until("no pods", lambda: not pods(kubernetes), 60)
    assert "--replicas=3`" in refusal(kubernetes, "--set server.replicas=1")
    kubernetes.run(UPGRADE + external)
    kubernetes.run(SCALE + "3")
    assert await_size(kubernetes, 3).get("/v1/kv/3-to-1/0")


def test_uninstalled_servers_stop_at_once_and_keep_their_votes(kubernetes):
    kubernetes.run("helm uninstall consul --namespace=consul")
    wait_until("no pods", lambda: not pods(kubernetes), 60)
    kubernetes.run(INSTALL)
    assert await_size(kubernetes, 3).get("/v1/kv/3-to-1/0")


def test_helm_refuses_while_a_server_that_stays_is_down_but_kubectl_keeps_the_quorum(kubernetes):
    @contextlib.contextmanager
    def without(name):
        kubernetes.run(f"kubectl cordon node; kubectl --namespace=consul delete pod {name}")
        yield
        kubernetes.run("kubectl uncordon node")

    with without("consul-server-1"):
        assert "consul-server-1 would stay, but is not ready" in refusal(kubernetes, "--set server.replicas=2")
    await_size(kubernetes, 3)
    resize(kubernetes, "3 to 2", SCALE + "2", 2)
    resize(kubernetes, "2 to 5", SCALE + "5", 5)
    servers = Servers(kubernetes)
    with without("consul-server-1"):
        with writes_without_failure(servers, "5 to 3 with a remaining server down"):
            kubernetes.run(SCALE + "3")
            wait_until("three pods", lambda: sorted(pods(kubernetes)) == names(3), PATIENCE)
        assert sorted(server["Node"] for server in raft(servers)) == names(3)
        resize(kubernetes, "3 to 1 with a surplus server down", SCALE + "1", 1)


def test_servers_of_an_earlier_release_are_upgraded_first(kubernetes):
    hook = [{"op": "replace", "path": "/spec/template/spec/containers/0/lifecycle", "value": {"preStop": {"sleep": {"seconds": 2}}}}]
    kubernetes.run(f"{PATCH}'{json.dumps(hook)}'")
    await_size(kubernetes, 1)
    kubernetes.run(SCALE + "3")
    await_size(kubernetes, 3)
    assert "Upgrade with server.replicas=3 first" in refusal(kubernetes, "--set server.replicas=1")
    # Helm would not take back a field that it has never set.
    kubernetes.run(PATCH + """'[{"op": "remove", "path": "/spec/template/spec/containers/0/lifecycle"}]'""")
    kubernetes.run(UPGRADE + "--set server.replicas=3")
    await_size(kubernetes, 3)
    resize(kubernetes, "3 to 1 after the upgrade", UPGRADE + "--set server.replicas=1", 1)
