"""Agents and proxies work without the calls that only Linux has, as they must on a Mac."""
import plistlib
import signal
import subprocess
from pathlib import Path

import dns.message
import dns.query
import pytest
from harness import DEADLINE, PROJECT, Agent, get, wait_until
from harness.secured import https_cluster
from mesh.calls import Traffic, who
from mesh.mesh import Mesh
from mesh.test_running import MANAGED, proxies_of

IP = "127.151.0.1"


@pytest.fixture(autouse=True)
def _plain_posix(monkeypatch):
    monkeypatch.setenv("PROCONSUL_SYSTEM", "posix")


def addresses(ip, name, send=dns.query.udp):
    response = send(dns.message.make_query(name, "A"), ip, DEADLINE, 8600)
    return [record.address for records in response.answer for record in records]


@pytest.mark.parametrize(("system", "names_threads"), [("posix", False), ("", True)])
def test_the_variable_selects_the_calls(binary, system, names_threads):
    with Agent(binary, IP, mode="server", environment={"PROCONSUL_SYSTEM": system}) as server:
        names = [file.read_text().strip() for file in Path(f"/proc/{server.process.pid}/task").glob("*/comm")]
    assert ("raft" in names) == names_threads


def test_the_agent_of_the_launchd_job_serves_its_services_and_stays_stopped_after_leaving(binary, tmp_path):
    job = plistlib.loads((PROJECT / "packaging/launchd/proconsul.plist").read_bytes())
    arguments = [word.replace("/usr/local/etc/consul.d", str(tmp_path)) for word in job["ProgramArguments"][1:]]
    (tmp_path / "web.hcl").write_text('service { name = "web" }')
    with subprocess.Popen([binary, *arguments], stdout=subprocess.DEVNULL) as agent:
        try:
            wait_until("web is in the catalog", lambda: "web" in get("http://127.0.0.1:8500/v1/catalog/services")[1])
            for send in dns.query.udp, dns.query.tcp:
                assert addresses("127.0.0.1", "web.service.consul", send) == ["127.0.0.1"]
            subprocess.run([binary, "leave"], check=True)
            assert agent.wait(DEADLINE) == 0 and job["KeepAlive"] == {"SuccessfulExit": False}
        finally:
            agent.kill()


def test_dns_on_all_addresses_answers_from_the_one_that_was_asked(binary):
    with Agent(binary, IP, {"addresses": {"dns": "0.0.0.0"}}):
        assert addresses("127.151.0.9", "consul.service.consul") == [IP]


def test_a_secured_datacenter_keeps_its_data_when_its_server_is_killed(binary, tmp_path):
    with https_cluster(binary, tmp_path, "127.151") as cluster:
        (server,), (client,) = cluster.servers, cluster.clients
        client.put("/v1/kv/saved", "before the snapshot")
        client.cli("snapshot", "save", "backup.snap")
        client.cli("snapshot", "restore", "backup.snap")
        client.put("/v1/kv/logged", "after it")
        server.kill()
        server.start()
        cluster.wait_until_whole()
        assert client.get("/v1/kv/?keys") == ["logged", "saved"]


def test_checks_run_and_a_script_that_hangs_is_ended_with_its_child(binary, tmp_path):
    child = tmp_path / "child"
    checks = {
        "http": ({"HTTP": "http://localhost:9090"}, "passing"),
        "tcp": ({"TCP": f"{IP}:8500"}, "passing"),
        "closed": ({"TCP": f"{IP}:1"}, "critical"),
        "script": ({"Args": ["sh", "-c", "echo slow; exit 1"]}, "warning"),
        "hangs": ({"Args": ["sh", "-c", f"sleep 600 & [ -e {child} ] || echo $! > {child}; wait"], "Timeout": "2s"}, "critical"),
    }
    with Agent(binary, IP, {"enable_script_checks": True}) as agent:
        agent.serve("127.0.0.1", 9090, "well")
        for name, (definition, _) in checks.items():
            agent.put("/v1/agent/check/register", {"Name": name, "Interval": "1s", **definition})

        def statuses():
            return {name: check["Status"] for name, check in agent.get("/v1/agent/checks").items() if check["Output"]}

        def child_has_ended():
            try:
                return ") Z " in Path(f"/proc/{child.read_text().strip()}/stat").read_text()
            except (FileNotFoundError, ProcessLookupError):
                return child.exists()

        wait_until("all checks have their status", lambda: statuses() == {name: status for name, (_, status) in checks.items()})
        wait_until("the child has ended", child_has_ended)


def test_the_agent_reports_its_memory_and_its_machine(binary):
    with Agent(binary, IP) as agent:
        assert agent.get("/v1/agent/host")["Memory"]["total"] > 0

        def allocated():
            return [gauge["Value"] for gauge in agent.get("/v1/agent/metrics")["Gauges"] if gauge["Name"].endswith("alloc_bytes")]

        assert wait_until("the gauge is set", allocated)[0] > 1 << 20


@pytest.mark.duration(10)
def test_proxies_carry_traffic_and_hand_their_sockets_over(binary):
    with Agent(binary, IP, MANAGED, mode="server") as agent:
        mesh = Mesh(agent)
        mesh.speak("api")
        agent.serve(IP, 9090, '{"who": "api"}')
        upstream = {"destination_name": "api", "local_bind_address": IP, "local_bind_port": 9191}
        agent.register("api", "api", IP, 9090, Connect={"Proxy": {"Config": {"local_service_address": mesh.at(9090)}}})
        agent.register("web", "web", IP, 8080, Connect={"Proxy": {"Config": {"upstreams": [upstream]}}})
        wait_until("all checks have passed", lambda: all(
            check["Status"] == "passing" and check["Output"] for check in agent.get("/v1/agent/checks").values()))
        wait_until("the catalog knows that", lambda: agent.get("/v1/health/connect/api?passing"))
        wait_until("web reaches api", lambda: who(mesh.at(9191)) == "api")
        # A check fails if it runs before its proxy listens, and a restart begins with the status that was last stored.
        statuses = agent.data_dir / "check-statuses.json"
        wait_until("the passing statuses are stored", lambda: statuses.exists() and "critical" not in statuses.read_text())
        former = proxies_of(mesh)
        with Traffic(mesh.at(9191)):
            agent.process.send_signal(signal.SIGKILL)
            agent.process.wait(DEADLINE)
            agent.start().wait_until_ready()
            wait_until("new proxies have taken over", lambda: len(now := proxies_of(mesh)) == 2 and not now & former)


def test_what_needs_linux_says_so(binary):
    with Agent(binary, IP) as agent:
        assert "needs Linux" in agent.cli("connect", "redirect-traffic", "-proxy-uid=1234", check=False).stderr
        check = {"Name": "unit", "OSService": "ssh.service", "Interval": "1s"}
        assert "systemd" in agent.request("PUT", "/v1/agent/check/register", check).text
        mesh = Mesh(agent)
        mesh.service("web", 8080, proxy={"Mode": "transparent"})
        proxy = mesh.begin_proxy("-sidecar-for", "web")
        wait_until("the proxy says so", lambda: "transparent proxying needs Linux" in proxy.process.output())
