"""What DNS answers contain."""
import socket
import time

import dns.edns
import dns.flags
import dns.query
from harness import let_pass

from . import About, Listed, Setting, scenario
from .names import (
    AGENT_PORT,
    BIND_PORT,
    DNSMASQ_PORT,
    TIMEOUT,
    ask,
    content,
    header,
    query,
    send,
    start_bind,
    start_dnsmasq,
    start_recursor,
)
from .timing import side_by_side

# The answers about the domain list its servers and nodes, so no other scenario may add any.
NAMES = Setting("names")


def no_data(ttl, times, *additional):
    soa = f"authority: consul. {ttl} IN SOA ns.consul. hostmaster.consul. {times} {ttl}"
    return Listed("no data, with the SOA record (RFC 2308)", ["NOERROR QR AA RD", soa, *additional])


def variants(agent, name, kind, **options):
    """All answers that 30 queries get."""
    return sorted({" | ".join(content(ask(agent, name, kind, **options))) for _ in range(30)})


def answers(agent, questions, **options):
    return {question: content(ask(agent, *question.split(), **options)) for question in questions}


def size(response):
    kinds = [record.rdtype.name for record in response.additional]
    return header(response), len(response.answer), {kind: kinds.count(kind) for kind in sorted(kinds)}, response.edns


@scenario(NAMES, listed=dict.fromkeys(
    ["agent: inner AAAA", *(f"recursors: {service} AAAA" for service in ["two", "mixed", "inner", "nodes"])], Listed("the host's IPv6 addresses")))
def test_instances_with_host_names_get_legal_answers(side):
    plain = side.new_client("hosts-plain")
    start_bind(plain)
    start_dnsmasq(plain)
    recursive = side.new_client("hosts-recursive", {"recursors": [start_recursor(plain)]})
    services = {"two": ["a.example", "b.example"], "mixed": ["a.example", "", ""], "six": ["a.example", "2001:db8::9"],
                "inner": ["host-0.node.consul", "host-1.node.consul"]}
    for service, addresses in services.items():
        for number, address in enumerate(addresses):
            side.add_instance(service, f"host-{number}", f"10.2.0.{number + 1}", Address=address)
    for node in "ab":
        side.add_instance("nodes", f"host-{node}", f"{node}.example")
    side.settle()
    ways = {"agent": (plain, AGENT_PORT, ["A", "AAAA", "ANY", "SRV"]), "recursors": (recursive, AGENT_PORT, ["A", "AAAA", "ANY", "SRV"]),
            "BIND": (plain, BIND_PORT, ["A", "SRV"]), "dnsmasq": (plain, DNSMASQ_PORT, ["A"])}
    return {f"{way}: {service} {kind}": variants(agent, f"{service}.service.consul", kind, port=port)
            for way, (agent, port, kinds) in ways.items() for service in [*services, "nodes"] for kind in kinds}


@scenario(NAMES)
def test_a_tcp_connection_gets_all_of_its_answers(side):
    def exchange(agent, count, *, half_close=False, pause=0):
        framed = b"".join(query("consul.service.consul").to_wire(prepend_length=True) for _ in range(count))
        with socket.create_connection((agent.ip, AGENT_PORT), TIMEOUT) as connection:
            connection.sendall(framed[:5])
            let_pass(pause, "a slow client")
            connection.sendall(framed[5:])
            if half_close:
                connection.shutdown(socket.SHUT_WR)
            received = 0
            try:
                while received < count:
                    received += len(dns.query.receive_tcp(connection)[0].answer) == len(side.servers)
            except (EOFError, OSError):
                pass
            return received

    ways = {"half-close": {"count": 1, "half_close": True}, "pipelined": {"count": 20},
            "pipelined, half-close": {"count": 20, "half_close": True}, "in two parts": {"count": 1, "pause": 0.3}}
    agents = {"client": side.new_client("tcp"), "server": side.servers[0]}
    return {f"{name}: {way}": exchange(agent, **options) for name, agent in agents.items() for way, options in ways.items()}


