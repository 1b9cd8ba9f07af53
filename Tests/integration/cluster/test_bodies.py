"""Sends random bodies to every route that writes and checks that the servers of a real cluster go on, agree and start again.

Three servers on loopback get bodies whose values were replaced at random: lists that nest hundreds of levels, objects with
thousands of members, numbers that no type holds, halves of characters, null, nothing. Whatever the answers are, all three have
to live, have the same keys, catalog and config entries at the same indexes, and have them again after `kill -9` of all.
"""
import collections
import concurrent.futures
import json
import random

import pytest
from harness import Cluster, NoAnswer, wait_until_passes, wait_until_steady

BODIES_PER_SERVER = 5000

# What every route that writes takes. Addresses are those of documentation (RFC 5737); nothing connects to them.
REQUESTS = [
    ("PUT", "/v1/kv/a", "1"),
    ("PUT", "/v1/kv/b?flags=7", [1]),
    ("PUT", "/v1/catalog/register", {
        "Node": "n1", "Address": "192.0.2.1", "NodeMeta": {"a": "b"}, "TaggedAddresses": {"lan": "192.0.2.1"},
        "Service": {"ID": "web1", "Service": "web", "Tags": ["a"], "Port": 80, "Meta": {"v": "1"},
                    "Weights": {"Passing": 1, "Warning": 1}, "Proxy": {"Config": {"a": 1, "b": [{"c": None}]}}},
        "Checks": [{"Name": "c", "CheckID": "c", "Status": "passing", "ServiceID": "web1",
                    "Definition": {"Interval": "10s"}}]}),
    ("PUT", "/v1/catalog/register", {
        "Node": "n2", "Address": "192.0.2.2",
        "Service": {"Kind": "connect-proxy", "Service": "web-proxy", "Port": 81,
                    "Proxy": {"DestinationServiceName": "web", "Config": {"protocol": "http"},
                              "Upstreams": [{"DestinationName": "db", "LocalBindPort": 9191, "Config": {"a": {"b": 3}}}]}}}),
    ("PUT", "/v1/catalog/deregister", {"Node": "n1", "ServiceID": "web1"}),
    ("PUT", "/v1/session/create", {"Node": "n1", "Name": "s", "LockDelay": "1s", "TTL": "30s", "NodeChecks": []}),
    ("PUT", "/v1/txn", [
        {"KV": {"Verb": "set", "Key": "t", "Value": "eA==", "Flags": 1}},
        {"Node": {"Verb": "set", "Node": {"Node": "n3", "Address": "192.0.2.3", "Meta": {"a": "b"}}}},
        {"Service": {"Verb": "set", "Node": "n3", "Service": {"ID": "db", "Service": "db", "Proxy": {"Config": {"x": []}}}}},
        {"Check": {"Verb": "set", "Check": {"Node": "n3", "CheckID": "c3", "Name": "c3", "Status": "warning"}}}]),
    ("PUT", "/v1/config", {"Kind": "service-defaults", "Name": "web", "Protocol": "http", "Meta": {"a": "b"}}),
    ("PUT", "/v1/config", {"Kind": "proxy-defaults", "Name": "global", "Config": {"a": {"b": [1]}}}),
    ("PUT", "/v1/config", {"Kind": "service-resolver", "Name": "web", "ConnectTimeout": "5s",
                           "Subsets": {"v1": {"Filter": "Service.Meta.v == 1"}}}),
    ("PUT", "/v1/config", {"Kind": "service-router", "Name": "web", "Routes": [
        {"Match": {"HTTP": {"PathPrefix": "/a"}}, "Destination": {"Service": "web", "RequestTimeout": "1s"}}]}),
    ("PUT", "/v1/config", {"Kind": "service-splitter", "Name": "web", "Splits": [{"Weight": 100, "Service": "web"}]}),
    ("PUT", "/v1/config", {"Kind": "service-intentions", "Name": "web", "Sources": [{"Name": "db", "Action": "allow"}]}),
    ("PUT", "/v1/config", {"Kind": "ingress-gateway", "Name": "in", "Listeners": [
        {"Port": 80, "Protocol": "tcp", "Services": [{"Name": "db"}]}]}),
    ("PUT", "/v1/config", {"Kind": "terminating-gateway", "Name": "out", "Services": [{"Name": "db"}]}),
    ("POST", "/v1/query", {"Name": "q", "Service": {"Service": "web", "Tags": ["a"], "Failover": {"NearestN": 1}},
                           "DNS": {"TTL": "10s"}, "Template": {"Type": "name_prefix_match", "Regexp": "^q(.*)$"}}),
    ("POST", "/v1/connect/intentions", {"SourceName": "web", "DestinationName": "db", "Action": "deny"}),
    ("PUT", "/v1/connect/intentions/exact?source=web&destination=api", {"Action": "allow", "Description": "d"}),
    ("PUT", "/v1/connect/ca/configuration", {"Provider": "consul", "Config": {"LeafCertTTL": "72h", "a": {"b": [1]}}}),
    ("PUT", "/v1/coordinate/update", {"Node": "n1", "Coord": {"Vec": [0] * 8, "Error": 1, "Height": 0.1}}),
    ("PUT", "/v1/agent/service/register", {
        "Name": "own", "Tags": ["a"], "Port": 80, "Meta": {"a": "b"}, "Check": {"TTL": "10m"},
        "Connect": {"SidecarService": {"Port": 7, "Proxy": {"Config": {"a": []}}}}}),
    ("PUT", "/v1/agent/check/register", {"Name": "ttl", "TTL": "10m", "Notes": "n", "Status": "passing"}),
    ("PUT", "/v1/agent/check/update/ttl", {"Status": "warning", "Output": "o"}),
    ("PUT", "/v1/event/fire/deploy", {"a": 1}),
    ("POST", "/v1/discovery-chain/web", {"OverrideProtocol": "http", "OverrideConnectTimeout": "5s"}),
    ("PUT", "/v1/acl/policy", {"Name": "p", "Rules": "key_prefix \"\" { policy = \"read\" }"}),
    ("PUT", "/v1/acl/token", {"Description": "t", "ServiceIdentities": [{"ServiceName": "web"}]}),
    ("POST", "/v1/acl/login", {"AuthMethod": "m", "BearerToken": "x"}),
]

