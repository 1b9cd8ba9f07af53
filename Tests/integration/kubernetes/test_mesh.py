"""One installation, made by the guide, through what happens to it in production. The tests build on each other."""
import base64
import contextlib
import json
import re
import ssl
import textwrap
import urllib.error

import pytest
from harness import SHARED, wait_until, wait_until_passes
from operations.pages import Shell

from .cluster import PATIENCE, Servers
from .traffic import call, traffic_without_failure
from .workloads import PREFIX, account, allow, alone, pod, resource, service

PROBES = {
    "readinessProbe": {"httpGet": {"path": "/healthy?from=kubelet", "port": 8080}, "periodSeconds": 1, "timeoutSeconds": 5},
    "livenessProbe": {"tcpSocket": {"port": 8080}, "periodSeconds": 2, "timeoutSeconds": 5},
}


@pytest.fixture(scope="module")
def servers(kubernetes):
    with Shell(kubernetes.folder, kubernetes.environment) as shell:
        try:
            shell.follow("docs/guides/kubernetes.md", until="Servers outside the cluster")
        except BaseException:
            print(kubernetes.describe())
            raise
    kubernetes.run("kubectl delete deployment,service,serviceintentions --field-selector=metadata.name!=kubernetes")
    return Servers(kubernetes)


@pytest.fixture(scope="module")
def mesh(kubernetes, servers):
    """`shop` calls `api` through its cluster IP, `legacy` through a local port. `stranger` may not."""
    explicit = {"transparent-proxy": "false", "connect-service-upstreams": "api:9000"}
    kubernetes.apply(
        *service("api", pod("api", {"service-tags": r"a,b\,c", "service-meta-team": "blue"}, **PROBES), replicas=2),
        *service("shop", pod("shop")), *service("legacy", pod("legacy", explicit)), *service("stranger", pod("stranger")),
        allow("api", "shop", "legacy"))
    for name in ("api", "shop", "legacy", "stranger"):
        kubernetes.await_rollout(f"deployment/{name}")
    wait_until("both instances", lambda: len(servers.instances("api", "passing")) == 2)
    wait_until("a call", lambda: call(kubernetes, "shop", "api"))


def uids(kubernetes, app):
    return {item["metadata"]["uid"] for item in kubernetes.pods(app)}


def await_only_present_pods(kubernetes, servers, app):
    def check():
        present = uids(kubernetes, app)
        for name in (app, f"{app}-sidecar-proxy"):
            assert sorted(instance["Meta"]["pod-uid"] for instance in servers.instances(name)) == sorted(present)
        assert {json.loads(token["Description"].partition(": ")[2])["pod-uid"] for token in servers.tokens(app)} == present

    wait_until_passes("instances and tokens of the present pods only", check, PATIENCE)


@contextlib.contextmanager
def scaled_to_nothing(kubernetes, what, component, replicas):
    kubernetes.run(f"""kubectl -n consul scale {what} --replicas=0
                       kubectl -n consul wait --for=delete pods --selector=component={component} --timeout={PATIENCE:g}s""")
    try:
        yield
    finally:
        kubernetes.run(f"kubectl -n consul scale {what} --replicas={replicas}")
        kubernetes.await_installation()


def synced(kubernetes, what):
    conditions = kubernetes.get(what).get("status", {}).get("conditions", [{}])
    return conditions[0].get("status"), conditions[0].get("reason")


def test_the_guide_installs_with_acls_tls_and_a_gossip_key(servers):
    own = servers.get("/v1/agent/self")
    assert own["Stats"]["serf_lan"]["encrypted"] == "true"
    assert own["DebugConfig"]["ACLResolverSettings"]["ACLDefaultPolicy"] == "deny"
    assert own["DebugConfig"]["HTTPPort"] == -1
    assert len(servers.get("/v1/status/peers")) == 3


