"""An installation that mirrors Kubernetes namespaces."""
from harness import wait_until

from .cluster import PATIENCE, Servers
from .workloads import pod, resource, service, within


def test_services_of_one_name_in_two_namespaces_stay_apart(kubernetes):
    kubernetes.run("""helm install consul $CHART --namespace=consul --create-namespace \\
                         --set mirrorNamespaces.enabled=true,server.replicas=1,controller.replicas=1
                       kubectl create namespace red
                       kubectl create namespace blue""")
    kubernetes.await_installation()
    explicit = {"transparent-proxy": "false", "connect-service-upstreams": "api.svc.red.ns:9001,api.blue:9002"}
    sources = [{"name": "shop", "namespace": name, "action": "allow"} for name in ("red", "default")]
    kubernetes.apply(
        *within("red", *service("api", pod("api")), *service("shop", pod("shop"))),
        *within("blue", *service("api", pod("api")), *service("shop", pod("shop")),
                resource("ServiceIntentions", "api", {"destination": {"name": "api"}, "sources": sources})),
        *service("shop", pod("shop", explicit)))
    for namespace, name in ("red", "api"), ("blue", "api"), ("red", "shop"), ("blue", "shop"), ("default", "shop"):
        kubernetes.await_rollout(f"deployment/{name}", namespace)
    servers = Servers(kubernetes)
    pods = {team: kubernetes.get(f"--namespace={team} pods --selector=app=api")["items"][0]["metadata"]["name"] for team in ("red", "blue")}
    addresses = {team: kubernetes.get(f"--namespace={team} service/api")["spec"]["clusterIP"] for team in pods}
    for team, name in pods.items():
        assert [instance["Meta"]["pod-name"] for instance in servers.instances("api", f"ns={team}")] == [name]

    def call(team, address):
        command = f"kubectl --namespace={team} exec deployment/shop --container=shop -- timeout 5 wget -qO- http://{address}"
        return kubernetes.attempt(command).stdout.strip()

    wait_until("red's shop reaches blue's api", lambda: call("red", addresses["blue"]) == pods["blue"], PATIENCE)
    wait_until("so does that of the default namespace", lambda: call("default", "localhost:9002") == pods["blue"], PATIENCE)
    assert [call("blue", addresses["blue"]), call("red", addresses["red"]), call("default", "localhost:9001")] == ["", "", ""]

    # What the controller reads back is what it has written.
    index = servers.instances("shop-sidecar-proxy")[0]["ModifyIndex"]
    kubernetes.run("kubectl --namespace=consul delete pods --selector=component=controller")
    kubernetes.await_installation()
    kubernetes.run("""kubectl --namespace=blue delete serviceintentions api
                      kubectl --namespace=red delete pods --selector=app=api --force --grace-period=0""")
    wait_until("the entry is gone", lambda: servers.get("/v1/config/service-intentions?ns=*") == [], PATIENCE)
    wait_until("only the new pod has a token", lambda: [pods["red"] in token["Description"]
                                                        for token in servers.get("/v1/acl/tokens?servicename=api&ns=red")] == [False], PATIENCE)
    assert servers.instances("shop-sidecar-proxy")[0]["ModifyIndex"] == index
    assert "registered an instance: id=shop" not in kubernetes.controller_log()
