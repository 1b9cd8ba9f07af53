"""The page that takes over from consul-k8s, with an installation of this chart in that one's place."""
import pytest
from harness import wait_until
from operations.pages import Example, Shell

from .cluster import PATIENCE, Servers
from .gateways import (
    CONTROLLER,
    Gateways,
    api_object,
    bare_service,
    gateway,
    install_definitions,
    route,
    to,
)
from .workloads import GATEWAY_API, allow, loose_definition, pod, resource, service

VALUES = """
global:
  name: consul
  tls: {enabled: true}
  acls: {manageSystemACLs: true}
  gossipEncryption: {autoGenerate: true}
server: {replicas: 2}
connectInject: {enabled: true, replicas: 1}
"""
ANSWERS = "/var/lib/answers"


def caller():
    """Calls `api` from its start to its end, and leaves the answers on the node."""
    loop = 'trap exit TERM; while :; do echo $HOSTNAME $(timeout 10 wget -qO- http://api || echo FAILED) >> /answers/all; sleep 0.1; done'
    template = pod("shop", command=["sh", "-c", loop], volumeMounts=[{"name": "answers", "mountPath": "/answers"}])
    template["spec"]["volumes"] = [{"name": "answers", "hostPath": {"path": ANSWERS, "type": "DirectoryOrCreate"}}]
    return service("shop", template)


def add_gateway_of_consul_k8s(kubernetes):
    """Its class with parameters, and a Gateway with finalizers, a Deployment, a Service and config entries. Returns the Service's address."""
    kubernetes.apply(loose_definition("GatewayClassConfig", "gatewayclassconfigs", "Cluster"))
    install_definitions(kubernetes)
    parameters = {"group": "consul.hashicorp.com", "kind": "GatewayClassConfig", "name": "consul-api-gateway"}
    objects = [gateway("front"), route("api", "front", to("api"))]
    for it in objects:
        it["metadata"]["finalizers"] = ["gateway-finalizer.consul.hashicorp.com"]
    kubernetes.apply(resource("GatewayClassConfig", "consul-api-gateway", {"serviceType": "ClusterIP", "deployment": {"defaultInstances": 1}}),
                     api_object("GatewayClass", "consul", {"controllerName": CONTROLLER, "parametersRef": parameters}), *objects)
    owner = {"apiVersion": f"{GATEWAY_API}/v1", "kind": "Gateway", "name": "front", "controller": True,
             "uid": kubernetes.get("gateway/front")["metadata"]["uid"]}
    workload = [bare_service("front", selector={"app": "front"}), service("front", pod("front"), replicas=0)[2]]
    for it in workload:
        it["metadata"]["ownerReferences"] = [owner]
    kubernetes.apply(*workload)
    for entry in ({"Kind": "api-gateway", "Name": "front", "Listeners": [{"Name": "http", "Port": 80, "Protocol": "http"}]},
                  {"Kind": "http-route", "Name": "api", "Parents": [{"Name": "front"}], "Rules": [{"Services": [{"Name": "api"}]}]}):
        Servers(kubernetes).call("PUT", "/v1/config", entry)
    return kubernetes.get("service/front")["spec"]["clusterIP"]


@pytest.mark.shared("the takeover from consul-k8s")
def test_the_page_replaces_an_installation_without_a_failed_request(kubernetes):
    def answers():
        return [tuple(line.split()) for line in kubernetes.sandbox.attempt(f"cat {ANSWERS}/all").stdout.splitlines()]

    (kubernetes.folder / "values.yaml").write_text(VALUES)
    kubernetes.run("helm install consul $CHART --namespace=consul --create-namespace --values=values.yaml --set server.replicas=1")
    kubernetes.await_installation()
    kubernetes.apply(*service("api", pod("api", readinessProbe={"httpGet": {"port": 8080}, "periodSeconds": 1, "timeoutSeconds": 5})),
                     *caller(), allow("api", "shop", "front"))
    address = add_gateway_of_consul_k8s(kubernetes)
    wait_until("a call", lambda: answers()[-1][-1].startswith("api-"), PATIENCE)
    start = len(answers())

    variables = {**kubernetes.environment, "VALUES": "values.yaml", "OLD_INJECTOR": "consul-controller",
                 "GATEWAY": "front", "NAMESPACE": "default"}
    with Shell(kubernetes.folder, variables) as shell:
        shell.follow("docs/guides/kubernetes-takeover.md")
        # It makes two clients, and the page pipes the token.
        shell.check(Example("consul connect proxies\n"))
    servers = Servers(kubernetes, "proconsul")
    assert len(servers.get("/v1/status/peers")) == 2
    assert [entry["Meta"]["k8s-cluster"] for entry in servers.get("/v1/config/service-intentions")] == ["main"]
    assert [instance["Meta"]["k8s-cluster"] for instance in servers.instances("api")] == ["main"]
    gateways = Gateways(kubernetes)
    gateways.expect("front", {"/": 200})
    assert gateways.address("front") == address
    assert [entry["Meta"]["k8s-cluster"] for entry in servers.get("/v1/config/http-route")] == ["main"]
    kubernetes.run("kubectl delete --timeout=20s httproute/api gateway/front")

    end = len(answers())
    wait_until("further calls", lambda: len(answers()) > end + 10)
    during = answers()[start:]
    print(f"{len(during)} requests")
    assert [answer for answer in during if not answer[-1].startswith("api-")] == []
    assert [len(set(names)) for names in zip(*during, strict=True)] == [2, 2]
