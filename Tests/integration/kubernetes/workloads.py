"""Small services for the mesh, made of busybox."""
from typing import Any

from .cluster import Object

PREFIX = "consul.hashicorp.com/"
GATEWAY_API = "gateway.networking.k8s.io"
GATEWAY_KINDS = {"GatewayClass": "v1", "Gateway": "v1", "HTTPRoute": "v1", "TCPRoute": "v1alpha2", "ReferenceGrant": "v1beta1"}
# It ends at once on SIGTERM, without finishing anything.
SERVE = "trap exit TERM; mkdir /tmp/www; echo $HOSTNAME > /tmp/www/index.html; touch /tmp/www/healthy; httpd -f -p 8080 -h /tmp/www & wait"


def pod(name: str, annotations: dict[str, str] | None = None, **container: Any) -> Object:
    """A pod's template. It answers with its name on port 8080."""
    given = {"connect-inject": "true", **(annotations or {})}
    return {
        "metadata": {"labels": {"app": name}, "annotations": {PREFIX + key: value for key, value in given.items()}},
        "spec": {
            "serviceAccountName": name,
            "containers": [{"name": name, "image": "busybox:1.36", "command": ["sh", "-c", SERVE], "ports": [{"containerPort": 8080}],
                            **container}],
        },
    }


def alone(name: str, template: Object) -> Object:
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {**template["metadata"], "name": name}, "spec": template["spec"]}


def account(name: str) -> Object:
    return {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": name}}


def service(name: str, template: Object, replicas: int = 1) -> list[Object]:
    """A service account, a Service and a Deployment."""
    return [
        account(name),
        {"apiVersion": "v1", "kind": "Service", "metadata": {"name": name},
         "spec": {"selector": {"app": name}, "ports": [{"name": "http", "port": 80, "targetPort": 8080}]}},
        {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name},
         "spec": {"replicas": replicas, "selector": {"matchLabels": {"app": name}}, "template": template}},
    ]


def resource(kind: str, name: str, spec: Object, **metadata: Any) -> Object:
    return {"apiVersion": f"{PREFIX}v1alpha1", "kind": kind, "metadata": {"name": name, **metadata}, "spec": spec}


def allow(destination: str, *sources: str) -> Object:
    return resource("ServiceIntentions", destination.replace("*", "all"),
                    {"destination": {"name": destination}, "sources": [{"name": source, "action": "allow"} for source in sources]})


def within(namespace: str, *objects: Object) -> list[Object]:
    return [{**it, "metadata": {**it["metadata"], "namespace": namespace}} for it in objects]


def gateway_object(kind: str, name: str, spec: Object) -> Object:
    return {"apiVersion": f"{GATEWAY_API}/{GATEWAY_KINDS[kind]}", "kind": kind, "metadata": {"name": name}, "spec": spec}


def gateway_definitions() -> list[Object]:
    """Stand-ins for the definitions of the Gateway API, which no package has. They neither validate nor fill in defaults."""
    def definition(kind: str, version: str) -> Object:
        plural = kind.lower() + ("es" if kind.endswith("s") else "s")
        served = {"name": version, "served": True, "storage": True, "subresources": {"status": {}},
                  "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}}
        return {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
                "metadata": {"name": f"{plural}.{GATEWAY_API}", "annotations": {"api-approved.kubernetes.io": "unapproved, for tests"}},
                "spec": {"group": GATEWAY_API, "names": {"kind": kind, "plural": plural}, "versions": [served],
                         "scope": "Cluster" if kind == "GatewayClass" else "Namespaced"}}

    return [definition(kind, version) for kind, version in GATEWAY_KINDS.items()]
