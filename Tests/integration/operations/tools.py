"""Requests, commands and clusters for these tests. Their addresses begin with 127.12."""
import contextlib
import http.client
import json
import pathlib
import re
import subprocess

from agent import eventually
from cluster import Cluster, Server, ask

PROJECT = pathlib.Path(__file__).resolve().parents[2]
ROOT = "5ec7e700-0000-4000-8000-000000000001"
ACL = {"acl": {"enabled": True, "default_policy": "deny", "tokens": {"initial_management": ROOT, "agent": ROOT}}}


def send(ip, request, body=None, token=ROOT, headers=None, timeout=20):
    """The response to `GET /v1/…`, with its body as `text`."""
    with contextlib.closing(http.client.HTTPConnection(ip, 8500, timeout=timeout)) as connection:
        connection.request(*request.split(" "), body if body is None or isinstance(body, str) else json.dumps(body),
                           {"X-Consul-Token": token, **(headers or {})})
        response = connection.getresponse()
        response.text = response.read().decode(errors="replace")
        return response


def api(ip, request, body=None, **more):
    response = send(ip, request, body, **more)
    assert response.status == 200, f"{request}: {response.status} {response.text}"
    return json.loads(response.text or "null")


def consul(binary, ip, command, token=ROOT):
    """Exit code and output."""
    done = subprocess.run([binary, *command.split()], env={"CONSUL_HTTP_ADDR": f"{ip}:8500", "CONSUL_HTTP_TOKEN": token},
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False, timeout=60)
    return done.returncode, done.stdout


def blocks(page, language):
    return re.findall(rf"^```{language}\n(.*?)^```", (PROJECT / page).read_text(), re.DOTALL | re.MULTILINE)


@contextlib.contextmanager
def datacenter(binary, prefix, settings=None):
    """Three servers, the leader first, and a client agent. Failures are noticed within a few seconds."""
    settings = {"gossip_lan": {"probe_interval": "500ms", "probe_timeout": "250ms"}, **(settings or {})}
    with Cluster(binary, prefix, settings) as cluster:
        client = Server(binary, f"{prefix}.4.1", cluster.folder, [cluster.servers[0].ip], serves=False, settings=settings)
        leader = eventually("a leader", cluster.leader)
        servers = sorted(cluster.servers, key=lambda server: server is not leader)
        client.start()
        cluster.servers.append(client)
        try:
            eventually("all nodes", lambda: len(ask(client.ip, f"/v1/health/state/passing?token={ROOT}") or []) == 4)
            yield servers, client
        except Exception:
            cluster.show_logs(1000)
            raise
