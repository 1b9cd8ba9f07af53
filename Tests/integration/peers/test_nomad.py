"""Nomad runs a job with workload identities, a template, sidecars and gateways, through a client agent with ACLs and TLS."""
import subprocess
from pathlib import Path

import pytest
from harness import get, wait_until, wait_until_passes
from harness.secured import https_cluster
from operations.tools import blocks

from .enrolled import enrolled_agent
from .nomad import GUIDE, HOST, NETWORK, PATIENCE, SERVERS, Nomad, write_guide_files

JOB = Path(__file__).parent / "jobs/shop.nomad.hcl"
SERVICES = ["nomad", "nomad-client", "api", "api-sidecar-proxy", "web", "web-sidecar-proxy", "worker", "billing", "edge", "egress"]
# Source, destination, and the port on the host that leads from one to the other.
CALLS = [("web", "api", 9001), ("web", "billing", 9002), ("web", "ledger", 9003), ("edge", "api", 8080)]


@pytest.fixture
def cluster(own_network, binary, tmp_path):
    """Its client agent's own token has only the permissions of its node."""
    subprocess.run(["sh", "-ec", NETWORK], check=True)
    write_guide_files(tmp_path)
    cluster = https_cluster(binary, tmp_path, "127.1")
    client = cluster.clients[0]
    client.config["client_addr"] = f"{client.ip} 127.0.0.1"
    client.arguments.append(f"-config-file={tmp_path}/nomad.hcl")
    with cluster:
        token = client.put("/v1/acl/token", {"NodeIdentities": [{"NodeName": client.name, "Datacenter": "dc1"}]})
        client.put("/v1/agent/token/agent", {"Token": token["SecretID"]})
        client.config["acl"] = client.config["acl"] | {"tokens": {"agent": token["SecretID"]}}
        yield cluster


# One test, because Nomad takes longer to start than all the steps take.
@pytest.mark.duration(60)
def test_a_job_runs_as_the_guide_describes(cluster, tmp_path):
    [agent] = cluster.clients
    create_tokens, *let_workloads_log_in = blocks(GUIDE, "sh")
    with Nomad(agent, tmp_path) as nomad:
        nomad.shell(create_tokens)
        nomad_agents_find_each_other(agent, nomad)
        for commands in let_workloads_log_in:
            nomad.shell(commands)
        agent.put("/v1/kv/shop/state", "open")
        agent.serve(HOST, 7000, "ledger\n")
        agent.register("ledger", "ledger", HOST, 7000)
        nomad.run(JOB)
        services_become_healthy(agent, nomad)
        each_workload_has_its_own_token(agent)
        intentions_decide_who_connects(agent)
        the_job_outlives_a_crash_of_the_agent(agent)
        the_template_outlasts_the_servers(cluster, nomad)
        the_template_and_the_script_check_follow_a_key(agent, nomad)
        stopping_removes_services_and_tokens(agent, nomad)


@pytest.mark.duration(45)
@pytest.mark.extended
def test_a_job_runs_on_an_enrolled_machine(own_network, binary, tmp_path):
    subprocess.run(["sh", "-ec", NETWORK], check=True)
    write_guide_files(tmp_path)
    create_tokens, *let_workloads_log_in = blocks(GUIDE, "sh")
    with enrolled_agent(binary, tmp_path, "127.1", {"client_addr": "127.1.2.1 127.0.0.1"}) as agent, Nomad(agent, tmp_path) as nomad:
        nomad.shell(create_tokens)
        nomad.start_alone()
        for commands in let_workloads_log_in:
            nomad.shell(commands)
        agent.put("/v1/kv/shop/state", "open")
        agent.serve(HOST, 7000, "ledger\n")
        agent.register("ledger", "ledger", HOST, 7000)
        nomad.run(JOB)
        services_become_healthy(agent, nomad)
        intentions_decide_who_connects(agent)


def nomad_agents_find_each_other(agent, nomad):
    nomad.create_certificates()
    # One after the other: a server that finds nobody looks again only after 45 s.
    nomad.start_server(SERVERS[0])
    wait_until("the first server has registered", lambda: agent.get("/v1/catalog/service/nomad?tag=serf"))
    nomad.start_server(SERVERS[1])
    wait_until("the servers have elected a leader", lambda: nomad.ask("/v1/status/leader"), PATIENCE)
    nomad.start_client()
    [node] = wait_until("the client is ready", lambda: [it for it in nomad.ask("/v1/nodes") or [] if it["Status"] == "ready"], PATIENCE)
    attributes = nomad.ask(f"/v1/node/{node['ID']}")["Attributes"]
    assert (attributes["consul.connect"], attributes["consul.grpc"]) == ("true", "8503")
    # Nomad's Docker driver takes the tag of Envoy's image from here.
    proxies = agent.call("GET", "/v1/agent/self", token=nomad.token("client"))["xDS"]
    assert proxies["SupportedProxies"]["envoy"][0] in nomad.shell("envoy --version")


