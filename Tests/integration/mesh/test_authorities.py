"""Vault and AWS Private CA as the authority of the mesh."""
import json
import signal
import subprocess
import time
import uuid

import pytest
from cryptography import x509
from harness import Agent, envoy_program, server_certificate, wait_until
from harness.secured import https_cluster
from harness.tunnels import tunnel_proxy

from .calls import Traffic, who
from .certificates import wait_for_new_leaf
from .mesh import Mesh, Proxy
from .private_ca import ENVIRONMENT, PrivateCA
from .vault import IP, Vault

CONFIGURATION = "/v1/connect/ca/configuration"
BUILT_IN = {"Provider": "consul", "Config": {}}


@pytest.fixture
def vault(binary, tmp_path):
    with Vault(binary, tmp_path / "vault") as running:
        yield running


def active_root(agent):
    roots = (agent.ask("/v1/connect/ca/roots") or {}).get("Roots") or []
    return next((root for root in roots if root["Active"]), None)


def wait_for_root(agent):
    return wait_until("the mesh has a root", lambda: active_root(agent))


def ask_for_leaf(agent):
    """For a new service, so that the authority has to sign."""
    return agent.request("GET", f"/v1/agent/connect/ca/leaf/new-{uuid.uuid4()}")


def new_leaf(agent):
    response = wait_until("the authority signs", lambda: (found := ask_for_leaf(agent)).status == 200 and found)
    return response.json()


def chain(leaf):
    return x509.load_pem_x509_certificates(leaf["CertPEM"].encode())


def is_trusted(agent, leaf, root):
    """Whether somebody who knows only this root accepts the leaf."""
    presented = agent.write("presented.pem", leaf["CertPEM"])
    command = ["openssl", "verify", "-CAfile", agent.write("root.pem", root["RootCert"]), "-untrusted", presented, presented]
    return subprocess.run(command, capture_output=True, check=False).returncode == 0


def refusal(agent, configuration):
    """Why a configuration is refused, which has to leave everything as it was."""
    before = agent.get(CONFIGURATION), agent.get("/v1/connect/ca/roots")
    response = agent.request("PUT", CONFIGURATION, configuration)
    assert response.status == 500
    assert (agent.get(CONFIGURATION), agent.get("/v1/connect/ca/roots")) == before
    assert ask_for_leaf(agent).status == 200
    return response.text


def diagnosis(agent):
    """The finding about certificates."""
    findings = json.loads(agent.cli("operator", "diagnose", "-format=json", check=False).stdout)["Findings"]
    return next(finding for finding in findings if finding["Check"] == "certificates")


def start_sidecars(agent):
    """web calls api: through the built-in proxy, and then through Envoy."""
    mesh = Mesh(agent)
    mesh.speak("api")
    agent.put("/v1/config", {"Kind": "service-intentions", "Name": "api", "Sources": [{"Name": "web", "Action": "allow"}]})
    mesh.service("api", 9090)
    mesh.service("web", 8080, upstreams={"api": 9191})
    envoy = ["envoy", "-sidecar-for=api", f"-admin-bind={mesh.at(19001)}", f"-envoy-binary={envoy_program()}",
             "--", "--concurrency", "1", "--log-level", "warning"]
    built_in = ["proxy", "-sidecar-for=web", f"-admin-bind={mesh.at(19002)}", "-drain-time=100ms"]
    for port, command in (19001, envoy), (19002, built_in):
        proxy = Proxy(mesh.at(port), agent.spawn([agent.binary, "connect", *command], agent.cli_environment()))
        wait_until("the sidecar is ready", proxy.is_ready)
    wait_until("web reaches api", lambda: who(mesh.at(9191)) == "api")
    return mesh


