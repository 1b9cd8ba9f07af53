"""Custom resources whose shapes come from HashiCorp's Consul tutorials, demos and documentation; the names and values are our own."""

import json
from typing import Any

_ZIPKIN = {"@type": "type.googleapis.com/envoy.config.trace.v3.ZipkinConfig", "collector_cluster": "spans", "collector_endpoint": "/api/v2/spans"}
_TRACER = {"name": "envoy.tracers.zipkin", "typedConfig": _ZIPKIN | {"collector_endpoint_version": "HTTP_JSON", "shared_span_context": False}}
_HOST = {"endpoint": {"address": {"socket_address": {"address": "spans.default.svc.cluster.local", "port_value": 9411}}}}
_COLLECTOR = {"name": "spans", "type": "STRICT_DNS", "load_assignment": {"cluster_name": "spans", "endpoints": [{"lb_endpoints": [_HOST]}]}}
_TRACING = {"envoy_tracing_json": json.dumps({"http": _TRACER}), "envoy_extra_static_clusters_json": json.dumps(_COLLECTOR)}
_LIMITS = {"maxConnections": 400, "maxPendingRequests": 500, "maxConcurrentRequests": 600}
_EJECTION = {"interval": "4s", "maxFailures": 7, "enforcingConsecutive5xx": 100, "maxEjectionPercent": 100, "baseEjectionTime": "12s"}
_LUA = {"proxyType": "connect-proxy", "listener": "inbound", "script": "function envoy_on_request(handle) end"}
_OTEL = {"listenerType": "inbound", "config": {"grpcService": {"target": {"uri": "127.0.0.1:4317"}}}}
_PATCH = {"resourceFilter": {"resourceType": "cluster", "trafficDirection": "outbound"}, "op": "add", "path": "/respect_dns_ttl", "value": True}
_AUTHZ = {"proxyType": "connect-proxy", "config": {"grpcService": {"target": {"service": {"name": "judge"}}}}}
_KEYS = {"uri": "https://login.example.com/keys", "cacheDuration": "20m", "fetchAsynchronously": True}
_CLAIM = {"providers": [{"name": "login", "verifyClaims": [{"path": ["role"], "value": "owner"}]}]}
_READ = {"action": "allow", "http": {"pathPrefix": "/", "methods": ["GET", "HEAD"]}}
_NO_ADMIN = {"action": "deny", "http": {"pathPrefix": "/admin"}}
_OWNERS = {"action": "allow", "http": {"pathExact": "/owners"}, "jwt": _CLAIM}
_SUBSETS = {"old": {"filter": "Service.Meta.release != 2"}, "new": {"filter": "Service.Meta.release == 2"}}
_RETRIES = {"numRetries": 2, "retryOnConnectFailure": True, "retryOnStatusCodes": [503], "requestTimeout": "20s"}
_PREVIEW = {"http": {"pathPrefix": "/preview", "header": [{"name": "x-preview", "exact": "1"}]}}
_PATHS = [{"path": "/stats", "localPathPort": 9103, "listenerPort": 21500, "protocol": "http"}]
_ROUTE_RATE = {"pathPrefix": "/admin", "requestsPerSecond": 5, "requestsMaxBurst": 10}