def checks(agent, service):
    return {check["Name"]: check for check in agent.get(f"/v1/health/checks/{service}")}


def services_become_healthy(agent, nomad):
    def all_pass():
        assert [name for name in SERVICES if not agent.get(f"/v1/health/service/{name}?passing")] == []

    wait_until_passes("all services pass their checks", all_pass, PATIENCE)
    assert "200 OK" in checks(agent, "api")["answers"]["Output"]
    wait_until("Nomad sees that, too", lambda: (nomad.ask("/v1/job/shop/deployment") or {}).get("Status") == "successful", PATIENCE)


def workload_tokens(agent):
    """The names of the service identities and roles of each token."""
    tokens = agent.get("/v1/acl/tokens?authmethod=nomad-workloads")
    return sorted(sorted([it["ServiceName"] for it in token.get("ServiceIdentities", [])] + [it["Name"] for it in token.get("Roles", [])])
                  for token in tokens)


def each_workload_has_its_own_token(agent):
    assert workload_tokens(agent) == [["api"], ["billing"], ["edge"], ["egress", "ledger"], ["nomad-default-tasks"], ["web"], ["worker"]]


def answer(port):
    """The name of the service that answers; empty if the connection is refused or closed."""
    return get(f"http://{HOST}:{port}/")[1].strip()


def intentions_decide_who_connects(agent):
    for source, destination, port in CALLS:
        assert answer(port) == "", f"{source} reaches {destination} without an intention"
        agent.cli("intention", "create", source, destination)
        wait_until(f"{source} reaches {destination}", lambda port=port, name=destination: answer(port) == name)


def the_job_outlives_a_crash_of_the_agent(agent):
    agent.kill()
    assert [answer(port) for _, _, port in CALLS] == [destination for _, destination, _ in CALLS]
    agent.start()
    wait_until("the agent has found its server", lambda: agent.ask("/v1/catalog/nodes"))
    agent.cli("intention", "delete", "web", "api")
    wait_until("the sidecars follow the agent again", lambda: (answer(9001), answer(8080)) == ("", "api"), PATIENCE)


def the_template_outlasts_the_servers(cluster, nomad):
    [server], [agent] = cluster.servers, cluster.clients
    settings = nomad.task_file("web", "worker/local/settings")

    def keeps_its_content_until(what, condition):
        def holds():
            assert settings.read_text().split() == ["state=open", "api=8000", "shop"]
            return condition()

        wait_until(what, holds, PATIENCE)

    wait_until("the template lists api", lambda: "api=8000" in settings.read_text(), PATIENCE)
    server.kill()
    keeps_its_content_until("the agent has noticed", lambda: "no server answers" in agent.log.read_text())
    agent.restart()
    keeps_its_content_until("the agent serves the template", lambda: any(
        counter["Name"] == "consul.last_good.served" for counter in (agent.ask("/v1/agent/metrics") or {}).get("Counters", [])))
    server.start()
    keeps_its_content_until("the server is back", lambda: agent.ask("/v1/catalog/nodes"))


def the_template_and_the_script_check_follow_a_key(agent, nomad):
    settings = nomad.task_file("web", "worker/local/settings")
    wait_until("the template lists api", lambda: settings.read_text().split() == ["state=open", "api=8000", "shop"], PATIENCE)
    agent.put("/v1/kv/shop/state", "closed")
    wait_until("the template has the new value", lambda: "state=closed" in settings.read_text(), PATIENCE)
    # The script exits with 1.
    wait_until("the check warns", lambda: checks(agent, "worker")["is open"]["Status"] == "warning")


def stopping_removes_services_and_tokens(agent, nomad):
    nomad.shell("nomad job stop -detach shop")

    def nothing_is_left():
        assert set(agent.get("/v1/catalog/services")) == {"consul", "ledger", "nomad", "nomad-client"}
        assert {check["ServiceName"] for check in agent.get("/v1/agent/checks").values()} == {"nomad", "nomad-client"}
        assert workload_tokens(agent) == []

    wait_until_passes("nothing of the job is left", nothing_is_left, PATIENCE)
