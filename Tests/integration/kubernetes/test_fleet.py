"""A cluster that joins servers and a machine outside of it, by the guides. The tests build on each other."""
import base64
import json
import os

import pytest
from harness import Agent, wait_until, wait_until_passes
from operations.pages import Shell

from .cluster import PATIENCE
from .gateways import api_object, install_definitions
from .outside import CONSUL, GOSSIP_KEY, MACHINE, PEER, SERVER, surroundings
from .traffic import call
from .workloads import (
    PREFIX,
    SERVE,
    allow,
    pod,
    resource,
    service,
    within,
)

UPSTREAMS = {"connect-service-upstreams": "billing:9000,api.svc.admin.port:9001,ledger:9002"}


@pytest.fixture(scope="module")
def outside(kubernetes):
    with surroundings(kubernetes) as network:
        yield network


@pytest.fixture(scope="module")
def server(outside, binary):
    config = {"tenancy": {"enabled": True}, "ports": {"http": -1, "https": 8501, "grpc_tls": 8503}}
    with outside.server(binary, SERVER, config) as agent:
        agent.put("/v1/agent/token/dns", {"Token": agent.token})
        yield agent


@pytest.fixture(scope="module")
def machine(outside, server, binary):
    """It has `billing`, with a sidecar that has `api` at a local port."""
    config = {"encrypt": GOSSIP_KEY, "ca_file": server.config["ca_file"], "verify_outgoing": True, "verify_server_hostname": True,
              "acl": {"enabled": True, "tokens": {"agent": server.token, "dns": server.token}}}
    with Agent(binary, MACHINE, config, mode="client", join=[SERVER], token=server.token, wrapper=outside.wrapper) as agent:
        agent.write("index.html", "Paid\n")
        agent.spawn([*outside.wrapper, "busybox", "httpd", "-f", "-p", "8080", "-h", agent.folder])
        sidecar = {"Proxy": {"Upstreams": [{"DestinationName": "api", "LocalBindPort": 9191}]}}
        wait_until_passes("the registration", lambda: agent.register(
            "billing", "billing", MACHINE, 8080, Connect={"SidecarService": sidecar}, Check={"CheckID": "open", "TTL": "1h", "Status": "passing"}))
        agent.spawn([*outside.wrapper, binary, "connect", "proxy", "-sidecar-for=billing"], agent.cli_environment())
        yield agent


@pytest.fixture(scope="module")
def shell(kubernetes, server, machine, binary):
    (kubernetes.folder / "bin/consul").symlink_to(os.path.abspath(binary))
    variables = {**kubernetes.environment, **server.cli_environment(), "SERVERS": SERVER}
    with Shell(kubernetes.folder, variables) as bash:
        yield bash


@pytest.fixture(scope="module")
def room_for_others(kubernetes):
    upgrade(kubernetes, """--set-json 'sidecar.namespaceSelector={"matchExpressions": [{"key": "apart", "operator": "DoesNotExist"}]}'""")


def upgrade(kubernetes, settings):
    kubernetes.run(f"helm upgrade consul $CHART --namespace=consul --reuse-values --force-conflicts {settings}")
    kubernetes.await_rollout("deployment/consul-controller", "consul")


def join_another(kubernetes, server, name, settings=""):
    """A release for the namespace `name` alone, which is another cluster to the servers."""
    kubernetes.run(f"""
        kubectl create namespace {name}
        kubectl label namespace {name} apart=true
        kubectl -n {name} create secret generic authority --from-file=pem={server.config["ca_file"]}
        kubectl -n {name} create secret generic access --from-literal=token={server.token} --from-literal=gossip={GOSSIP_KEY}
        helm install {name} $CHART --namespace={name} --values - {settings}""", json.dumps({
            "clusterName": name, "customResources": False, "controller": {"replicas": 1},
            "sidecar": {"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": name}}},
            "global": {"tls": {"caCert": {"secretName": "authority", "secretKey": "pem"}},
                       "acls": {"bootstrapToken": {"secretName": "access", "secretKey": "token"}},
                       "gossipEncryption": {"secretName": "access", "secretKey": "gossip"}},
            "externalServers": {"enabled": True, "hosts": [server.ip], "k8sAuthMethodHost": "https://10.88.0.1:6443"}}))
    kubernetes.await_rollout("deployment/consul-controller", name)


def instances(server, name, parameters=""):
    return {entry["Node"]["Node"]: entry["Service"] for entry in server.get(f"/v1/health/service/{name}?passing&{parameters}")}


def conditions(status):
    return {condition["type"]: condition["reason"] for condition in status.get("conditions", [])}


