"""What cannot work is refused or reported, instead of passing for a success."""
import os
import shutil
import ssl
import subprocess
from pathlib import Path

import pytest
from harness import envoy_program, wait_until
from harness.certificates import server_certificate

pytestmark = pytest.mark.parametrize("kind", ["envoy"])


def test_a_file_with_two_entries_writes_neither(mesh):
    text = 'Kind = "service-defaults"\nName = "a"\nProtocol = "http"\n\nKind = "service-defaults"\nname = "b"\n'
    refused = mesh.agent.cli("config", "write", "-", stdin=text, check=False)
    assert refused.returncode == 1 and "Name is set in line 2 and again in line 6" in refused.stderr
    assert mesh.agent.get("/v1/config/service-defaults") == []
    text = 'Kind = "service-intentions" Name = "z" Sources = [{ Name = "a" Action = "deny"\nName = "b" Action = "allow" }]'
    assert "Name is set in line 1 and again in line 2" in mesh.agent.cli("config", "write", "-", stdin=text, check=False).stderr
    text = '{"Kind": "service-defaults", "Name": "a",\n"Name": "b"}'
    assert "Name is set in line 1 and again in line 2" in mesh.agent.cli("config", "write", "-", stdin=text, check=False).stderr


def test_the_bootstrap_of_a_development_agent_suits_the_installed_envoy_or_comes_with_a_warning(start_mesh):
    mesh = start_mesh(ip="127.0.0.1")
    mesh.service("a", 8080)

    def bootstrap(path):
        command = [mesh.agent.binary, "connect", "envoy", "-sidecar-for=a", "-bootstrap"]
        return subprocess.run(command, env=os.environ | {"PATH": str(path)}, capture_output=True, text=True, check=True)

    assert "will not start" in bootstrap("/nowhere").stderr
    file = mesh.agent.write("envoy.json", bootstrap(Path(envoy_program()).parent).stdout)
    mesh.agent.spawn([envoy_program(), "-c", file, "--disable-hot-restart", "--concurrency", "1"])
    wait_until("Envoy has its listener", lambda: "1 listeners" in mesh.consul("connect", "proxies"))


def test_the_address_of_a_gateway_is_checked(mesh):
    def register(*flags):
        return mesh.agent.cli("connect", "envoy", "-gateway=mesh", "-register", "-bootstrap", *flags, check=False)

    for flag in "-address=not:an:address", "-wan-address=a b:1", "-bind-address=lan=[x:y]:1":
        assert "is not an address with a port" in register(flag).stderr
    assert mesh.agent.get("/v1/agent/services") == {}
    assert "192.0.2.7 is not an IP address of this machine" in register("-address=192.0.2.7:8443").stderr
    assert register("-address=192.0.2.7:8443", "-bind-address=lan=0.0.0.0:8443").stderr == register(f"-address={mesh.at(8443)}").stderr == ""


@pytest.mark.extended
@pytest.mark.duration(30)
def test_a_rejected_secret_is_shown_until_envoy_has_loaded_it(mesh, tmp_path):
    files = server_certificate(mesh.agent.binary, tmp_path)
    mesh.service("db", 5432)
    mesh.sidecars("db")
    mesh.configure({"Kind": "file-system-certificate", "Name": "site", "Certificate": files["cert_file"], "PrivateKey": f"{tmp_path}/late.pem"})
    mesh.configure({"Kind": "api-gateway", "Name": "edge", "Listeners": [
        {"Name": "in", "Port": 8444, "Protocol": "tcp", "TLS": {"Certificates": [{"Kind": "file-system-certificate", "Name": "site"}]}}]})
    mesh.configure({"Kind": "tcp-route", "Name": "db", "Parents": [{"Kind": "api-gateway", "Name": "edge"}], "Services": [{"Name": "db"}]})
    proxy = mesh.begin_proxy("-gateway=api", "-register", "-service=edge", f"-address={mesh.at(8443)}")
    wait_until("Envoy has rejected it again and again", lambda: mesh.agent.log.read_text().count("Envoy rejected") >= 3)
    assert "refused secrets site" in mesh.consul("connect", "proxies")
    shutil.copy(files["key_file"], tmp_path / "late.pem")
    wait_until("it is accepted", lambda: mesh.consul("connect", "proxies").count("up to date") == 2)
    wait_until("Envoy is ready", proxy.is_ready)
    assert ssl.get_server_certificate((mesh.ip, 8444)).split() == Path(files["cert_file"]).read_text().split()
