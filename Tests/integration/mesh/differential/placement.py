"""Spreads a mesh over namespaces. Every reference still leads to the same service, so the model's answers stay the same."""
import re
from collections.abc import Mapping
from typing import Any

from .scenario import PREFIX, Entry

# Routes, and whatever else is not listed, are in the namespace of the API gateway.
SPREAD = {"a": "red", "b": "blue", "c": "blue", "virtual": "default", "outside": "red", "web": "red", "job": "default", "ingress": "blue",
          "egress": "blue", "gateway": "green"}
# Lists whose elements name a service or gateway by `Name`.
REFERENCES = {"Sources", "Services", "Overrides", "Parents"}
SHARED_KINDS = {"mesh", "proxy-defaults"}


class Placement:
    """Without any namespaces, it changes nothing."""

    def __init__(self, namespaces: Mapping[str, str]) -> None:
        self._namespaces = namespaces
        self.names = sorted(set(namespaces.values()) - {"default"})

    def of(self, name: str) -> str:
        """Empty without namespaces."""
        if not self._namespaces:
            return ""
        return "*" if name == "*" else self._namespaces.get(name.removeprefix(PREFIX), self._namespaces["gateway"])

    def query(self, name: str) -> str:
        return f"ns={self.of(name)}"

    def entry(self, entry: Entry) -> Entry:
        if not self._namespaces or entry["Kind"] in SHARED_KINDS:
            return entry
        return {**self._qualified(entry, "", self.of(entry["Name"])), "Namespace": self.of(entry["Name"])}

    def _qualified(self, value: Any, field: str, own: str) -> Any:
        if isinstance(value, list):
            return [self._qualified(element, field, own) for element in value]
        if not isinstance(value, dict):
            return value
        target = value.get("Name") if field in REFERENCES else value.get("Service")
        # A reference within the entry's own namespace need not name it.
        named = {"Namespace": self.of(target)} if target and self.of(target) != own else {}
        return {name: self._qualified(member, name, own) for name, member in value.items()} | named

    def host(self, host: str) -> str:
        """An ingress gateway's default hosts have the namespace after `ingress`."""
        found = re.match(rf"({PREFIX}\w+)\.ingress\.", host, re.IGNORECASE)
        namespace = self.of(found[1].lower()) if found else ""
        return f"{found[0]}{namespace}.{host[found.end():]}" if found and namespace in self.names else host
