"""The two messages of Envoy's delta protocol, with only the fields that the measure uses.

The package xds-protos has them all, but overwrites the files of opentelemetry-proto, which the tests need, with outdated ones.
"""
from typing import Any

from google.protobuf import (  # type: ignore[import-untyped, unused-ignore]
    descriptor_pb2,
    message_factory,
)

# The number and type of each field. A type in a list is that of a repeated field.
_FIELDS: dict[str, dict[str, tuple[int, str | list[str]]]] = {
    "SemanticVersion": {"major_number": (1, "uint32"), "minor_number": (2, "uint32")},
    "BuildVersion": {"version": (1, "SemanticVersion")},
    "Node": {"id": (1, "string"), "cluster": (2, "string"), "user_agent_name": (6, "string"),
             "user_agent_build_version": (8, "BuildVersion")},
    "Resource": {"name": (3, "string")},
    "DeltaDiscoveryRequest": {"node": (1, "Node"), "type_url": (2, "string"), "resource_names_subscribe": (3, ["string"]),
                              "response_nonce": (6, "string")},
    "DeltaDiscoveryResponse": {"resources": (2, ["Resource"]), "type_url": (4, "string"), "nonce": (5, "string")},
}


def _describe() -> Any:
    file = descriptor_pb2.FileDescriptorProto(name="delta.proto", syntax="proto3")
    for message_name, fields in _FIELDS.items():
        message = file.message_type.add(name=message_name)
        for name, (number, declared) in fields.items():
            label, kind = ("LABEL_REPEATED", declared[0]) if isinstance(declared, list) else ("LABEL_OPTIONAL", declared)
            if kind in _FIELDS:
                message.field.add(name=name, number=number, label=label, type="TYPE_MESSAGE", type_name=f".{kind}")
            else:
                message.field.add(name=name, number=number, label=label, type=f"TYPE_{kind.upper()}")
    return file


_CLASSES: dict[str, Any] = message_factory.GetMessages([_describe()])
DeltaDiscoveryRequest = _CLASSES["DeltaDiscoveryRequest"]
DeltaDiscoveryResponse = _CLASSES["DeltaDiscoveryResponse"]