@pytest.mark.shared("the Deployment of the seed document")
def test_the_seeds_deployment_gets_a_sidecar_a_token_and_an_identity(kubernetes, servers, binary):
    text = (SHARED / "seeds/001_8aee5d2f3c6c2c89.txt").read_text().partition("\n5.3.1 ")[2].partition("\n6. ")[0]
    commands = re.findall(r"^(?:K8S_\w+=.*|consul (?:.*\\\n)*.*)", text, re.MULTILINE)
    deployment = text[text.index("apiVersion"):].replace("hashicorp/consul:latest", kubernetes.image).replace("my-web-app:latest", "busybox:1.36")
    # What the document takes for granted.
    kubernetes.apply(account("web"), account("consul-auth"), {
        "apiVersion": "v1", "kind": "Secret", "type": "kubernetes.io/service-account-token",
        "metadata": {"name": "consul-auth", "annotations": {"kubernetes.io/service-account.name": "consul-auth"}}})
    kubernetes.run("""kubectl create clusterrolebinding seed --clusterrole=consul-auth-method --serviceaccount=default:consul-auth
                      kubectl create secret generic consul-token --from-literal=token=
                      kubectl wait --for=jsonpath=.data.token secret/consul-auth""")
    (kubernetes.folder / "ca.pem").write_text(servers.authority)
    kubernetes.run("\n".join([
        f"export CONSUL_HTTP_ADDR={servers.url} CONSUL_HTTP_TOKEN={servers.token} CONSUL_CACERT=ca.pem CONSUL_TLS_SERVER_NAME=localhost",
        f'consul() {{ {binary} "$@"; }}', *commands]))
    # Kubernetes itself refuses a Deployment without a selector.
    assert "spec.selector: Required value" in kubernetes.attempt("kubectl apply -f -", deployment).stderr
    kubernetes.run("kubectl apply -f -", deployment.replace("  template:\n    metadata:\n", textwrap.indent(
        "selector: {matchLabels: {app: web}}\ntemplate:\n  metadata:\n    labels: {app: web}\n", "  ")))
    kubernetes.await_rollout("deployment/web")

    assert sorted(token["AuthMethod"] for token in servers.tokens("web")) == ["consul-k8s-auth-method", "k8s-auth"]
    wait_until("a healthy sidecar", lambda: servers.instances("web-sidecar-proxy", "passing"))
    address = kubernetes.pods("web")[0]["status"]["podIP"]
    assert "/svc/web" in kubernetes.run(f"openssl s_client -connect {address}:20000 2> /dev/null | openssl x509 -noout -text")
    kubernetes.run("kubectl delete deployment web --wait=false")


