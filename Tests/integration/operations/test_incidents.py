"""Things go wrong, and the commands for that name the cause."""
import os
import subprocess
import tempfile
import threading
import time

from agent import Agent, eventually
from cluster import Server, ask
from tools import ACL, api, consul, datacenter, send


def finds(binary, ip, text, code, command="operator diagnose"):
    seen = []
    try:
        eventually(text, lambda: seen.append(consul(binary, ip, command)) or (seen[-1][0] == code and text in seen[-1][1]))
    except AssertionError:
        print(*seen[-1])
        raise


def lost_quorum(binary):
    with datacenter(binary, "127.122", ACL) as ((leader, second, third), client):
        found = {finding["Check"]: finding["Finding"] for finding in api(client.ip, "GET /v1/operator/diagnose")["Findings"]}
        assert found["leader"] == f"{leader.name} leads." and "1 may fail" in found["quorum"] and " ms" in found["disk"], found
        assert send(client.ip, "GET /v1/operator/diagnose", token="").status == 403
        third.stop()
        finds(binary, second.ip, f"0 may fail without an outage. Missing: {third.name}", 1)
        leader.kill()
        third.kill()
        for agent in second, client:
            finds(binary, agent.ip, "No leader: 1 of 3 voters can vote, and 2 are needed", 2)
        leader.start()
        finds(binary, client.ip, "2 of 3 voters answer", 1)


def never_formed(binary):
    with tempfile.TemporaryDirectory() as folder:
        for command in "ca create", "cert create -server -days=3":
            subprocess.run([binary, "tls", *command.split()], cwd=folder, check=True, capture_output=True)
        tls = {"cert_file": f"{folder}/dc1-server-consul-0.pem", "key_file": f"{folder}/dc1-server-consul-0-key.pem"}
        server = Server(binary, "127.122.5.1", folder, [f"127.122.{number}.1" for number in (5, 6, 7)], settings={"tls": {"https": tls}})
        server.start()
        try:
            finds(binary, server.ip, "1 of 3 expected servers have joined", 2)
            finds(binary, server.ip, f"The certificate of {server.name} expires", 2)
        finally:
            server.kill()


def leftovers(binary):
    with datacenter(binary, "127.123") as ((leader, _, third), client):
        ip = leader.ip
        api(ip, "PUT /v1/catalog/register", {"Node": "external", "Address": "192.0.2.1", "Check": {"Name": "down", "Status": "critical"}})
        assert consul(binary, ip, "catalog doctor") == (0, "No problems on 5 nodes.\n")
        for agent, name in (leader, "web"), (client, "Web"):
            api(agent.ip, "PUT /v1/agent/service/register", {"Name": name, "ID": "web-1", "Address": "192.0.2.2", "Port": 80})
        for text in "web-1 at 192.0.2.2:80 is registered on several nodes", "Services differ only in case: Web, web":
            finds(binary, ip, text, 1, "catalog doctor")
        for agent in client, third:
            agent.kill()
        for agent in client, third:
            finds(binary, ip, f"The agent of {agent.name}", 1, "catalog doctor")
        assert f"Removed {client.name}" in consul(binary, ip, "catalog doctor -clean")[1]
        # The leader looks at a changed member again after a second.
        time.sleep(2)
        nodes = {node["Node"] for node in ask(ip, "/v1/catalog/nodes")}
        assert client.name not in nodes and {"external", third.name} <= nodes, nodes
        client.start()
        eventually("the instance is back", lambda: len(ask(ip, "/v1/catalog/service/web")) == 2)


def slow_requests(binary):
    with datacenter(binary, "127.124", {**ACL, "telemetry": {"slow_request_threshold": "200ms"}}) as ((leader, follower, _), _):
        accessor = api(follower.ip, "GET /v1/acl/token/self")["AccessorID"]
        send(follower.ip, "GET /v1/kv/waits?index=99999999&wait=300ms")
        leader.stop()
        threading.Timer(0.3, leader.resume).start()
        send(follower.ip, "PUT /v1/kv/held", "a")
        for _ in range(7):
            api(follower.ip, "GET /v1/catalog/services")
        report = api(follower.ip, "GET /v1/agent/requests")
        assert [(it["Path"], it["AccessorID"]) for it in report["Slow"] if "/kv/" in it["Path"]] == [("/v1/kv/held", accessor)], report
        assert [it["Requests"] for it in report["Clients"] if it["Route"] == "/v1/catalog/services"] == [7], report
        assert "PUT /v1/kv/held" in consul(binary, follower.ip, "operator requests")[1]


def beside_consul(binary):
    """A client agent diagnoses a server that knows nothing of vitals, and its traced calls are understood."""
    reference = os.path.join(os.path.dirname(__file__), "../../.build/consul/consul")
    if not os.path.exists(reference):
        return print("skip: Tests/Cluster/get-consul has not brought Consul here")
    with Agent(os.path.abspath(reference), "127.124.5.1", node="old") as old:
        settings = {"tracing": {"zipkin": {"url": "http://127.124.5.1:9411"}}}
        client = Server(binary, "127.124.6.1", old.folder, [old.ip], serves=False, settings=settings)
        old.start([binary, "agent", "-config-file", client.config])
        eventually("the leader", lambda: "old leads." in consul(binary, client.ip, "operator diagnose")[1])
        assert api(client.ip, "PUT /v1/kv/a", "b")


TESTS = [lost_quorum, never_formed, leftovers, slow_requests, beside_consul]
