"""Two datacenters, and mesh gateways between them."""
import json
import signal
import time
import urllib.request

from agent import eventually, get
from mesh import ByteServer, Mesh, Traffic, ask, greeting, seconds, who


class Datacenters:
    """A primary datacenter, and one that trusts its root and signs for itself."""

    def __init__(self, binary, prefix):
        self.one = Mesh(binary, f"{prefix}.1", {"datacenter": "dc1"})
        self.two = Mesh(binary, f"{prefix}.2", {
            "datacenter": "dc2", "primary_datacenter": "dc1", "retry_join_wan": [self.one.ip], "retry_interval_wan": "1s"})

    def __enter__(self):
        self.one.__enter__()
        try:
            self.two.__enter__()
            for mesh in self.one, self.two:
                eventually("both datacenters are known",
                           lambda url=mesh.url: get(f"{url}/v1/catalog/datacenters")[1].count("dc") == 2)
        except BaseException as problem:
            self.__exit__(type(problem), problem, None)
            raise
        return self.one, self.two

    def __exit__(self, *problem):
        for mesh in self.two, self.one:
            mesh.__exit__(*problem)


def gateway(mesh):
    """A mesh gateway without a check: nobody has to wait until one passes, and nobody is told when it dies."""
    mesh.register("mesh-gateway", "mesh-gateway", mesh.ip, 8443, Kind="mesh-gateway")
    return ("-gateway=mesh",)


def sidecar(service):
    return ("-sidecar-for", service)


def far(mesh, name, port, datacenter, mode):
    """An upstream in another datacenter."""
    return {"DestinationName": name, "Datacenter": datacenter, "LocalBindAddress": mesh.ip, "LocalBindPort": port,
            "MeshGateway": {"Mode": mode}}


def calls(binary):
    """Services of one datacenter call those of the other through gateways, and both sides know who the other one is."""
    with Datacenters(binary, "127.78.1") as (one, two):
        one.speak("api")
        one.speak("web")
        one.service("web", 8080, proxy={"Upstreams": [far(one, "api", 9191, "dc2", "local"), far(one, "db", 9192, "dc2", "remote")]})
        two.service("api", 9090, proxy={"Upstreams": [far(two, "web", 9191, "dc1", "local")]})
        two.service("db", 5432, kind=ByteServer)
        here, _ = one.proxies(gateway(one), sidecar("web"))
        two.proxies(gateway(two), sidecar("api"), sidecar("db"))
        api, db, web = f"{one.ip}:9191", f"{one.ip}:9192", f"{two.ip}:9191"

        def leaving():
            if Mesh.kind == "envoy":
                lines = get(f"http://{here.admin}/stats?filter=mesh_gateway_remote.dc2.downstream_cx_total")[1].splitlines()
                return sum(int(line.split()[-1]) for line in lines)
            lines = get(f"http://{here.admin}/stats/prometheus")[1].splitlines()
            return sum(int(line.split()[-1]) for line in lines if line.startswith("envoy_cluster_upstream_cx_total") and "dc2" in line)

        seconds("web reaches db through the gateway there", lambda: greeting(db) == "db", 10)
        assert leaving() == 0, "the gateway here is not asked for that"
        seconds("web reaches api through both gateways", lambda: who(api) == "api", 10)
        assert leaving() > 0, "the gateway here is passed by"
        seconds("api reaches web in return", lambda: who(web) == "web", 10)
        caller = ask(api)[1]["headers"]["x-forwarded-client-cert"]
        assert caller.endswith("/dc/dc1/svc/web"), f"api learns that {caller} calls"
        one.consul("intention", "create", "-deny", "web", "api")
        seconds("intentions hold in both datacenters", lambda: ask(api)[0] == 403, 2)