def switch(mesh, traffic, configuration):
    """Changes the provider, and waits until both sidecars have certificates under the new root."""
    agent = mesh.agent
    former = active_root(agent)
    leaves = {service: mesh.leaf(service) for service in ("api", "web")}
    mesh.consul("connect", "ca", "set-config", f"-config-file={agent.write('ca.json', json.dumps(configuration))}")
    root = active_root(agent)
    assert root["ID"] != former["ID"]
    for service, leaf in leaves.items():
        wait_for_new_leaf(mesh, service, leaf)
        traffic.wait_for_more(10)
        assert is_trusted(agent, mesh.leaf(service), root) and is_trusted(agent, mesh.leaf(service), former)
    return root


@pytest.mark.extended
@pytest.mark.duration(20)
def test_traffic_goes_on_while_vault_comes_is_sealed_and_goes(binary, tmp_path, vault):
    vault.make_root("root")
    vault.allow("mesh", "dc1", "root")
    token = vault.token("mesh", period="1h")
    options = vault.connection | {"Token": token, "RootPKIPath": "root", "IntermediatePKIPath": "dc1"}
    with https_cluster(binary, tmp_path, "127.79", {"log_level": "DEBUG"}) as cluster:
        server, agent = cluster.agents
        wait_for_root(agent)
        mesh = start_sidecars(agent)
        with Traffic(mesh.at(9191)) as traffic:
            for mistake, reason in ({"Token": "wrong"}, "403"), ({"TLSServerName": "other"}, "cannot reach Vault"), ({"Adress": "x"}, "no option"):
                assert reason in refusal(agent, {"Provider": "vault", "Config": options | mistake})
            root = switch(mesh, traffic, {"Provider": "vault", "Config": options})
            assert root["RootCert"].strip() == vault.request("GET", "root/ca/pem").text.strip()
            leaf = mesh.leaf("web")
            assert int(leaf["SerialNumber"].replace(":", ""), 16) == chain(leaf)[0].serial_number

            # What is shown can be changed and sent back, but the token cannot be sent elsewhere.
            shown = json.loads(mesh.consul("connect", "ca", "get-config"))
            assert shown["Config"]["Token"] == "hidden"
            assert "Address changes" in refusal(agent, shown | {"Config": shown["Config"] | {"Address": "https://127.78.0.9:8200"}})
            agent.put(CONFIGURATION, shown | {"Config": shown["Config"] | {"LeafCertTTL": "2h"}})
            certificate, intermediate, *_ = chain(new_leaf(agent))
            assert 7200 <= (certificate.not_valid_after_utc - certificate.not_valid_before_utc).total_seconds() <= 7260
            assert active_root(agent)["ID"] == root["ID"]
            assert x509.load_pem_x509_certificate(vault.request("GET", "dc1/ca/pem").body) == intermediate
            assert len(vault.call("LIST", "dc1/keys")["data"]["keys"]) == 1

            vault.seal()
            finding = diagnosis(agent)
            response = ask_for_leaf(agent)
            assert response.status == 500 and "is sealed" in response.text
            assert finding["Status"] == "critical" and "is sealed" in finding["Finding"] and "vault operator unseal" in finding["Remedy"]
            assert mesh.leaf("web") == leaf
            traffic.wait_for_more(10)
            vault.unseal()
            assert diagnosis(agent)["Status"] == "passing"
            assert is_trusted(agent, new_leaf(agent), root)

            assert "sudo on root/root/sign-self-issued" in refusal(agent, BUILT_IN)
            vault.allow("mesh", "dc1", "root", cross_signs=True)
            switch(mesh, traffic, BUILT_IN)
            assert vault.mounts() == {"root"}

        # Vault still has its root, and so has the mesh among those that it trusts.
        agent.put(CONFIGURATION, {"Provider": "vault", "Config": options})
        assert [found["Active"] for found in agent.get("/v1/connect/ca/roots")["Roots"] if found["ID"] == root["ID"]] == [True]

        # Only the first request waits for a Vault that hangs.
        vault.process.send_signal(signal.SIGSTOP)
        assert "timed out" in ask_for_leaf(agent).text
        began = time.monotonic()
        assert all("cannot reach Vault" in ask_for_leaf(agent).text for _ in range(10))
        assert time.monotonic() - began < 25, "each request has waited for its own timeout"
        vault.process.kill()
        assert "ForceWithoutCrossSigning" in agent.request("PUT", CONFIGURATION, BUILT_IN).text
        agent.put(CONFIGURATION, BUILT_IN | {"ForceWithoutCrossSigning": True})
        assert is_trusted(agent, new_leaf(agent), active_root(agent))
        assert token not in server.log.read_text() + agent.log.read_text()