@scenario(NAMES, listed={
    **dict.fromkeys(["kinds.service.consul TXT", "*.node.consul SRV", "sixth.node.consul A", "sixth.node.consul TXT"], no_data(0, "3600 600 86400")),
    "plain.node.consul AAAA": no_data(0, "3600 600 86400", *(f'additional: plain.node.consul. 0 IN TXT "{it}"' for it in ["as it is", "rack=7"])),
})
def test_names_of_every_kind(side):
    agent = side.clients[0]
    side.add_instance("kinds", "Plain", "10.3.0.1", 81, Tags=["v1", "with.dot", "Upper"])
    agent.put("/v1/catalog/register", {"Node": "Plain", "Address": "10.3.0.1", "NodeMeta": {"rack": "7", "rfc1035-note": "as it is"},
                                       "TaggedAddresses": {"wan": "192.0.2.31"}})
    side.add_instance("kinds", "dotted.node", "10.3.0.2", 82, Address="10.3.1.2", status="warning", Weights={"Passing": 5, "Warning": 3})
    side.add_instance("kinds", "failing", "10.3.0.3", status="critical", Address="10.3.1.3")
    side.add_instance("Cased", "sixth", "2001:db8::3")
    side.add_instance("down", "failing", "10.3.0.3", status="critical")
    side.add_instance("under_score", "failing", "10.3.0.3", Address="2001:db8::4")
    agent.call("POST", "/v1/query", {"Name": "kinds", "Service": {"Service": "kinds", "OnlyPassing": True}, "DNS": {"TTL": "7s"}})
    agent.call("POST", "/v1/query", {"Name": "none", "Service": {"Service": "down"}})
    agent.call("POST", "/v1/query", {"Name": "tagged-", "Template": {"Type": "name_prefix_match", "Regexp": "^tagged-(.*)$"},
                                     "Service": {"Service": "kinds", "Tags": ["${match(1)}"]}})
    side.settle()
    questions = [
        *(f"kinds.service.consul {kind}" for kind in ["A", "AAAA", "SRV", "ANY", "TXT"]),
        *(f"{name}.service.consul {kind}" for kind in ["A", "SRV"] for name in [
            "v1.kinds", "with.dot.kinds", "upper.kinds", "V1.KINDS", "other.kinds", "_kinds._tcp", "_kinds._v1", "_kinds._udp", "cased",
            "down", "unknown", "under_score"]),
        "cased.service.consul AAAA", "under_score.service.consul AAAA", "_kinds._tcp.consul SRV", "_kinds._tcp.dc1.consul SRV",
        "kinds.service.dc1.consul SRV", "KiNdS.SeRvIcE.Dc1.CoNsUl SRV", "kinds.service.dc9.consul A", "kinds.connect.consul A",
        "kinds.ingress.consul A", "kinds.nothing.consul A", "kinds.service.dc1.extra.consul A",
        *(f"{node}.node.consul {kind}" for node in ["plain", "sixth"] for kind in ["A", "AAAA", "ANY", "TXT", "SRV"]),
        "dotted.node.node.consul A", "failing.node.dc1.consul A", "unknown.node.consul A", "plain.node.dc9.consul A",
        *(f"{name}.query.consul {kind}" for name in ["kinds", "KINDS", "none", "unknown", "tagged-v1", "tagged-v9"] for kind in ["A", "SRV"]),
        "kinds.query.dc1.consul A",
        "0a030102.addr.dc1.consul A", "0a030102.addr.consul ANY", "20010db8000000000000000000000004.addr.consul AAAA",
        *(f"{address}.in-addr.arpa PTR" for address in ["1.0.3.10", "2.1.3.10", "3.1.3.10"]),
        f"3.{'0.' * 23}8.b.d.0.1.0.0.2.ip6.arpa PTR", "consul SOA", "consul NS", "kinds.service.consul SOA", "example.org A",
    ]
    return answers(agent, questions, payload=4096)


@scenario(NAMES, listed={"ttl.node.consul AAAA": no_data(15, "17 18 16")})
def test_times_to_live_and_other_options(side):
    agent = side.new_client("options", {"alt_domain": "internal.test", "dns_config": {
        "node_ttl": "11s", "service_ttl": {"*": "12s", "ttl-*": "13s", "ttl-exact": "14s"}, "only_passing": True,
        "enable_additional_node_meta_txt": False, "soa": {"min_ttl": 15, "expire": 16, "refresh": 17, "retry": 18}}})
    for service in "ttl-exact", "ttl-prefix", "other-ttl":
        side.add_instance(service, "ttl", "10.4.0.1")
    side.add_instance("ttl-exact", "ttl-warning", "10.4.0.2", status="warning")
    side.add_instance("ttl-address", "ttl", "10.4.0.1", Address="10.4.1.1")
    agent.call("POST", "/v1/query", {"Name": "ttl", "Service": {"Service": "ttl-exact"}})
    side.settle()
    return answers(agent, [
        *(f"{name}.consul {kind}" for kind in ["A", "SRV"] for name in [
            "ttl-exact.service", "TTL-EXACT.service", "ttl-prefix.service", "other-ttl.service", "ttl-address.service", "unknown.service", "ttl.query"]),
        "ttl.node.consul A", "ttl.node.consul ANY", "ttl.node.consul AAAA", "0a040101.addr.dc1.consul A", "1.0.4.10.in-addr.arpa PTR",
        "1.1.4.10.in-addr.arpa PTR", "ttl-exact.service.internal.test A", "ttl.node.dc1.internal.test A", "consul SOA",
    ])


