"""How long an agent takes to tell many proxies of one more instance, and what each proxy costs it.

A proxy is a stream of the delta protocol that acknowledges what it gets, as Envoy does, without looking at it.
"""
import asyncio
import statistics
import time

import grpc  # type: ignore[import-untyped]
from envoy.service.discovery.v3.discovery_pb2 import (  # type: ignore[import-untyped]
    DeltaDiscoveryRequest,
    DeltaDiscoveryResponse,
)
from harness import DEADLINE, Agent
from mesh.simulated_envoy import CLUSTERS, ENDPOINTS, LISTENERS, METHOD, envoy_node

from .agents import single_agent
from .measure import Figures, Run, percentile


class _Proxy:
    """A stream that knows when it last got endpoints, and how many responses it got."""

    def __init__(self, agent: Agent, identifier: str) -> None:
        # Channels would share one connection otherwise.
        self.channel = grpc.aio.insecure_channel(f"{agent.ip}:8502", options=[("grpc.use_local_subchannel_pool", 1)])
        self.identifier = identifier
        self.responses = 0
        self.changed = 0.0

    async def follow(self) -> None:
        call = self.channel.stream_stream(METHOD, request_serializer=DeltaDiscoveryRequest.SerializeToString,
                                          response_deserializer=DeltaDiscoveryResponse.FromString)()
        await call.write(DeltaDiscoveryRequest(type_url=CLUSTERS, node=envoy_node(self.identifier)))
        async for response in call:
            self.responses += 1
            await call.write(DeltaDiscoveryRequest(type_url=response.type_url, response_nonce=response.nonce))
            if response.type_url == CLUSTERS:
                names = [resource.name for resource in response.resources if resource.name != "local_app"]
                await call.write(DeltaDiscoveryRequest(type_url=ENDPOINTS, resource_names_subscribe=names))
                await call.write(DeltaDiscoveryRequest(type_url=LISTENERS))
            elif response.type_url == ENDPOINTS:
                self.changed = time.monotonic()


def _responses(proxies: list[_Proxy]) -> int:
    return sum(proxy.responses for proxy in proxies)


async def _times_until_served(proxies: list[_Proxy], since: float, silence: float) -> list[float]:
    """Waits until all have new endpoints and none has got anything for `silence` seconds. Returns the seconds each one waited."""
    while True:
        before = _responses(proxies)
        await asyncio.sleep(silence)
        times = [proxy.changed - since for proxy in proxies if proxy.changed > since]
        if len(times) == len(proxies) and _responses(proxies) == before:
            return times
        assert time.monotonic() - since < DEADLINE, f"{len(times)} of {len(proxies)} proxies got endpoints, or responses do not end"


def _register(agent: Agent, service: str, identifier: str, port: int) -> None:
    agent.register(service, identifier, agent.ip, port, Connect={"SidecarService": {}})


async def _measure_changes(run: Run, agent: Agent, proxies: list[_Proxy]) -> Figures:
    times: list[float] = []
    slowest = []
    for number in range(run.repeats(20)):
        began = time.monotonic()
        _register(agent, "api", f"api-{number}", 10000 + number)
        reached = await _times_until_served(proxies, began, silence=0.7)
        times += reached
        slowest.append(max(reached))
    before = _responses(proxies)
    _register(agent, "other", "other", 9999)
    await asyncio.sleep(2)
    return {"change_median_s": percentile(times, 50), "change_p99_s": percentile(times, 99),
            "change_last_proxy_s": statistics.median(slowest), "unrelated_change_responses": _responses(proxies) - before}


async def _measure(run: Run, agent: Agent, identifiers: list[str]) -> Figures:
    idle_cpu = agent.process.cpu_seconds()
    idle_memory = agent.process.memory()
    proxies = [_Proxy(agent, identifier) for identifier in identifiers]
    tasks = [asyncio.create_task(proxy.follow()) for proxy in proxies]
    try:
        served = await _times_until_served(proxies, time.monotonic(), silence=1)
        costs = {
            "all_served_s": max(served),
            "cpu_ms_per_proxy": (agent.process.cpu_seconds() - idle_cpu) * 1000 / len(proxies),
            "kb_per_proxy": (agent.process.memory() - idle_memory) * 1024 / len(proxies),
        }
        return await _measure_changes(run, agent, proxies) | costs
    finally:
        for task in tasks:
            task.cancel()
        for proxy in proxies:
            await proxy.channel.close()


def streams(run: Run) -> Figures:
    identifiers = [f"web-{number}" for number in range(run.size(1000))]
    with single_agent(run) as agent:
        _register(agent, "api", "api", 9090)
        for number, identifier in enumerate(identifiers):
            agent.put("/v1/agent/service/register", {
                "Kind": "connect-proxy", "Name": "web-sidecar-proxy", "ID": identifier, "Port": 30000 + number,
                "Proxy": {"DestinationServiceName": "web", "Upstreams": [{"DestinationName": "api", "LocalBindPort": 9191}]},
            })
        return asyncio.run(_measure(run, agent, identifiers))
