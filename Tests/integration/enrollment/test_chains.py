"""Other programs accept the certificates of enrolled agents, however often the CA was rotated."""
import json
import socket
import ssl
import subprocess
from pathlib import Path

import pytest
from harness import DEADLINE, conda_program, program, wait_until
from harness.enrolled import credentials
from mesh.mesh import Mesh

from .tools import refusal

PORTS = {"ports": {"https": 8501, "grpc_tls": 8503}}
END = "-----END CERTIFICATE-----"


def authority_file(agent, name="ca.pem"):
    return agent.write(name, agent.cli("operator", "enrollment", "ca").stdout)


def java_answers(authority, *agents):
    urls = [f"https://{agent.ip}:8501/" for agent in agents]
    command = [program("java", "Debian: default-jdk-headless"), Path(__file__).with_name("Fetch.java"), authority, *urls]
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout.splitlines()


def verifies(agent, port, authority, name=None):
    """Whether Python accepts the certificate. Without a name it sends no SNI and checks only the chain, as Envoy does."""
    context = ssl.create_default_context(cafile=authority)
    context.check_hostname = name is not None
    with socket.create_connection((agent.ip, port), DEADLINE) as plain:
        try:
            context.wrap_socket(plain, server_hostname=name).close()
        except ssl.SSLCertVerificationError:
            return False
    return True


def chain_length(agent, port):
    command = ["openssl", "s_client", "-showcerts", "-connect", f"{agent.ip}:{port}"]
    return subprocess.run(command, input=b"", capture_output=True, check=False).stdout.count(END.encode())


def start_envoy(agent, authority):
    """Returns once Envoy has its configuration from the agent's port for gRPC over TLS."""
    agent.cli_variables = {"CONSUL_GRPC_ADDR": f"https://{agent.ip}:8503", "CONSUL_GRPC_CACERT": authority}
    mesh = Mesh(agent, "envoy")
    mesh.service("web", 8080)
    mesh.sidecars("web")


@pytest.mark.extended
@pytest.mark.duration(15)
def test_a_stored_chain_of_eleven_certificates_is_shortened_for_other_programs(datacenter):
    server = datacenter.first
    client = datacenter.add("client-1", config=PORTS | {"enable_agent_tls_for_checks": True})
    former = authority_file(server)
    server.cli("operator", "enrollment", "rotate-ca")
    client.stop()
    # Copies of the one cross certificate stand in for nine more rotations.
    held = credentials(client)
    leaf, cross, _ = held["Certificate"].split(END)
    (client.data_dir / "enrollment.json").write_text(json.dumps(held | {"Certificate": END.join([leaf, *[cross] * 10, "\n"])}))
    identity = client.write("identity.pem", held["Certificate"] + "\n" + held["Key"])
    target = client.spawn(["openssl", "s_server", "-www", "-accept", f"{client.ip}:9443", "-cert", identity, "-Verify", "20",
                           "-trace", "-msgfile", "/dev/stderr"])
    client.config["checks"] = [{"name": "tls", "http": f"https://{client.ip}:9443", "interval": "1s", "tls_skip_verify": True}]
    # With a server, the agent would replace the chain.
    server.kill()
    client.start()
    wait_until("the agent runs again", lambda: client.log.read_text().count("Consul agent running") == 2)
    assert java_answers(former, client) == ["200"]
    assert [chain_length(client, port) for port in (8501, 8503)] == [10, 10]

    wait_until("a check has presented the certificate", lambda: target.output().count("CertificateVerify,") >= 2)
    # The first message has the target's own certificate.
    assert target.output().split("Certificate, Length=")[2].split("CertificateVerify,")[0].count("ASN.1Cert") == 8


@pytest.mark.duration(10)
def test_the_port_for_grpc_over_tls_needs_no_option(datacenter):
    server, client = datacenter.first, datacenter.add("client-1", config=PORTS)
    agents = authority_file(server)
    for agent in server, client:
        for name in "localhost", f"{agent.name}.node.dc1.consul":
            assert verifies(agent, 8503, agents, name), (agent, name)
        start_envoy(agent, agents)

    roots = server.write("roots.pem", server.request("GET", "/v1/connect/ca/roots?pem=true").text)
    assert verifies(server, 8503, roots, "server.dc1.consul")
    assert verifies(server, 8503, roots) and verifies(client, 8503, agents)


@pytest.mark.slow_limits
@pytest.mark.duration(200)
def test_everything_works_after_thirty_rotations(create):
    datacenter = create(PORTS)
    server, client = datacenter.first, datacenter.add("client-1", config=PORTS)
    late_server = datacenter.add("server-2", mode="server")
    datacenter.add("server-3", mode="server")
    datacenter.wait_for_voters(3)
    files, tokens, sizes = [], [], []
    absent = {}
    for rotations in range(30):
        # These machines miss eleven and ten rotations.
        if rotations in (19, 20):
            absent[30 - rotations] = datacenter.add(f"off-{rotations}", config=PORTS)
            absent[30 - rotations].stop()
        if rotations == 20:
            late_server.kill()
        files.insert(0, authority_file(server, f"ca-{rotations}.pem"))
        tokens.insert(0, datacenter.join_token())
        server.cli("operator", "enrollment", "rotate-ca")
        sizes.append([len(json.dumps(credentials(agent))) for agent in (server, client)]
                     + [len(server.request("GET", "/v1/operator/enrollment").body), len(tokens[0])])
    # From here on, an index is a number of rotations.
    files.insert(0, authority_file(server))
    tokens.insert(0, datacenter.join_token())

    for early, late in zip(sizes[11], sizes[-1], strict=True):
        assert late < 1.05 * early, sizes
    for age in 0, 9:
        assert java_answers(files[age], server, client) == ["200", "200"]
        for agent in server, client:
            url = f"https://{agent.ip}:8501"
            subprocess.run(["curl", "-fsS", "--noproxy", "*", "--cacert", files[age], f"{url}/v1/status/leader"], check=True)
            agent.cli("members", f"-http-addr={url}", f"-ca-file={files[age]}")
            # Nomad's client stands for programs in Go. Its API has a route of the same name.
            answer = subprocess.run([conda_program("nomad"), "operator", "api", f"-address={url}", f"-ca-cert={files[age]}", "-X", "GET",
                                     "/v1/status/leader"], capture_output=True, text=True, check=False)
            assert server.ip in answer.stdout, answer.stderr
            assert verifies(agent, 8501, files[age], agent.ip) and verifies(agent, 8503, files[age], "localhost")
    for agent in server, client:
        start_envoy(agent, files[9])
        assert not verifies(agent, 8501, files[10])

    returning, lost = absent[10], absent[11]
    for agent in returning, late_server:
        datacenter.wait_until_serving(agent.start())
    assert java_answers(files[0], returning, late_server) == ["200", "200"]
    for age in 0, 10:
        datacenter.add(f"new-{age}", token=tokens[age])
    assert "another CA" in refusal(datacenter.machine("new-11", f"-join-token={tokens[11]}"))
    server.cli("operator", "enrollment", "expel", "-keep-keys", lost.name)
    (lost.data_dir / "enrollment.json").unlink()
    lost.arguments = [f"-join-token={tokens[0]}"]
    datacenter.wait_until_serving(lost.start())
    assert java_answers(files[9], datacenter.add("server-4", mode="server")) == ["200"]