@pytest.mark.extended
@pytest.mark.duration(15)
def test_a_new_cluster_logs_in_renews_and_keeps_its_root(binary, tmp_path, vault):
    vault.allow("mesh", "dc1", "root", creates_root=True)
    vault.put("sys/auth/approle", type="approle")
    vault.put("auth/approle/role/mesh", token_policies=["mesh"], token_no_default_policy=True, token_ttl="4s", token_max_ttl="8s")
    secret = vault.put("auth/approle/role/mesh/secret-id")["data"]["secret_id"]
    (tmp_path / "role").write_text(vault.data("auth/approle/role/mesh/role-id")["role_id"] + "\n")
    (tmp_path / "secret").write_text(secret + "\n")
    files = {"role_id_file_path": str(tmp_path / "role"), "secret_id_file_path": str(tmp_path / "secret")}
    options = vault.connection | {"root_pki_path": "root", "intermediate_pki_path": "dc1", "auth_method": {"type": "approle", "params": files}}
    connect = {"enabled": True, "ca_provider": "vault", "ca_config": options}
    vault.seal()
    with https_cluster(binary, tmp_path, "127.79", {"connect": connect}, servers=2) as cluster:
        agent = cluster.clients[0]
        wait_until("diagnose says why there is no root", lambda: "is sealed" in diagnosis(agent)["Finding"])
        vault.unseal()
        root = wait_for_root(agent)
        assert is_trusted(agent, new_leaf(agent), root)
        agent.cli("snapshot", "save", "early.snap")

        shown = agent.get(CONFIGURATION)
        other = {"type": "approle", "params": files | {"secret_id_file_path": str(tmp_path / "dc1-server-consul-0-key.pem")}}
        assert "is not below /run/secrets" in refusal(agent, shown | {"Config": shown["Config"] | {"AuthMethod": other}})

        # Vault dates certificates back by 30 s, so half of such an intermediate's life is over after 5 s.
        vault.put("sys/mounts/root/tune", default_lease_ttl="40s", max_lease_ttl="40s")
        agent.put(CONFIGURATION, shown)
        short_lived = active_root(agent)["SigningKeyID"]
        vault.put("sys/mounts/root/tune", max_lease_ttl="87600h")
        wait_until("the intermediate is renewed", lambda: active_root(agent)["SigningKeyID"] != short_lived)
        wait_until("the former key is deleted", lambda: len(vault.call("LIST", "dc1/keys")["data"]["keys"]) == 1)
        renewed = active_root(agent)

        vault.put("sys/leases/revoke-prefix/auth/approle/login", sync=True)
        assert is_trusted(agent, new_leaf(agent), root)

        leader = cluster.wait_for_leader()
        agent.cli("operator", "raft", "transfer-leader")
        wait_until("the other server leads", lambda: cluster.leader() not in (None, leader))
        assert is_trusted(agent, new_leaf(agent), root)
        assert active_root(agent) == renewed

        # The intermediate in the snapshot is no longer in Vault.
        agent.cli("snapshot", "restore", "early.snap")
        assert is_trusted(agent, new_leaf(agent), root)
        assert [found["ID"] for found in agent.get("/v1/connect/ca/roots")["Roots"]] == [root["ID"]]
        assert len(vault.call("LIST", "root/issuers")["data"]["keys"]) == 1
        assert all(secret not in each.log.read_text() + json.dumps(each.get("/v1/agent/self")) for each in cluster.agents)


