"""Client agents that get settings or certificates from the servers, with Consul at one end and Proconsul at the other."""
import base64
import json
import time

import grpc
import pytest
from harness import Agent, Cluster, server_certificate, wait_until, wait_until_passes
from harness.secured import ACCESS_CONTROL, ROOT_TOKEN
from joserfc import jwk, jwt

SERVER, CLIENT = "127.141.1.1", "127.141.2.1"
KEY = base64.b64encode(b"k" * 32).decode()
VERIFIED = {"verify_outgoing": True, "verify_server_hostname": True, "disable_update_check": True}


def server_config(files):
    return {**ACCESS_CONTROL, **VERIFIED, **files, "verify_incoming": True, "encrypt": KEY, "connect": {"enabled": True}}


def serves(client, service):
    """Registering needs the gossip key, the certificate and a server; the node itself needs the agent's token."""
    wait_until_passes("the registration", lambda: client.register(service, service, CLIENT, 80))
    wait_until("the catalog has it", lambda: client.ask(f"/v1/catalog/service/{service}"))


@pytest.mark.extended
@pytest.mark.duration(15)
@pytest.mark.parametrize("server_kind", ["consul", "binary"])
def test_a_client_with_auto_config_changes_programs_without_a_new_intro_token(request, binary, consul, tmp_path, server_kind):
    first, second = (binary, consul) if server_kind == "consul" else (consul, binary)
    files = server_certificate(binary, tmp_path)
    signer = jwk.ECKey.generate_key()
    rules = {"jwt_validation_pub_keys": [signer.as_pem(private=False).decode()], "jwt_supported_algs": ["ES256"],
             "bound_issuer": "provisioner", "bound_audiences": ["consul"]}
    now = int(time.time())
    intro = jwt.encode({"alg": "ES256"}, {"iss": "provisioner", "aud": "consul", "nbf": now - 60, "exp": now + 3600}, signer)
    authorizing = {"tls_min_version": "tls11", "auto_config": {"authorization": {"enabled": True, "static": rules}}}

    def client_config(token):
        return {**VERIFIED, "ca_file": files["ca_file"], "leave_on_terminate": False,
                "auto_config": {"enabled": True, "intro_token": token, "server_addresses": [SERVER]}}

    def minimum_version():
        shown = client.get("/v1/agent/self")["DebugConfig"]
        return shown["TLS"]["InternalRPC"]["TLSMinVersion"] if client.binary == binary else shown["TLSMinVersion"]

    with (Agent(request.getfixturevalue(server_kind), SERVER, server_config(files) | authorizing, mode="server", token=ROOT_TOKEN),
          Agent(first, CLIENT, client_config(intro), mode="client", token=ROOT_TOKEN) as client):
        file = client.data_dir / "auto-config.json"
        token = read_once_written(file)["Config"]["ACL"]["Tokens"]["Agent"]
        # From now on only the file can configure the agent.
        client.config = client_config("used.up.token")
        for step, program in enumerate([first, second, first]):
            if program != client.binary:
                client.binary = program
                client.restart()
            serves(client, f"web-{step}")
            assert minimum_version() == ("TLSv1_1" if program == binary else "tls11")
            stored = read_once_written(file)
            assert stored["Config"]["ACL"]["Tokens"]["Agent"] == token
            assert int(stored["CARoots"]["Roots"][0]["RaftIndex"]["CreateIndex"]) > 0

        if server_kind == "binary":
            client.stop()
            file.write_text(json.dumps(in_format_of_0_2(stored)))
            client.binary = binary
            client.start()
            serves(client, "upgraded")


@pytest.mark.duration(10)
def test_a_client_that_meets_servers_before_it_has_its_certificate_catches_up_when_that_arrives(binary, tmp_path):
    files = server_certificate(binary, tmp_path)
    client_config = {**ACCESS_CONTROL, **VERIFIED, "ca_file": files["ca_file"], "encrypt": KEY, "auto_encrypt": {"tls": True},
                     "connect": {"enabled": True}, "services": [{"name": "web", "port": 80, "token": ROOT_TOKEN}],
                     "performance": {"rpc_hold_timeout": "100ms"}}
    with Agent(binary, SERVER, server_config(files) | {"auto_encrypt": {"allow_tls": True}}, mode="server", token=ROOT_TOKEN) as server:
        client = Agent(binary, CLIENT, client_config, mode="client", token=ROOT_TOKEN).start()
        wait_until("the client asks only every few seconds", lambda: client.process.output().count("no certificate yet") >= 3)
        server.put(f"/v1/agent/join/{CLIENT}")
        wait_until("the service is in the catalog", lambda: server.ask("/v1/catalog/service/web"))
        # The agent fetches them on the same occasions on which it syncs, but not on a timer.
        assert client.request("GET", "/v1/agent/connect/ca/roots").headers["X-Cache"] == "HIT"


@pytest.mark.extended
@pytest.mark.duration(15)
def test_a_server_that_restarts_without_a_quorum_accepts_its_clients(binary, tmp_path):
    files = server_certificate(binary, tmp_path)
    of_client = {**ACCESS_CONTROL, **VERIFIED, "ca_file": files["ca_file"], "encrypt": KEY, "auto_encrypt": {"tls": True}}
    of_servers = server_config(files) | {"auto_encrypt": {"allow_tls": True}}
    with Cluster(binary, "127.141", of_servers, clients=1, client_config=of_client, token=ROOT_TOKEN) as cluster:
        for server in cluster.servers:
            server.stop()
        cluster.servers[0].start()
        wait_until("the server tells its peers", lambda: len(cluster.clients[0].ask("/v1/status/peers") or []) == 3)


def read_once_written(file):
    """Consul's file is empty for a moment while it is rewritten."""
    return json.loads(wait_until("the file has content", file.read_text))


def in_format_of_0_2(stored):
    """Plain numbers, no `RaftIndex`, a field that Consul 1.8 rejects, and the TLS version as in configuration files."""
    for record in *stored["CARoots"]["Roots"], stored["Certificate"]:
        record |= {name: int(index) for name, index in record.pop("RaftIndex").items()}
    for root in stored["CARoots"]["Roots"]:
        root["SerialNumber"] = int(root["SerialNumber"])
    stored["Config"]["Partition"] = ""
    stored["Config"]["TLS"]["MinVersion"] = "TLSv1_1"
    return stored


def test_auto_encrypt_with_a_ca_file_leaves_the_grpc_port_in_plaintext(binary, tmp_path):
    files = server_certificate(binary, tmp_path)
    config = {**ACCESS_CONTROL, "encrypt": KEY, "auto_encrypt": {"tls": True}, "ports": {"grpc": 8502},
              "tls": {"defaults": {"ca_file": files["ca_file"], "verify_incoming": True, "verify_outgoing": True}}}
    with (Agent(binary, SERVER, server_config(files) | {"auto_encrypt": {"allow_tls": True}}, mode="server", token=ROOT_TOKEN),
          Agent(binary, CLIENT, config, mode="client", join=[SERVER], token=ROOT_TOKEN) as client):
        serves(client, "web")
        with grpc.insecure_channel(f"{CLIENT}:8502", options=[("grpc.enable_http_proxy", 0)]) as channel:
            grpc.channel_ready_future(channel).result(60)
        # Its certificate lasts three days, and is renewed by itself.
        assert "No certificate expires within 30 days" in client.cli("operator", "diagnose", check=False).stdout