def test_the_guide_joins_the_datacenter_and_a_plain_pod_finds_the_machine(kubernetes, shell):
    shell.follow("docs/guides/kubernetes.md", since="Servers outside the cluster")
    assert kubernetes.get("--namespace=consul statefulsets")["items"] == []


def test_the_endpoints_of_a_machine_follow_its_health_and_its_service_goes_with_it(kubernetes, machine):
    def readiness():
        slices = kubernetes.get("--namespace=consul endpointslices --selector=kubernetes.io/service-name=billing")["items"]
        return [(endpoint["addresses"], endpoint["conditions"]["ready"]) for item in slices for endpoint in item["endpoints"]]

    def has_service():
        return kubernetes.attempt("kubectl --namespace=consul get service old-mail").returncode == 0

    machine.put("/v1/agent/check/fail/open")
    machine.register("Old_Mail", "mail", MACHINE, 25)
    wait_until("an endpoint that is not ready", lambda: readiness() == [([MACHINE], False)] and has_service())
    machine.put("/v1/agent/check/pass/open")
    machine.deregister("mail")
    wait_until("a ready endpoint", lambda: readiness() == [([MACHINE], True)] and not has_service())


def test_pods_and_the_machine_call_each_other_through_the_mesh(kubernetes, outside):
    second_port = "mkdir /tmp/admin; echo Admin > /tmp/admin/index.html; httpd -p 9090 -h /tmp/admin; "
    api = service("api", pod("api", {"connect-service-port": "http,admin"}, command=["sh", "-c", second_port + SERVE],
                             ports=[{"name": "http", "containerPort": 8080}, {"name": "admin", "containerPort": 9090}]))
    api[1]["spec"]["ports"].append({"name": "admin", "port": 90, "targetPort": "admin"})
    kubernetes.await_rollout("deployment/consul-controller", "consul")
    kubernetes.apply(*api, *service("shop", pod("shop", UPSTREAMS)), allow("api", "shop", "billing"), allow("billing", "shop"),
                     *service("greeter", pod("greeter", command=["sh", "-c", SERVE.replace("$HOSTNAME", "Hello")])))
    for address in ("localhost:9000", "billing.virtual.consul"):
        wait_until(f"the pod's call of {address}", lambda address=address: call(kubernetes, "shop", address) == "Paid", PATIENCE)
    wait_until("the machine's call", lambda: outside.fetch("http://127.0.0.1:9191").startswith("api-"), PATIENCE)
    kubernetes.await_rollout("deployment/greeter")
    assert call(kubernetes, "greeter", "billing.virtual.consul") == ""


def test_each_port_of_a_pod_is_reached_by_its_service_and_by_its_name(kubernetes):
    wait_until("the first port", lambda: call(kubernetes, "shop", "api").startswith("api-"))
    assert [call(kubernetes, "shop", address) for address in ("api:90", "localhost:9001")] == ["Admin", "Admin"]
    assert call(kubernetes, "greeter", "api:90") == ""


def test_the_machine_finds_a_plain_pod_by_dns(kubernetes, outside):
    kubernetes.run(f"""kubectl exec caller -- sh -c 'echo Plain > /tmp/index.html; httpd -p 8080 -h /tmp'
                       kubectl expose pod caller --name=plain --port=80 --target-port=8080
                       kubectl annotate service plain {PREFIX}service-sync=true""")
    lookup = f"$(dig +short @{MACHINE} -p 8600 plain-default.service.consul)"
    wait_until("the machine's call", lambda: outside.fetch(f"http://{lookup}:8080") == "Plain")
    assert kubernetes.attempt("kubectl --namespace=consul get service plain-default").returncode != 0