def test_agents_get_certificates_under_the_root_of_a_company(binary, tmp_path, vault):
    vault.make_root("company")
    vault.put("sys/mounts/root", type="pki", config={"max_lease_ttl": "43800h"})
    request = vault.put("root/intermediate/generate/internal", common_name="meshes", key_type="rsa")["data"]["csr"]
    signed = vault.put("company/root/sign-intermediate", csr=request, common_name="meshes", ttl="43800h", format="pem_bundle")["data"]
    vault.put("root/intermediate/set-signed", certificate=f"{signed['certificate']}\n{signed['issuing_ca']}")
    vault.allow("mesh", "dc1", "root")
    options = vault.connection | {"Token": vault.token("mesh", ttl="1h", renewable=False), "RootPKIPath": "root", "IntermediatePKIPath": "dc1"}
    own = server_certificate(binary, tmp_path)
    verifying = {"ca_file": own["ca_file"], "verify_outgoing": True, "verify_server_hostname": True}
    serving = own | verifying | {"verify_incoming_rpc": True, "auto_encrypt": {"allow_tls": True},
                                 "connect": {"enabled": True, "ca_provider": "vault", "ca_config": options}}
    with (Agent(binary, "127.79.0.1", serving, mode="server") as server,
          Agent(binary, "127.79.0.2", verifying | {"auto_encrypt": {"tls": True}}, mode="client", join=[server.ip]) as agent):
        leaf = new_leaf(agent)
        root = active_root(agent)
        names = [found.subject.rfc4514_string() for found in x509.load_pem_x509_certificates(root["RootCert"].encode())]
        assert names == ["CN=meshes", "CN=company of the company"] and is_trusted(agent, leaf, root)
        finding = diagnosis(server)
        assert finding["Status"] == "warning" and "token cannot be renewed" in finding["Finding"]


@pytest.mark.duration(12)
def test_vault_is_reached_by_its_variables_and_a_shortened_period_is_followed(binary, vault):
    vault.allow("mesh", "dc1", "root", creates_root=True)
    vault.put("auth/token/roles/mesh", period="8s")
    token = vault.put("auth/token/create/mesh", policies=["mesh"])["auth"]["client_token"]
    options = {"Address": "https://vault.test:8200", "Token": token, "RootPKIPath": "root", "IntermediatePKIPath": "dc1"}
    names = {"VAULT_CACERT": "CAFile", "VAULT_CLIENT_CERT": "CertFile", "VAULT_CLIENT_KEY": "KeyFile", "VAULT_TLS_SERVER_NAME": "TLSServerName"}
    variables = {name: vault.connection[option] for name, option in names.items()}
    renewals = set()

    def count_renewals():
        found = vault.put("auth/token/lookup", token=token)["data"]
        if found["ttl"] <= 6:
            renewals.add(found.get("last_renewal_time"))
        return len(renewals)

    with (tunnel_proxy((IP, 8200)) as (proxy, tunnels),
          Agent(binary, "127.79.0.1", {"connect": {"ca_provider": "vault", "ca_config": options}}, environment=variables | {"HTTPS_PROXY": proxy}) as agent):
        root = wait_for_root(agent)
        vault.put("auth/token/roles/mesh", period="6s")
        wait_until("renewals with the new period", lambda: count_renewals() >= 3)
        assert is_trusted(agent, new_leaf(agent), root)
        assert {lines[0] for lines in tunnels} == {"CONNECT vault.test:8200 HTTP/1.1"}


def start_secondary(binary, primary, connect, **options):
    config = {"datacenter": "dc2", "primary_datacenter": "dc1", "retry_join_wan": [primary.ip], "retry_interval_wan": "1s", "connect": connect}
    return Agent(binary, "127.79.0.2", config, **options)


