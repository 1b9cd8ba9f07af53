"""Ways to run the built-in proxy, and to look at it."""
import concurrent.futures
import contextlib
import http.server
import json
import os
import pathlib
import signal
import subprocess
import threading

import transparent
from agent import eventually, get, program
from consul import alternates
from mesh import ByteServer, Mesh, Traffic, WebServer, ask, seconds, who
from restart import Restartable
from scripted import pair, scripted

MANAGED = {"connect": {"enabled": True, "proxy": {"allow_managed_root": True, "allow_managed_api_registration": True}}}


def article(binary):
    """Two files in the form of Consul 1.2, a reload, and nothing else. Its ports are those of a network namespace."""
    transparent.apart(binary, "running", "follow_article")


def follow_article(binary):
    class First(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n" + (get("http://127.0.0.1:38082/test2")[1] or "make request failed\n").encode())

    class Started(Mesh):
        def __enter__(self):
            self.write("root.json", json.dumps(MANAGED))
            self.start([binary, "agent", "-dev", "-advertise", "127.0.0.1", "-config-dir", self.folder])
            eventually("an agent that answers", lambda: "consul" in get(f"{self.url}/v1/catalog/services")[1])
            return self

    with Started(binary, "127.0.0.1") as mesh:
        mesh.write("01_service1.json", """{"service": {"name": "service1", "port": 8081, "connect": {"proxy": {"config": {
            "upstreams": [{"destination_name": "service2", "local_bind_port": 38082}]}}}}}""")
        second = mesh.write("01_service2.json", '{"service": {"name": "service2", "port": 8082, "connect": {"proxy": {}}}}')
        mesh.consul("reload")
        threading.Thread(target=WebServer((mesh.ip, 8081), First).serve_forever, daemon=True).start()
        mesh.serve(mesh.ip, 8082, "hello, world!\n")
        seconds("service1 reaches service2", lambda: get("http://127.0.0.1:8081/test1")[1] == "hello, world!\n", 10)
        os.remove(second)
        mesh.consul("reload")
        eventually("the proxy ends with its service", lambda: len(proxies_of(mesh)) == 1)
    eventually("proxies end with a development agent", lambda: not proxies_of(mesh))


def proxies_of(mesh):
    """The process ids of the proxies that its agents have started."""
    found = set()
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if b"\0-managed\0" in (process / "cmdline").read_bytes() and os.readlink(process / "cwd").startswith(mesh.folder):
                found.add(int(process.name))
    return found


def supervision(binary):
    """Managed proxies come back when they die, and a restart of the agent replaces them without a failed request."""
    with Restartable(binary, "127.77.13.1", MANAGED) as mesh:
        try:
            mesh.speak("api")
            mesh.serve(mesh.ip, 9090, '{"who": "api"}')
            upstream = {"destination_name": "api", "local_bind_address": mesh.ip, "local_bind_port": 9191}
            mesh.register("api", "api", mesh.ip, 9090, Connect={"Proxy": {"Config": {"local_service_address": f"{mesh.ip}:9090"}}})
            mesh.register("web", "web", mesh.ip, 8080, Connect={"Proxy": {"Config": {"upstreams": [upstream]}}})
            api = f"{mesh.ip}:9191"
            seconds("web reaches api", lambda: who(api) == "api", 10)
            with Traffic(api):
                for ending in signal.SIGTERM, signal.SIGKILL:
                    former = proxies_of(mesh)
                    mesh.agent.send_signal(ending)
                    mesh.agent.wait(20)
                    mesh.begin()
                    eventually("new proxies have taken over", lambda former=former: len(now := proxies_of(mesh)) == 2 and not now & former)
            for process in proxies_of(mesh):
                os.kill(process, signal.SIGKILL)
            seconds("killed proxies are back", lambda: who(api) == "api", 10)
        finally:
            mesh.agent.kill()
            for process in proxies_of(mesh):
                os.kill(process, signal.SIGKILL)


def draining(binary):
    with Mesh(binary, "127.77.13.2") as mesh:
        service = scripted(mesh, "api", 9090)
        mesh.speak("api")
        mesh.service("web", 8080, upstreams={"api": 9191})
        proxies = mesh.proxies(*(("-sidecar-for", name, "-concurrency=2") for name in ("web", "api")))
        seconds("web reaches api", lambda: who(f"{mesh.ip}:9191") == "api", 10)
        with concurrent.futures.ThreadPoolExecutor() as threads:
            answers = threads.map(lambda version: subprocess.check_output(["curl", "-sS", version, f"http://{mesh.ip}:9191/slow"]),
                                  ["--http1.1", "--http2-prior-knowledge"])
            eventually("both are under way", lambda: service.seen.count("/slow") == 2)
            for proxy in proxies:
                proxy.process.terminate()
            assert [json.loads(answer)["who"] for answer in answers] == ["api", "api"]
        assert [proxy.process.wait(10) for proxy in proxies] == [0, 0]


def beside_envoy(binary):
    with Mesh(binary, "127.77.13.3") as mesh:
        for place, (own, other) in enumerate((("builtin", "envoy"), ("envoy", "builtin"))):
            mesh.kind = own
            mesh.speak(f"{own}-web")
            mesh.service(own, 9090 + place, kind=ByteServer, upstreams={other: 9191 + place, f"{other}-web": 9193 + place})
            mesh.service(f"{own}-web", 8080 + place)
            mesh.sidecars(own, f"{own}-web")
        for place, (own, other) in enumerate((("builtin", "envoy"), ("envoy", "builtin"))):
            alternates(mesh, own, other, f"{mesh.ip}:{9191 + place}")
            assert who(f"{mesh.ip}:{9193 + place}") == f"{other}-web"


def watching(binary):
    """The tap, the access log and the metrics."""
    with pair(binary, "127.77.13.4") as mesh:
        log = pathlib.Path(mesh.folder, "access")
        mesh.configure({"Kind": "proxy-defaults", "Name": "global", "AccessLogs": {"Enabled": True, "Type": "file", "Path": str(log)}})
        output = pathlib.Path(mesh.folder, f"{len(mesh.processes)}.log")
        mesh.start([binary, "connect", "tap", f"-http-addr={mesh.url}", "api"])
        eventually("the tap is open", lambda: "Tapping api-0-sidecar-proxy" in output.read_text())
        eventually("a line in the log", lambda: ask(mesh.api, "/orders?key=hush") and log.exists() and log.read_text())
        eventually("a line of the tap", lambda: "web => api  GET /orders  200" in output.read_text())
        assert "hush" not in output.read_text()
        line = json.loads(log.read_text().splitlines()[0])
        assert (line["method"], line["path"], line["response_code"]) == ("GET", "/orders?key=hush", 200), line
        metrics = get(f"http://{mesh.near.admin}/metrics")[1]
        assert 'consul_proxy_route_rq_time_count{consul_source_service="web"' in metrics, metrics
        verdict = subprocess.run([program("promtool", "Debian: prometheus"), "check", "metrics"], input=metrics, capture_output=True, text=True, check=False)
        assert "parsing error" not in verdict.stderr, verdict.stderr


def permissions(binary):
    """With access control, running a proxy and tapping it take the right to write its service."""
    root = "e8a1c0de-5eed-4a11-9b00-0000000000a1"
    acl = {"enabled": True, "default_policy": "deny", "tokens": {"initial_management": root, "agent": root}}
    with Mesh(binary, "127.77.13.5", {"acl": acl, **MANAGED}, token=root) as mesh:
        def refusal(*arguments):
            command = [binary, "connect", arguments[0], f"-http-addr={mesh.url}", *arguments[1:]]
            return subprocess.run(command, capture_output=True, text=True, timeout=20, check=False).stderr

        web, api = (json.loads(mesh.consul("acl", "token", "create", f"-token={root}", "-format=json", f"-service-identity={name}"))["SecretID"]
                    for name in ("web", "api"))
        mesh.serve(mesh.ip, 9090, '{"who": "api"}')
        mesh.put(f"/v1/agent/service/register?token={api}", {
            "Name": "api", "Address": mesh.ip, "Connect": {"Proxy": {"Config": {"local_service_address": f"{mesh.ip}:9090"}}}})
        assert "may not read it" in refusal("proxy", "-sidecar-for=api")
        for command, subject in ("proxy", "-sidecar-for=api"), ("proxy", "-service=api"), ("tap", "api"):
            assert "service:write" in refusal(command, f"-token={web}", subject), subject
        mesh.proxy(f"-token={web}", "-service=web", f"-upstream=api:{mesh.ip}:9191")
        assert who(f"{mesh.ip}:9191") == 0
        mesh.consul("intention", "create", f"-token={root}", "web", "api")
        seconds("web reaches api", lambda: who(f"{mesh.ip}:9191") == "api", 10)
        reader = json.loads(mesh.consul("acl", "token", "create", f"-token={root}", "-format=json", "-service-identity=api"))
        output = pathlib.Path(mesh.folder, f"{len(mesh.processes)}.log")
        tap = mesh.start([binary, "connect", "tap", f"-http-addr={mesh.url}", f"-token={reader['SecretID']}", "api"])
        eventually("the tap is open", lambda: "Tapping" in output.read_text())
        mesh.consul("acl", "token", "delete", f"-token={root}", f"-accessor-id={reader['AccessorID']}")
        assert tap.wait(20) == 1 and "may no longer" in output.read_text(), output.read_text()
