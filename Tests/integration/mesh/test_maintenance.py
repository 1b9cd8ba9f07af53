"""Central maintenance takes an instance out of the mesh, whatever happens to its agent and its sidecar meanwhile."""
import pytest
from harness import wait_until
from harness.secured import https_cluster

from .calls import who
from .mesh import Mesh


@pytest.mark.extended
@pytest.mark.duration(40)
def test_an_instance_in_central_maintenance_gets_no_calls(binary, tmp_path, kind):
    with https_cluster(binary, tmp_path, "127.78", {"default_intention_policy": "allow"}) as cluster:
        [server], [client] = cluster.servers, cluster.clients
        mesh = Mesh(client, kind)
        mesh.speak("api")
        for number in 1, 2:
            mesh.service("api", 8080 + number, identifier=f"api-{number}")
        mesh.service("web", 8080, upstreams={"api": 9191})
        mesh.sidecars("api-1", "api-2", "web")

        def answering():
            return {who(mesh.at(9191)) for _ in range(10)}

        def passing():
            return [it["Service"]["ID"] for it in server.get("/v1/health/connect/api?passing")]

        wait_until("both answer", lambda: answering() == {"api-1", "api-2"})
        server.cli("catalog", "maint", "-enable", f"-node={client.name}", "-service=api-1")
        wait_until("the other one gets all calls", lambda: answering() == {"api-2"})

        refused = server.cli("catalog", "maint", "-disable", f"-node={client.name}", "-service=api-1-sidecar-proxy", check=False)
        assert 'sidecar of "api-1"' in refused.stderr

        client.stop()
        wait_until("the agent has left", lambda: not passing())
        server.put("/v1/catalog/deregister", {"Node": client.name, "ServiceID": "api-1-sidecar-proxy"})
        client.start()
        wait_until("it has synced", lambda: len(server.get("/v1/health/connect/api")) == 2 and passing())
        assert passing() == ["api-2-sidecar-proxy"]
        assert [line.split()[1] for line in server.cli("catalog", "maint").stdout.splitlines()[1:]] == ["api-1", "api-1-sidecar-proxy"]

        server.cli("catalog", "maint", "-disable", f"-node={client.name}", "-service=api-1")
        wait_until("both answer again", lambda: answering() == {"api-1", "api-2"})


@pytest.mark.parametrize("kind", ["builtin"])
def test_a_proxy_that_names_no_instance_follows_the_one_at_its_local_port(mesh):
    def register(**service):
        mesh.agent.put("/v1/catalog/register", {"Node": "vm", "Address": "127.0.0.9", "Service": service})

    def proxy(name, port):
        register(Kind="connect-proxy", Service=name, Port=20000, Proxy={"DestinationServiceName": "api", "LocalServicePort": port})

    register(Service="api", ID="api-1", Port=9001)
    proxy("early", 9001)
    proxy("other", 9002)
    mesh.consul("catalog", "maint", "-enable", "-node=vm", "-service=api-1")
    proxy("late", 9001)
    assert [it["Service"]["ID"] for it in mesh.agent.get("/v1/health/connect/api?passing")] == ["other"]
