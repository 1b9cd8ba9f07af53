"""Properties of all reads under random changes."""
import http.client
import re

import pytest
from harness import Agent, Cluster, wait_until, wait_until_passes
from harness.secured import ACCESS_CONTROL, ROOT_TOKEN, create_token

from .churn import Churn, reads
from .traffic import METRICS, kept_busy

CONFIG = ACCESS_CONTROL | METRICS | {
    "connect": {"enabled": True}, "limits": {"http_max_conns_per_client": 1000},
}
# These never wait, except for the feeds, whose index is a cursor that selects the body. The rig has models of the feeds.
DO_NOT_BLOCK = re.compile(r"/v1/(agent/|operator/|catalog/changes|kv-changes)")


class Watcher:
    """A blocking query that is sent again whenever it has returned."""

    def __init__(self, agent, path, response):
        self.connection = http.client.HTTPConnection(agent.ip, agent.port, timeout=5)
        self.path = path
        self.seen = response
        self.wait(response.consul_index)

    def wait(self, index):
        self.awaited = index
        self.connection.request("GET", f"{self.path}&index={index}&wait=10m", headers={"X-Consul-Token": ROOT_TOKEN})

    def problem(self, now):
        before, self.seen = self.seen, now
        if (before.status, before.body) == (now.status, now.body) or not (before.consul_index and now.consul_index):
            return None
        if now.consul_index <= before.consul_index:
            return f"the index went from {before.consul_index} to {now.consul_index}"
        try:
            while self.awaited < now.consul_index:
                response = self.connection.getresponse()
                body, index = response.read(), int(response.headers.get("X-Consul-Index") or 0)
                # A read of a missing token fails without waiting.
                if response.status == 200 and index <= self.awaited:
                    return "the blocking query returned without a new index"
                self.wait(index if index > self.awaited else now.consul_index)
                if body == now.body:
                    break
        except TimeoutError:
            return "the blocking query did not return"
        return None


@pytest.mark.extended
@pytest.mark.duration(30)
@pytest.mark.parametrize("namespaces", [(), ("default", "team", "team")], ids=["plain", "namespaces"])
def test_whenever_a_body_changes_the_index_rises_and_the_blocking_query_returns(binary, seed, request, namespaces):
    with Agent(binary, "127.9.1.1", CONFIG | {"tenancy": {"enabled": bool(namespaces)}}, token=ROOT_TOKEN) as agent, agent.client() as client:
        wait_until("the CA exists", lambda: (agent.ask("/v1/connect/ca/roots") or {}).get("Roots"))
        churn = Churn(agent, seed, namespaces)
        paths = reads()
        if namespaces:
            agent.put("/v1/namespace", {"Name": "team"})
            paths = [f"{path}&ns=team" for path in reads(having="ns")] + [f"{path}&ns=*" for path in reads(having="ns=*")]
        paths = [path for path in paths if not DO_NOT_BLOCK.match(path)]
        watchers, problems, changed = {}, {}, set()
        for step in range(request.config.getoption("rounds") or 150):
            for path in paths:
                now = client.call("GET", path)
                if path in watchers:
                    if now.body != watchers[path].seen.body:
                        changed.add(path)
                    if path not in problems and (problem := watchers[path].problem(now)):
                        problems[path] = f"step {step}, {path}: {problem} after {churn.history[-1]}"
                        print(problems[path])
                elif now.consul_index:
                    watchers[path] = Watcher(agent, path, now)
            churn.step()
        for watcher in watchers.values():
            watcher.connection.close()
    assert not problems, "\n".join(problems.values())
    assert len(changed) > 80, "the changes reach too few reads"


@pytest.mark.duration(30)
@pytest.mark.extended
def test_a_quiet_agent_a_busy_agent_and_the_cache_give_the_same_answers(binary, seed, request):
    with Cluster(binary, "127.9", CONFIG, servers=1, clients=2, token=ROOT_TOKEN) as cluster:
        server, quiet, busy = cluster.agents
        tokens = {
            "root": ROOT_TOKEN, "anonymous": "", "unknown": "00000000-0000-4000-8000-00000000dead",
            "one node": create_token(server, 'service_prefix "" { policy = "read" }\nnode "n1" { policy = "read" }'),
            "no proxies": create_token(server, 'service "api" { policy = "read" }\nnode_prefix "" { policy = "read" }'),
            "only proxies": create_token(server, 'service_prefix "api-" { policy = "read" }\nnode_prefix "" { policy = "read" }'),
        }
        churn = Churn(server, seed)
        paths = [path for path in reads(having="cached") if not path.startswith("/v1/query") and "api-proxy" not in path]

        def answer(client, path, token):
            response = client.call("GET", path, headers={"X-Consul-Token": tokens[token]})
            return response.status, response.text if response.status == 200 else ""

        def agree(path, token):
            # Default reads are never streamed, however many there are.
            expected = answer(at_quiet, path, token)
            assert answer(at_busy, f"{path}&stale", token) == expected, f"a busy agent differs for {path} with the token '{token}'"
            assert answer(at_quiet, f"{path}&cached", token) == expected, f"the cache differs for {path} with the token '{token}'"

        with kept_busy(busy), quiet.client(token="") as at_quiet, busy.client(token="") as at_busy:
            for _ in range(request.config.getoption("rounds") or 6):
                for _ in range(20):
                    churn.step()
                for path in paths:
                    for token in tokens:
                        wait_until_passes("the answers settle", lambda path=path, token=token: agree(path, token))
