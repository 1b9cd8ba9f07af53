"""All measures, in the order of docs/reference/performance.md: a group for each table, and one for the figures in its notes."""
from functools import partial

from . import (
    acl,
    discovery,
    kv,
    large,
    production,
    proxy,
    replication,
    snapshot,
    startup,
    ui,
    watchers,
    xds,
)
from .measure import Measure
from .yardsticks import FDATASYNC, NGINX, NSD

GROUPS = {
    "agent": [
        Measure("startup", "start", startup.start),
        Measure("kv_get", "read of a key", kv.read, NGINX),
        Measure("health", "healthy instances of a service with 10", discovery.healthy_instances, NGINX),
        Measure("kv_put", "durable writes, 64 connections", partial(kv.durable_writes, connections=64), FDATASYNC),
        Measure("kv_put_one", "durable writes, 2 connections", partial(kv.durable_writes, connections=2), FDATASYNC),
        Measure("dns", "DNS SRV, 3 instances", discovery.dns, NSD),
        Measure("catalog_large", "50,000 instances in the catalog; lists of 500 instances", discovery.large_catalog),
        Measure("fanout", "5,000 watchers of one key", watchers.of_one_key),
        Measure("idle_watchers", "writes while 5,000 others wait", watchers.beside_writes),
        Measure("failover", "failover of three servers, `kill -9` of the leader to the next write", replication.failover),
        Measure("snapshot", "snapshot of 200,000 keys", snapshot.save_and_restore),
        Measure("token", "read of a key with a token, access control on", acl.read_with_token),
    ],
    "large": [
        Measure("large_list", "slowest other request while one client lists 1,000,000 keys", large.list_of_keys),
        Measure("large_folders", "names of 100 folders with 10,000 keys each", large.folders),
        Measure("large_instances", "list of 10,000 instances of a service", large.instances),
        Measure("large_services", "names of 1,000 services, and of 10,000", large.services),
        Measure("large_registrations", "registering a service with a check, besides 300, 3,000 and 30,000 others",
                large.registrations),
        Measure("large_memory", "memory before 1,000,000 keys were stored, with them, and after they were deleted", large.memory),
    ],
    "xds": [
        Measure("xds_streams", "1,000 proxies that follow one agent", xds.streams),
    ],
    "proxy": [
        Measure("proxy_bytes", "TCP, responses of 1 MiB", proxy.Traffic(path="/large").compare),
        Measure("proxy_tcp", "TCP, responses of 1 KiB", proxy.Traffic().compare),
        Measure("proxy_new", "TCP, a connection per request", proxy.Traffic(reconnects=True).compare),
        Measure("proxy_new12", "the same, both with TLS 1.2", proxy.Traffic(reconnects=True, tls_version="TLSv1_2").compare),
        Measure("proxy_http", "HTTP/1.1", proxy.Traffic(protocol="http").compare),
        Measure("proxy_grpc", "gRPC", proxy.Traffic(protocol="grpc").compare),
        Measure("proxy_slow", "one slow instance of eleven", proxy.slow_instance),
    ],
    "ui": [
        Measure("ui_list", "the web interface with 5,000 services of 10 instances", ui.large_list),
    ],
    "cluster": [
        Measure("agent_watchers", "2,000 watchers at an agent without a server", watchers.at_a_client_agent),
        Measure("forwarded", "forwarded writes, 64 connections", replication.forwarded_writes),
        Measure("production", "three servers and a client agent with TLS, gossip encryption and access control",
                production.datacenter),
    ],
}