RESOURCES: list[tuple[str, str, dict[str, Any]]] = [
    ("ServiceDefaults", "api", {"protocol": "http"}),
    ("ServiceIntentions", "api", {"destination": {"name": "api"}, "sources": [{"name": "shop", "action": "allow"}]}),
    ("ServiceIntentions", "nobody", {"destination": {"name": "*"}, "sources": [{"name": "*", "action": "deny"}]}),
    ("ProxyDefaults", "global", {"config": {"envoy_prometheus_bind_addr": "0.0.0.0:20200"}}),
    ("ProxyDefaults", "global", {"config": {"envoy_prometheus_bind_addr": "0.0.0.0:9102", "protocol": "http", **_TRACING}}),
    ("ProxyDefaults", "global", {"config": {"envoy_prometheus_bind_addr": "0.0.0.0:20200", "protocol": "grpc", **_TRACING}}),
    ("ProxyDefaults", "global", {"config": {"envoy_stats_bind_addr": "0.0.0.0:9102", "envoy_dogstatsd_url": "udp://127.0.0.1:8125"}}),
    ("ProxyDefaults", "global", {"config": {"protocol": "http", "local_connect_timeout_ms": 2000, "handshake_timeout_ms": 8000}}),
    ("ProxyDefaults", "global", {"accessLogs": {"enabled": True}}),
    ("ProxyDefaults", "global", {"accessLogs": {"enabled": True, "type": "stderr", "jsonFormat": '{"status": "%RESPONSE_CODE%"}'}}),
    ("ProxyDefaults", "global", {"accessLogs": {"enabled": True, "type": "file", "path": "/var/log/calls.log", "textFormat": "%PROTOCOL%"}}),
    ("ProxyDefaults", "global", {"expose": {"checks": True, "paths": _PATHS}}),
    ("ProxyDefaults", "global", {"meshGateway": {"mode": "local"}}),
    ("Mesh", "mesh", {"peering": {"peerThroughMeshGateways": True}}),
    ("Mesh", "mesh", {"transparentProxy": {"meshDestinationsOnly": True}, "tls": {"incoming": {"tlsMinVersion": "TLSv1_2"}}}),
    ("Mesh", "mesh", {"allowEnablingPermissiveMutualTLS": True, "http": {"sanitizeXForwardedClientCert": True}}),
    ("ServiceDefaults", "api", {"protocol": "http", "mutualTLSMode": "permissive"}),
    ("ServiceDefaults", "api", {"protocol": "http", "mutualTLSMode": "strict", "transparentProxy": {"dialedDirectly": True}}),
    ("ServiceDefaults", "api", {"protocol": "http", "rateLimits": {"instanceLevel": {"requestsPerSecond": 9000, "routes": [_ROUTE_RATE]}}}),
    ("ServiceDefaults", "api", {"protocol": "http", "envoyExtensions": [{"name": "builtin/lua", "arguments": _LUA}]}),
    ("ServiceDefaults", "api", {"protocol": "http", "envoyExtensions": [{"name": "builtin/otel-access-logging", "arguments": _OTEL}]}),
    ("ServiceDefaults", "api", {"protocol": "http", "envoyExtensions": [{"name": "builtin/property-override", "arguments": {"patches": [_PATCH]}}]}),
    ("ServiceDefaults", "api", {"protocol": "http", "maxInboundConnections": 2000, "localRequestTimeoutMs": 20000}),
    ("ServiceDefaults", "shop", {"upstreamConfig": {"defaults": {"connectTimeoutMs": 4000, "limits": _LIMITS, "passiveHealthCheck": _EJECTION}}}),
    ("ServiceDefaults", "shop", {"upstreamConfig": {"overrides": [{"name": "api", "meshGateway": {"mode": "remote"}, "limits": _LIMITS}]}}),
    ("ServiceDefaults", "judge", {"protocol": "grpc"}),
    ("ServiceDefaults", "vault", {"protocol": "http", "envoyExtensions": [{"name": "builtin/ext-authz", "required": True, "arguments": _AUTHZ}]}),
    ("ServiceDefaults", "ledger", {"protocol": "tcp", "destination": {"addresses": ["ledger.example.com"], "port": 5432}}),
    ("TerminatingGateway", "terminating-gateway", {"services": [{"name": "ledger"}]}),
    ("ServiceIntentions", "to-ledger", {"destination": {"name": "ledger"}, "sources": [{"name": "*", "action": "allow"}]}),
    ("IngressGateway", "ingress-gateway", {"listeners": [{"port": 8080, "protocol": "http", "services": [{"name": "api", "hosts": ["api.test"]}]}]}),
    ("ServiceResolver", "api", {"connectTimeout": "3s", "failover": {"*": {"targets": [{"peer": "east"}]}}}),
    ("ServiceResolver", "api", {"loadBalancer": {"policy": "maglev", "hashPolicies": [{"field": "header", "fieldValue": "x-cart"}]}}),
    ("ServiceResolver", "api", {"defaultSubset": "old", "subsets": _SUBSETS}),
    ("ServiceResolver", "archive", {"redirect": {"service": "archive", "peer": "east"}}),
    ("ServiceSplitter", "api", {"splits": [{"weight": 100, "serviceSubset": "old"}, {"weight": 0, "serviceSubset": "new"}]}),
    ("ServiceRouter", "api", {"routes": [{"match": _PREVIEW, "destination": {"serviceSubset": "new", "prefixRewrite": "/"}}]}),
    ("ServiceRouter", "api", {"routes": [{"match": {"http": {"pathPrefix": "/"}}, "destination": _RETRIES}]}),
    ("ExportedServices", "default", {"services": [{"name": "api", "consumers": [{"peer": "east"}]}]}),
    ("ServiceIntentions", "api", {"destination": {"name": "api"}, "sources": [{"name": "shop", "permissions": [_NO_ADMIN, _READ]}]}),
    ("JWTProvider", "login", {"issuer": "login.example.com", "jsonWebKeySet": {"remote": _KEYS}, "forwarding": {"headerName": "x-claims"}}),
    ("ServiceIntentions", "vault", {"destination": {"name": "vault"}, "sources": [{"name": "shop", "permissions": [_OWNERS]}]}),
    ("ServiceIntentions", "judge", {"destination": {"name": "judge"}, "sources": [{"name": "vault", "peer": "east", "action": "allow"}]}),
    ("SamenessGroup", "twins", {"defaultForFailover": True, "members": [{"partition": "default"}, {"peer": "east"}]}),
    ("ExportedServices", "default", {"services": [{"name": "api", "namespace": "default", "consumers": [{"samenessGroup": "twins"}]}]}),
    ("ServiceIntentions", "judge", {"destination": {"name": "judge"}, "sources": [{"name": "vault", "samenessGroup": "twins", "action": "allow"}]}),
]
