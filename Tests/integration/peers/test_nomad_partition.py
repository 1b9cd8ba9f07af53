"""Nomad places a job with a partition beside a client agent of that partition."""
import subprocess

import pytest
from harness import wait_until
from harness.secured import https_cluster
from operations.tools import blocks
from tenancy.partitions import agent_in, create_partition, wait_until_joined
from tenancy.teams import ENABLED

from .nomad import GUIDE, NETWORK, PATIENCE, Nomad, write_guide_files

JOB = """
variable "python" { type = string }
job "%(partition)s" {
  group "%(partition)s" {
    consul { partition = "%(partition)s" }
    network {
      port "http" {}
    }
    service {
      name = "clock"
      port = "http"
      check {
        type     = "tcp"
        interval = "1s"
        timeout  = "5s"
      }
    }
    task "server" {
      driver = "raw_exec"
      consul {}
      config {
        command = var.python
        args    = ["-m", "http.server", "${NOMAD_PORT_http}"]
      }
      template {
        data        = "{{ key \\"zone\\" }}"
        destination = "local/zone"
      }
    }
  }
}
"""


@pytest.mark.duration(40)
def test_a_job_runs_in_the_partition_that_it_names(own_network, binary, tmp_path):
    subprocess.run(["sh", "-ec", NETWORK], check=True)
    write_guide_files(tmp_path)
    with https_cluster(binary, tmp_path, "127.1", ENABLED) as cluster:
        outside, = cluster.clients
        admin = create_partition(outside, "east")
        agent = agent_in(cluster, "east", "127.1.10.1")
        agent.config |= {"client_addr": f"{agent.ip} 127.0.0.1", "tenancy": {"enabled": True, "claim_enterprise": True}}
        agent.arguments.append(f"-config-file={tmp_path}/nomad.hcl")
        agent.token = admin
        with agent, Nomad(agent, tmp_path) as nomad:
            wait_until_joined(agent)
            create_tokens, set_up_logins, _ = blocks(GUIDE, "sh")
            nomad.shell(create_tokens)
            nomad.start_alone()
            nomad.shell(set_up_logins)
            agent.put("/v1/kv/zone", "of east")
            outside.put("/v1/kv/zone", "of default")
            for partition in "west", "east":
                nomad.run(agent.write(f"{partition}.nomad.hcl", JOB % {"partition": partition}))
            instance, = wait_until("the service is healthy", lambda: outside.get("/v1/health/service/clock?partition=east&passing"), PATIENCE)
            assert instance["Service"]["Partition"] == "east" and outside.get("/v1/health/service/clock") == []
            assert nomad.task_file("east", "server/local/zone").read_text() == "of east"
            assert [it["JobID"] for it in nomad.ask("/v1/allocations")] == ["east"]
