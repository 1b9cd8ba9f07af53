"""A client agent with ACLs and TLS while its servers are away, and when they return."""
import re
import shutil
import time
from pathlib import Path

import dns.edns
import dns.message
import dns.query
import pytest
from harness import Agent, Cluster, pace, wait_until, wait_until_passes
from harness.secured import ROOT_TOKEN, create_token, https_cluster

from .names import resolve

AGE = "X-Consul-Last-Good-Age"
WEB = "/v1/health/service/web?stale&passing"
READS_WEB = 'service "web" { policy = "read" } node_prefix "" { policy = "read" }'
QUICK_FAILURE = {"performance": {"rpc_hold_timeout": "1s"}}


def is_stale(agent, name):
    response = dns.query.udp(dns.message.make_query(name, "A", use_edns=0), agent.ip, timeout=5, port=8600)
    return any(option.otype == dns.edns.EDE and option.code == dns.edns.EDECode.STALE_ANSWER for option in response.options)


def identifiers(response):
    assert response.status == 200, response.text
    return [entry["Service"]["ID"] for entry in response.json()]


def gauge(agent, name):
    return sum(it["Value"] for it in agent.get("/v1/agent/metrics")["Gauges"] if it["Name"].endswith(name))


def register(agent, service, number):
    agent.put("/v1/catalog/register", {"Node": f"far-{number}", "Address": f"192.0.2.{number}",
                                       "Service": {"Service": service, "ID": f"{service}-{number}", "Tags": [f"t{number}"]}})


def block(path):
    """Puts a folder where the agent wants a file. Returns False if the file is there."""
    try:
        path.mkdir()
    except FileExistsError:
        return False
    return True


@pytest.fixture
def cluster(binary, tmp_path):
    cluster = https_cluster(binary, tmp_path, "127.1", QUICK_FAILURE)
    client = cluster.clients[0]
    client.config["acl"] = client.config["acl"] | {"tokens": {"agent": ROOT_TOKEN, "dns": ROOT_TOKEN}}
    with cluster:
        register(client, "web", 1)
        register(client, "db", 2)
        yield cluster


def wait_until_confirmed(client, token):
    """The agent has asked the servers about the token by the time that it answers this."""
    assert client.request("GET", "/v1/acl/token/self", token=token).status == 200


@pytest.mark.duration(25)
@pytest.mark.parametrize("fault", ["killed", "frozen"])
def test_discovery_goes_on_through_a_restart_of_the_agent_and_is_fresh_afterwards(cluster, fault):
    [server], [client] = cluster.servers, cluster.clients
    client.config["last_good_answers"] = {"services": ["db"]}
    client.restart()
    wait_until("the agent has db", lambda: "the listed services are kept" in client.log.read_text())
    wait_until_confirmed(client, ROOT_TOKEN)
    client.call("POST", "/v1/query", {"Name": "nearest", "Service": {"Service": "web"}})
    paths = [WEB, "/v1/catalog/service/web?stale", "/v1/catalog/nodes?stale", "/v1/health/services?stale",
             "/v1/health/service/web?cached", "/v1/query/nearest/execute?stale", "/v1/health/service/web", "/v1/catalog/nodes"]
    for path in paths:
        wait_until(f"the server answers {path}", lambda path=path: AGE not in client.request("GET", path).headers)
    assert resolve(client, "web.service.consul") == resolve(client, "nearest.query.consul") == ["192.0.2.1"]
    wait_until("DNS is fresh", lambda: not is_stale(client, "web.service.consul"))

    server.kill() if fault == "killed" else server.pause()
    wait_until("the agent has noticed", lambda: AGE in client.request("GET", "/v1/health/service/web?cached").headers)
    for is_restarted in False, True:
        for path in paths:
            response = client.request("GET", path)
            assert (response.status, "192.0.2.1" in response.text, AGE in response.headers) == (200, True, True), path
        for name in "web.service.consul", "t1.web.service.consul", "nearest.query.consul":
            assert (resolve(client, name), is_stale(client, name)) == (["192.0.2.1"], True)
        assert resolve(client, "db.service.consul") == ["192.0.2.2"]
        assert client.request("GET", "/v1/health/service/never-asked?stale").status == 500
        if not is_restarted:
            client.stop()
            client.start().wait_until_ready()
    if fault == "killed":
        assert client.request("GET", "/v1/health/service/web?consistent").status == 500
        assert client.request("PUT", "/v1/kv/key", b"value").status == 500
        wait_until("diagnose tells", lambda: "serves its last good" in client.cli("operator", "diagnose", check=False).stdout)
    wait_until("a metric tells", lambda: gauge(client, "last_good.outage") > 0)

    server.start() if fault == "killed" else server.resume()
    wait_until("the server is back", lambda: server.ask("/v1/catalog/nodes"))
    register(server, "web", 3)
    for path in paths:
        wait_until(f"{path} is fresh", lambda path=path: "192.0.2.3" in client.request("GET", path).text)
    wait_until("DNS is fresh", lambda: not is_stale(client, "web.service.consul"))


