"""A client agent answers from streams in namespaces and partitions, and says what the leader says."""
import itertools
import random

import pytest
from harness import wait_until, wait_until_passes

from .partitions import create_partition
from .teams import NODE, create_namespace, token_in
from .test_partitions import export

PARTITIONS = ["default", "east"]
NODES = ["n1", "n2", "n3"]
READER = 'service "web" { policy = "read" } service "web-proxy" { policy = "read" } service "gate" { policy = "read" }'


def watch(agent, path, token=None):
    """The backend, and the instances."""
    response = agent.request("GET", f"{path}&index=1&wait=1ms", token=token)
    assert response.status == 200, response.text
    return response.headers["X-Consul-Query-Backend"], response.json()


def essentials(instances):
    """Streams and RPCs differ in how they write what is empty."""
    def pruned(value):
        if isinstance(value, dict):
            return {key: kept for key, item in value.items() if (kept := pruned(item))}
        return [pruned(item) for item in value] if isinstance(value, list) else value

    return sorted(map(pruned, instances), key=lambda it: (it["Node"]["Node"], it["Service"]["ID"], it["Service"]["Namespace"]))


def assert_streams_agree(connection, scope):
    for path in f"/v1/health/service/web?{scope}", f"/v1/health/connect/web?{scope}":
        streamed = connection.call("GET", f"{path}&index=1&wait=1ms")
        consistent = connection.call("GET", f"{path}&consistent")
        assert (streamed.status, consistent.status) == (200, 200), streamed.text + consistent.text
        assert streamed.headers["X-Consul-Query-Backend"] == "streaming"
        assert essentials(streamed.json()) == essentials(consistent.json())


@pytest.mark.extended
@pytest.mark.duration(20)
def test_a_stream_shows_what_the_leader_shows_after_any_change(agent, seed):
    create_partition(agent, "east")
    for partition, name in itertools.product(PARTITIONS, ["shop", "edge"]):
        agent.put("/v1/namespace", {"Name": name, "Partition": partition})
    for partition, namespace in itertools.product(PARTITIONS, ["default", "shop"]):
        print(f"The stream of {partition}/{namespace}")
        follow_random_changes(agent, random.Random(seed), partition, namespace)
        for home, node in itertools.product(PARTITIONS, NODES):
            agent.put(f"/v1/catalog/deregister?partition={home}", {"Node": node})


def follow_random_changes(agent, choices, partition, namespace):
    scope = f"partition={partition}&ns={namespace}"
    agent.put(f"/v1/config?partition={partition}&ns=edge", {"Kind": "terminating-gateway", "Name": "gate", "Services": [{"Name": "web", "Namespace": namespace}]})
    rules = f'node "n1" {{ policy = "read" }} node "n2" {{ policy = "read" }} namespace "{namespace}" {{ {READER} }}'
    policy = agent.put(f"/v1/acl/policy?partition={partition}", {"Name": f"reader-{namespace}", "Rules": rules})
    token = agent.put(f"/v1/acl/token?partition={partition}", {"Policies": [{"ID": policy["ID"]}]})["SecretID"]
    upstream = {"DestinationName": "db", "DestinationNamespace": "edge", "DestinationPartition": "east", "LocalBindPort": 1}
    services = [{"Service": "web"}, {"Service": "gate", "Kind": "terminating-gateway"},
                {"Service": "web-proxy", "Kind": "connect-proxy", "Proxy": {"DestinationServiceName": "web", "Upstreams": [upstream]}}]

    def register(node, service, where):
        check = {"Name": "c", "CheckID": service["Service"], "ServiceID": service["Service"], "Status": choices.choice(["passing", "critical"])}
        agent.put(f"/v1/catalog/register?{where}", NODE | {"Node": node, "Service": service | {"Port": choices.randrange(1, 999)}, "Check": check})

    for service in services:
        register("n1", service, f"partition={partition}&ns=edge" if service["Service"] == "gate" else scope)
    assert [len(watch(agent, f"/v1/health/connect/web?{scope}", it)[1]) for it in (None, token)] == [2, 1]
    readers = [agent.client(), agent.client(token=token)]
    for _ in range(40):
        node, service = choices.choice(NODES), choices.choice(services)
        where = choices.choice([scope, scope, f"partition={partition}&ns=edge", "partition=east&ns=shop", "ns=default"])
        match choices.randrange(5):
            case 0:
                agent.put(f"/v1/catalog/deregister?{where}", {"Node": node, "ServiceID": service["Service"]})
            case 1:
                check = {"Name": "disk", "Status": choices.choice(["passing", "warning"])}
                agent.put(f"/v1/catalog/register?partition={partition}", NODE | {"Node": node, "Check": check})
            case _:
                register(node, service, where)
        for reader in readers:
            wait_until_passes("the streams agree", lambda reader=reader: assert_streams_agree(reader, scope))
    for reader in readers:
        reader.close()

    register("n1", services[0], scope)
    agent.put(f"/v1/acl/policy/{policy['ID']}?partition={partition}", policy | {"Rules": f'namespace "{namespace}" {{ {READER} }}'})
    wait_until("the token has lost the nodes", lambda: watch(agent, f"/v1/health/service/web?{scope}", token) == ("streaming", []))


def test_a_stream_follows_its_namespace_through_a_deletion(agent):
    path = "/v1/health/service/web?ns=shop"
    for port in 1, 2:
        wait_until("it can be created", lambda: agent.request("PUT", "/v1/namespace", {"Name": "shop"}).status == 200)
        agent.put("/v1/catalog/register?ns=shop", NODE | {"Service": {"Service": "web", "Port": port}})
        wait_until("the instance is there", lambda port=port: [it["Service"]["Port"] for it in watch(agent, path)[1]] == [port])
        agent.call("DELETE", "/v1/namespace/shop")
        wait_until("it is gone", lambda: watch(agent, path) == ("streaming", []))


def test_a_token_from_elsewhere_gets_blocking_queries(agent):
    for name in "shop", "other":
        create_namespace(agent, name)
    west = create_partition(agent, "west")
    create_partition(agent, "east")
    for scope in "ns=shop", "partition=east", "ns=default":
        agent.put(f"/v1/catalog/register?{scope}", NODE | {"Service": {"Service": "web"}})
    assert watch(agent, "/v1/health/service/web?ns=shop", token_in(agent, "other", READER)) == ("blocking-query", [])
    assert watch(agent, "/v1/health/service/web?ns=absent") == ("blocking-query", [])

    # It may read everything in its own partition, and one key in the other: so it is no outsider, but depends on the export.
    rules = 'service_prefix "" { policy = "read" } node_prefix "" { policy = "read" } partition "east" { key "k" { policy = "read" } }'
    policy = agent.put("/v1/acl/policy", {"Name": "importer", "Rules": rules})
    importer = agent.put("/v1/acl/token", {"Policies": [{"ID": policy["ID"]}]})["SecretID"]
    for partition, to, token in ("east", "default", importer), ("default", "west", west):
        path = f"/v1/health/service/web?partition={partition}"
        assert watch(agent, path, token) == ("blocking-query", [])
        export(agent, partition, "web", to)
        backend, instances = watch(agent, path, token)
        assert (backend, len(instances)) == ("blocking-query", 1)
