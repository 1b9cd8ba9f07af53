"""The sizes and numbers of registrations, policies, sessions, events, tenants and peerings."""
import base64
import concurrent.futures
import itertools
import json
import subprocess

import pytest
from harness import Agent, wait_until

from .table import KIB, MIB, Boundary, boundary, covers, names, put

NUMBERS = itertools.count()


def local(fields):
    """Registers a service through the agent, and waits until the servers have accepted it as well."""
    def attempt(agent, size):
        name = f"s{next(NUMBERS)}"
        response = agent.request("PUT", "/v1/agent/service/register", {"Name": name, **fields(size)}, timeout=300)
        if response.status == 200:
            wait_until("the service is in the catalog", lambda: agent.ask(f"/v1/catalog/service/{name}"))
            agent.call("PUT", f"/v1/agent/service/deregister/{name}", timeout=300)
        return response

    return attempt


def catalog(fields):
    return put("catalog/register", lambda size: {"Node": f"n{next(NUMBERS)}", "Address": "192.0.2.1", **fields(size)})


def service(fields):
    return catalog(lambda size: {"Service": {"Service": "web", **fields(size)}})


def pairs(count):
    return dict.fromkeys(names(count), "v")


def ports(labels):
    return [{"Name": name, "Port": 1 + number, "Default": number == 0} for number, name in enumerate(labels)]


PARTS = {
    "Tags": lambda count: {"Tags": names(count)},
    "tagged addresses": lambda count: {"TaggedAddresses": {name: {"Address": "192.0.2.1", "Port": 1} for name in names(count)}},
    "named ports": lambda count: {"Ports": ports(names(count))},
    "upstreams": lambda count: {"Kind": "connect-proxy", "Port": 1, "Proxy": {"DestinationServiceName": "web", "Upstreams": [
        {"DestinationName": name, "LocalBindPort": 2 + number} for number, name in enumerate(names(count))]}},
}


def mesh_port(size):
    return {"Ports": ports(["p" * size]), "Connect": {"Native": True}}


def policy(rules):
    return put("acl/policy", lambda size: {"Name": f"p{next(NUMBERS)}", "Rules": rules(size)})


def rules(kind):
    return policy(lambda count: "".join(f'{kind} "{name}" {{policy="read"}}\n' for name in names(count)))


def virtual_addresses(count):
    return {"Service": "web", "ManualVIPs": [f"192.0.2.{number + 1}" for number in range(count)]}


def group(count):
    return {"Kind": "sameness-group", "Name": "all", "Members": [{"Peer": name} for name in names(count)]}


