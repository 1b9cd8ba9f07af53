"""Ways to run the built-in proxy, and to look at it."""
import concurrent.futures
import contextlib
import http.server
import json
import os
import pathlib
import signal
import subprocess

import pytest
from harness import DEADLINE, get, program, wait_until

from .calls import Traffic, ask, who
from .marks import builtin_only
from .scripted import Scripted
from .services import Service

pytestmark = builtin_only

MANAGED = {"connect": {"enabled": True, "proxy": {"allow_managed_root": True, "allow_managed_api_registration": True}}}


def test_two_files_of_consul_1_2_and_a_reload_make_a_mesh(start_mesh, tmp_path):
    class First(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n" + (get("http://127.0.0.1:38082/test2")[1] or "make request failed\n").encode())

    mesh = start_mesh(MANAGED, "127.0.0.1", arguments=["-config-dir", str(tmp_path)], tuned=False)
    (tmp_path / "01_service1.json").write_text("""{"service": {"name": "service1", "port": 8081, "connect": {"proxy": {"config": {
        "upstreams": [{"destination_name": "service2", "local_bind_port": 38082}]}}}}}""")
    second = tmp_path / "01_service2.json"
    second.write_text('{"service": {"name": "service2", "port": 8082, "connect": {"proxy": {}}}}')
    mesh.consul("reload")
    mesh.agent.host(Service((mesh.ip, 8081), First))
    mesh.agent.serve(mesh.ip, 8082, "hello, world!\n")
    wait_until("service1 reaches service2", lambda: get("http://127.0.0.1:8081/test1")[1] == "hello, world!\n")
    second.unlink()
    mesh.consul("reload")
    wait_until("the proxy ends with its service", lambda: len(proxies_of(mesh)) == 1)
    mesh.agent.stop()
    wait_until("proxies end with a development agent", lambda: not proxies_of(mesh))


def proxies_of(mesh):
    """The process ids of the proxies that its agents have started."""
    found = set()
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if b"\0-managed\0" in (process / "cmdline").read_bytes() and os.readlink(process / "cwd").startswith(str(mesh.agent.folder)):
                found.add(int(process.name))
    return found


@pytest.mark.extended
@pytest.mark.duration(20)
def test_managed_proxies_survive_kills_and_restarts_of_the_agent(start_mesh):
    """They come back when they die, and a restart of the agent replaces them without a failed request."""
    mesh = start_mesh(MANAGED, mode="server")
    mesh.speak("api")
    mesh.agent.serve(mesh.ip, 9090, '{"who": "api"}')
    upstream = {"destination_name": "api", "local_bind_address": mesh.ip, "local_bind_port": 9191}
    mesh.agent.register("api", "api", mesh.ip, 9090, Connect={"Proxy": {"Config": {"local_service_address": mesh.at(9090)}}})
    mesh.agent.register("web", "web", mesh.ip, 8080, Connect={"Proxy": {"Config": {"upstreams": [upstream]}}})
    api = mesh.at(9191)

    def has_passed():
        """The check of a managed proxy passes at first, and fails for a second if it runs before the proxy listens."""
        # The output shows that a check has run. The catalog learns of new output only after minutes.
        local = [check for check in mesh.agent.get("/v1/agent/checks").values() if check["ServiceID"] == "api-sidecar-proxy"]
        has_run = local and all(check["Status"] == "passing" and check["Output"] for check in local)
        return has_run and mesh.agent.get("/v1/health/connect/api?passing")

    wait_until("the proxy of api has passed its checks", has_passed)
    wait_until("web reaches api", lambda: who(api) == "api")
    with Traffic(api):
        for ending in signal.SIGTERM, signal.SIGKILL:
            former = proxies_of(mesh)
            mesh.agent.process.send_signal(ending)
            mesh.agent.process.wait(DEADLINE)
            mesh.agent.start().wait_until_ready()
            wait_until("new proxies have taken over", lambda former=former: len(now := proxies_of(mesh)) == 2 and not now & former)
    for process in proxies_of(mesh):
        os.kill(process, signal.SIGKILL)
    wait_until("killed proxies are back", lambda: who(api) == "api")


def test_a_proxy_finishes_its_requests_before_it_ends(mesh):
    service = mesh.service("api", 9090, handler=Scripted)
    mesh.speak("api")
    mesh.service("web", 8080, upstreams={"api": 9191})
    proxies = mesh.proxies(*(("-sidecar-for", name, "-concurrency=2", "-drain-time=1h") for name in ("web", "api")))
    wait_until("web reaches api", lambda: who(mesh.at(9191)) == "api")
    with concurrent.futures.ThreadPoolExecutor() as threads:
        answers = threads.map(lambda version: subprocess.check_output(["curl", "-sS", "-m60", version, f"http://{mesh.ip}:9191/slow"]),
                              ["--http1.1", "--http2-prior-knowledge"])
        wait_until("both are under way", lambda: service.seen.count("/slow") == 2)
        for proxy in proxies:
            proxy.process.terminate()
        for proxy in proxies:
            wait_until("the proxy is draining", lambda proxy=proxy: not proxy.is_ready())
        service.release.set()
        assert [json.loads(answer)["who"] for answer in answers] == ["api", "api"]
    assert [proxy.process.wait(DEADLINE) for proxy in proxies] == [0, 0]


def test_tap_access_log_and_metrics_show_a_request(mesh, pair):
    log = mesh.agent.folder / "access"
    mesh.configure({"Kind": "proxy-defaults", "Name": "global", "AccessLogs": {"Enabled": True, "Type": "file", "Path": str(log)}})
    tap = mesh.tap("api")
    wait_until("the tap names its proxy", lambda: "Tapping api-0-sidecar-proxy" in tap.output())
    wait_until("a line in the log", lambda: ask(pair.api, "/orders?key=hush") and log.exists() and log.read_text())
    wait_until("a line of the tap", lambda: "web => api  GET /orders  200" in tap.output())
    assert "hush" not in tap.output()
    line = json.loads(log.read_text().splitlines()[0])
    assert (line["method"], line["path"], line["response_code"]) == ("GET", "/orders?key=hush", 200), line
    metrics = get(f"http://{pair.near.admin}/metrics")[1]
    assert 'consul_proxy_route_rq_time_count{consul_source_service="web"' in metrics, metrics
    verdict = subprocess.run([program("promtool", "Debian: prometheus"), "check", "metrics"], input=metrics, capture_output=True, text=True, check=False)
    assert "parsing error" not in verdict.stderr, verdict.stderr


def test_running_and_tapping_a_proxy_take_service_write(start_mesh):
    root = "e8a1c0de-5eed-4a11-9b00-0000000000a1"
    acl = {"enabled": True, "default_policy": "deny", "tokens": {"initial_management": root, "agent": root}}
    mesh = start_mesh({"acl": acl, **MANAGED}, token=root)

    def refusal(*arguments, token=""):
        return mesh.agent.cli("connect", *arguments, token=token, check=False).stderr

    web, api = (json.loads(mesh.consul("acl", "token", "create", "-format=json", f"-service-identity={name}"))["SecretID"]
                for name in ("web", "api"))
    mesh.agent.serve(mesh.ip, 9090, '{"who": "api"}')
    mesh.agent.call("PUT", "/v1/agent/service/register", token=api, body={
        "Name": "api", "Address": mesh.ip, "Connect": {"Proxy": {"Config": {"local_service_address": mesh.at(9090)}}}})
    assert "may not read it" in refusal("proxy", "-sidecar-for=api")
    for command, subject in ("proxy", "-sidecar-for=api"), ("proxy", "-service=api"), ("tap", "api"):
        assert "service:write" in refusal(command, subject, token=web), subject
    mesh.proxy(f"-token={web}", "-service=web", f"-upstream=api:{mesh.ip}:9191")
    assert who(mesh.at(9191)) == 0
    mesh.consul("intention", "create", "web", "api")
    wait_until("web reaches api", lambda: who(mesh.at(9191)) == "api")
    reader = json.loads(mesh.consul("acl", "token", "create", "-format=json", "-service-identity=api"))
    tap = mesh.tap(f"-token={reader['SecretID']}", "api")
    mesh.consul("acl", "token", "delete", f"-accessor-id={reader['AccessorID']}")
    assert tap.wait(DEADLINE) == 1 and "may no longer" in tap.output(), tap.output()