@pytest.mark.extended
@pytest.mark.duration(15)
def test_each_datacenter_has_its_own_provider_under_one_root(binary, tmp_path, vault):
    vault.allow("dc1", "dc1", "root", creates_root=True, cross_signs=True)
    vault.allow("dc2", "dc2")
    vault.put("sys/auth/machines", type="approle")
    vault.put("auth/machines/role/dc2", token_policies=["dc2"])
    secrets = tmp_path / "secrets"
    secrets.mkdir()
    (secrets / "id").write_text(vault.put("auth/machines/role/dc2/secret-id")["data"]["secret_id"])
    login = {"role_id": vault.data("auth/machines/role/dc2/role-id")["role_id"], "secret_id_file_path": "/run/secrets/id"}
    token = vault.token("dc1", period="6s")
    first = vault.connection | {"Token": token, "RootPKIPath": "root", "IntermediatePKIPath": "dc1"}
    second = vault.connection | {"AuthMethod": {"Type": "approle", "MountPath": "machines", "Params": login}, "IntermediatePKIPath": "dc2"}
    own_run_folder = ["unshare", "--mount", "sh", "-c", f'mount -t tmpfs none /run && cp -r {secrets} /run && exec "$@"', "sh"]
    began = time.time()
    with (Agent(binary, "127.79.0.1", {"connect": {"ca_provider": "vault", "ca_config": first}}) as one,
          start_secondary(binary, one, {}, wrapper=own_run_folder) as two):
        root = wait_for_root(one)
        assert wait_for_root(two)["ID"] == root["ID"]
        assert is_trusted(two, new_leaf(two), root)

        two.put(CONFIGURATION, {"Provider": "vault", "Config": second})
        leaf = new_leaf(two)
        assert is_trusted(two, leaf, root)
        assert chain(leaf)[1] == x509.load_pem_x509_certificate(vault.request("GET", "dc2/ca/pem").body)
        assert one.get(CONFIGURATION)["Config"]["IntermediatePKIPath"] == "dc1"
        assert token not in json.dumps(one.get("/v1/agent/self"))
        wait_until("the token outlives its first period",
                   lambda: vault.put("auth/token/lookup", token=token)["data"].get("last_renewal_time", 0) > began + 6)

        one.put(CONFIGURATION, BUILT_IN)
        rotated = active_root(one)
        wait_until("the secondary follows", lambda: active_root(two)["ID"] == rotated["ID"])
        leaf = new_leaf(two)
        assert is_trusted(two, leaf, rotated) and is_trusted(two, leaf, root)

        two.put(CONFIGURATION, BUILT_IN)
        assert is_trusted(two, new_leaf(two), rotated)
        assert vault.mounts() == {"root"}


@pytest.mark.duration(10)
def test_aws_private_ca_is_created_once_and_deleted_when_it_is_replaced(binary, tmp_path):
    with PrivateCA() as aws, https_cluster(binary, tmp_path, "127.79", environment=ENVIRONMENT) as cluster:
        server, agent = cluster.agents
        built_in = wait_for_root(agent)
        wanted = {"Provider": "aws-pca", "Config": {"DeleteOnExit": True}}
        assert "at least 24h" in refusal(agent, {"Provider": "aws-pca", "Config": {"LeafCertTTL": "2h"}})
        aws.failing = {"IssueCertificate": "AccessDeniedException"}
        assert "acm-pca:IssueCertificate" in refusal(agent, wanted)
        assert list(aws.authorities().values()) == ["DELETED"]
        aws.failing = {}

        agent.put(CONFIGURATION, wanted)
        root = active_root(agent)
        leaf = new_leaf(agent)
        assert is_trusted(agent, leaf, root) and is_trusted(agent, leaf, built_in)
        arn = agent.get(CONFIGURATION)["State"]["CA_ARN"]
        agent.put(CONFIGURATION, agent.get(CONFIGURATION))
        server.restart()
        assert is_trusted(agent, new_leaf(agent), root)
        assert [found for found, status in aws.authorities().items() if status != "DELETED"] == [arn]

        aws.lost = {"IssueCertificate", "GetCertificate"}
        assert ask_for_leaf(agent).status == 200 and not aws.lost
        assert max(map(aws.idempotency_tokens.count, aws.idempotency_tokens[-3:])) == 2

        aws.failing = {"IssueCertificate": "ThrottlingException"}
        assert ask_for_leaf(agent).status == 429
        aws.failing = {"IssueCertificate": "AccessDeniedException"}
        assert ask_for_leaf(agent).status == 500
        assert "acm-pca:IssueCertificate" in diagnosis(agent)["Remedy"]
        aws.failing = {}

        assert "ForceWithoutCrossSigning" in refusal(agent, BUILT_IN)
        agent.put(CONFIGURATION, BUILT_IN | {"ForceWithoutCrossSigning": True})
        assert aws.authorities()[arn] == "DELETED" and not agent.get(CONFIGURATION)["State"]


