"""Faults that nothing shows until the next restart or the next day are reported now, or refused."""
import shutil
import ssl
import subprocess
from pathlib import Path

import dns.message
import dns.query
import pytest
from harness import Agent, Cluster, NoAnswer, wait_until
from harness.certificates import server_certificate
from harness.secured import ACCESS_CONTROL, ROOT_TOKEN, create_token

VERIFYING = {"verify_incoming": True, "verify_outgoing": True, "verify_server_hostname": True}


def tls(binary, folder, *commands):
    folder.mkdir(exist_ok=True)
    for command in commands:
        subprocess.run([binary, "tls", *command.split()], cwd=folder, check=True, capture_output=True)


def problems(agent, check):
    return " ".join(str(it) for it in agent.get("/v1/operator/diagnose")["Findings"] if it["Check"] == check and it["Status"] != "passing")


def test_only_the_ca_that_a_certificate_depends_on_is_reported_before_it_expires(binary, tmp_path):
    files = server_certificate(binary, tmp_path)
    tls(binary, tmp_path / "short", "ca create -days=1", "cert create -server")
    with open(files["ca_file"], "a") as authorities:
        authorities.write((tmp_path / "short/consul-agent-ca.pem").read_text())
    with Agent(binary, config=files | VERIFYING, mode="server") as agent:
        assert not problems(agent, "certificates")
        for file in (tmp_path / "short").glob("dc1-*"):
            shutil.copy(file, tmp_path)
        agent.cli("reload")
        result = agent.cli("operator", "diagnose", check=False)
        assert result.returncode == 2 and f"The CA in the TLS files of {agent.name} expires" in result.stdout


@pytest.mark.parametrize(("arguments", "has_own_ca", "reason"), [
    ("-server -dc=dc2", False, "not server.dc1.consul"), ("-client", False, "not server.dc1.consul"), ("-server", True, "unknown authority")])
def test_a_certificate_that_no_peer_accepts_is_refused_by_a_reload_and_reported_after_a_start(binary, tmp_path, arguments, has_own_ca, reason):
    files = server_certificate(binary, tmp_path)
    authority = "" if has_own_ca else "-ca=../consul-agent-ca.pem -key=../consul-agent-ca-key.pem"
    tls(binary, tmp_path / "wrong", "ca create", f"cert create {arguments} {authority}")
    with Agent(binary, config=files | VERIFYING, mode="server") as agent:
        for option, pattern in ("cert_file", "dc*-0.pem"), ("key_file", "dc*-key.pem"):
            shutil.copy(next((tmp_path / "wrong").glob(pattern)), files[option])
        refused = agent.cli("reload", check=False)
        assert refused.returncode == 1 and reason in refused.stderr
        assert not problems(agent, "certificates")
        agent.restart()
        assert reason in problems(agent, "certificates")


@pytest.mark.extended
@pytest.mark.duration(20)
def test_a_client_with_auto_encrypt_drops_a_ca_that_the_servers_have_dropped(binary, tmp_path):
    files = server_certificate(binary, tmp_path)
    lasting = shutil.copy(files["ca_file"], tmp_path / "lasting.pem")
    tls(binary, tmp_path / "old", "ca create", "cert create -cli")
    Path(files["ca_file"]).write_text(lasting.read_text() + (tmp_path / "old/consul-agent-ca.pem").read_text())
    of_client = {"auto_encrypt": {"tls": True}, "ca_file": str(lasting), "verify_outgoing": True, "verify_incoming_https": True, "ports": {"https": 8501}}
    with Cluster(binary, config=files | VERIFYING | {"auto_encrypt": {"allow_tls": True}}, servers=1, clients=1, client_config=of_client) as cluster:
        [server], [client] = cluster.servers, cluster.clients
        context = ssl.create_default_context()
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        context.load_cert_chain(tmp_path / "old/dc1-cli-consul-0.pem", tmp_path / "old/dc1-cli-consul-0-key.pem")
        client.tls = context
        assert client.get("/v1/status/leader")
        shutil.copy(lasting, files["ca_file"])
        server.cli("reload")
        wait_until("the client has heard", lambda: "CAs have changed" in client.log.read_text())
        with pytest.raises(NoAnswer):
            client.get("/v1/status/leader")
        client.tls = None
        server.restart()
        cluster.wait_until_whole()


@pytest.mark.extended
@pytest.mark.duration(15)
def test_missing_tokens_are_reported_until_they_are_set(binary):
    without_tokens = {"primary_datacenter": "dc1", "acl": {"enabled": True, "default_policy": "deny"}, "service": {"name": "web"}}
    with Cluster(binary, config=ACCESS_CONTROL, servers=1, clients=1, client_config=without_tokens, token=ROOT_TOKEN) as cluster:
        [server], [client] = cluster.servers, cluster.clients

        def resolves():
            return bool(dns.query.udp(dns.message.make_query("web.service.consul", "A"), client.ip, timeout=10, port=8600).answer)

        wait_until("the leader tells", lambda: f"ACLs block registrations of {client.name}," in problems(server, "tokens"))
        client.cli("acl", "set-agent-token", "agent", ROOT_TOKEN)
        wait_until("the service is tried", lambda: "Service registration blocked" in client.log.read_text())
        assert client.name in problems(server, "tokens")
        client.cli("acl", "set-agent-token", "config_file_service_registration", ROOT_TOKEN)
        wait_until("everything is registered", lambda: not problems(client, "tokens"))

        assert not resolves() and "the anonymous token is not allowed to read any service" in problems(client, "tokens")
        wait_until("it is logged", lambda: "DNS lookups blocked by ACLs" in client.log.read_text())
        client.cli("acl", "set-agent-token", "dns", create_token(server, 'service "web" { policy = "read" }'))
        assert not resolves() and "is not allowed to read any node" in problems(client, "tokens")
        client.cli("acl", "set-agent-token", "dns", server.put("/v1/acl/token", {"TemplatedPolicies": [{"TemplateName": "builtin/dns"}]})["SecretID"])
        assert resolves() and not problems(client, "tokens")
