"""`tenancy.enabled` is not lost by accident."""
import pytest
from harness import Agent, server_certificate, wait_until
from harness.secured import ACCESS_CONTROL, ROOT_TOKEN

from .teams import ENABLED, LOGIN_KEY, bearer_token


@pytest.mark.extended
@pytest.mark.duration(15)
@pytest.mark.parametrize("role", ["client", "server"])
def test_an_agent_that_has_used_namespaces_needs_the_setting(cluster, agent, role):
    server, = cluster.servers
    changed, other = (agent, server) if role == "client" else (server, agent)
    agent.put("/v1/namespace", {"Name": "shop"})
    changed.register("web", "web", changed.ip, 80, Namespace="shop")
    marker = changed.data_dir / "tenancy-in-use"
    wait_until("it has noted that", marker.exists)
    changed.kill()
    changed.config = {name: value for name, value in changed.config.items() if name != "tenancy"}
    changed.start()
    wait_until("it refuses to start", lambda: not changed.is_running)
    assert "tenancy.enabled is not set" in changed.log.read_text()
    marker.unlink()
    changed.start()
    wait_until("the instance that nobody checks is gone", lambda: other.ask("/v1/catalog/service/web?ns=shop") == [])
    wait_until("diagnose names it", lambda: f"know only the default one: {changed.name}" in other.request("GET", "/v1/operator/diagnose").text)


def test_the_setting_can_be_removed_while_only_the_default_is_used(binary):
    with Agent(binary, config=dict(ENABLED), mode="server") as agent:
        agent.put("/v1/kv/k", "x")
        del agent.config["tenancy"]
        agent.restart()
        assert "Namespace" not in agent.get("/v1/kv/k")[0]


@pytest.mark.parametrize("partition", ["default", "east"])
def test_auto_config_passes_it_on(binary, tmp_path, partition):
    files = server_certificate(binary, tmp_path)
    rules = {"jwt_validation_pub_keys": [LOGIN_KEY.as_pem(private=False).decode()], "jwt_supported_algs": ["ES256"],
             "claim_mappings": {"team": "team"}, "claim_assertions": ['value.team == "${partition}"'] * (partition != "default")}
    authorizing = {"connect": {"enabled": True}, "auto_config": {"authorization": {"enabled": True, "static": rules}}}
    with Agent(binary, "127.53.1.1", ENABLED | ACCESS_CONTROL | files | authorizing, mode="server", token=ROOT_TOKEN) as server:
        server.put("/v1/partition", {"Name": partition})
        server.put(f"/v1/namespace?partition={partition}", {"Name": "shop"})
        config = {"ca_file": files["ca_file"], "verify_outgoing": True, "partition": partition,
                  "service": {"name": "web", "namespace": "shop", "token": ROOT_TOKEN},
                  "auto_config": {"enabled": True, "intro_token": bearer_token(team=partition), "server_addresses": [server.ip]}}
        with Agent(binary, "127.53.2.1", config, mode="client", token=ROOT_TOKEN) as client:
            for _ in "from the servers", "from its file":
                wait_until("it has namespaces", lambda: client.ask("/v1/catalog/service/web?ns=shop"))
                client.restart()