def test_aws_private_ca_has_a_subordinate_in_a_secondary_datacenter(binary):
    connect = {"ca_provider": "aws-pca"}
    with (PrivateCA() as aws, Agent(binary, "127.79.0.1", {"connect": connect}, environment=ENVIRONMENT) as one,
          start_secondary(binary, one, connect, environment=ENVIRONMENT) as two):
        root = wait_for_root(one)
        leaf = new_leaf(two)
        assert len(chain(leaf)) == 2 and is_trusted(two, leaf, root)
        assert aws.authorities() == {agent.get(CONFIGURATION)["State"]["CA_ARN"]: "ACTIVE" for agent in (one, two)}


def test_a_snapshot_of_consul_brings_its_vault_along(binary, consul, vault):
    vault.allow("mesh", "dc1", "root", creates_root=True)
    # This release of Consul lists all mounts.
    vault.put("sys/policies/acl/list", policy='path "sys/mounts" { capabilities = ["read"] }')
    token = vault.put("auth/token/create", policies=["mesh", "list"])["auth"]["client_token"]
    options = vault.connection | {"token": token, "root_pki_path": "root", "intermediate_pki_path": "dc1"}
    config = {"connect": {"enabled": True, "ca_provider": "vault", "ca_config": options}, "disable_update_check": True}
    with Agent(consul, "127.79.0.1", config, mode="server") as old, Agent(binary, "127.79.0.2", mode="server") as new:
        root = wait_for_root(old)
        new.call("PUT", "/v1/snapshot", old.request("GET", "/v1/snapshot").body)
        assert is_trusted(new, new_leaf(new), root)
        assert [found["ID"] for found in new.get("/v1/connect/ca/roots")["Roots"]] == [root["ID"]]
        new.put(CONFIGURATION, new.get(CONFIGURATION))
        assert is_trusted(new, new_leaf(new), root)


@pytest.mark.parametrize(("connect", "reason"), [
    ('ca_provider = "vault"', "Address must be the URL of Vault"),
    ('ca_provider = "vault" ca_config { address = "http://vault" token = "t" intermediate_pki_path = "i" }', "RootPKIPath is missing"),
    ('ca_provider = "aws-pca" ca_config { leaf_cert_ttl = "1h" }', "at least 24h"),
    ('ca_provider = "pan-distributed-issuer"', "only Consul Enterprise"),
    ("""ca_provider = "vault" ca_config { address = "http://vault" root_pki_path = "r" intermediate_pki_path = "i"
        auth_method { type = "kubernetes" params { role = "mesh" } } }""", "Configuration is valid"),
])
def test_validate_judges_the_options_of_the_provider(binary, tmp_path, connect, reason):
    (tmp_path / "agent.hcl").write_text(f'data_dir = "{tmp_path}"\nbind_addr = "127.0.0.1"\nconnect {{ {connect} }}')
    result = subprocess.run([binary, "validate", tmp_path / "agent.hcl"], capture_output=True, text=True, check=False)
    assert reason in result.stdout + result.stderr
    assert (result.returncode == 0) == ("valid" in reason)