@pytest.mark.parametrize("row", [
    *(boundary("Tags, tagged addresses", part, 4096, local(fields), 400, "4096", slow=part == "upstreams") for part, fields in PARTS.items()),
    *(boundary("Tags, tagged addresses", part, 4096, service(fields), 500, "4096", slow=part == "upstreams") for part, fields in PARTS.items()),
    boundary("Tags, tagged addresses", "4,096", 4096, local(lambda count: {"Checks": [{"TTL": "1h"}] * count}), 400, "4096", slow=True),
    boundary("Tags, tagged addresses", "checks", 4096, catalog(lambda count: {"Checks": [{"Name": name} for name in names(count)]}),
             500, "4096", slow=True),
    boundary("Service metadata", "64", 64, local(lambda count: {"Meta": pairs(count)}), 400, "64"),
    boundary("Service metadata", "128", 128, local(lambda size: {"Meta": {"k" * size: "v"}}), 400, "128"),
    boundary("Service metadata", "512", 512, local(lambda size: {"Meta": {"k": "v" * size}}), 400, "512"),
    boundary("Service and node metadata", "4,096", 4096, service(lambda count: {"Meta": pairs(count)}), 500, "4096"),
    boundary("Service and node metadata", "4,096", 4096, catalog(lambda count: {"NodeMeta": pairs(count)}), 500, "4096"),
    boundary("Service weights", "65,535", 65_535, local(lambda weight: {"Weights": {"Passing": weight, "Warning": 0}}), 400, "65535"),
    boundary("Service weights", "65,535", 65_535, local(lambda weight: {"Weights": {"Passing": 1, "Warning": weight}}), 400, "65535"),
    boundary("Name of a port in the mesh", "62", 62, local(mesh_port), 400, "62"),
    boundary("Name of a port in the mesh", "62", 62, service(mesh_port), 500, "62"),
    boundary("Manually assigned virtual IPs", "8", 8, put("internal/service-virtual-ip", virtual_addresses), 500, "8"),
    boundary("Name of a namespace", "63", 63, put("namespace", lambda size: {"Name": "n" * size}), 400, "63"),
    boundary("Description of a namespace", "4,096", 4096, put("namespace/described", lambda size: {"Description": "d" * size}), 400, "4096"),
    boundary("Name of a partition", "one DNS label", 63, put("partition", lambda size: {"Name": "p" * size}), 400, "63"),
    boundary("Members of a sameness group", "64", 64, put("config", group), 500, "64"),
    boundary("ACL policy", "512 KiB", 512 * KIB, policy("#".ljust), 500, "524288"),
    boundary("ACL policy", "16,384", 16_384, rules("key"), 500, "16384", slow=True),
    boundary("ACL policy", "256", 256, rules("key_glob"), 500, "256"),
    boundary("Session TTL", "24 hours", 24 * 3600, put("session/create", lambda seconds: {"TTL": f"{seconds}s"}), 500, "24h"),
    boundary("Session TTL", "10 s", -10, put("session/create", lambda seconds: {"TTL": f"{-seconds}s"}), 500, "10s"),
])
def test_a_record_at_a_limit_is_stored_and_one_beyond_it_is_refused(client, row):
    row.check(client)


@covers("User event |", "400")
def test_an_event_has_room_for_the_promised_payload(client):
    client.put("/v1/event/fire/deploy", "x" * 400)
    wait_until("the event", lambda: [base64.b64decode(it["Payload"]) for it in client.get("/v1/event/list?name=deploy")] == [b"x" * 400])
    refused = client.request("PUT", "/v1/event/fire/deploy", "x" * 512)
    assert refused.status == 500 and "512" in refused.text, refused.text


@pytest.mark.slow_limits
@covers("User events", "256")
def test_an_agent_lists_the_latest_events(start_client):
    client = start_client({})
    for name in names(257):
        client.put(f"/v1/event/fire/{name}")
    wait_until("the events", lambda: [event["Name"] for event in client.get("/v1/event/list")] == names(257)[1:])


def nesting(depth):
    """The configuration of a proxy is three levels deep, and may hold anything."""
    config = 1
    for _ in range(depth - 3):
        config = {"a": config}
    return json.dumps({"service": {"name": "p", "kind": "connect-proxy", "port": 1, "proxy": {"destination_service_name": "a", "config": config}}})


@pytest.mark.parametrize(("limit", "content", "text"), [
    (64, lambda count: json.dumps({"node_meta": pairs(count)}), "64"),
    (128, lambda size: json.dumps({"node_meta": {"k" * size: "v"}}), "128"),
    (512, lambda size: json.dumps({"node_meta": {"k": "v" * size}}), "512"),
    pytest.param(16 * MIB, "{}".ljust, "16", marks=pytest.mark.slow_limits),
    (64, nesting, "deeper than 64"),
    (16 * KIB, lambda size: json.dumps({"retry_join": ["provider=aws tag_key=a tag_value=".ljust(size, "v")]}), "16384"),
])
@covers("`node_meta` in the agent configuration", "the same")
@covers("Configuration files", "16 MiB")
@covers("Configuration files", "64")
@covers("Cloud query that finds servers", "16 KiB")
def test_a_configuration_at_a_limit_is_valid_and_one_beyond_it_is_not(binary, tmp_path, limit, content, text):
    def validate(size):
        (tmp_path / "base.json").write_text(json.dumps({"data_dir": str(tmp_path), "bind_addr": "127.0.0.1"}))
        (tmp_path / "limit.json").write_text(content(size))
        done = subprocess.run([binary, "validate", "."], cwd=tmp_path, capture_output=True, text=True, check=False)
        return done.returncode, (done.stdout + done.stderr)[-500:]

    code, output = validate(limit)
    assert code == 0, output
    code, output = validate(limit + 1)
    assert code == 1 and text in output, output


