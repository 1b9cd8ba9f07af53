"""All benchmarks, by group, with the names and descriptions that they have in docs/reference/performance.md."""
from functools import partial

from . import (
    acl,
    capacity,
    churn,
    discovery,
    growth,
    history,
    https,
    kv,
    large,
    outages,
    peering,
    production,
    proxy,
    replication,
    snapshot,
    startup,
    tenancy,
    ui,
    watchers,
    xds,
)
from .measure import Measure
from .yardsticks import FDATASYNC, NSD, nginx

beside_consul = partial(Measure, is_beside_consul=True)

GROUPS = {
    "agent": [
        beside_consul("startup", "start-up", startup.start),
        beside_consul("kv_get", "reading a key", kv.read, nginx(kv.response)),
        beside_consul("health", "listing 10 healthy instances", discovery.healthy_instances, nginx(discovery.response)),
        beside_consul("kv_put", "durable writes, 64 connections", partial(kv.durable_writes, connections=64), FDATASYNC),
        beside_consul("kv_put_one", "durable writes, 2 connections", partial(kv.durable_writes, connections=2), FDATASYNC),
        beside_consul("dns", "DNS SRV, 3 instances", discovery.dns, NSD),
        beside_consul("catalog_large", "50,000 instances in the catalog, listed 500 at a time", discovery.large_catalog),
        beside_consul("fanout", "5,000 watchers of one key", watchers.of_one_key),
        beside_consul("idle_watchers", "writes with 5,000 idle watchers", watchers.beside_writes),
        beside_consul("failover", "three servers, from `kill -9` of the leader to the next write", replication.failover),
        beside_consul("snapshot", "snapshot of 200,000 keys", snapshot.save_and_restore),
        Measure("token", "reading a key with ACLs", acl.read_with_token),
        Measure("tokens", "reading a key with 1,000 and with 100,000 tokens in use", acl.many_tokens, rounds=1),
        beside_consul("http2", "reading a key with TLS, over HTTP/2 and HTTP/1.1", https.reads),
        Measure("http2_watchers", "5,000 watchers of one key with TLS, on 4 connections and on 5,000", https.watchers, rounds=1),
    ],
    "large": [
        Measure("large_list", "slowest other request while one client lists 1,000,000 keys", large.list_of_keys),
        Measure("large_folders", "listing 100 folders of 10,000 keys each", large.folders),
        Measure("large_instances", "listing 10,000 instances of a service", large.instances),
        Measure("large_services", "listing the names of 1,000 and 10,000 services", large.services),
        Measure("large_registrations", "registering a service with a check on an agent with 300, 3,000 and 30,000 others",
                large.registrations),
        Measure("large_memory", "memory before storing 1,000,000 keys, with them, and after deleting them", large.memory),
    ],
    "history": [
        Measure("history_writes", "durable writes with and without a history", history.beside_writes, rounds=1),
        Measure("history_readers", "10,000 readers of one prefix's changes", history.readers),
        Measure("config_diff", "the commands for a folder of 2,000 config entries, with 5,000 sidecars", history.config_folder),
        Measure("mirrors", "1,000 mirrors of 5,000 services, through a client agent", outages.mirrors, rounds=1),
        Measure("history_size", "a full history of 64 MiB, and of 640 MiB", history.when_full, rounds=1),
    ],
    "namespaces": [
        Measure("namespace_reads", "reads in one of 1,000 namespaces of 100 services", tenancy.reads, rounds=1),
        Measure("namespace_deletion", "durable writes while a namespace with 1,000,000 keys is deleted", tenancy.deletion, rounds=1),
    ],
    "growth": [
        Measure("growth_http_routes", "40 and 400 routes of one API gateway", growth.HTTP_ROUTES.take),
        Measure("growth_tcp_routes", "40 and 400 API gateways with a TCP route each", growth.TCP_ROUTES.take),
        beside_consul("growth_resolvers", "200 and 2,000 service resolvers", growth.RESOLVERS.take),
        Measure("growth_sources", "100 and 1,000 sources of one destination", growth.SOURCES.take),
        beside_consul("growth_legacy_sources", "the same through `POST /v1/connect/intentions`", growth.LEGACY_SOURCES.take),
        Measure("growth_destinations", "200 and 2,000 destinations of one source", growth.DESTINATIONS.take),
        Measure("growth_transparent", "a transparent proxy with 200 and 2,000 upstreams", growth.TRANSPARENT_PROXY.take),
        Measure("growth_wildcard", "the same, and a terminating gateway for `*`", growth.BESIDE_TERMINATING.take),
        Measure("growth_acls", "the same proxy with ACLs", growth.WITH_ACLS.take),
        Measure("growth_api_gateway", "an API gateway with 40 and 400 routes", growth.API_GATEWAY.take),
        Measure("growth_mesh_gateway", "a mesh gateway for 100 and 1,000 services", growth.MESH_GATEWAY.take),
        Measure("growth_ingress", "an ingress gateway for 100 and 1,000 services", growth.INGRESS_GATEWAY.take),
        Measure("growth_terminating", "a terminating gateway for 20 and 200 services", growth.TERMINATING_GATEWAY.take),
        Measure("growth_built_in", "a built-in proxy with 100 and 1,000 upstreams", growth.BUILT_IN_PROXY.take),
        beside_consul("growth_records", "200 and 2,000 policies, tokens, sessions and prepared queries", growth.OTHER_RECORDS.take),
    ],
    "capacity": [
        Measure("capacity_fleet", "three servers with 5,000 simulated clients and 50,000 instances", capacity.datacenter,
                rounds=1),
        Measure("capacity_partitions", "the same in 50 partitions of 100 clients, against one partition", capacity.in_partitions, rounds=1),
    ],
    "peering": [
        Measure("peering_1000", "a peer imports 1,000 services of 10 instances", partial(peering.imports, services=1000)),
        Measure("peering_10000", "a peer imports 10,000 services of 10 instances", partial(peering.imports, services=10_000)),
    ],
    "xds": [
        Measure("xds_streams", "1,000 simulated Envoys on one agent", xds.streams),
    ],
    "proxy": [
        Measure("proxy_bytes", "TCP, 1 MiB responses", proxy.Traffic(path="/large").compare),
        Measure("proxy_tcp", "TCP, 1 KiB responses", proxy.Traffic().compare),
        Measure("proxy_new", "TCP, one connection per request", proxy.Traffic(reconnects=True).compare),
        Measure("proxy_new12", "the same, both with TLS 1.2", proxy.Traffic(reconnects=True, tls_version="TLSv1_2").compare),
        Measure("proxy_http", "HTTP/1.1", proxy.Traffic(protocol="http").compare),
        Measure("proxy_http_bare", "the same, without parsing certificates", proxy.Traffic(protocol="http", tells_caller=False).compare),
        Measure("proxy_grpc", "gRPC", proxy.Traffic(protocol="grpc").compare),
        Measure("proxy_slow", "one slow instance out of eleven", proxy.slow_instance),
    ],
    "ui": [
        Measure("ui_list", "the web interface with 5,000 services of 10 instances", ui.large_list),
    ],
    "cluster": [
        beside_consul("agent_watchers", "2,000 watchers of a service on a client agent", watchers.at_a_client_agent),
        beside_consul("churn", "memory, file descriptors and data directories under constant churn", churn.datacenter, rounds=1),
        beside_consul("forwarded", "writes through a follower, 64 connections", replication.forwarded_writes),
        Measure("comparison", "what comparing the states of three servers costs", replication.comparison, rounds=1),
        beside_consul("production", "three servers and a client agent with TLS, gossip encryption and ACLs", production.datacenter),
        beside_consul("outage", "DNS at a client agent while the servers are away", outages.servers_away),
    ],
}
