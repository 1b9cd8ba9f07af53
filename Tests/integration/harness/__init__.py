"""Starts agents of Proconsul or Consul and talks to them. Nothing here needs pytest, so benchmarks use it, too."""
from .agent import Agent
from .certificates import server_certificate
from .client import Client, NoAnswer, Response, get
from .cluster import Cluster
from .namespaces import enter_own_network, own_network
from .process import Process
from .programs import PROJECT, SHARED, Missing, conda_program, envoy_program, program
from .waiting import (
    DEADLINE,
    assert_stays,
    let_pass,
    pace,
    wait_until,
    wait_until_passes,
    wait_until_steady,
)

__all__ = [
    "DEADLINE", "PROJECT", "SHARED", "Agent", "Client", "Cluster", "Missing", "NoAnswer", "Process", "Response",
    "assert_stays", "conda_program", "enter_own_network", "envoy_program", "get", "let_pass", "own_network", "pace", "program",
    "server_certificate", "wait_until", "wait_until_passes", "wait_until_steady",
]
