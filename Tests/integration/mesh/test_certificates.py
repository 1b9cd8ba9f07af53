"""Certificates change while requests go on."""
import http.client

import pytest
from harness import get, wait_until

from .calls import Traffic, who
from .certificates import rotate_root, wait_for_new_leaf


@pytest.mark.duration(20)
def test_a_new_root_loses_no_request(mesh, api):
    leaf = mesh.leaf("api")
    with Traffic(api):
        rotate_root(mesh)
        wait_for_new_leaf(mesh, "api", leaf)
    assert who(api) == "api"


@pytest.mark.extended
@pytest.mark.duration(25)
def test_a_tcp_connection_outlives_a_renewal_and_a_new_root(mesh):
    mesh.envoy_options = ["--drain-time-s", "1"]
    mesh.service("db", 9090)
    mesh.service("web", 8080, upstreams={"db": 9191})
    proxies = mesh.sidecars("db", "web")
    wait_until("web reaches db", lambda: who(mesh.at(9191)) == "db")
    connection = http.client.HTTPConnection(mesh.ip, 9191, timeout=20)
    connection.connect()
    connection.auto_open = False

    def is_served():
        connection.request("GET", "/")
        with connection.getresponse() as response:
            return response.status == 200 and bool(response.read())

    def is_draining(proxy):
        return "draining: 0" not in get(f"http://{proxy.admin}/stats?filter=total_filter_chains_draining")[1]

    assert is_served()
    leaves = {name: mesh.leaf(name) for name in ("db", "web")}
    rotate_root(mesh)
    for name, leaf in leaves.items():
        wait_for_new_leaf(mesh, name, leaf)
    if mesh.kind == "envoy":
        wait_until("the end of any drain", lambda: not any(map(is_draining, proxies)))
    assert is_served() and who(mesh.at(9191)) == "db"
