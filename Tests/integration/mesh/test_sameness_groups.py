"""A sameness group of peers, in clusters without partitions."""
import pytest
from cluster.names import resolve
from harness import wait_until

from .calls import who


@pytest.fixture
def clusters(start_mesh):
    """`api` runs in all three, and the first is peered with the others. Its `web` calls `api` at port 9191."""
    regions = {"home": "eu", "far": "us", "near": "eu"}
    meshes = {name: start_mesh({"datacenter": name, "locality": {"region": region}}, f"127.77.0.{number}")
              for number, (name, region) in enumerate(regions.items(), 1)}
    home = meshes["home"]
    for name, mesh in meshes.items():
        mesh.speak("api")
        mesh.service("api", 9090, f"api-{name}")
        if mesh is home:
            continue
        token = wait_until("a token", lambda mesh=mesh: mesh.agent.cli("peering", "generate-token", "-name=home", check=False).stdout.strip())
        home.consul("peering", "establish", f"-name={name}", f"-peering-token={token}")
        mesh.configure({"Kind": "sameness-group", "Name": "twins", "Members": [{"Peer": "home"}]})
        mesh.configure({"Kind": "exported-services", "Name": "default", "Services": [{"Name": "api", "Consumers": [{"SamenessGroup": "twins"}]}]})
        mesh.configure({"Kind": "service-intentions", "Name": "api", "Sources": [
            {"Name": "web", "SamenessGroup": "twins", "Action": "allow"}, {"Name": "*", "Peer": "home", "Action": "deny"}]})
        mesh.agent.register("mesh-gateway", "mesh-gateway", mesh.ip, 8443, Kind="mesh-gateway")
        mesh.proxies(["-gateway=mesh"], [f"-sidecar-for=api-{name}"])
    home.configure({"Kind": "sameness-group", "Name": "twins", "IncludeLocal": True, "DefaultForFailover": True,
                    "Members": [{"Peer": "far"}, {"Peer": "near"}]})
    home.service("web", 8080, upstreams={"api": 9191})
    home.sidecars("api-home", "web")
    return meshes


@pytest.mark.duration(30)
def test_proxies_dns_and_queries_go_to_the_first_member_that_is_healthy(clusters):
    home = clusters["home"]
    home.agent.call("POST", "/v1/query", {"Name": "api", "Service": {"Service": "api", "SamenessGroup": "twins"}})

    def calls_reach(name):
        wait_until(f"web reaches {name}", lambda: who(home.at(9191)) == f"api-{name}")

    def all_find(name):
        calls_reach(name)
        for asked in "api.service.twins.sg.consul", "api.query.consul":
            wait_until(f"{asked} is in {name}", lambda asked=asked: resolve(home.agent, asked) == [clusters[name].ip])
        assert [it["Service"]["ID"] for it in home.agent.get("/v1/health/service/api?sg=twins&passing")] == [f"api-{name}"]

    def set_maintenance(name, is_on):
        clusters[name].agent.put(f"/v1/agent/service/maintenance/api-{name}?enable={str(is_on).lower()}")

    all_find("home")
    assert resolve(home.agent, "api.service.unknown.sg.consul") == []
    set_maintenance("home", True)
    all_find("far")
    home.configure({"Kind": "proxy-defaults", "Name": "global", "FailoverPolicy": {"Mode": "order-by-locality"}})
    calls_reach("near")
    set_maintenance("near", True)
    calls_reach("far")
    set_maintenance("home", False)
    all_find("home")
