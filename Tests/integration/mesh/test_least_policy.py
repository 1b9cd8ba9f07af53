"""With its least policy, whatever has used a token starts again and works, and nothing that was refused is allowed."""
import pytest
from harness import wait_until
from harness.secured import ACCESS_CONTROL, ROOT_TOKEN, create_token, https_cluster

from .calls import who
from .mesh import Mesh

WIDE = " ".join(f'{kind}_prefix "" {{ policy = "write" }}' for kind in ("agent", "key", "node", "service", "session"))


@pytest.mark.extended
@pytest.mark.duration(60)
@pytest.mark.parametrize(("kind", "default_policy"), [("builtin", "deny"), ("envoy", "deny"), ("builtin", "allow")])
def test_programs_that_were_idle_during_the_recording_work_after_a_restart(binary, tmp_path, kind, default_policy):
    cluster = https_cluster(binary, tmp_path, "127.78", {"default_intention_policy": "allow"})
    for agent in cluster.agents:
        agent.config["acl"] = ACCESS_CONTROL["acl"] | {"default_policy": default_policy, "token_ttl": "1s", "enable_token_persistence": True}
    with cluster:
        [server], [client] = cluster.servers, cluster.clients
        tokens = {name: create_token(server, WIDE + ' key_prefix "secret/" { policy = "deny" }')
                  for name in ("agent", "services", "api", "web", "1", "2", "query")}
        accessors = [server.call("GET", "/v1/acl/token/self", token=token)["AccessorID"] for token in tokens.values()]
        client.cli("acl", "set-agent-token", "agent", tokens["agent"])
        server.call("POST", "/v1/query", {"Name": "rare", "Token": tokens["query"], "Service": {"Service": "api"}})
        mesh = Mesh(client, kind)
        client.token = tokens["services"]
        mesh.service("api", 8081)
        mesh.service("web", 8080, upstreams={"api": 9191})
        client.token = ROOT_TOKEN

        def start(run):
            proxies = mesh.proxies(*(("-sidecar-for", name, f"-token={tokens[name]}") for name in ("api", "web")))
            locks = [client.spawn([binary, "lock", f"-n={n}", f"jobs/{n}", f"touch {run}-{n}; sleep 600"], client.cli_environment(tokens[n]))
                     for n in "12"]
            wait_until("both locks are held", lambda: len(list(client.folder.glob(f"{run}-?"))) == 2)
            wait_until("web reaches api", lambda: who(mesh.at(9191)) == "api")
            return [proxy.process for proxy in proxies] + locks

        def least(accessor):
            return server.cli("acl", "token", "least-policy", f"-accessor-id={accessor}", check=False)

        programs = start("first")
        for accessor in accessors:
            server.cli("acl", "token", "record", f"-accessor-id={accessor}")
        assert "only just begun" in least(accessors[-1]).stderr
        wait_until("the agents have reported", lambda: "Caveats" not in server.get(f"/v1/acl/least-policy/{accessors[-1]}"))
        assert not any(accessor in server.cli("acl", "token", "list", "-unused-for=1ms").stdout for accessor in accessors)
        for accessor in accessors:
            policy = least(accessor)
            print(policy.stdout)
            assert policy.returncode == 0 and '_prefix "" { policy = "write"' not in policy.stdout
            server.cli("acl", "policy", "create", f"-name={accessor}", "-rules=-", stdin=policy.stdout)
            server.cli("acl", "token", "update", f"-accessor-id={accessor}", f"-policy-name={accessor}")

        for program in programs:
            program.stop()
        client.stop()
        wait_until("the node has left", lambda: not server.get("/v1/catalog/service/api"))
        client.start()
        wait_until("its services are back", lambda: len(server.get("/v1/catalog/services")) == 5)
        # A session needs this check. The leader adds it once gossip has told it of the return, which may be later.
        wait_until("the node is a member", lambda: "serfHealth" in {check["CheckID"] for check in server.get(f"/v1/health/node/{client.name}")})
        start("second")
        assert server.call("GET", "/v1/query/rare/execute", token="")["Nodes"]
        assert {client.request("GET", "/v1/kv/secret/key", token=token).status for token in tokens.values()} == {403}


@pytest.mark.extended
@pytest.mark.duration(30)
def test_reports_warn_of_an_empty_upstream_and_of_a_failed_agent(binary, tmp_path, kind):
    with https_cluster(binary, tmp_path, "127.78", {}) as cluster:
        [server], [client] = cluster.servers, cluster.clients
        token = create_token(server, WIDE)
        accessor = "-accessor-id=" + server.call("GET", "/v1/acl/token/self", token=token)["AccessorID"]
        server.cli("acl", "token", "record", accessor)
        mesh = Mesh(client, kind)
        mesh.service("web", 8080, upstreams={"late": 9191})
        mesh.proxies(("-sidecar-for", "web", f"-token={token}"))

        def warns(text, *command):
            result = server.cli(*command, check=False)
            return result.returncode == 2 and text in result.stderr

        wait_until("the upstream is named", lambda: warns("upstream late has no instances", "acl", "token", "least-policy", accessor))
        client.kill()
        wait_until("the audit is incomplete", lambda: warns("An agent has failed", "intention", "audit"))
        assert warns("An agent has failed", "acl", "token", "least-policy", accessor)
