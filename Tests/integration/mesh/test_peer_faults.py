"""Two peered datacenters of three servers with ACLs and TLS, under traffic through their gateways."""
import contextlib
import time

import pytest
from harness import pace, wait_until

from .calls import Traffic, ask, who
from .certificates import rotate_root, shown_leaf
from .sites import Site, partition

CONFIG = {"ports": {"grpc_tls": 8503}, "performance": {"raft_multiplier": 2}}
RULES = 'mesh = "write" peering = "read"'


@pytest.fixture
def sites(own_network, binary, tmp_path, kind):
    with contextlib.ExitStack() as stack:
        sites = []
        for name, prefix in ("east", "127.1"), ("west", "127.2"):
            (tmp_path / name).mkdir()
            site = Site(binary, tmp_path / name, name, prefix, kind, servers=3, config=CONFIG)
            stack.enter_context(site.cluster)
            site.mesh.configure({"Kind": "mesh", "Peering": {"PeerThroughMeshGateways": True}})
            site.gateways = [site.gateway(number, RULES) for number in range(2)]
            sites.append(site)
        yield sites


def export_api(east, west):
    """The address at which web calls api."""
    token = wait_until("a token", lambda: east.agent.cli("peering", "generate-token", "-name=west", check=False).stdout.strip())
    west.mesh.consul("peering", "establish", "-name=east", f"-peering-token={token}")
    east.mesh.speak("api")
    east.mesh.service("api", 9090)
    east.mesh.consul("services", "export", "-name=api", "-consumer-peers=west")
    east.mesh.configure({"Kind": "service-intentions", "Name": "api", "Sources": [{"Name": "web", "Peer": "west", "Action": "allow"}]})
    west.mesh.service("web", 8080, proxy={"Upstreams": [
        west.mesh.upstream("api", 9191, DestinationPeer="east", MeshGateway={"Mode": "local"})]})
    east.sidecar("api")
    west.sidecar("web")
    return west.mesh.at(9191)


def wait_for_import(east, west, mark):
    """Until a change in east has reached west."""
    east.agent.register("api", "api-2", east.mesh.ip, 1, Tags=[mark])
    wait_until(f"west hears of {mark}", lambda: any(
        entry["Service"]["Tags"] == [mark] for entry in west.agent.ask("/v1/health/service/api?peer=east") or []), seconds=90)


def recover(api):
    """Sends requests until 50 in a row succeed, and tells how many failed and for how long."""
    start = last_failure = time.monotonic()
    failures = successes = 0
    while successes < 50:
        assert last_failure - start < 60, "the traffic does not recover"
        successes += 1
        if ask(api, timeout=2)[0] != 200:
            failures, successes, last_failure = failures + 1, 0, time.monotonic()
        pace(Traffic.PAUSE)
    return f"{failures} failed within {last_failure - start:.1f} s"


@pytest.mark.extended
@pytest.mark.duration(60)
def test_traffic_outlives_leaders_roots_a_gateway_and_a_partition(sites):
    east, west = sites
    api = export_api(east, west)
    wait_until("web reaches api", lambda: who(api) == "api")
    recover(api)

    with Traffic(api) as traffic:
        for site in sites:
            site.cluster.wait_for_leader().kill()
            wait_for_import(east, west, f"the leader of {site.name}")
    print(f"leaders killed: 0 of {len(traffic.answers)} failed")

    with Traffic(api) as traffic:
        sidecars = (east.mesh, "api"), (west.mesh, "web")
        before = {shown_leaf(*sidecar) for sidecar in sidecars}
        for site in sites:
            rotate_root(site.mesh)
        wait_until("both sidecars have new certificates", lambda: before.isdisjoint(shown_leaf(*sidecar) for sidecar in sidecars))
    print(f"roots rotated: 0 of {len(traffic.answers)} failed")

    for site in sites:
        site.gateways[0].process.kill()
        print(f"a gateway of {site.name} lost: {recover(api)}")
        wait_for_import(east, west, f"the gateway of {site.name}")

    with partition():
        wait_until("requests fail", lambda: ask(api, timeout=2)[0] != 200)
        assert west.agent.get("/v1/health/connect/api?peer=east&passing")
        east.agent.register("api", "api-2", east.mesh.ip, 1, Tags=["cut off"])
    print(f"after a partition: {recover(api)}")
    wait_for_import(east, west, "cut off")
