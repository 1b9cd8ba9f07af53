"""HTTP/2 beside HTTP/1.1, both with TLS. Programs that use Go's client choose HTTP/2."""
import concurrent.futures
import contextlib
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

from harness import Agent, wait_until
from harness.certificates import server_certificate

from .agents import METRICS, single_agent
from .data import KEY, VALUE
from .load import h2load, https_reads
from .measure import Figures, Run, medians, percentile

PORT = 8501
PROTOCOLS = {"http1": False, "http2": True}
WATCHERS_PER_CONNECTION = 1250


@contextlib.contextmanager
def _agent_with_key(run: Run) -> Iterator[Agent]:
    with tempfile.TemporaryDirectory(prefix="certificates-") as folder:
        config = {**METRICS, **server_certificate(run.binary, Path(folder)), "ports": {"https": PORT}}
        with single_agent(run, config=config) as agent:
            agent.put(KEY, VALUE)
            yield agent


def reads(run: Run) -> Figures:
    def turn(agent: Agent) -> Figures:
        figures: Figures = {}
        for name, is_http2 in PROTOCOLS.items():
            figures |= https_reads([f"https://{agent.ip}:{PORT}{KEY}"], run.seconds(2), is_http2=is_http2).figures(f"{name}_")
        return figures | {"per_s_x_http1": figures["http2_per_s"] / figures["http1_per_s"]}

    with _agent_with_key(run) as agent:
        return medians([turn(agent) for _ in range(run.repeats(3))])


def _waiting_queries(agent: Agent) -> float:
    return sum(float(line.split()[-1]) for line in agent.request("GET", "/v1/agent/metrics?format=prometheus").text.splitlines()
               if line.startswith("consul_rpc_queries_blocking"))


def _wake_ms(agent: Agent, count: int, *shape: str) -> float:
    """The p99 from a change of the key to the answers of so many blocking queries."""
    index = agent.get(KEY)[0]["ModifyIndex"]
    # The gauge is only updated now and then, and counts a few queries of the agent itself.
    wait_until("the earlier queries have ended", lambda: _waiting_queries(agent) < count)
    with concurrent.futures.ThreadPoolExecutor(1) as background:
        load = background.submit(h2load, f"-n{count}", *shape, f"https://{agent.ip}:{PORT}{KEY}?index={index}&wait=120s")
        wait_until("all queries wait", lambda: load.done() or _waiting_queries(agent) >= count, 120)
        changed = time.time_ns() // 1000
        agent.put(KEY, f"{index:0256}")
        _, exchanges = load.result()
    assert len(exchanges) == count
    return percentile([exchange.began + exchange.took - changed for exchange in exchanges], 99) / 1000


def watchers(run: Run) -> Figures:
    streams = run.size(WATCHERS_PER_CONNECTION)
    count = 4 * streams
    with _agent_with_key(run) as agent:
        http2 = medians([{"http2_p99_ms": _wake_ms(agent, count, "-c4", f"-m{streams}")} for _ in range(run.repeats(3))])
        http1 = _wake_ms(agent, count, "--h1", f"-c{count}", "-r100", "--rate-period=200ms")
    return http2 | {"http1_p99_ms": http1, "p99_x_http1": http2["http2_p99_ms"] / http1}
