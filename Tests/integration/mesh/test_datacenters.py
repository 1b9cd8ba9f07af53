"""Two datacenters, and mesh gateways between them."""
import signal

import pytest
from harness import get, wait_until

from .calls import Traffic, ask, greeting, who
from .certificates import active_root, rotate_root, wait_for_new_leaf
from .services import Greeting


@pytest.fixture
def datacenters(start_mesh):
    """A primary datacenter, and one that trusts its root and signs for itself."""
    one = start_mesh({"datacenter": "dc1"})
    two = start_mesh({"datacenter": "dc2", "primary_datacenter": "dc1", "retry_join_wan": [one.ip], "retry_interval_wan": "1s"}, "127.77.0.2")
    for mesh in one, two:
        wait_until("both datacenters are known", lambda agent=mesh.agent: len(agent.get("/v1/catalog/datacenters")) == 2)
    return one, two


def gateway(mesh):
    """A mesh gateway without a check: nobody has to wait until one passes, and nobody is told when it dies."""
    mesh.agent.register("mesh-gateway", "mesh-gateway", mesh.ip, 8443, Kind="mesh-gateway")
    return ("-gateway=mesh",)


def sidecar(service):
    return ("-sidecar-for", service)


def far(mesh, name, port, datacenter, mode):
    """An upstream in another datacenter."""
    return mesh.upstream(name, port, Datacenter=datacenter, MeshGateway={"Mode": mode})


def test_services_call_each_other_through_gateways(datacenters, kind):
    """Services of one datacenter call those of the other through gateways, and both sides know who the other one is."""
    one, two = datacenters
    one.speak("api")
    one.speak("web")
    one.service("web", 8080, proxy={"Upstreams": [far(one, "api", 9191, "dc2", "local"), far(one, "db", 9192, "dc2", "remote")]})
    two.service("api", 9090, proxy={"Upstreams": [far(two, "web", 9191, "dc1", "local")]})
    two.service("db", 5432, handler=Greeting)
    here, _ = one.proxies(gateway(one), sidecar("web"))
    two.proxies(gateway(two), sidecar("api"), sidecar("db"))
    api, db, web = one.at(9191), one.at(9192), two.at(9191)

    def leaving():
        if kind == "envoy":
            lines = get(f"http://{here.admin}/stats?filter=mesh_gateway_remote.default.dc2.downstream_cx_total")[1].splitlines()
            return sum(int(line.split()[-1]) for line in lines)
        lines = get(f"http://{here.admin}/stats/prometheus")[1].splitlines()
        return sum(int(line.split()[-1]) for line in lines if line.startswith("envoy_cluster_upstream_cx_total") and "dc2" in line)

    wait_until("web reaches db through the gateway there", lambda: greeting(db) == "db")
    assert leaving() == 0, "the gateway here is not asked for that"
    wait_until("web reaches api through both gateways", lambda: who(api) == "api")
    assert leaving() > 0, "the gateway here is passed by"
    wait_until("api reaches web in return", lambda: who(web) == "web")
    caller = ask(api)[1]["headers"]["x-forwarded-client-cert"]
    assert caller.endswith("/dc/dc1/svc/web"), f"api learns that {caller} calls"
    one.consul("intention", "create", "-deny", "web", "api")
    wait_until("intentions hold in both datacenters", lambda: ask(api)[0] == 403)


def test_failover_leads_to_the_other_datacenter_and_beyond(datacenters):
    """Another datacenter stands in for services that are ill, and others for a datacenter that is out of reach."""
    one, two = datacenters
    one.speak("api")
    one.speak("backup")
    one.configure({"Kind": "service-resolver", "Name": "api", "ConnectTimeout": "1s", "Failover": {
        "*": {"Targets": [{"Datacenter": "dc2"}, {"Service": "backup"}]}}})
    check = {"Name": "health", "HTTP": f"http://{one.ip}:9090/health", "Interval": "200ms", "Timeout": "30s"}
    near = one.service("api", 9090, Checks=[check])
    one.service("backup", 9091)
    one.service("web", 8080, upstreams={"api": 9191}, proxy={"MeshGateway": {"Mode": "remote"}})
    two.service("api", 9090, "api-2")
    one.proxies(*map(sidecar, ("api", "backup", "web")))
    way, _ = two.proxies(gateway(two), sidecar("api-2"))
    api = one.at(9191)
    wait_until("api answers", lambda: who(api) == "api")
    near.is_ill = True
    wait_until("the other datacenter answers for it", lambda: who(api) == "api-2")
    near.is_ill = False
    wait_until("api answers again", lambda: who(api) == "api")
    near.is_ill = True
    wait_until("and the other datacenter", lambda: who(api) == "api-2")
    way.process.send_signal(signal.SIGKILL)
    wait_until("backup answers when the gateway there is dead", lambda: who(api) == "backup")


@pytest.mark.extended
@pytest.mark.duration(15)
def test_an_upstream_fails_over_as_its_prepared_query_says(datacenters):
    one, two = datacenters
    definition = {"Name": "nearest-db", "Service": {"Service": "db", "Failover": {"NearestN": 1}}}
    one.agent.call("POST", "/v1/query", definition)
    upstream = {"DestinationType": "prepared_query", "DestinationName": "nearest-db", "LocalBindAddress": one.ip,
                "LocalBindPort": 9191}
    one.service("web", 8080, proxy={"Upstreams": [upstream]})
    two.service("db", 5432, "db-2", handler=Greeting)
    two.sidecars("db-2")
    one.sidecars("web")
    wait_until("the other datacenter answers", lambda: greeting(one.at(9191)) == "db-2")
    one.service("db", 5432, handler=Greeting)
    one.sidecars("db")
    wait_until("an instance here takes over", lambda: greeting(one.at(9191)) == "db")


@pytest.mark.extended
@pytest.mark.duration(20)
def test_a_new_root_reaches_the_secondary_without_a_lost_request(datacenters):
    one, two = datacenters
    one.speak("api")
    one.service("web", 8080, proxy={"Upstreams": [far(one, "api", 9191, "dc2", "remote")]})
    two.service("api", 9090)
    one.sidecars("web")
    two.proxies(gateway(two), sidecar("api"))
    api = one.at(9191)
    wait_until("web reaches api", lambda: who(api) == "api")
    leaf = two.leaf("api")
    assert active_root(two) == active_root(one)
    with Traffic(api):
        rotate_root(one)
        wait_until("both have the new root", lambda: active_root(two) == active_root(one))
        wait_for_new_leaf(two, "api", leaf)


def test_new_services_begin_while_the_primary_is_away(datacenters):
    one, two = datacenters
    wait_until("a certificate", lambda: two.agent.ask("/v1/agent/connect/ca/leaf/api"))
    one.agent.kill()
    two.service("api", 9090, handler=Greeting)
    two.service("web", 8080, upstreams={"api": 9191})
    two.sidecars("api", "web")
    wait_until("web reaches api", lambda: greeting(two.at(9191)) == "api")
