"""A built-in proxy that asks for changes gets only those."""
from harness import wait_until
from harness.secured import create_token, https_cluster

from .calls import who
from .mesh import Mesh, Proxy

SINCE = "X-Consul-Changes-Since"
HASH = "X-Consul-Contenthash"
SNAPSHOT = "/v1/agent/connect/proxy/web-sidecar-proxy/snapshot"


def ports(snapshot):
    return [endpoint["Port"] for cluster in snapshot["Clusters"] if cluster.get("Service") == "api"
            for endpoint in cluster.get("Endpoints", [])]


def test_a_new_instance_is_sent_alone_and_takes_traffic(binary, tmp_path):
    with https_cluster(binary, tmp_path, "127.79") as cluster:
        agent = cluster.clients[0]
        mesh = Mesh(agent)
        mesh.speak("api")
        agent.put("/v1/config", {"Kind": "service-intentions", "Name": "api", "Sources": [{"Name": "web", "Action": "allow"}]})
        mesh.service("api", 9090, "api-0")
        mesh.service("web", 8080, upstreams={"api": 9191})

        def start(service, port):
            command = [binary, "connect", "proxy", f"-sidecar-for={service}", f"-admin-bind={mesh.at(port)}", "-drain-time=100ms"]
            wait_until("the sidecar is ready", Proxy(mesh.at(port), agent.spawn(command, agent.cli_environment())).is_ready)

        start("api-0", 19001)
        start("web", 19002)
        wait_until("web reaches api", lambda: who(mesh.at(9191)) == "api-0")

        token = create_token(agent, 'service "web" { policy = "write" } service_prefix "" { policy = "read" } '
                                    'node_prefix "" { policy = "read" }')
        whole = agent.request("GET", f"{SNAPSHOT}?changes", token=token)
        assert SINCE not in whole.headers and "PRIVATE KEY" in whole.text and len(ports(whole.json())) == 1
        known = whole.headers[HASH]
        unchanged = agent.request("GET", f"{SNAPSHOT}?changes&hash={known}&wait=50ms", token=token)
        assert unchanged.json() == {} and unchanged.headers[HASH] == known

        mesh.service("api", 9091, "api-1")
        changes = agent.request("GET", f"{SNAPSHOT}?changes&hash={known}", token=token)
        assert changes.headers[SINCE] == known and changes.headers[HASH] != known
        [change] = changes.json()["Endpoints"]
        assert (change["Start"], change["Removed"], len(change["Added"])) == (1, 0, 1)

        # A proxy that does not ask for changes, and one whose version the agent does not know.
        for parameters in f"hash={known}", "changes&hash=unknown":
            whole = agent.request("GET", f"{SNAPSHOT}?{parameters}", token=token)
            assert SINCE not in whole.headers and "PRIVATE KEY" in whole.text and len(ports(whole.json())) == 2
        reader = create_token(agent, 'service_prefix "" { policy = "read" }')
        assert agent.request("GET", f"{SNAPSHOT}?changes&hash={known}", token=reader).status == 403

        start("api-1", 19003)
        wait_until("the new instance answers", lambda: who(mesh.at(9191)) == "api-1")
        agent.deregister("api-1")
        wait_until("only the first answers", lambda: {who(mesh.at(9191)) for _ in range(20)} == {"api-0"})
