"""Prepared queries that turn to other datacenters."""
import time

from harness import wait_until

from . import About, Setting, scenario
from .names import ask, content
from .side import start


@scenario(Setting("federation", servers=1))
def test_a_prepared_query_fails_over_and_returns(side):
    client = side.clients[0]
    remote = {}
    for name in "dc2", "dc3":
        remote[name] = start(side.new_agent(name, {"datacenter": name, "retry_join_wan": [side.servers[0].ip]}, mode="server"))
    for number, (name, server) in enumerate(remote.items(), 2):
        server.wait_until_ready()
        server.put("/v1/catalog/register", {"Node": "far", "Address": f"10.11.0.{number}", "Service": {"Service": "db", "Port": 1}})
        wait_until(f"{name} is reached", lambda name=name: client.ask(f"/v1/catalog/service/db?dc={name}"))
    side.add_instance("db", "near", "10.11.0.1")
    failover = {"Datacenters": ["unknown", "dc1", "dc2", "dc3"]}
    client.call("POST", "/v1/query", {"Name": "db", "Service": {"Service": "db", "Failover": failover}})
    client.call("POST", "/v1/query", {"Name": "nearest", "Service": {"Service": "nothing", "Failover": {"NearestN": 5}}})

    def result(name="db"):
        began = time.monotonic()
        answer = client.get(f"/v1/query/{name}/execute")
        return (answer["Datacenter"] if answer["Nodes"] else None, answer["Failovers"], About(time.monotonic() - began, 3),
                content(ask(client, f"{name}.query.consul", "SRV")))

    observed = {"healthy": result(), "nowhere": result("nearest")}
    side.add_instance("db", "near", "10.11.0.1", status="critical")
    observed["critical"] = result()
    remote["dc2"].kill()
    observed["dc2 has crashed"] = result()
    observed["a lookup in dc2"] = client.request("GET", "/v1/health/service/db?dc=dc2").status, content(ask(client, "db.service.dc2.consul"))
    side.add_instance("db", "near", "10.11.0.1", status="warning")
    return observed | {"a warning": result()}
