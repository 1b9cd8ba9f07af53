"""Where requests go: canaries, headers, failover, and instances that come and go."""
import collections
import concurrent.futures

import pytest
from harness import Client, wait_until

from .calls import Traffic, ask, who

VERSIONS = """
    Kind = "service-resolver"
    Name = "api"
    DefaultSubset = "v1"
    Subsets = {
      v1 = { Filter = "Service.Meta.version == v1" }
      v2 = { Filter = "Service.Meta.version == v2" }
    }"""


@pytest.fixture
def api(mesh):
    """The address at which web calls two versions of api."""
    mesh.speak("api")
    mesh.service("api", 9090, "api-1", Meta={"version": "v1"})
    mesh.service("api", 9091, "api-2", Meta={"version": "v2"})
    mesh.service("web", 8080, upstreams={"api": 9191})
    mesh.configure(VERSIONS)
    mesh.sidecars("api-1", "api-2", "web")
    api = mesh.at(9191)
    wait_until("the default subset answers", lambda: who(api) == "api-1")
    return api


@pytest.mark.extended
@pytest.mark.duration(45)
def test_a_splitter_sends_its_share_to_the_canary(mesh, api):
    mesh.configure("""
        Kind = "service-splitter"
        Name = "api"
        Splits = [{ Weight = 90, ServiceSubset = "v1" }, { Weight = 10, ServiceSubset = "v2" }]""")
    wait_until("some requests reach the new version", lambda: "api-2" in {who(api) for _ in range(30)})

    def answers(requests):
        with Client(mesh.ip, port=9191) as client:
            return [client.call("GET", "/").json()["who"] for _ in range(requests)]

    # Proxies draw lots. With 2,000 requests, one run in 300 would be two points off by chance.
    with concurrent.futures.ThreadPoolExecutor(10) as threads:
        counts = collections.Counter(name for names in threads.map(answers, [500] * 10) for name in names)
    share = counts["api-2"] / 50
    assert 8 <= share <= 12, counts
    mesh.configure("""
        Kind = "service-router"
        Name = "api"
        Routes = [{
          Match { HTTP { Header = [{ Name = "x-version", Exact = "v2" }] } }
          Destination { Service = "api", ServiceSubset = "v2" }
        }]""")
    wait_until("a header chooses the version", lambda: {who(api, headers={"x-version": "v2"}) for _ in range(30)} == {"api-2"})


def test_changed_subsets_and_timeouts_lose_no_request(mesh, api):
    with Traffic(api):
        for subset, timeout in (("v2", "4s"), ("v1", "6s"), ("v2", "7s")):
            mesh.configure(VERSIONS.replace('DefaultSubset = "v1"', f'DefaultSubset = "{subset}"\nConnectTimeout = "{timeout}"'))
            wait_until(f"{subset} takes over", lambda name=f"api-{subset[1]}": {who(api) for _ in range(5)} == {name})


def test_a_backup_answers_while_a_service_is_ill(mesh):
    mesh.speak("api")
    mesh.speak("backup")
    check = {"Name": "health", "HTTP": f"http://{mesh.ip}:9090/health", "Interval": "200ms", "Timeout": "30s"}
    api_server = mesh.service("api", 9090, Checks=[check])
    mesh.service("backup", 9091)
    mesh.service("web", 8080, upstreams={"api": 9191})
    mesh.configure({"Kind": "service-resolver", "Name": "api", "Failover": {"*": {"Service": "backup"}}})
    mesh.sidecars("api", "backup", "web")
    api = mesh.at(9191)
    wait_until("api answers", lambda: who(api) == "api")
    api_server.is_ill = True
    wait_until("backup answers for it", lambda: who(api) == "backup")
    api_server.is_ill = False
    wait_until("api answers again", lambda: who(api) == "api")


def test_instances_come_and_go_without_a_lost_request(mesh):
    """Who is in maintenance or deregistered gets no request from then on; an absent service harms nobody."""
    mesh.speak("api")
    mesh.speak("nobody")
    mesh.configure({"Kind": "service-resolver", "Name": "api", "LoadBalancer": {"Policy": "round_robin"}})
    mesh.service("api", 9090, "api-1")
    mesh.service("api", 9091, "api-2")
    mesh.service("web", 8080, upstreams={"api": 9191, "nobody": 9192})
    mesh.sidecars("api-1", "api-2", "web")
    api = mesh.at(9191)

    def answering():
        return {who(api) for _ in range(10)}

    wait_until("both answer", lambda: answering() == {"api-1", "api-2"})
    assert ask(mesh.at(9192))[0] == 503
    with Traffic(api):
        mesh.consul("maint", "-enable", "-service=api-1")
        wait_until("maintenance takes an instance out", lambda: answering() == {"api-2"})
        mesh.consul("maint", "-disable", "-service=api-1")
        wait_until("and it comes back", lambda: answering() == {"api-1", "api-2"})
        mesh.consul("services", "deregister", "-id=api-2")
        wait_until("so does deregistration", lambda: answering() == {"api-1"})


@pytest.mark.parametrize("sizes", [{"MinimumRingSize": 512}, {"MaximumRingSize": 512}])
def test_a_ring_works_with_only_one_of_its_sizes(mesh, api, sizes):
    mesh.configure({"Kind": "service-resolver", "Name": "api", "LoadBalancer": {
        "Policy": "ring_hash", "RingHashConfig": sizes, "HashPolicies": [{"Field": "header", "FieldValue": "x-user"}]}})

    def choices():
        return {frozenset(who(api, headers={"x-user": str(user)}) for _ in range(3)) for user in range(20)}

    wait_until("each user has one instance", lambda: choices() == {frozenset(["api-1"]), frozenset(["api-2"])})


@pytest.mark.parametrize("direction", ["Incoming", "Outgoing"])
def test_proxies_reach_each_other_if_one_side_demands_tls_13(mesh, direction):
    mesh.configure({"Kind": "mesh", "TLS": {direction: {"TLSMinVersion": "TLSv1_3"}}})
    mesh.speak("api")
    mesh.service("api", 9090)
    mesh.service("web", 8080, upstreams={"api": 9191})
    mesh.sidecars("api", "web")
    wait_until("web reaches api", lambda: who(mesh.at(9191)) == "api")