@pytest.mark.duration(15)
def test_no_token_sees_more_than_it_did_and_the_disk_has_no_secret(cluster):
    [server], [client] = cluster.servers, cluster.clients
    reader, deleted, idle = (create_token(client, READS_WEB) for _ in range(3))
    blind = create_token(client, 'node_prefix "" { policy = "read" }')
    for token in reader, deleted, blind, ROOT_TOKEN:
        client.request("GET", WEB, token=token)
        wait_until_confirmed(client, token)
    client.call("DELETE", f"/v1/acl/token/{client.call('GET', '/v1/acl/token/self', token=deleted)['AccessorID']}")
    wait_until("the server refuses the deleted token", lambda: client.request("GET", WEB, token=deleted).status == 403)

    server.kill()
    client.restart()
    assert identifiers(client.request("GET", WEB, token=reader)) == ["web-1"]
    assert identifiers(client.request("GET", WEB, token=blind)) == []
    assert [client.request("GET", WEB, token=token).status for token in (deleted, idle, "")] == [500] * 3
    file = client.data_dir / "last-good-answers"
    assert not any(text.encode() in file.read_bytes() for text in (reader, ROOT_TOKEN, "web-1"))

    client.config["acl"] = client.config["acl"] | {"down_policy": "deny"}
    client.restart()
    assert client.request("GET", WEB, token=reader).status == 500
    assert not file.exists()


@pytest.mark.extended
@pytest.mark.duration(25)
def test_a_certificate_is_kept_again_for_a_token_that_is_enabled_again_but_not_for_a_deleted_one(cluster):
    [server], [client] = cluster.servers, cluster.clients
    token, deleted = (create_token(client, 'service "web" { policy = "write" }') for _ in range(2))
    accessor = client.call("GET", "/v1/acl/token/self", token=token)["AccessorID"]
    leaf = "/v1/agent/connect/ca/leaf/web"
    issued = wait_until_passes("the CA signs", lambda: client.call("GET", leaf, token=token))

    client.call("GET", leaf, token=deleted)
    client.call("DELETE", f"/v1/acl/token/{client.call('GET', '/v1/acl/token/self', token=deleted)['AccessorID']}")
    wait_until("the server refuses the deleted token", lambda: client.request("GET", WEB, token=deleted).status == 403)
    client.cli("acl", "token", "disable", f"-accessor-id={accessor}")
    wait_until("the server refuses the token", lambda: client.request("GET", WEB, token=token).status == 403)

    def lasting_count():
        """The agent also stores the certificate of a disabled token for a moment, until a refusal of the token arrives."""
        counts = []
        for _ in range(5):
            pace(0.2)
            # The gauge of the answers' size is up to ten seconds old.
            counts.append(int(re.search(r"last good answers \((\d+),", client.request("GET", "/v1/operator/diagnose").text)[1]))
        return min(counts)

    without = lasting_count()
    client.cli("acl", "token", "enable", f"-accessor-id={accessor}")
    wait_until("the certificate and its token's permissions are stored", lambda: lasting_count() >= without + 2, seconds=150)
    wait_until_confirmed(client, token)

    server.kill()
    client.restart()
    assert client.call("GET", leaf, token=token)["SerialNumber"] == issued["SerialNumber"]
    assert client.request("GET", leaf, token=deleted).status == 403


