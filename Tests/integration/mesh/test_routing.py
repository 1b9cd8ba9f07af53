"""Where requests go: canaries, headers, failover, and instances that come and go."""
import collections
import http.client
import json

from mesh import Mesh, Traffic, ask, seconds, who

VERSIONS = """
    Kind = "service-resolver"
    Name = "api"
    DefaultSubset = "v1"
    Subsets = {
      v1 = { Filter = "Service.Meta.version == v1" }
      v2 = { Filter = "Service.Meta.version == v2" }
    }"""


def versions(mesh):
    mesh.speak("api")
    mesh.service("api", 9090, "api-1", Meta={"version": "v1"})
    mesh.service("api", 9091, "api-2", Meta={"version": "v2"})
    mesh.service("web", 8080, upstreams={"api": 9191})
    mesh.configure(VERSIONS)
    mesh.sidecars("api-1", "api-2", "web")
    api = f"{mesh.ip}:9191"
    seconds("the default subset answers", lambda: who(api) == "api-1", 10)
    return api


def canary(binary):
    with Mesh(binary, "127.77.2.1") as mesh:
        api = versions(mesh)
        mesh.configure("""
            Kind = "service-splitter"
            Name = "api"
            Splits = [{ Weight = 90, ServiceSubset = "v1" }, { Weight = 10, ServiceSubset = "v2" }]""")
        seconds("some requests reach the new version", lambda: "api-2" in {who(api) for _ in range(30)}, 3)
        connection = http.client.HTTPConnection(api, timeout=5)
        counts = collections.Counter()
        # Proxies draw lots. With 2,000 requests, one run in 300 would be two points off by chance.
        for _ in range(5000):
            connection.request("GET", "/")
            counts[json.loads(connection.getresponse().read())["who"]] += 1
        share = counts["api-2"] / 50
        print(f"  {share:.1f} % of 5,000 requests reach the new version")
        assert 8 <= share <= 12, counts
        mesh.configure("""
            Kind = "service-router"
            Name = "api"
            Routes = [{
              Match { HTTP { Header = [{ Name = "x-version", Exact = "v2" }] } }
              Destination { Service = "api", ServiceSubset = "v2" }
            }]""")
        seconds("a header chooses the version",
                lambda: {who(api, headers={"x-version": "v2"}) for _ in range(30)} == {"api-2"}, 3)


def changes(binary):
    """A change of routes, subsets or timeouts under traffic loses no request."""
    with Mesh(binary, "127.77.2.2") as mesh:
        api = versions(mesh)
        with Traffic(api):
            for subset, timeout in (("v2", "4s"), ("v1", "6s"), ("v2", "7s")):
                mesh.configure(VERSIONS.replace('DefaultSubset = "v1"', f'DefaultSubset = "{subset}"\nConnectTimeout = "{timeout}"'))
                seconds(f"{subset} takes over", lambda name=f"api-{subset[1]}": {who(api) for _ in range(5)} == {name}, 2)


def failover(binary):
    with Mesh(binary, "127.77.2.3") as mesh:
        mesh.speak("api")
        mesh.speak("backup")
        check = {"Name": "health", "HTTP": f"http://{mesh.ip}:9090/health", "Interval": "100ms"}
        api_server = mesh.service("api", 9090, Checks=[check])
        mesh.service("backup", 9091)
        mesh.service("web", 8080, upstreams={"api": 9191})
        mesh.configure({"Kind": "service-resolver", "Name": "api", "Failover": {"*": {"Service": "backup"}}})
        mesh.sidecars("api", "backup", "web")
        api = f"{mesh.ip}:9191"
        seconds("api answers", lambda: who(api) == "api", 10)
        api_server.is_ill = True
        seconds("backup answers for it", lambda: who(api) == "backup", 2)
        api_server.is_ill = False
        seconds("api answers again", lambda: who(api) == "api", 2)


def instances(binary):
    """Who is in maintenance, fails a check or is deregistered gets no request from then on; an absent service harms nobody."""
    with Mesh(binary, "127.77.2.4") as mesh:
        mesh.speak("api")
        mesh.speak("nobody")
        mesh.configure({"Kind": "service-resolver", "Name": "api", "LoadBalancer": {"Policy": "round_robin"}})
        mesh.service("api", 9090, "api-1")
        mesh.service("api", 9091, "api-2")
        mesh.service("web", 8080, upstreams={"api": 9191, "nobody": 9192})
        mesh.sidecars("api-1", "api-2", "web")
        api = f"{mesh.ip}:9191"

        def answering():
            return {who(api) for _ in range(10)}

        seconds("both answer", lambda: answering() == {"api-1", "api-2"}, 10)
        assert ask(f"{mesh.ip}:9192")[0] == 503
        with Traffic(api):
            mesh.consul("maint", "-enable", "-service=api-1")
            seconds("maintenance takes an instance out", lambda: answering() == {"api-2"}, 1)
            mesh.consul("maint", "-disable", "-service=api-1")
            seconds("and it comes back", lambda: answering() == {"api-1", "api-2"}, 1)
            mesh.consul("services", "deregister", "-id=api-2")
            seconds("so does deregistration", lambda: answering() == {"api-1"}, 1)
