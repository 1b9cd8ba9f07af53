"""Ordinary programs in their default settings go on while every server is dead, and while their agent restarts."""
import json
import subprocess
import time

import consul as py_consul
import pytest
from harness import conda_program, get, program, wait_until, wait_until_passes
from harness.secured import client_files, create_token, https_cluster
from operations.tools import blocks

from .nomad import GUIDE, NETWORK, PATIENCE, Nomad, write_guide_files
from .test_prometheus_discovery import RULES
from .test_traefik import routed

JOB = """
variable "python" { type = string }
job "reader" {
  group "reader" {
    task "reader" {
      driver = "raw_exec"
      consul {}
      config {
        command = "/bin/sh"
        args    = ["-c", "cat local/settings >> local/starts; exec sleep 9999"]
      }
      template {
        destination = "local/settings"
        data        = <<-END
          {{ key "config/motd" }}{{ range service "web" }} {{ .Port }}{{ end }}
        END
      }
    }
  }
}
"""


def output(*command):
    return subprocess.run(command, capture_output=True, text=True, check=False, timeout=30).stdout


class Programs:
    def __init__(self, agent, folder):
        self.agent = agent
        self.files = client_files(folder)
        self.token = create_token(agent, RULES)
        self.traefik = None
        agent.put("/v1/agent/token/dns", {"Token": self.token})
        agent.config["acl"] = agent.config["acl"] | {"tokens": agent.config["acl"]["tokens"] | {"dns": self.token}}
        tls = {"ca_file": self.files.ca, "cert_file": self.files.certificate, "key_file": self.files.key}
        discovery = {"server": f"{agent.ip}:8501", "scheme": "https", "token": self.token, "tls_config": tls, "services": ["web"]}
        config = agent.write("prometheus.yml", json.dumps({"scrape_configs": [{"job_name": "web", "consul_sd_configs": [discovery]}]}))
        agent.spawn([conda_program("prometheus"), "--config.file", config, "--storage.tsdb.path", f"{agent.folder}/prometheus",
                     "--web.listen-address", f"{agent.ip}:9090"])

    def restart_traefik(self):
        if self.traefik:
            self.traefik.stop()
        tls = {"ca": self.files.ca, "cert": self.files.certificate, "key": self.files.key}
        config = {
            "global": {"checkNewVersion": False, "sendAnonymousUsage": False},
            "entryPoints": {"web": {"address": f"{self.agent.ip}:8080"}},
            "providers": {"consulCatalog": {"endpoint": {"address": f"{self.agent.ip}:8501", "scheme": "https", "token": self.token, "tls": tls}}},
        }
        self.traefik = self.agent.spawn([conda_program("traefik"), "--configfile", self.agent.write("traefik.yml", json.dumps(config))])

    def find_web_at(self, port):
        agent, files = self.agent, self.files
        records = output(program("dig", "Debian: dnsutils"), f"@{agent.ip}", "-p8600", "+short", "SRV", "web.service.consul")
        assert [int(line.split()[2]) for line in records.splitlines()] == [port]
        assert f'"ServicePort":{port}' in output("curl", "--noproxy", "*", "--cacert", files.ca, "--cert", files.certificate, "--key", files.key,
                                                 "-H", f"X-Consul-Token: {self.token}", f"{agent.url}/v1/catalog/service/web")
        with py_consul.Consul(agent.ip, 8501, self.token, "https", verify=files.ca, cert=(files.certificate, files.key)) as client:
            assert [it["Service"]["Port"] for it in client.health.service("web", passing=True)[1]] == [port]
        assert "web" in agent.cli("catalog", "services", token=self.token).stdout.split()
        assert agent.name in agent.cli("catalog", "nodes", token=self.token).stdout
        watched = agent.cli("watch", "-stale", "-type=service", "-service=web", token=self.token).stdout
        assert [it["Service"]["Port"] for it in json.loads(watched)] == [port]
        self.restart_traefik()
        wait_until("Traefik has the route", lambda: get(f"http://{agent.ip}:8080/web") == (200, str(port)))
        wait_until("Prometheus has the target", lambda: f":{port}/metrics" in get(f"http://{agent.ip}:9090/api/v1/targets?state=active")[1], PATIENCE)


def start_nomad(nomad):
    create_tokens, set_up_logins, _ = blocks(GUIDE, "sh")
    nomad.shell(create_tokens)
    nomad.start_alone()
    nomad.shell(set_up_logins)
    nomad.run(nomad.agent.write("reader.nomad.hcl", JOB))
    return nomad.task_file("reader", "reader/local/starts")


@pytest.mark.duration(120)
def test_ordinary_programs_outlive_the_servers(own_network, binary, tmp_path, pytestconfig):
    subprocess.run(["sh", "-ec", NETWORK], check=True)
    write_guide_files(tmp_path)
    cluster = https_cluster(binary, tmp_path, "127.1")
    [server], [agent] = cluster.servers, cluster.clients
    agent.config["client_addr"] = f"{agent.ip} 127.0.0.1"
    agent.arguments.append(f"-config-file={tmp_path}/nomad.hcl")

    def deploy(port):
        agent.serve(agent.ip, port, str(port))
        agent.register("web", f"web-{port}", agent.ip, port, Tags=routed("web"))
        agent.request("PUT", f"/v1/agent/service/deregister/web-{port - 1}")

    def all_find(port):
        programs.find_web_at(port)
        wait_until("the task has started with the new template",
                   lambda: starts.exists() and starts.read_text().splitlines()[-1:] == [f"hello {port}"], PATIENCE)

    def endure_half_of_the_outage(port):
        end = time.monotonic() + pytestconfig.getoption("--outage") / 2
        while time.monotonic() < end:
            all_find(port)

    with cluster, Nomad(agent, tmp_path) as nomad:
        agent.put("/v1/kv/config/motd", "hello")
        deploy(9001)
        programs = Programs(agent, tmp_path)
        starts = start_nomad(nomad)
        all_find(9001)

        server.kill()
        deploy(9002)
        all_find(9002)
        endure_half_of_the_outage(9002)
        # Only a listed key outlasts the agent.
        agent.config["last_good_answers"] = {"key_prefixes": ["config/"]}
        agent.write_config()
        agent.put("/v1/agent/reload")
        agent.restart()
        assert agent.cli("catalog", "datacenters").stdout == "dc1\n"
        deploy(9003)
        all_find(9003)
        endure_half_of_the_outage(9003)
        [allocation] = nomad.ask("/v1/allocations")
        count = len(starts.read_text().splitlines())
        nomad.shell(f"nomad alloc restart {allocation['ID']}")
        wait_until("the task runs again", lambda: starts.read_text().splitlines()[count:] == ["hello 9003"], PATIENCE)

        server.start()
        wait_until_passes("the server is back", lambda: agent.put("/v1/kv/config/motd", "welcome"))
        wait_until("the template follows it", lambda: starts.read_text().splitlines()[-1] == "welcome 9003", PATIENCE)
