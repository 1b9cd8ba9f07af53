"""Reads an agent's metrics. The agent needs `PROMETHEUS` in its configuration."""
import collections

from .agent import Agent

PROMETHEUS = {"telemetry": {"prometheus_retention_time": "10m", "disable_hostname": True}}


def scrape(agent: Agent) -> dict[str, float]:
    """The sum of all series of each name, without `consul_` and without quantiles."""
    values: dict[str, float] = collections.defaultdict(float)
    for line in agent.request("GET", "/v1/agent/metrics?format=prometheus").text.splitlines():
        if line.startswith("consul_") and 'quantile="' not in line:
            values[line.split("{")[0].split()[0].removeprefix("consul_")] += float(line.split()[-1])
    return dict(values)


def growth(before: dict[str, float], after: dict[str, float]) -> dict[str, float]:
    """0 for a name that neither has."""
    return collections.defaultdict(float, {name: value - before.get(name, 0) for name, value in after.items()})
