"""What commands and logs say about a proxy."""
import ssl

import pytest
from harness import Agent, wait_until

from .calls import connect, rest
from .marks import builtin_only
from .mesh import Mesh


def test_troubleshoot_examines_the_upstreams_of_a_proxy(mesh):
    mesh.speak("api")
    mesh.service("api", 9090)
    mesh.service("web", 8080, upstreams={"api": 9191, "absent": 9192}, proxy={"Mode": "transparent"})
    admin = f"-envoy-admin-endpoint={mesh.sidecars('web')[0].admin}"

    def examine(target):
        return mesh.consul("troubleshoot", "proxy", admin, target)

    wait_until("the virtual address is listed", lambda: "[240.0.0.1" in mesh.consul("troubleshoot", "upstreams", admin))
    lines = mesh.consul("troubleshoot", "upstreams", admin, f"-http-addr={mesh.agent.url}").splitlines()
    assert lines[0] == "==> Upstreams (explicit upstreams only) (2)" and set(lines[1:3]) == {"api", "absent"}
    assert "api in dc1: 1 of 1 instances healthy; intentions allow web" in lines
    wait_until("api is reachable", lambda: "This proxy looks healthy" in examine("-upstream-envoy-id=api"))
    assert 'Healthy endpoints for cluster "api.default.dc1' in examine("-upstream-ip=240.0.0.1")
    assert "! No healthy endpoints" in examine("-upstream-envoy-id=absent")
    assert "! No listener" in examine("-upstream-envoy-id=unknown")
    mesh.consul("intention", "create", "-deny", "web", "api")
    denied = examine("-upstream-envoy-id=api")
    assert "! Intentions do not allow web to call api: the intention web => api denies it" in denied and "looks healthy" not in denied
    unasked = mesh.consul("troubleshoot", "proxy", admin, "-upstream-envoy-id=api", f"-http-addr={mesh.at(1)}")
    assert "? Intentions for api were not checked" in unasked


def test_a_builtin_proxy_says_what_its_first_configuration_waits_for(binary):
    config = {"connect": {"enabled": True}}
    with Agent(binary, "127.77.0.2", config, mode="client", join=["127.77.0.1"]) as client:
        mesh = Mesh(client)
        mesh.service("web", 8080)
        proxy = mesh.begin_proxy("-sidecar-for", "web")
        wait_until("the proxy logs why it waits", lambda: "is not known yet: the agent waits for" in proxy.process.output())
        listed = mesh.consul("connect", "proxies")
        assert all(part in listed for part in ("built-in", "behind", "! has no configuration yet", "! waits for")), listed
        with Agent(binary, "127.77.0.1", config, mode="server"):
            wait_until("it is up to date", lambda: "up to date" in mesh.consul("connect", "proxies"))
            assert proxy.is_ready()


@builtin_only
def test_a_failed_handshake_is_logged_in_plain_words(mesh):
    mesh.service("api", 9090)
    proxy, = mesh.sidecars("api")

    def is_logged(reason, call):
        call()
        return any("refused a connection" in line and reason in line for line in proxy.process.output().splitlines())

    def speak_http():
        connection = connect(mesh.at(21000))
        connection.sendall(b"GET / HTTP/1.1\r\n\r\n")
        rest(connection)

    def distrust_the_mesh():
        with pytest.raises(ssl.SSLError):
            ssl.create_default_context().wrap_socket(connect(mesh.at(21000)), server_hostname="api")

    wait_until("plain HTTP is explained", lambda: is_logged("does not look like a TLS handshake", speak_http))
    wait_until("an alert is explained", lambda: is_logged("may not trust this proxy's certificate", distrust_the_mesh))
    assert "BoringSSL" not in proxy.process.output()