@pytest.mark.extended
@pytest.mark.duration(25)
def test_own_checks_and_dead_nodes_stay_current(binary):
    with Cluster(binary, "127.1", QUICK_FAILURE, servers=1, clients=3) as cluster:
        client, doomed, _ = cluster.clients
        for agent in cluster.clients:
            agent.register("web", agent.name, agent.ip, 80, Check={"CheckID": "alive", "TTL": "1h", "Status": "passing"})
        wait_until("all instances pass", lambda: len(resolve(client, "web.service.consul")) == 3)
        index = client.request("GET", WEB).consul_index
        cluster.servers[0].kill()

        client.put("/v1/agent/check/fail/alive")
        assert len(identifiers(client.request("GET", f"{WEB}&index={index}&wait=5s"))) == 2
        doomed.kill()
        wait_until("gossip counts", lambda: resolve(client, "web.service.consul") == [cluster.clients[2].ip])
        client.put("/v1/agent/check/pass/alive")
        wait_until("the own instance is back", lambda: client.ip in resolve(client, "web.service.consul"))


@pytest.mark.duration(10)
def test_an_answer_ends_with_its_age_and_a_damaged_file_does_not_stop_the_agent(binary):
    with Cluster(binary, "127.1", QUICK_FAILURE, servers=1, clients=1) as cluster:
        [server], [client] = cluster.servers, cluster.clients
        register(client, "web", 1)
        client.get(WEB)
        asked = time.monotonic()
        server.kill()
        wait_until("the answer is 3 s old", lambda: time.monotonic() > asked + 3)
        assert [client.request("GET", f"{WEB}&max_stale={limit}").status for limit in ("1s", "1h")] == [500, 200]
        client.config["last_good_answers"] = {"max_age": "1s"}
        client.restart()
        assert client.request("GET", WEB).status == 500

        client.stop()
        (client.data_dir / "last-good-answers").write_bytes(b"torn")
        client.start().wait_until_ready()
        assert "cannot read the last good answers" in client.log.read_text()


@pytest.mark.duration(10)
def test_answers_go_on_while_their_file_cannot_be_written_and_it_is_written_once_it_can(binary):
    with Cluster(binary, "127.1", QUICK_FAILURE, servers=1, clients=1) as cluster:
        [server], [client] = cluster.servers, cluster.clients
        file = client.data_dir / "last-good-answers"
        wait_until("the file has the server's address", file.exists)
        obstacle = file.with_suffix(".tmp")
        wait_until("no write is under way", lambda: block(obstacle))
        register(client, "web", 1)
        client.get(WEB)
        wait_until("the failure is logged", lambda: "cannot store the last good answers" in client.log.read_text())
        wait_until("the outdated file is removed", lambda: not file.exists())
        server.kill()
        assert identifiers(client.request("GET", WEB)) == ["web-1"]

        obstacle.rmdir()
        wait_until("the file is back", file.exists)
        client.kill()
        client.start().wait_until_ready()
        assert identifiers(client.request("GET", WEB)) == ["web-1"]

        # No server has said anything since the file was written, so failed writes leave it in place.
        wait_until("no write is under way", lambda: block(obstacle))
        for _ in range(2):
            client.restart()
            assert identifiers(client.request("GET", WEB)) == ["web-1"]


def reload(agent, **options):
    agent.config["last_good_answers"] = options
    agent.write_config()
    agent.put("/v1/agent/reload")


def wait_for_outage(client):
    wait_until("the agent has noticed", lambda: AGE in client.request("GET", "/v1/catalog/datacenters").headers)


@pytest.mark.extended
@pytest.mark.duration(15)
def test_default_reads_are_served_unless_the_caller_or_the_operator_objects(cluster):
    [server], [client] = cluster.servers, cluster.clients
    # The Kubernetes controller and `catalog doctor` read the last of these.
    paths = ["/v1/catalog/nodes", "/v1/catalog/nodes?consistent", "/v1/catalog/nodes?leader", "/v1/internal/ui/nodes"]
    assert [client.request("GET", path).status for path in paths] == [200] * 4
    wait_until_confirmed(client, ROOT_TOKEN)
    server.kill()
    assert [client.request("GET", path).status for path in paths] == [200, 500, 500, 500]
    assert client.cli("catalog", "doctor", "-clean", check=False).returncode == 1
    assert client.get("/v1/catalog/datacenters") == ["dc1"]
    assert client.get(f"/v1/catalog/node/{client.name}")["Node"]["Address"] == client.ip
    assert resolve(client, f"{client.name}.node.consul") == [client.ip]
    reload(client, default_reads=False)
    assert [client.request("GET", f"/v1/catalog/nodes{mode}").status for mode in ("", "?stale")] == [500, 200]
    reload(client, enabled=False)
    assert client.request("GET", "/v1/catalog/nodes?stale").status == 500
    wait_until("the file is gone", lambda: not (client.data_dir / "last-good-answers").exists())


