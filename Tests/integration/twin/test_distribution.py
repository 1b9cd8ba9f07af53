"""Where traffic goes, over many requests at the pace of a quiet machine."""
import collections
import itertools

from harness import get, pace, program, wait_until

from . import About, scenario
from .names import BIND_PORT, DNSMASQ_PORT, ask, start_bind, start_dnsmasq
from .timing import side_by_side

INSTANCES = 10
# An even distribution leaves out an instance in one of 100 million runs, and gives none more than a quarter.
REQUESTS = 200
PAUSE = 0.25

HAPROXY = """
defaults
  mode http
  timeout connect 5s
  timeout client 10s
  timeout server 10s
resolvers consul
  nameserver agent {ip}:8600
  accepted_payload_size 8192
frontend in
  bind {ip}:8080
  default_backend weighted
backend weighted
  balance roundrobin
  server-template weighted 5 _weighted._tcp.service.consul resolvers consul resolve-prefer ipv4 init-addr none
"""


def add_instances(side, service):
    for number in range(1, INSTANCES + 1):
        side.add_instance(service, f"{service}-{number}", f"10.1.0.{number}")
    side.settle()


def spread(choose):
    """How often each instance comes first, and how often one does so twice in a row."""
    chosen = []
    for _ in range(REQUESTS):
        chosen.append(choose())
        pace(PAUSE)
    counts = collections.Counter(chosen)
    repeats = sum(one == other for one, other in itertools.pairwise(chosen))
    return {"instances": len(counts), "largest share": About(max(counts.values()) / REQUESTS, 0.12), "repeats": About(repeats / REQUESTS, 0.14)}


def first_record(agent, name, kind="A", **options):
    return lambda: spread(lambda: str(ask(agent, name, kind, **options).answer[0][0]))


def first_node(agent, path):
    return lambda: spread(lambda: agent.get(path)["Nodes"][0]["Node"]["Node"])


@scenario()
def test_dns_spreads_the_first_record_over_all_instances(side):
    add_instances(side, "spread")
    name = "spread.service.consul"
    # One after the other, so that nothing else keeps this agent busy.
    idle = side.new_client("spread-idle")
    return {"UDP": first_record(idle, name)(), "TCP": first_record(idle, name, tcp=True)(),
            "SRV": first_record(idle, name, "SRV", payload=4096)()}


@scenario()
def test_dns_spreads_through_servers_caches_and_resolvers(side):
    add_instances(side, "resolved")
    name = "resolved.service.consul"
    forwarded = side.new_client("resolved-forwarded")
    start_dnsmasq(forwarded)
    start_bind(forwarded)
    cached = side.new_client("resolved-cached", {"dns_config": {"use_cache": True, "a_record_limit": 1}})
    consistent = side.new_client("resolved-consistent", {"dns_config": {"allow_stale": False}})
    return side_by_side({
        "dnsmasq": first_record(forwarded, name, port=DNSMASQ_PORT),
        "use_cache and a_record_limit": first_record(cached, name, payload=4096),
        "allow_stale = false": first_record(consistent, name),
        **{server.name: first_record(server, name) for server in side.servers},
    }) | {"BIND": first_record(forwarded, name, port=BIND_PORT)()}


@scenario()
def test_prepared_queries_spread_unless_they_sort_by_distance(side):
    add_instances(side, "queried")
    idle = side.new_client("queried-idle")
    idle.put("/v1/agent/service/register", {"Name": "nearby"})
    add = {"Node": "nearby-other", "Address": "10.1.1.1", "Service": {"Service": "nearby"}}
    idle.put("/v1/catalog/register", add)
    idle.call("POST", "/v1/query", {"Name": "queried", "Service": {"Service": "queried"}})
    idle.call("POST", "/v1/query", {"Name": "nearby", "Service": {"Service": "nearby", "Near": "_agent"}})
    side.settle()
    server = side.servers[1]
    return side_by_side({
        "DNS": first_record(idle, "queried.query.consul"),
        "DNS at a server": first_record(server, "queried.query.consul"),
        "HTTP at a server": first_node(server, "/v1/query/queried/execute?stale"),
    }) | side_by_side({
        "HTTP": first_node(idle, "/v1/query/queried/execute?limit=1"),
        "near a node without coordinates": first_node(server, "/v1/query/queried/execute?near=queried-3"),
    }) | side_by_side({
        "Near": first_node(idle, "/v1/query/nearby/execute"),
        "?near": lambda: spread(lambda: idle.get("/v1/health/service/nearby?near=_agent")[0]["Node"]["Node"]),
    })


@scenario()
def test_haproxy_follows_the_weights_of_instances(side):
    agent = side.new_client("weighted")
    # HAProxy divides the weight of an SRV record by 256.
    for number, (status, weights) in enumerate([("passing", (256, 1)), ("passing", (1024, 1)), ("warning", (4096, 1280)), ("critical", (256, 256))]):
        address = f"127.3.0.{number + 1}"
        agent.serve(address, 80, f"instance {number}")
        side.add_instance("weighted", f"weighted-{number}", address, status=status, Weights=dict(zip(["Passing", "Warning"], weights, strict=True)))
    agent.spawn([program("haproxy", "Debian: haproxy"), "-db", "-f", agent.write("haproxy.cfg", HAPROXY.format(ip=agent.ip))])

    def shares():
        counts = collections.Counter(get(f"http://{agent.ip}:8080/") for _ in range(100))
        return {answer: About(count / 100, 0.05) for answer, count in sorted(counts.items())}

    wait_until("three instances serve", lambda: [status for status, _ in shares()] == [200] * 3)
    before = shares()
    agent.put("/v1/catalog/deregister", {"Node": "weighted-1"})
    wait_until("two instances serve", lambda: [status for status, _ in shares()] == [200] * 2)
    return {"shares": before, "shares after a deregistration": shares()}
