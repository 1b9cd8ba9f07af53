"""Traefik routes by the tags of services and by keys, and calls services in the mesh with a certificate of its own."""
import json

import pytest
from harness import conda_program, get, wait_until
from harness.secured import client_files, create_token, https_cluster

RULES = """
service "traefik" { policy = "write" }
service_prefix "" { policy = "read" }
node_prefix "" { policy = "read" }
key_prefix "traefik" { policy = "read" }
"""


def start_traefik(agent, folder):
    files = client_files(folder)
    tls = {"ca": files.ca, "cert": files.certificate, "key": files.key}
    token = create_token(agent, RULES)
    config = {
        "global": {"checkNewVersion": False, "sendAnonymousUsage": False},
        "entryPoints": {"web": {"address": f"{agent.ip}:8080"}},
        "providers": {
            "providersThrottleDuration": "100ms",
            "consulCatalog": {"endpoint": {"address": f"{agent.ip}:8501", "scheme": "https", "token": token, "tls": tls},
                              "exposedByDefault": False, "connectAware": True, "watch": True},
            "consul": {"endpoints": [f"{agent.ip}:8501"], "token": token, "tls": tls},
        },
    }
    agent.spawn([conda_program("traefik"), "--configfile", agent.write("traefik.yml", json.dumps(config))])


def routed(name):
    return ["traefik.enable=true", f"traefik.http.routers.{name}.rule=PathPrefix(`/{name}`)"]


@pytest.mark.duration(20)
def test_traefik_follows_tags_health_keys_and_intentions(binary, tmp_path):
    with https_cluster(binary, tmp_path, "127.142") as cluster:
        agent = cluster.clients[0]
        for port, text in (9001, "web"), (9002, "by keys"), (9003, "in the mesh"):
            agent.serve(agent.ip, port, text)
        agent.register("web", "web", agent.ip, 9001, Tags=routed("web"), Check={"TTL": "1h", "Status": "passing"})
        agent.put("/v1/kv/traefik/http/services/old/loadBalancer/servers/0/url", f"http://{agent.ip}:9002")
        agent.register("api", "api", agent.ip, 9003, Tags=[*routed("api"), "traefik.consulcatalog.connect=true"], Connect={
            "SidecarService": {"Proxy": {"LocalServiceAddress": agent.ip}, "Checks": [{"Name": "its service", "AliasService": "api"}]}})
        agent.spawn([binary, "connect", "proxy", "-sidecar-for=api", "-drain-time=100ms"], agent.cli_environment())
        start_traefik(agent, tmp_path)

        def answer(path):
            return get(f"http://{agent.ip}:8080{path}")

        wait_until("a tagged service is routed", lambda: answer("/web") == (200, "web"))
        agent.put("/v1/agent/check/fail/service:web")
        wait_until("a failing service is not", lambda: answer("/web")[0] in (404, 503))

        agent.put("/v1/kv/traefik/http/routers/old/service", "old")
        agent.put("/v1/kv/traefik/http/routers/old/rule", "PathPrefix(`/old`)")
        wait_until("new keys make a route", lambda: answer("/old") == (200, "by keys"))

        wait_until("the sidecar denies by default", lambda: answer("/api")[0] in (500, 502))
        agent.cli("intention", "create", "traefik", "api")
        wait_until("an intention lets Traefik in", lambda: answer("/api") == (200, "in the mesh"))