@pytest.mark.usefixtures("room_for_others")
def test_further_clusters_touch_nothing_of_the_first(kubernetes, server):
    def of_the_first():
        tokens = [token["AccessorID"] for token in server.get("/v1/acl/tokens?authmethod=east-k8s-auth-method")]
        names = ("api", "api-sidecar-proxy", "plain-default", "billing")
        return sorted(tokens), [item for name in names for node, item in instances(server, name).items() if "west" not in node]

    before = of_the_first()
    server.put("/v1/kv/consul-k8s/clusters/west", "another cluster")
    join_another(kubernetes, server, "west", "--set syncCatalog.enabled=true,syncCatalog.default=false")
    join_another(kubernetes, server, "south", "--set partition=south")
    wait_until("the refusal", lambda: "another Kubernetes cluster has the name" in kubernetes.controller_log("west"), PATIENCE)
    assert server.request("GET", "/v1/acl/auth-method/west-k8s-auth-method").status == 404
    server.call("DELETE", "/v1/kv/consul-k8s/clusters/west")

    kubernetes.apply(*within("west", *service("api", pod("api"))), *within("south", *service("api", pod("api"))))
    wait_until("one service of two clusters", lambda: set(instances(server, "api")) == {"node-east-virtual", "node-west-virtual"}, PATIENCE)
    wait_until("one in the partition", lambda: set(instances(server, "api", "partition=south")) == {"node-south-virtual"}, PATIENCE)
    kubernetes.run("for name in west south; do kubectl -n $name delete deployment api; done")
    wait_until("their removal", lambda: not server.get("/v1/catalog/service/api?partition=south")
               and len(server.get("/v1/catalog/service/api")) == 1, PATIENCE)
    assert of_the_first() == before
    kubernetes.run("for name in west south; do helm uninstall $name -n $name; done")


@pytest.mark.shared("the Gateway API's checks")
def test_an_outside_client_reaches_a_pod_through_a_gateway(kubernetes, outside, shell):
    install_definitions(kubernetes)
    shell.follow("docs/guides/kubernetes-gateways.md")
    address = kubernetes.get("gateway/front")["status"]["addresses"][0]["value"]
    assert [outside.fetch(f"http://{address}/greeting{rest}") for rest in ("", "/index.html")] == ["Hello", "Hello"]
    assert outside.fetch(f"--output /dev/null --write-out '%{{http_code}}' http://{address}/greetings") == "404"


@pytest.mark.shared("the Gateway API's checks")
def test_a_gateway_ends_tls_passes_tcp_and_tells_what_it_cannot_serve(kubernetes, outside, server):
    kubernetes.run("""openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=shop.example \\
                        -addext subjectAltName=DNS:shop.example -keyout shop.key -out shop.crt
                      kubectl create secret tls shop --cert=shop.crt --key=shop.key""")
    listeners = [{"name": "web", "protocol": "HTTPS", "port": 443, "tls": {"certificateRefs": [{"name": "shop"}]}},
                 {"name": "raw", "protocol": "TCP", "port": 7000}, {"name": "udp", "protocol": "UDP", "port": 53}]
    parents = [{"name": "front"}]
    kubernetes.apply(
        api_object("Gateway", "front", {"gatewayClassName": "consul", "listeners": listeners}),
        api_object("TCPRoute", "api", {"parentRefs": parents, "rules": [{"backendRefs": [{"name": "api", "port": 80}]}]}),
        api_object("HTTPRoute", "lost", {"parentRefs": parents, "rules": [
            {"matches": [{"path": {"value": "/greeting/lost"}}], "backendRefs": [{"name": "nobody", "port": 80}]}]}),
        allow("api", "shop", "billing", "front"))
    address = kubernetes.get("gateway/front")["status"]["addresses"][0]["value"]
    secure = f"--cacert {kubernetes.folder}/shop.crt --resolve shop.example:443:{address} https://shop.example"
    wait_until("a call with TLS", lambda: outside.fetch(f"{secure}/greeting") == "Hello", PATIENCE)
    wait_until("a call over TCP", lambda: outside.fetch(f"http://{address}:7000").startswith("api-"), PATIENCE)
    wait_until("a dead end", lambda: outside.fetch(f"{secure}/greeting/lost --output /dev/null --write-out '%{{http_code}}'") == "500")
    assert conditions(kubernetes.get("httproute/lost")["status"]["parents"][0]) == {"Accepted": "Accepted", "ResolvedRefs": "BackendNotFound"}
    assert [(listener["attachedRoutes"], conditions(listener)["Accepted"]) for listener in kubernetes.get("gateway/front")["status"]["listeners"]] \
        == [(2, "Accepted"), (1, "Accepted"), (0, "UnsupportedProtocol")]

    kubernetes.run("kubectl delete gateway front")
    wait_until("nothing of it is left", lambda: not any([
        *(server.get(f"/v1/config/{kind}") for kind in ("api-gateway", "http-route", "tcp-route", "file-system-certificate")),
        server.get("/v1/catalog/service/front"), kubernetes.attempt("kubectl get service/front").returncode == 0,
        [policy for policy in server.get("/v1/acl/policies") if "-k8s-gateway-" in policy["Name"]]]), PATIENCE)


