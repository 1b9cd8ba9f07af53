"""Installations from values that are written for HashiCorp's chart, in a cluster without the Gateway API."""
import json
import ssl
import urllib.request

from harness import wait_until, wait_until_passes

from .cluster import PATIENCE, Servers
from .workloads import PREFIX, account, allow, alone, pod, resource, within

PRIMARY = """
global:
  name: consul
  imageK8S: example/control-plane
  tls: {enabled: true, serverAdditionalIPSANs: [10.88.0.1]}
  acls: {manageSystemACLs: true}
  metrics: {enabled: true, enableAgentMetrics: true}
  federation: {enabled: true, createFederationSecret: true}
server:
  replicas: 1
  bootstrapExpect: 1
  disruptionBudget: {maxUnavailable: 0}
client: {enabled: true}
ui:
  service: {type: NodePort, nodePort: {https: 30443}}
connectInject: {enabled: true, default: true, replicas: 1, k8sDenyNamespaces: [plain]}
syncCatalog: {enabled: true, k8sAllowNamespaces: [default], consulPrefix: k-}
apiGateway: {enabled: true}
meshGateway: {enabled: true, service: {type: ClusterIP}}
ingressGateways: {enabled: true, defaults: {service: {ports: [{port: 80}]}}}
# Both datacenters are in one cluster here, and only one release can own the definitions.
customResources: false
"""
SECONDARY = """
global:
  datacenter: dc2
  federation: {enabled: true}
server:
  replicas: 1
  extraVolumes: [{type: secret, name: consul-federation, load: true, items: [{key: serverConfigJSON, path: primary.json}]}]
connectInject: {replicas: 1, namespaceSelector: "matchLabels: {datacenter: dc2}"}
meshGateway: {enabled: true, service: {type: ClusterIP}}
"""


def unannotated(name):
    template = pod(name)
    del template["metadata"]["annotations"]
    return [account(name), alone(name, template)]


def test_a_file_in_the_style_of_the_tutorials_installs_and_does_what_it_says(kubernetes):
    notes = kubernetes.run("helm install consul $CHART --namespace=consul --create-namespace --values=-", PRIMARY)
    assert "- global.imageK8S: " in notes and "- apiGateway.enabled: " in notes
    kubernetes.await_installation()
    servers = Servers(kubernetes)

    def fetch(url):
        request = urllib.request.Request(url, headers={"X-Consul-Token": servers.token})
        with urllib.request.urlopen(request, context=ssl.create_default_context(cadata=servers.authority), timeout=20) as response:
            return response.read().decode()

    kubernetes.run("kubectl create namespace plain")
    kubernetes.apply(*unannotated("web"), *within("plain", *unannotated("web")))
    assert {PREFIX + "connect-inject-status", "prometheus.io/scrape"} <= kubernetes.get("pod/web")["metadata"]["annotations"].keys()
    assert "initContainers" not in kubernetes.get("--namespace=plain pod/web")["spec"]
    assert "excluded from the mesh" in kubernetes.attempt("kubectl --namespace=plain create -f -", json.dumps(alone("asks", pod("web")))).stderr
    wait_until("the pod in the mesh", lambda: servers.instances("web", "passing"), PATIENCE)
    assert [name for name in servers.get("/v1/catalog/services") if name.startswith("k-")] == ["k-kubernetes-default"]
    login = kubernetes.attempt("""kubectl --namespace=plain create token web | kubectl --namespace=consul exec --stdin consul-server-0 -- \\
        consul login -method=consul-k8s-auth-method -bearer-token-file=/dev/stdin -token-sink-file=/dev/shm/token""")
    assert "Permission denied" in login.stderr

    assert "<html" in fetch("https://10.88.0.1:30443/ui/")
    assert "consul_raft" in fetch("https://10.88.0.1:30443/v1/agent/metrics?format=prometheus")
    kubernetes.await_rollout("daemonset/consul-client", "consul")
    wait_until("the node's agent has registered", lambda: "host-ip" in fetch("https://10.88.0.1:8501/v1/catalog/node/node"))

    def warnings(settings):
        preview = kubernetes.run(f"helm upgrade consul $CHART --namespace=consul --reuse-values --dry-run=server {settings}")
        return "- acls: WARNING" in preview, "- tls: WARNING" in preview

    assert warnings("--set global.acls.manageSystemACLs=false") == (True, False)
    assert warnings("--set global.tls.enabled=false,global.federation.enabled=false") == (False, True)


def test_a_secondary_datacenter_joins_with_the_primarys_secret(kubernetes):
    wait_until("the Secret", lambda: "serverConfigJSON" in kubernetes.attempt("kubectl --namespace=consul describe secret consul-federation").stdout)
    kubernetes.await_rollout("deployment/consul-gateway-mesh-gateway", "consul")
    kubernetes.run("kubectl create namespace second")
    secret = kubernetes.get("--namespace=consul secret/consul-federation")
    kubernetes.apply({**secret, "metadata": {"name": "consul-federation", "namespace": "second"}})
    kubernetes.run("helm install consul $CHART --namespace=second --values=-", SECONDARY)
    kubernetes.await_rollout("deployment/consul-gateway-mesh-gateway", "second")
    servers = Servers(kubernetes)
    assert wait_until_passes("a call through the gateways", lambda: servers.instances("mesh-gateway", "dc=dc2"), PATIENCE)

    # The secondary's controller writes these entries, and the primary's ingress gateway follows them.
    kubernetes.apply(allow("web", "ingress-gateway"),
                     resource("IngressGateway", "ingress-gateway", {"listeners": [{"port": 80, "services": [{"name": "web"}]}]}))
    call = "kubectl --namespace=plain exec web -- timeout 5 wget -qO- http://consul-ingress-gateway.consul.svc.cluster.local"
    wait_until("a call from outside the mesh", lambda: kubernetes.attempt(call).stdout == "web\n", PATIENCE)
    kubernetes.apply(allow("web", "other"))
    wait_until("the changed entry", lambda: servers.get("/v1/config/service-intentions/web")["Sources"][0]["Name"] == "other")
