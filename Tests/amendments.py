"""Differences on purpose in what Envoy is sent that concern many recorded steps.

Naming those steps in differences.txt would leave all else in them uncompared, so the recordings are amended instead.
"""
import json


def amend(recorded) -> None:
    """Changes every connection manager in a recording."""
    if isinstance(recorded, dict) and "httpFilters" in recorded:
        amend_manager(recorded)
    elif isinstance(recorded, (dict, list)):
        for part in recorded.values() if isinstance(recorded, dict) else recorded:
            amend(part)


def amend_manager(manager: dict) -> None:
    filters = manager["httpFilters"]
    names = [item["name"] for item in filters]
    # What a caller writes into x-forwarded-client-cert does not reach the service.
    if "forwardClientCertDetails" in manager:
        manager["forwardClientCertDetails"] = "SANITIZE_SET"
    # Connections that are open already pass the current intentions, too.
    if "envoy.filters.http.rbac" in names:
        filters.insert(names.index("envoy.filters.http.rbac") + 1, {"name": f"consul.intentions.{manager['statPrefix']}"})
    # Where paths decide, those that hide a dot segment are refused.
    has_tokens = "envoy.filters.http.jwt_authn" in names
    if has_tokens or "consul-intentions-layer7" in json.dumps(filters) or manager["statPrefix"].startswith("ingress_upstream_"):
        filters.insert(sum(name.startswith("envoy.filters.http.grpc_") for name in names), {"name": "consul.dot_segments"})