@pytest.mark.extended
@pytest.mark.duration(25)
def test_stale_and_listed_keys_are_kept_but_no_lock(cluster):
    [server], [client] = cluster.servers, cluster.clients
    token = create_token(client, 'key_prefix "" { policy = "read" } key "config/secret" { policy = "deny" }')
    client.config["acl"]["tokens"] |= {"default": token}
    session = client.put("/v1/session/create", {})["ID"]
    for key in "config/db/host", "config/secret", "other", f"config/leader?acquire={session}", f"job?acquire={session}", "pool/.lock":
        client.put(f"/v1/kv/{key}", "value")
    reload(client, key_prefixes=["config/"])
    wait_until("the agent has the prefix", lambda: "the listed services are kept" in client.log.read_text())

    def statuses(*keys):
        return {client.request("GET", f"/v1/kv/{key}", token="").status for key in keys}

    locks = ["job?stale", "?recurse&stale", "pool/.lock?stale", "config/leader", "config/?recurse"]
    assert statuses("other?stale", *locks) == {200}
    wait_until_confirmed(client, token)
    server.kill()
    assert statuses("other?stale", "config/db/host", "config/db?recurse") == {200}
    assert statuses("other", "config/db/host?consistent", "config/secret", *locks) == {500}
    client.restart()
    assert client.request("GET", "/v1/kv/config/db/host?raw", token="").text == "value"
    assert client.call("GET", "/v1/kv/config/?keys&separator=/", token="") == ["config/db/", "config/leader"]
    assert (statuses("config/absent"), statuses("other?stale", "config/leader")) == ({404}, {500})


@pytest.mark.extended
@pytest.mark.duration(30)
def test_own_instances_are_current_for_the_tokens_that_may_see_them_and_each_change_has_a_higher_index(cluster):
    [server], [client] = cluster.servers, cluster.clients
    reader, blind = create_token(client, READS_WEB), create_token(client, 'node_prefix "" { policy = "read" }')
    client.config["services"] = [{"name": "web", "id": "forbidden", "port": 666, "token": blind}]
    reload(client)
    assert client.call("GET", WEB, token=blind) == []
    index = client.request("GET", WEB, token=reader).consul_index
    for token in reader, blind:
        wait_until_confirmed(client, token)

    def next_ports():
        nonlocal index
        response = client.request("GET", f"{WEB}&index={index}&wait=20s", token=reader)
        assert response.consul_index > index
        index = response.consul_index
        return sorted(it["Service"].get("Port", 0) for it in response.json())

    server.kill()
    wait_for_outage(client)
    for port in 81, 82, 83:
        client.register("web", "own", client.ip, port)
        assert next_ports() == [0, port]
        if port == 81:
            client.restart()
    client.kill()
    client.start().wait_until_ready()
    client.register("web", "own", client.ip, 84)
    assert next_ports() == [0, 84]
    assert client.call("GET", WEB, token=blind) == []
    client.register("novel", "novel", client.ip, 90)
    assert resolve(client, "novel.service.consul") == [client.ip]
    assert client.request("GET", "/v1/health/service/novel?stale", token=reader).status == 500

    server.start()
    while not server.ask("/v1/catalog/service/novel"):
        assert sorted(identifiers(client.request("GET", WEB, token=reader))) == ["own", "web-1"]
    client.deregister("own")
    wait_until("the watcher follows the server", lambda: next_ports() == [0])


@pytest.mark.extended
@pytest.mark.duration(25)
def test_one_paused_server_is_no_outage(binary):
    with Cluster(binary, "127.1", servers=3, clients=1) as cluster:
        [client] = cluster.clients
        # One of them is the client's.
        for number, paused in enumerate(cluster.servers):
            assert resolve(client, f"s{number}.service.consul") == []
            register(cluster.wait_for_leader(), f"s{number}", 1)
            wait_until("all servers have it", lambda number=number: all(it.ask(f"/v1/catalog/service/s{number}?stale") for it in cluster.servers))
            paused.pause()
            assert resolve(client, f"s{number}.service.consul") == ["192.0.2.1"]
            paused.resume()
            cluster.wait_until_whole()