# What all servers must have alike. The second group also has to be the same after a start.
SHARED = ["/v1/catalog/nodes", "/v1/health/state/any", "/v1/coordinate/nodes", "/v1/session/list"]
KEPT = ["/v1/kv/?recurse", "/v1/catalog/services", "/v1/catalog/service/web", "/v1/catalog/service/web-proxy", "/v1/query"]
KEPT += [f"/v1/config/{kind}" for kind in (
    "service-defaults", "proxy-defaults", "service-resolver", "service-router", "service-splitter", "service-intentions",
    "ingress-gateway", "terminating-gateway")]

ODD = ["null", "true", "-1", "0", "-0.0", "1e999", "1e308", "5e-324", "0.5", "65536", "2147483648", "9223372036854775808",
       "-9223372036854775808", "18446744073709551616", '""', "[]", "{}", "[null]", "[[]]", '{"":null}', '{"a":1,"a":2,"A":3}',
       '"\\u0000"', '"\\ud800"', '"\\udc00\\ud800x"', '"e\\u0301"', '"9999-12-31T23:59:59-23:00"', '"-1s"', '"2562047h48m"',
       '"a/b//c"', '"${x"', '"((("', '"' + "x" * 70000 + '"']


def odd(generator):
    """The text of a value that a body has in place of another."""
    levels = generator.choice([1, 20, 56, 60, 64, 92, 96, 125, 128, 300, 512, 5000])
    return generator.choice([
        "[" * levels + "]" * levels, '{"a":' * levels + "1" + "}" * levels, "[" + "null," * levels + "{}]",
        json.dumps({f"k{number}": str(number) for number in range(levels)}), *generator.sample(ODD, 6)])


def changed(value, chance, generator):
    """The text of a value in which some parts are replaced."""
    if generator.random() < chance:
        return odd(generator)
    if isinstance(value, dict):
        return "{" + ",".join(f"{json.dumps(key)}:{changed(part, chance, generator)}" for key, part in value.items()) + "}"
    if isinstance(value, list):
        return "[" + ",".join(changed(part, chance, generator) for part in value) + "]"
    return json.dumps(value)


def send(server, seed):
    """Sends bodies to a server, and counts the answers by the first digit of their status."""
    generator = random.Random(f"{seed} {server.name}")
    answers = collections.Counter()
    with server.client(timeout=60) as client:
        for _ in range(BODIES_PER_SERVER):
            method, path, body = generator.choice(REQUESTS)
            text = changed(body, generator.choice([0, 0.03, 0.1, 0.3]), generator)
            if generator.random() < 0.03:
                text = text[:generator.randrange(len(text))]
            try:
                answers[client.call(method, path, text).status // 100] += 1
            except NoAnswer:
                raise AssertionError(f"{server.name} did not answer {method} {path} {text[:400]}") from None
    return answers


def state(server):
    """What a server itself has: answers and their indexes."""
    found = {}
    with server.client() as client:
        for path in SHARED + KEPT:
            response = client.call("GET", path + ("&" if "?" in path else "?") + "stale")
            if response.status not in (200, 404):
                pytest.fail(f"{server.name} answers {path} with {response.status} {response.text[:300]}")
            found[path] = (response.json() if response.status == 200 else None, response.consul_index)
    return found


def agreed_state(cluster):
    """The state that all servers have, once nothing changes any more: agents may still be telling the catalog of their services."""
    def kept(found):
        return {path: found[path] for path in KEPT}

    def settled():
        earlier = wait_until_steady("the state", lambda: kept(state(cluster.servers[0])), 1)
        first, *others = [state(server) for server in cluster.servers]
        assert not [path for path in first if any(other[path] != first[path] for other in others)], "the servers differ"
        assert not [path for path in KEPT if earlier[path] != first[path]], "the state still changes"
        return first

    return wait_until_passes("the servers agree", settled)


@pytest.mark.duration(60)
@pytest.mark.extended
def test_servers_survive_random_bodies_and_agree_before_and_after_a_crash(binary, seed):
    with Cluster(binary, config={"connect": {"enabled": True}}) as cluster:
        with concurrent.futures.ThreadPoolExecutor() as pool:
            answers = sum(pool.map(lambda server: send(server, seed), cluster.servers), collections.Counter())
        assert answers[2] and answers[4] and answers[5], "some kind of answer never came: the bodies test nothing"
        cluster.wait_until_whole()
        before = agreed_state(cluster)

        for server in cluster.servers:
            server.kill()
        for server in cluster.servers:
            server.start()
        cluster.wait_until_whole()
        after = agreed_state(cluster)
        for path in KEPT:
            assert after[path][0] == before[path][0], path
        for server in cluster.servers:
            server.assert_running()
