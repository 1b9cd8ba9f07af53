"""An xDS client that acknowledges everything, and remembers the versions that it was sent."""
import contextlib
import queue
import threading
from collections.abc import Iterator, Sequence
from typing import Any

import grpc  # type: ignore[import-untyped]
from envoy.service.discovery.v3.discovery_pb2 import (  # type: ignore[import-untyped]
    DeltaDiscoveryRequest,
    DeltaDiscoveryResponse,
)
from harness import Agent, wait_until

METHOD = "/envoy.service.discovery.v3.AggregatedDiscoveryService/DeltaAggregatedResources"
CLUSTERS = "type.googleapis.com/envoy.config.cluster.v3.Cluster"
ENDPOINTS = "type.googleapis.com/envoy.config.endpoint.v3.ClusterLoadAssignment"
LISTENERS = "type.googleapis.com/envoy.config.listener.v3.Listener"
ROUTES = "type.googleapis.com/envoy.config.route.v3.RouteConfiguration"

# By type and name.
Versions = dict[tuple[str, str], str]


def envoy_node(proxy: str) -> dict[str, object]:
    """How an Envoy introduces itself."""
    return {"id": proxy, "cluster": "web", "user_agent_name": "envoy",
            "user_agent_build_version": {"version": {"major_number": 1, "minor_number": 40}}}


@contextlib.contextmanager
def simulated_envoy(agent: Agent, proxy: str, routes: Sequence[str] = ()) -> Iterator[Versions]:
    """Yields once the proxy has its clusters. It asks for the endpoints of all, and for the route tables in `routes`."""
    versions: Versions = {}
    requests: queue.SimpleQueue[Any] = queue.SimpleQueue()
    requests.put(DeltaDiscoveryRequest(type_url=CLUSTERS, node=envoy_node(proxy)))
    is_served = threading.Event()

    def take(response: Any) -> None:
        versions.update({(response.type_url, resource.name): resource.version for resource in response.resources})
        for name in response.removed_resources:
            versions.pop((response.type_url, name), None)
        requests.put(DeltaDiscoveryRequest(type_url=response.type_url, response_nonce=response.nonce))
        if response.type_url != CLUSTERS:
            return
        names = [resource.name for resource in response.resources if resource.name.endswith(".consul")]
        if names or response.removed_resources:
            requests.put(DeltaDiscoveryRequest(type_url=ENDPOINTS, resource_names_subscribe=names,
                                               resource_names_unsubscribe=response.removed_resources))
        for name in response.removed_resources:
            versions.pop((ENDPOINTS, name), None)
        if not is_served.is_set():
            requests.put(DeltaDiscoveryRequest(type_url=LISTENERS))
            if routes:
                requests.put(DeltaDiscoveryRequest(type_url=ROUTES, resource_names_subscribe=routes))
        is_served.set()

    def take_all(responses: Any) -> None:
        with contextlib.suppress(grpc.RpcError):
            for response in responses:
                take(response)

    with grpc.insecure_channel(f"{agent.ip}:8502", options=[("grpc.max_receive_message_length", -1)]) as channel:
        responses = channel.stream_stream(METHOD, request_serializer=DeltaDiscoveryRequest.SerializeToString,
                                          response_deserializer=DeltaDiscoveryResponse.FromString)(
            iter(requests.get, None), metadata=[("x-consul-token", agent.token)])
        threading.Thread(target=take_all, args=(responses,), daemon=True).start()
        try:
            wait_until("the proxy has its clusters", is_served.is_set)
            yield versions
        finally:
            requests.put(None)
            responses.cancel()
