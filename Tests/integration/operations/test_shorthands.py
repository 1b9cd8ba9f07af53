"""Forms of commands that Consul refuses although tutorials show them, and what Consul 2 added to logins and metrics."""
import json
import time

import pytest
from harness import wait_until
from harness.secured import https_cluster
from joserfc import jwt
from joserfc.jwk import ECKey

INTENTIONS = """
Kind = "service-intentions"
Name = "api"
Sources = [{
  Name        = "web"
  Action      = "allow"
  Permissions = [{ Action = "deny", HTTP { PathPrefix = "/admin/" } }]
}]
"""


@pytest.fixture(scope="module")
def agent(binary, tmp_path_factory):
    """A client agent with options of Consul 2."""
    config = {"telemetry": {"prometheus_retention_time": "1m", "disable_hostname": True, "certificate": {"warning_threshold_days": 400}},
              "feature_gates": {"bootstrap": {"localized-dns": "enabled"}}, "federation_state_anti_entropy_sync_interval": "5s"}
    with https_cluster(binary, tmp_path_factory.mktemp("tls"), "127.143", config) as cluster:
        yield cluster.clients[0]


def test_a_file_with_one_bare_service_is_registered_listed_and_removed(agent):
    file = agent.write("bare.json", json.dumps({
        "name": "shop", "port": 8080, "tags": ["v1"], "checks": [{"name": "alive", "ttl": "1h"}], "connect": {"sidecar_service": {}}}))
    agent.cli("services", "register", file)
    assert "shop-sidecar-proxy" in agent.get("/v1/agent/services")
    agent.put("/v1/agent/check/update/service:shop", {"Status": "warning", "Output": "disk is full\nsecond line"})
    expected = f'shop on {agent.name}: "alive" is warning: disk is full\n'
    wait_until("the check is shown", lambda: agent.cli("catalog", "service", "shop", check=False).stdout.endswith(expected))
    row = agent.cli("catalog", "service", "shop").stdout.splitlines()[1]
    assert row.split() == [agent.name, "shop", f"{agent.ip}:8080", "warning", "v1"]
    agent.cli("services", "deregister", file)
    wait_until("it is gone", lambda: "No instances" in agent.cli("catalog", "service", "shop", check=False).stderr)
    assert "prot" in agent.cli("services", "register", agent.write("typo.hcl", 'name = "a"\nprot = 1'), check=False).stderr


def test_an_action_beside_permissions_decides_the_other_requests(agent):
    refusal = agent.cli("config", "write", "-", stdin=INTENTIONS, check=False).stderr
    agent.cli("config", "write", "-", stdin=refusal[refusal.index("{"):refusal.index("}") + 1])
    assert "last permission" in agent.cli("config", "write", "-", stdin=INTENTIONS).stderr
    source = agent.get("/v1/config/service-intentions/api")["Sources"][0]
    assert source["Permissions"] == [{"Action": "deny", "HTTP": {"PathPrefix": "/admin/"}}, {"Action": "allow", "HTTP": {"PathPrefix": "/"}}]


def test_a_login_with_the_bearer_token_as_argument_prints_a_named_token(agent):
    key = ECKey.generate_key("P-256")
    config = {"JWTValidationPubKeys": [key.as_pem(private=False).decode()], "JWTSupportedAlgs": ["ES256"], "ClaimMappings": {"sub": "user"}}
    create = ["acl", "auth-method", "create", "-name=ci", "-type=jwt", f"-config={json.dumps(config)}"]
    assert "TokenNameFormat" in agent.cli(*create, "-token-name-format=${value.nobody}", check=False).stderr
    agent.cli(*create, "-token-name-format=${auth_method_name}-${value.user}")
    agent.put("/v1/acl/binding-rule", {"AuthMethod": "ci", "BindType": "service", "BindName": "web"})
    bearer = jwt.encode({"alg": "ES256"}, {"sub": "Build", "iat": int(time.time()), "exp": int(time.time()) + 600}, key)
    secret = agent.cli("login", "-method", "ci", "-bearer-token", bearer, "-token-sink-file", "sink", token="").stdout.strip()
    assert (agent.folder / "sink").read_text() == secret
    token = agent.call("GET", "/v1/acl/token/self", token=secret)
    assert token["Name"] == "ci-Build"
    del token["Name"]
    assert agent.put(f"/v1/acl/token/{token['AccessorID']}", token)["Name"] == "ci-Build"


def test_certificates_are_watched(agent):
    agent.get("/v1/agent/connect/ca/leaf/web")
    line = 'consul_leaf_certs_cert_expiry{service="web"} '
    page = wait_until("the gauge", lambda: (text := agent.request("GET", "/v1/agent/metrics?format=prometheus").text) and line in text and text)
    assert 71 * 3600 < float(page.split(line)[1].split()[0]) <= 72 * 3600
    wait_until("a warning", lambda: "[WARN]  agent.certificates: the agent certificate expires soon" in agent.process.output())


def test_what_consul_2_has_and_we_lack_is_refused_with_the_reason(agent):
    assert "no feature gates" in agent.process.output()
    assert agent.request("PUT", "/v1/operator/feature/localized-dns", {"Enabled": True}).status == 501
    for command, reason in [("operator feature list", "no feature gates"), ("services imported-services", "peering"),
                            ("operator utilization", "licence"), ("logout -open-browser", "OIDC provider")]:
        result = agent.cli(*command.split(), check=False)
        assert result.returncode == 1 and reason in result.stderr
