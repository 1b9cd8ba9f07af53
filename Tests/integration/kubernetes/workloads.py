"""Small services for the mesh, made of busybox."""
from typing import Any

from .cluster import Object

PREFIX = "consul.hashicorp.com/"
GATEWAY_API = "gateway.networking.k8s.io"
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


def loose_definition(kind: str, plural: str, scope: str = "Namespaced") -> Object:
    """Stands in for a definition of consul-k8s. It neither validates nor fills in defaults."""
    group = PREFIX.rstrip("/")
    version = {"name": "v1alpha1", "served": True, "storage": True,
               "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}}
    return {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": f"{plural}.{group}"},
            "spec": {"group": group, "names": {"kind": kind, "plural": plural}, "versions": [version], "scope": scope}}