@pytest.mark.usefixtures("mesh")
class TestMesh:
    def test_instances_have_the_names_and_metadata_of_consul_k8s(self, kubernetes, servers):
        first = kubernetes.pods("api")[0]
        name = first["metadata"]["name"]
        entry = next(entry for entry in servers.get("/v1/health/service/api") if entry["Service"]["ID"] == f"{name}-api")
        assert entry["Node"]["Node"] == "node-virtual"
        assert [check["Type"] for check in entry["Checks"]] == ["kubernetes-readiness"]
        instance = entry["Service"]
        assert (instance["Address"], instance["Port"], instance["Tags"]) == (first["status"]["podIP"], 8080, ["a", "b,c"])
        assert instance["Meta"].items() >= {"pod-name": name, "k8s-namespace": "default", "k8s-service-name": "api", "team": "blue"}.items()

    def test_intentions_decide_who_may_call(self, kubernetes):
        assert call(kubernetes, "shop", "api").startswith("api-")
        assert call(kubernetes, "legacy", "localhost:9000").startswith("api-")
        assert call(kubernetes, "stranger", "api") == ""
        address = kubernetes.pods("api")[0]["status"]["podIP"]
        assert kubernetes.attempt(f"curl --silent --max-time 5 http://{address}:8080").returncode != 0

    def test_probes_pass_the_sidecar_and_the_catalog_follows_them(self, kubernetes, servers):
        first = kubernetes.pods("api")[0]
        name, address = first["metadata"]["name"], first["status"]["podIP"]
        status = "curl --silent --output /dev/null --write-out '%{http_code}' http://" + address
        assert kubernetes.run(f"{status}:20300/index.html") == "404"
        assert kubernetes.run(f"{status}:20200/probe/8080") == "200"
        kubernetes.run(f"kubectl exec {name} --container=api -- rm /tmp/www/healthy")
        wait_until("one healthy instance", lambda: len(servers.instances("api", "passing")) == 1)
        kubernetes.run(f"kubectl exec {name} --container=api -- touch /tmp/www/healthy")
        wait_until("two healthy instances", lambda: len(servers.instances("api", "passing")) == 2)
        assert [container["restartCount"] for container in kubernetes.pods("api")[0]["status"]["containerStatuses"]] == [0]

    @pytest.mark.parametrize(("annotation", "value"), [
        ("connect-inject", "ture"), ("connect-service-upstreams", "api"), ("connect-service-prot", "80"), ("connect-service", "api")])
    def test_a_wrong_annotation_refuses_the_pod(self, kubernetes, annotation, value):
        done = kubernetes.attempt("kubectl create -f -", json.dumps(alone("wrong", pod("stranger", {annotation: value}))))
        assert f"denied the request: annotation {PREFIX}{annotation}: " in done.stderr

    def test_a_pod_with_resources_of_its_own_shares_them_with_its_sidecar(self, kubernetes):
        small = alone("small", pod("stranger"))
        small["spec"]["resources"] = {kind: {"cpu": "5m", "memory": "24Mi"} for kind in ("requests", "limits")}
        admitted = json.loads(kubernetes.run("kubectl create --dry-run=server --output=json -f -", json.dumps(small)))
        assert admitted["spec"]["resources"] == small["spec"]["resources"] and admitted["spec"]["initContainers"]

    def test_a_pod_that_evades_the_webhook_cannot_take_another_name(self, kubernetes, servers):
        forged = alone("forged", pod("stranger", {"connect-inject": "false", "connect-service": "api"}))
        forged["metadata"]["labels"] = {f"{PREFIX}connect-inject-managed-by": "proconsul"}
        kubernetes.apply(forged)
        wait_until("the refusal", lambda: 'does not own the name \\"api\\"' in kubernetes.controller_log())
        assert len(servers.instances("api")) == 2
        kubernetes.run("kubectl delete pod forged --wait=false")

    def test_a_rolling_update_fails_no_request(self, kubernetes, servers):
        with traffic_without_failure(kubernetes, "shop") as answers:
            kubernetes.run("kubectl rollout restart deployment/api")
            kubernetes.await_rollout("deployment/api")
            wait_until("the end of the old pods", lambda: len(kubernetes.pods("api")) == 2)
        assert len(answers) == 4
        await_only_present_pods(kubernetes, servers, "api")

    def test_resources_become_config_entries_and_report_their_status(self, kubernetes, servers):
        route = {"match": {"http": {"pathPrefix": "/old"}}, "destination": {"prefixRewrite": "/", "requestTimeout": "5s"}}
        kubernetes.apply(resource("ServiceRouter", "spare", {"routes": [route]}))
        wait_until("a refusal", lambda: synced(kubernetes, "servicerouter/spare") == ("False", "ConsulAgentError"))
        kubernetes.apply(resource("ServiceDefaults", "spare", {"protocol": "http"}))
        wait_until("the router", lambda: synced(kubernetes, "servicerouter/spare") == ("True", ""))
        assert servers.get("/v1/config/service-router/spare")["Routes"][0]["Destination"]["RequestTimeout"] == "5s"
        preview = servers.call("PUT", "/v1/config-apply?dry-run", {"Deletions": [{"Kind": "service-router", "Name": "spare"}]})
        assert "the Kubernetes controller maintains" in preview["Problems"][0]["Text"]

        wrong = kubernetes.attempt("kubectl apply -f -", json.dumps(resource("ServiceDefaults", "spare", {"protocl": "http"})))
        assert "denied the request" in wrong.stderr and "protocl" in wrong.stderr

        servers.call("PUT", "/v1/config", {"Kind": "service-defaults", "Name": "theirs", "Protocol": "grpc"})
        kubernetes.apply(resource("ServiceDefaults", "theirs", {"protocol": "http"}))
        wait_until("a conflict", lambda: synced(kubernetes, "servicedefaults/theirs") == ("False", "ExternallyManagedConfigError"))
        inherited = resource("ServiceIntentions", "spare", {"destination": {"name": "spare", "namespace": ""},
                                                            "sources": [{"name": "a", "namespace": "", "partition": "", "action": "deny"}]})
        inherited["metadata"]["finalizers"] = ["finalizers.consul.hashicorp.com"]
        kubernetes.apply(inherited)
        wait_until("the intention", lambda: synced(kubernetes, "serviceintentions/spare") == ("True", ""))
        kubernetes.run("kubectl delete servicedefaults,servicerouters --all; kubectl delete serviceintentions/spare --timeout=60s")
        wait_until("the deletion", lambda: [entry["Name"] for entry in servers.get("/v1/config/service-defaults")] == ["theirs"])

    def test_nothing_outlives_pods_that_end_while_the_controller_is_down(self, kubernetes, servers):
        kubernetes.apply(allow("shop", "legacy"))
        wait_until("the intention", lambda: synced(kubernetes, "serviceintentions/shop") == ("True", ""))
        before = {name: uids(kubernetes, name) for name in ("api", "shop", "legacy", "stranger")}
        with scaled_to_nothing(kubernetes, "deployment/consul-controller", "controller", 2):
            assert call(kubernetes, "shop", "api")
            # Killed sidecars cannot log out.
            kubernetes.run("kubectl delete deployment stranger --cascade=orphan; kubectl delete serviceintentions shop")
            kubernetes.sandbox.run("pkill -STOP -f '^consul connect proxy'")
            kubernetes.run("kubectl delete pods --all --grace-period=0 --force")
            kubernetes.sandbox.run("pkill -KILL -f '^consul connect proxy'")
            assert kubernetes.attempt("kubectl create -f -", json.dumps(alone("meshed", pod("shop")))).returncode != 0
            kubernetes.run("kubectl run plain --image=busybox:1.36; kubectl wait --for=condition=Ready pod/plain --timeout=100s")
            assert len(servers.instances("stranger")) == len(servers.tokens("stranger")) == 1
        for name in ("api", "shop", "legacy"):
            kubernetes.await_rollout(f"deployment/{name}")
        for name, former in before.items():
            await_only_present_pods(kubernetes, servers, name)
            assert not former & uids(kubernetes, name)
        assert [entry["Name"] for entry in servers.get("/v1/config/service-intentions")] == ["api"]
        wait_until("a call", lambda: call(kubernetes, "shop", "api"))

    def test_an_upgrade_keeps_the_quorum_and_the_traffic(self, kubernetes, servers):
        def has_rolled():
            state = kubernetes.get("--namespace=consul statefulset/consul-server")["status"]
            ready.append(state["readyReplicas"])
            return state["observedGeneration"] == 2 and state["currentRevision"] == state["updateRevision"] and ready[-1] == 3

        ready = []
        with traffic_without_failure(kubernetes, "shop"):
            kubernetes.run("""helm upgrade consul $CHART --namespace=consul --force-conflicts --set server.config.log_json=true \
                                 --set server.certificateLifetime=60s,controller.certificateLifetime=60s,server.caLifetime=1000h \
                                 --set backups.enabled=true,backups.volumeClaim=backups,backups.schedule='0 0 31 2 *' \
                                 --set syncCatalog.enabled=true,syncCatalog.default=false --set 'sidecar.namespaces={default,shop}'""")
            wait_until("the new servers", has_rolled, PATIENCE)
            kubernetes.await_installation()
        assert min(ready) == 2
        # The status is 429 while any server is unhealthy.
        health = wait_until_passes("healthy servers", lambda: servers.get("/v1/operator/autopilot/health"))
        assert health["FailureTolerance"] == 1

    def test_the_gossip_key_is_rotated_through_its_secret(self, kubernetes, servers):
        key = base64.b64encode(b"k" * 32).decode()
        kubernetes.run(f"""kubectl -n consul patch secret consul-gossip-encryption-key --patch='{{"stringData": {{"next": "{key}"}}}}'""")
        wait_until("only the new key", lambda: [list(ring["Keys"]) for ring in servers.get("/v1/operator/keyring")] == [[key], [key]], PATIENCE)
        assert kubernetes.secret("consul-gossip-encryption-key", "key") == key

    def test_the_job_for_backups_saves_a_snapshot(self, kubernetes, binary):
        kubernetes.sandbox.run("install -d -m 0777 /var/lib/backups")
        access = {"accessModes": ["ReadWriteOnce"], "storageClassName": "backups"}
        kubernetes.apply(
            {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "backups"},
             "spec": {**access, "capacity": {"storage": "1Gi"}, "hostPath": {"path": "/var/lib/backups"}}},
            {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "backups", "namespace": "consul"},
             "spec": {**access, "resources": {"requests": {"storage": "1Gi"}}}})
        kubernetes.run("""kubectl -n consul create job now --from=cronjob/consul-backups
                          kubectl -n consul wait --for=condition=Complete job/now --timeout=100s
                          kubectl -n consul delete job/now --cascade=foreground""")
        [archive] = kubernetes.sandbox.path("/var/lib/backups").iterdir()
        assert "Register" in kubernetes.run(f"{binary} snapshot inspect {archive}")

    @pytest.mark.parametrize(("setting", "reason"), [("server.storage=20Gi", "Enlarge each claim"), ("datacenter=dc2", "every certificate")])
    def test_a_value_that_cannot_change_is_refused_with_its_reason(self, kubernetes, setting, reason):
        refusal = kubernetes.attempt(f"helm upgrade consul $CHART --namespace=consul --reuse-values --set {setting}").stderr
        assert f"{setting.partition('=')[0]} cannot change" in refusal and reason in refusal

    def test_replacing_the_release_keeps_the_secrets_and_a_server_without_them_waits(self, kubernetes, servers):
        authority = kubernetes.secret("consul-ca-cert", "tls.crt")
        kubernetes.run("helm upgrade consul $CHART --namespace=consul --reuse-values --server-side=false --force-replace")
        assert kubernetes.secret("consul-bootstrap-acl-token", "token") == servers.token
        assert kubernetes.secret("consul-ca-cert", "tls.crt") == authority

        key = kubernetes.secret("consul-gossip-encryption-key", "key")
        kubernetes.run("kubectl -n consul delete secret/consul-gossip-encryption-key pod/consul-server-2")
        wait_until("the refusal", lambda: "data depends on it" in kubernetes.attempt("kubectl -n consul logs consul-server-2 -c companion").stdout, PATIENCE)
        kubernetes.run(f"kubectl -n consul create secret generic consul-gossip-encryption-key --from-literal=key={key}")
        kubernetes.await_installation()

    def test_other_namespaces_get_neither_a_sidecar_nor_an_identity(self, kubernetes, servers):
        def logs_in(namespace):
            login = {"AuthMethod": "consul-k8s-auth-method", "BearerToken": kubernetes.run(f"kubectl -n {namespace} create token stranger")}
            try:
                return bool(servers.call("POST", "/v1/acl/login", login))
            except urllib.error.HTTPError as refusal:
                assert refusal.code == 403
                return False

        kubernetes.run("kubectl create namespace guests; kubectl -n guests create serviceaccount stranger")
        guest = json.dumps(alone("guest", pod("stranger")))
        # After the release was replaced, the API server may distrust a replica of the webhook for two of its rounds.
        wait_until("the webhook's refusal", lambda: "the namespace guests is not among the mesh's"
                   in kubernetes.attempt("kubectl -n guests create -f -", guest).stderr, PATIENCE)
        wait_until("the narrower binding rule", lambda: not logs_in("guests"), PATIENCE)
        assert logs_in("default")

    def test_services_are_synced_on_request(self, kubernetes, servers):
        kubernetes.run(f"""kubectl run outsider --image=busybox:1.36 --port=8080
                           kubectl expose pod outsider --name=plain --port=80 --target-port=8080
                           kubectl annotate service plain {PREFIX}service-sync=true {PREFIX}service-tags=old""")
        [instance] = wait_until("the instance", lambda: servers.instances("plain-default", "passing"))
        assert (instance["Address"], instance["Port"]) == (kubernetes.get("pod/outsider")["status"]["podIP"], 8080)
        assert (instance["Tags"], instance["Meta"]["external-source"]) == (["k8s", "old"], "kubernetes")
        assert "api-default" not in servers.get("/v1/catalog/services")
        kubernetes.run("kubectl delete service plain")
        wait_until("its removal", lambda: not servers.instances("plain-default"))

    def test_pods_keep_their_traffic_without_the_api_server(self, kubernetes, servers):
        def steps_down():
            return "no longer leads" in kubernetes.sandbox.run("cat /var/log/pods/consul_consul-controller-*/controller/*.log")

        with traffic_without_failure(kubernetes, "shop"), kubernetes.without_api_server():
            wait_until("the end of the lease", steps_down)
            assert len(servers.instances("api", "passing")) == 2
        kubernetes.run("kubectl scale deployment/legacy --replicas=0")
        wait_until("the end of the pod", lambda: not kubernetes.pods("legacy"), PATIENCE)
        await_only_present_pods(kubernetes, servers, "legacy")

    def test_pods_keep_their_traffic_without_servers_and_follow_them_afterwards(self, kubernetes, servers):
        with traffic_without_failure(kubernetes, "shop"), scaled_to_nothing(kubernetes, "statefulset/consul-server", "server", 3):
            kubernetes.run("kubectl run late --image=busybox:1.36; kubectl wait --for=condition=Ready pod/late --timeout=100s")
            kubernetes.run("kubectl scale deployment/legacy --replicas=1")
        kubernetes.await_rollout("deployment/legacy")
        wait_until("the new pod's call", lambda: call(kubernetes, "legacy", "localhost:9000"))
        kubernetes.apply(allow("api", "legacy"))
        wait_until("the denial", lambda: not call(kubernetes, "shop", "api"))

    def test_certificates_of_servers_and_webhook_are_renewed_while_they_run(self, kubernetes):
        def served():
            pods = kubernetes.get("--namespace=consul pods")["items"]
            ports = {"server": 8501, "controller": 8443}
            return {ssl.get_server_certificate((item["status"]["podIP"], ports[item["metadata"]["labels"]["component"]])) for item in pods}

        def is_renewed():
            kubernetes.run("kubectl create --dry-run=server -f -", json.dumps(alone("trial", pod("shop"))))
            return not first & served()

        first = served()
        wait_until("new certificates", is_renewed, PATIENCE)

    def test_a_renewed_ca_reaches_running_pods_and_the_former_one_still_verifies(self, kubernetes, servers):
        renewed = kubernetes.secret("consul-ca-cert", "tls.crt")
        assert renewed != servers.authority
        assert servers.get("/v1/status/leader")
        wait_until("the pod's annotation", lambda: kubernetes.pods("shop")[0]["metadata"]["annotations"][f"{PREFIX}ca-certificate"].strip()
                   == renewed.strip(), PATIENCE)