def failover(binary):
    """Another datacenter stands in for services that are ill, and others for a datacenter that is out of reach."""
    with Datacenters(binary, "127.78.2") as (one, two):
        one.speak("api")
        one.speak("backup")
        one.configure({"Kind": "service-resolver", "Name": "api", "ConnectTimeout": "1s", "Failover": {
            "*": {"Targets": [{"Datacenter": "dc2"}, {"Service": "backup"}]}}})
        check = {"Name": "health", "HTTP": f"http://{one.ip}:9090/health", "Interval": "100ms"}
        near = one.service("api", 9090, Checks=[check])
        one.service("backup", 9091)
        one.service("web", 8080, upstreams={"api": 9191}, proxy={"MeshGateway": {"Mode": "remote"}})
        two.service("api", 9090, "api-2")
        one.proxies(*map(sidecar, ("api", "backup", "web")))
        way, _ = two.proxies(gateway(two), sidecar("api-2"))
        api = f"{one.ip}:9191"
        seconds("api answers", lambda: who(api) == "api", 10)
        near.is_ill = True
        seconds("the other datacenter answers for it", lambda: who(api) == "api-2", 2)
        near.is_ill = False
        seconds("api answers again", lambda: who(api) == "api", 2)
        near.is_ill = True
        seconds("and the other datacenter", lambda: who(api) == "api-2", 2)
        way.process.send_signal(signal.SIGKILL)
        seconds("backup answers when the gateway there is dead", lambda: who(api) == "backup", 5)


def query(binary):
    """An upstream that is a prepared query fails over as the query says."""
    with Datacenters(binary, "127.78.8") as (one, two):
        definition = {"Name": "nearest-db", "Service": {"Service": "db", "Failover": {"NearestN": 1}}}
        urllib.request.urlopen(f"{one.url}/v1/query", json.dumps(definition).encode(), 5).close()
        upstream = {"DestinationType": "prepared_query", "DestinationName": "nearest-db", "LocalBindAddress": one.ip,
                    "LocalBindPort": 9191}
        one.service("web", 8080, proxy={"Upstreams": [upstream]})
        two.service("db", 5432, "db-2", kind=ByteServer)
        two.sidecars("db-2")
        one.sidecars("web")
        seconds("the other datacenter answers", lambda: greeting(f"{one.ip}:9191") == "db-2", 15)
        one.service("db", 5432, kind=ByteServer)
        one.sidecars("db")
        seconds("an instance here takes over", lambda: greeting(f"{one.ip}:9191") == "db", 15)


def rotation(binary):
    """A new root in the primary datacenter reaches the other one without a failed request between them."""
    with Datacenters(binary, "127.78.6") as (one, two):
        one.speak("api")
        one.service("web", 8080, proxy={"Upstreams": [far(one, "api", 9191, "dc2", "remote")]})
        two.service("api", 9090)
        one.sidecars("web")
        two.proxies(gateway(two), sidecar("api"))
        api = f"{one.ip}:9191"
        seconds("web reaches api", lambda: who(api) == "api", 10)

        def root(mesh):
            return json.loads(get(f"{mesh.url}/v1/agent/connect/ca/roots")[1])["ActiveRootID"]

        before, leaf = root(one), two.leaf("api")["SerialNumber"]
        assert root(two) == before
        with Traffic(api):
            settings = {"Provider": "consul", "Config": {"PrivateKeyType": "ec", "PrivateKeyBits": 384}}
            one.consul("connect", "ca", "set-config", f"-config-file={one.write('ca.json', json.dumps(settings))}")
            seconds("both have the new root", lambda: root(one) != before and root(two) == root(one), 5)
            seconds("api has a certificate below it", lambda: two.leaf("api")["SerialNumber"] != leaf, 30)
            time.sleep(2)


def alone(binary):
    """Services of the other datacenter go on, and new ones begin, while the primary is away."""
    with Datacenters(binary, "127.78.7") as (one, two):
        eventually("a certificate", lambda: get(f"{two.url}/v1/agent/connect/ca/leaf/api", 10)[0] == 200)
        one.processes[0].kill()
        two.service("api", 9090, kind=ByteServer)
        two.service("web", 8080, upstreams={"api": 9191})
        two.sidecars("api", "web")
        seconds("web reaches api", lambda: greeting(f"{two.ip}:9191") == "api", 10)