def test_a_terminating_gateway_leads_to_a_service_without_a_sidecar(kubernetes, server):
    upgrade(kubernetes, "--set terminatingGateways.enabled=true,meshGateway.enabled=true,global.peering.enabled=true")
    server.put("/v1/catalog/register", {"Node": "mainframe", "Address": MACHINE, "Service": {"Service": "ledger", "Port": 8080}})
    kubernetes.apply(resource("TerminatingGateway", "terminating-gateway", {"services": [{"name": "ledger"}]}, namespace="consul"),
                     allow("ledger", "shop"))
    wait_until("the call", lambda: call(kubernetes, "shop", "localhost:9002") == "Paid", PATIENCE)


def test_resources_make_peerings_and_the_peer_calls_through_the_mesh_gateway(kubernetes, outside, server, binary):
    def is_active(name):
        return (server.ask(f"/v1/peering/{name}") or {}).get("State") == "ACTIVE"

    spec = {"peer": {"secret": {"name": "peering-token", "key": "data", "backend": "kubernetes"}}}
    with Agent(binary, PEER, {"datacenter": "dc2"}, wrapper=outside.wrapper) as peer:
        kubernetes.apply(resource("PeeringAcceptor", "far", spec, namespace="consul"))
        token = wait_until_passes("the token", lambda: kubernetes.secret("peering-token", "data"))
        peer.call("POST", "/v1/peering/establish", {"PeerName": "east", "PeeringToken": token})
        kubernetes.apply(
            resource("ExportedServices", "default", {"services": [{"name": "shop", "consumers": [{"peer": "far"}]}]}),
            resource("ServiceIntentions", "shop", {"destination": {"name": "shop"}, "sources": [{"name": "guest", "peer": "far", "action": "allow"}]}))
        upstream = {"DestinationName": "shop", "DestinationPeer": "east", "LocalBindPort": 9292}
        peer.register("guest", "guest", PEER, 1, Connect={"SidecarService": {"Port": 21100, "Proxy": {"Upstreams": [upstream]}}})
        peer.spawn([*outside.wrapper, binary, "connect", "proxy", "-sidecar-for=guest"], peer.cli_environment())
        wait_until("the peer's call", lambda: outside.fetch("http://127.0.0.1:9292").startswith("shop-"), PATIENCE)
        balancer = kubernetes.get("--namespace=consul service/consul-mesh-gateway")["status"]["loadBalancer"]["ingress"][0]["ip"]
        assert [entry["Service"]["TaggedAddresses"]["wan"]["Address"] for entry in peer.get("/v1/health/connect/shop?peer=east")] == [balancer]

        kubernetes.run("kubectl --namespace=consul delete peeringacceptor far")
        wait_until("the end of the peering", lambda: not server.get("/v1/peerings") and "peering-token" not in kubernetes.run("kubectl -n consul get secrets"))
        peer.call("DELETE", "/v1/peering/east")
        token = peer.call("POST", "/v1/peering/token", {"PeerName": "again"})["PeeringToken"]
        kubernetes.apply(resource("PeeringDialer", "near", spec, namespace="consul"), {
            "apiVersion": "v1", "kind": "Secret", "metadata": {"name": "peering-token", "namespace": "consul"},
            "data": {"data": base64.b64encode(token.encode()).decode()}})
        wait_until("the dialer's peering", lambda: is_active("near"))


@pytest.mark.usefixtures("room_for_others")
def test_pods_form_a_mesh_with_a_server_of_consul(kubernetes, outside, consul):
    with outside.server(consul, CONSUL, {"verify_incoming_rpc": True, "auto_encrypt": {"allow_tls": True}}) as theirs:
        join_another(kubernetes, theirs, "north",
                     "--set client.enabled=true,externalServers.useSystemRoots=true,externalServers.agents.replicas=1,global.tls.enableAutoEncrypt=true")
        theirs.call("POST", "/v1/connect/intentions", {"SourceName": "shop", "DestinationName": "api", "Action": "allow"})
        # This release of Consul has no transparent mode.
        for name, other in ("api", "shop"), ("shop", "api"):
            annotations = {"transparent-proxy": "false", "connect-service-upstreams": f"{other}:9000"}
            kubernetes.apply(*within("north", *service(name, pod(name, annotations))))
        wait_until("a call", lambda: call(kubernetes, "shop", "localhost:9000", "north").startswith("api-"), PATIENCE)
        wait_until("the other's readiness", lambda: instances(theirs, "shop-sidecar-proxy"))
        assert call(kubernetes, "api", "localhost:9000", "north") == ""
        assert set(instances(theirs, "api")) == {"node-north-virtual"}
        wait_until("the agent of the node", lambda: [node for node in theirs.get("/v1/catalog/nodes") if "host-ip" in (node["Meta"] or {})], PATIENCE)
