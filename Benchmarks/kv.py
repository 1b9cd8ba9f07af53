"""Reads and writes of keys with 256 bytes."""
from .agents import single_agent
from .data import KEY, VALUE
from .load import writes, wrk
from .measure import Figures, Run


def read(run: Run) -> Figures:
    with single_agent(run) as agent:
        agent.put(KEY, VALUE)
        before = agent.process.cpu_seconds()
        load = wrk(agent.url + KEY, run.seconds())
        cpu_seconds = agent.process.cpu_seconds() - before
        return load.figures() | {"cpu_us_per_request": cpu_seconds / (load.per_s * run.seconds()) * 1e6}


def response(run: Run) -> str:
    with single_agent(run) as agent:
        agent.put(KEY, VALUE)
        return agent.request("GET", KEY).text


def durable_writes(run: Run, connections: int) -> Figures:
    with single_agent(run, "server") as agent:
        return wrk(agent.url, run.seconds(), connections=connections, script=writes("bench", 10_000, len(VALUE))).figures()