@scenario(NAMES, listed={"*: A 1232": Listed("within the client's payload size")})
def test_large_answers_are_cut_to_size(side):
    truncating = side.new_client("truncating", {"dns_config": {"enable_truncate": True, "udp_answer_limit": 6}})
    for number in range(100, 220):
        side.add_instance("large", f"large-{number}", f"10.5.0.{number}")
    side.settle()
    ways = {"plain": {}, "512": {"payload": 512}, "1232": {"payload": 1232}, "4096": {"payload": 4096}, "TCP": {"tcp": True}}
    return {f"{name}: {kind} {way}": size(ask(agent, "large.service.consul", kind, **options))
            for name, agent in {"default": side.clients[0], "enable_truncate": truncating}.items()
            for kind in ["A", "SRV"] for way, options in ways.items()}


@scenario(NAMES, listed={
    "DNSSEC": Listed("copies the DO bit", ("NOERROR QR AA RD", 1, 0, dns.flags.DO, 1232, [])),
    "EDNS version 1": Listed("BADVERS"),
    "class CH": Listed("another class than IN", ("REFUSED QR RD", 0, -1, 0, 0, [])),
})
def test_flags_and_extensions_of_queries(side):
    agent = side.clients[0]
    side.add_instance("flags", "flags", "10.6.0.1")
    agent.call("POST", "/v1/query", {"Name": "flags", "Service": {"Service": "flags", "Near": "_ip"}})
    side.settle()
    subnet = [dns.edns.ECSOption("10.6.0.0", 24)]
    name = "flags.service.consul"
    queries = {
        "no recursion": query(name, flags=0), "checking disabled": query(name, flags=dns.flags.CD | dns.flags.AD),
        "EDNS": query(name, payload=1400), "DNSSEC": query(name, want_dnssec=True), "EDNS version 1": query(name, use_edns=1),
        "cookie": query(name, options=[dns.edns.GenericOption(10, b"12345678")]), "class CH": query(name, rdclass="CH"),
        "subnet": query(name, options=subnet), "subnet of a prepared query": query("flags.query.consul", options=subnet),
        "subnet of an unknown name": query("unknown.service.consul", options=subnet), "AXFR": query("consul", "AXFR"),
    }
    responses = {what: send(agent, message) for what, message in queries.items()}
    return {what: (header(it), len(it.answer), it.edns, it.ednsflags, it.payload, [option.to_text() for option in it.options])
            for what, it in responses.items()}


@scenario(NAMES)
def test_other_names_go_to_the_first_recursor_that_answers(side):
    working = start_recursor(side.clients[0])
    with socket.socket(type=socket.SOCK_DGRAM) as silent:
        silent.bind(("127.3.1.1", 53))
        agents = {"refusing first": side.new_client("recursor-refusing", {"recursors": ["127.3.1.2", working]}),
                  "silent first": side.new_client("recursor-silent", {"recursors": ["127.3.1.1", working]}),
                  "only silent": side.new_client("recursor-lost", {"recursors": ["127.3.1.1"]})}

        def timed(agent, question, **options):
            began = time.monotonic()
            return content(ask(agent, *question.split(), **options)), About(time.monotonic() - began, 1.5)

        side.add_instance("aliased", "aliased", "alias.example")
        side.settle()
        return side_by_side({f"{name}: {question}": lambda agent=agent, question=question: timed(agent, question)
                             for name, agent in agents.items()
                             for question in ["alias.example A", "unknown.example A", "1.2.0.192.in-addr.arpa PTR", "aliased.service.consul A",
                                              "aliased.node.consul A"]}
                            ) | {"TCP": timed(agents["refusing first"], "a.example A", tcp=True)}
