"""Prometheus follows each service with a blocking query. Over HTTPS they share a connection, as they do with Consul."""
import json
import socket
from pathlib import Path

import pytest
from harness import conda_program, get, wait_until
from harness.secured import client_files, create_token, https_cluster

# More than the 200 connections that an address may have.
SERVICES = 300
RULES = 'agent_prefix "" { policy = "read" }\nnode_prefix "" { policy = "read" }\nservice_prefix "" { policy = "read" }'


def connections_to(ip, port):
    """The number of established connections. /proc has addresses as little-endian numbers."""
    address = f"{socket.inet_aton(ip)[::-1].hex()}:{port:04x}".upper()
    rows = [line.split() for line in Path("/proc/net/tcp").read_text().splitlines()[1:]]
    return sum(row[1] == address and row[3] == "01" for row in rows)


def register(agent, ports):
    agent.put("/v1/txn", [
        {"Service": {"Verb": "set", "Node": "external", "Service": {"ID": name, "Service": name, "Port": port}}}
        for name, port in ports
    ])


@pytest.mark.duration(25)
def test_prometheus_discovers_hundreds_of_services_on_one_connection(binary, tmp_path):
    prometheus = conda_program("prometheus")
    with https_cluster(binary, tmp_path, "127.141") as cluster:
        agent, = cluster.clients
        # Prometheus merges targets that have the same address.
        services = [(f"web-{number}", 1000 + number) for number in range(SERVICES)]
        agent.put("/v1/catalog/register", {"Node": "external", "Address": "127.141.9.1"})
        for first in range(0, SERVICES, 100):
            register(agent, services[first:first + 100])
        files = client_files(tmp_path)
        discovery = {
            "server": f"{agent.ip}:8501", "scheme": "https", "token": create_token(agent, RULES), "refresh_interval": "1s",
            "tls_config": {"ca_file": files.ca, "cert_file": files.certificate, "key_file": files.key},
        }
        job = {
            "job_name": "services", "scrape_interval": "1h", "consul_sd_configs": [discovery],
            "relabel_configs": [{"source_labels": ["__meta_consul_service"], "regex": "web-.*", "action": "keep"}],
        }
        process = agent.spawn([
            prometheus, "--config.file", agent.write("prometheus.yml", json.dumps({"scrape_configs": [job]})),
            "--storage.tsdb.path", f"{agent.folder}/prometheus", "--web.listen-address", f"{agent.ip}:9090",
        ])

        def ports():
            status, text = get(f"http://{agent.ip}:9090/api/v1/targets?state=active")
            found = [target["discoveredLabels"] for target in json.loads(text)["data"]["activeTargets"]] if status == 200 else []
            return {labels["__meta_consul_service"]: int(labels["__meta_consul_service_port"]) for labels in found}

        wait_until("all services are found", lambda: ports() == dict(services))
        register(agent, [("web-7", 81)])
        wait_until("a blocking query reports the change", lambda: ports().get("web-7") == 81)

        assert 1 <= connections_to(agent.ip, 8501) <= 3
        assert agent.request("GET", "/v1/catalog/services").status == 200
        assert "over its limit" not in agent.log.read_text()
        assert "Error refreshing" not in process.output() and "Error retrieving" not in process.output()
        assert agent.stop() == 0
