"""The agent goes away and comes back: proxies go on with what they have, and hear of changes again."""
import signal

import pytest
from harness import DEADLINE, wait_until
from harness.secured import https_cluster

from .calls import Traffic, ask, who
from .marks import builtin_only
from .mesh import Mesh
from .services import Answering, Service


@pytest.mark.duration(15)
def test_proxies_outlive_their_agent_and_follow_the_next(start_mesh):
    mesh = start_mesh({"connect": {"enabled": True}, "ports": {"grpc": 8502}}, mode="server")
    mesh.speak("api")
    mesh.service("api", 9090)
    mesh.service("web", 8080, upstreams={"api": 9191})
    mesh.sidecars("api", "web")
    api = mesh.at(9191)
    wait_until("web reaches api", lambda: who(api) == "api")
    with Traffic(api) as traffic:
        for ending in signal.SIGTERM, signal.SIGKILL:
            mesh.agent.process.send_signal(ending)
            mesh.agent.process.wait(DEADLINE)
            traffic.wait_for_more(10)
            mesh.agent.start().wait_until_ready()
    mesh.consul("intention", "create", "-deny", "web", "api")
    wait_until("proxies hear of changes again", lambda: ask(api)[0] == 403)


@pytest.mark.extended
@pytest.mark.duration(30)
def test_restarting_the_client_agent_of_a_service_fails_none_of_its_callers_requests(binary, tmp_path, kind):
    cluster = https_cluster(binary, tmp_path, "127.76")
    # The only address in the server's certificate.
    cluster.servers[0].config["addresses"] = {"grpc_tls": "127.0.0.1"}
    cluster.servers[0].cli_variables["CONSUL_GRPC_ADDR"] = "https://127.0.0.1:8503"
    with cluster:
        near, far = (Mesh(agent, kind) for agent in cluster.agents)
        far.speak("api")
        far.configure({"Kind": "service-intentions", "Name": "api", "Sources": [{"Name": "web", "Action": "allow"}]})
        far.agent.host(Service((far.ip, 9090), Answering, "api"))
        # With the checks that a sidecar has by default.
        far.agent.register("api", "api", far.ip, 9090, Check={"HTTP": f"http://{far.at(9090)}/health", "Interval": "5s"},
                           Connect={"SidecarService": {"Proxy": {"LocalServiceAddress": far.ip}}})
        near.service("web", 8080, upstreams={"api": 9191})
        far.sidecars("api")
        near.sidecars("web")
        wait_until("web reaches api", lambda: who(near.at(9191)) == "api")
        with Traffic(near.at(9191)) as traffic:
            agent = far.agent
            for ending in signal.SIGUSR2, signal.SIGKILL:
                agent.process.send_signal(ending)
                agent.process.wait(DEADLINE)
                traffic.wait_for_more(10)
                agent.start().wait_until_ready()
                wait_until("the sidecar is back", lambda: agent.ask("/v1/agent/connect/proxies"))
                traffic.wait_for_more(100)


@builtin_only
def test_an_instance_stays_healthy_until_its_check_runs_again(start_mesh):
    def definition(interval):
        return {"services": [{"name": "api", "port": 9090, "check": {"http": "http://127.77.0.1:9090/health", "interval": interval}}]}

    agent = start_mesh(definition("1s"), mode="server").agent
    service = agent.host(Service((agent.ip, 9090), Answering))
    wait_until("the instance passes", lambda: agent.get("/v1/health/service/api?passing"))
    wait_until("its status is on the disk", lambda: any("passing" in file.read_text() for file in agent.data_dir.glob("check-statuses.json")))
    agent.config = definition("1000h")
    for end in agent.kill, agent.stop:
        end()
        agent.start().wait_until_ready()
        assert agent.get("/v1/agent/checks")["service:api"]["Status"] == "passing"
        wait_until("the catalog has the new definition", lambda: agent.get("/v1/health/checks/api")[0]["Interval"].startswith("1000h"))
        assert agent.get("/v1/health/service/api?passing")
    service.is_ill = True
    agent.config = definition("1s")
    agent.restart()
    wait_until("the first run counts", lambda: "503" in agent.get("/v1/health/checks/api")[0]["Output"])
    assert not agent.get("/v1/health/service/api?passing")