def fill(agent, limit, path, body, status=400):
    """Writes as many records as the limit allows, and one more."""
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        list(pool.map(lambda number: agent.put(f"/v1/{path}", body(number)), range(1, limit)))
    Boundary(limit, put(path, body), status, str(limit)).check(agent)


@pytest.mark.slow_limits
@covers("Namespaces in a datacenter", "10,000")
@covers("Namespaces that have services on one agent", "1,000")
def test_a_datacenter_and_an_agent_hold_the_promised_namespaces(start_client):
    client = start_client({"tenancy": {"enabled": True}})
    fill(client, 10_000, "namespace", lambda number: {"Name": f"n{number}"})
    fill(client, 1000, "agent/service/register", lambda number: {"Name": "web", "Namespace": f"n{number}"}, 500)


@pytest.mark.slow_limits
@pytest.mark.parametrize(("limit", "has_gossip"), [(1000, False), (250, True)])
@covers("Partitions in addition to the default", "1,000")
@covers("Partitions that have a gossip pool", "250")
def test_a_datacenter_holds_the_promised_partitions(start_client, limit, has_gossip):
    client = start_client({"tenancy": {"enabled": True}})
    fill(client, limit, "partition", lambda number: {"Name": f"p{number}", "DisableGossip": not has_gossip})


@pytest.mark.slow_limits
@covers("Peering token", "512 KiB")
@covers("Server addresses", "1,024")
@covers("A name or ID", "1,024")
@covers("Size of one instance", "512 KiB")
@covers("Size of one service", "8 MiB")
def test_a_peer_imports_what_is_within_the_limits_and_says_why_it_refuses_the_rest(binary):
    with Agent(binary, "127.147.0.1") as exporter, Agent(binary, "127.147.0.2", {"datacenter": "dc2"}) as importer:
        token = wait_until("a token", lambda: (it := exporter.request("POST", "/v1/peering/token", {"PeerName": "in"})).status == 200 and it.json())
        content = json.loads(base64.b64decode(token["PeeringToken"]))

        def establish(addresses, size):
            text = json.dumps(content | {"ServerAddresses": content["ServerAddresses"][:1] * addresses}).ljust(size * 3 // 4)
            return importer.request("POST", "/v1/peering/establish", {"PeerName": "out", "PeeringToken": base64.b64encode(text.encode()).decode()})

        assert "1024" in establish(1025, 0).text
        assert "524288" in establish(1, 512 * KIB + 4).text
        assert establish(1024, 512 * KIB).status == 200
        exporter.put("/v1/config", {"Kind": "exported-services", "Name": "default", "Services": [{"Name": "*", "Consumers": [{"Peer": "in"}]}]})

        def register(name, identifier, size):
            exporter.put("/v1/catalog/register", {"Node": "n", "Address": "192.0.2.1", "Service": {"Service": name, "ID": identifier, "Tags": ["t" * size]}})

        def imports(name, count):
            wait_until(f"{name} is imported", lambda: len(importer.ask(f"/v1/health/service/{name}?peer=out") or []) == count)

        def reports(agent, peer, text):
            wait_until(f"the peering says {text}", lambda: text in json.dumps(agent.get(f"/v1/peering/{peer}")))

        register("named", "i" * 1024, 1)
        imports("named", 1)
        register("named", "i" * 1025, 1)
        reports(importer, "out", "too long")
        exporter.put("/v1/catalog/deregister", {"Node": "n", "ServiceID": "i" * 1025})
        register("wide", "wide", 511 * KIB)
        imports("wide", 1)
        register("wide", "wide", 512 * KIB)
        reports(importer, "out", "524288")
        register("wide", "wide", 1)
        for number in range(16):
            register("many", f"many{number}", 511 * KIB)
        imports("many", 16)
        register("many", "last", 511 * KIB)
        reports(exporter, "in", "8 MiB")
        imports("many", 16)