@pytest.mark.extended
@pytest.mark.duration(25)
@pytest.mark.parametrize("remedy", ["restore", "accept"])
def test_wiped_servers_erase_no_answer(cluster, tmp_path, remedy):
    [server], [client] = cluster.servers, cluster.clients
    reader = create_token(client, READS_WEB)
    client.cli("snapshot", "save", f"{tmp_path}/backup")
    for token in reader, ROOT_TOKEN:
        client.call("GET", f"{WEB}&cached", token=token)
        wait_until_confirmed(client, token)
    server.kill()
    shutil.rmtree(server.data_dir)
    server.start().wait_until_ready()
    for starts in 1, 2:
        wait_until("the agent says so", lambda starts=starts: client.log.read_text().count("another cluster") >= starts)
        assert client.request("GET", "/v1/kv/key", token=reader).status == 403
        assert identifiers(client.request("GET", WEB, token=reader)) == ["web-1"]
        assert resolve(client, "web.service.consul") == ["192.0.2.1"]
        assert "accept-cluster" in client.cli("operator", "diagnose", check=False).stdout
        client.restart()
    assert server.cli("operator", "accept-cluster", token="", check=False).returncode == 1
    server.cli(*{"restore": ["snapshot", "restore", f"{tmp_path}/backup"], "accept": ["operator", "accept-cluster"]}[remedy])
    wait_until("the agent uses the servers", lambda: AGE not in client.request("GET", WEB).headers)
    assert client.request("GET", WEB, token=reader).status == {"restore": 200, "accept": 403}[remedy]


@pytest.mark.duration(10)
def test_a_listed_service_can_be_in_a_namespace(binary):
    with Cluster(binary, "127.1", {"tenancy": {"enabled": True}}, servers=1, clients=1) as cluster:
        [server], [client] = cluster.servers, cluster.clients
        server.put("/v1/namespace", {"Name": "shop"})
        server.put("/v1/catalog/register?ns=shop", {"Node": "far", "Address": "192.0.2.1", "Service": {"Service": "kept"}})
        reload(client, services=["shop/kept"])
        wait_until("the agent has it", lambda: "the listed services are kept" in client.log.read_text())
        server.kill()
        assert resolve(client, "kept.service.shop.ns.consul") == ["192.0.2.1"]


@pytest.mark.extended
@pytest.mark.duration(15)
def test_a_correction_shows_nothing_that_the_servers_have_just_hidden(cluster):
    [server], [client] = cluster.servers, cluster.clients
    client.register("web", "own", client.ip, 80)
    token = create_token(client, READS_WEB)
    assert len(client.call("GET", WEB, token=token)) == 2
    assert client.call("GET", "/v1/agent/services", token=token)
    [policy] = client.call("GET", "/v1/acl/token/self", token=token)["Policies"]
    client.put(f"/v1/acl/policy/{policy['ID']}", policy | {"Rules": 'node_prefix "" { policy = "read" }'})
    assert client.call("GET", WEB, token=token) == []
    wait_until("the agent has the new policy", lambda: not client.call("GET", "/v1/agent/services", token=token), 10)
    server.kill()
    assert client.call("GET", WEB, token=token) == []
    client.register("brief", "brief", client.ip, 81)
    assert len(client.get("/v1/health/service/brief")) == 1
    client.restart()
    assert client.call("GET", WEB, token=token) == []
    client.deregister("brief")
    assert client.get("/v1/health/service/brief") == []


def test_the_file_of_an_earlier_release_opens(binary):
    """A client agent of commit c4f54e31 wrote it, after these reads with the root token."""
    config = {"acl": {"enabled": True, "default_policy": "deny"}, "last_good_answers": {"max_age": "876000h"}}
    client = Agent(binary, "127.1.2.1", config, mode="client", name="client", token=ROOT_TOKEN)
    client.data_dir.mkdir()
    shutil.copy(Path(__file__).parent / "last-good-answers", client.data_dir)
    with client:
        for path in "health/service/WEB", "catalog/service/db", "catalog/nodes", "catalog/node/far-1", "query/nearest/execute":
            assert "192.0.2." in client.request("GET", f"/v1/{path}?stale").text, path
        assert set(client.get("/v1/catalog/services")) == {"consul", "db", "web"}
        assert client.get("/v1/agent/connect/ca/roots")["Roots"]
        assert client.get("/v1/peerings?stale") == []
