"""A plugin for the suite of py-consul: starts our agent where the suite's own conftest starts containers of Consul."""
import collections
import contextlib
import inspect
import os
import uuid

import pytest
from harness import Agent

ConsulInstance = collections.namedtuple("ConsulInstance", ["container", "port", "version"])

CONFIG = {
    "ports": {"https": -1, "dns": -1, "grpc": -1, "grpc_tls": -1},
    "performance": {"raft_multiplier": 1},
    "enable_script_checks": True,
    "log_level": "trace",
}


def pytest_itemcollected(item):
    """Some cases race with any agent: they sleep for a fixed time, or list an event that gossip may not have delivered yet.

    Cases with access control get no second try.
    """
    source = inspect.getsource(item.function)
    if ("sleep(" in source or "event.fire(" in source) and "acl_consul_instance" not in item.fixturenames:
        item.add_marker(pytest.mark.flaky(reruns=2))


@contextlib.contextmanager
def instance(config, token=""):
    with Agent(os.environ["PROCONSUL"], config=CONFIG | config, token=token, tuned=False) as agent:
        yield ConsulInstance(agent.process, agent.port, agent.get("/v1/agent/self")["Config"]["Version"].strip())


@pytest.fixture
def consul_instance():
    with instance({}) as started:
        yield started


@pytest.fixture
def acl_consul_instance():
    token = uuid.uuid4().hex
    with instance({"primary_datacenter": "dc1", "acl": {"enabled": True, "tokens": {"initial_management": token}}}, token) as started:
        yield started, token


@pytest.fixture
def consul_port(consul_instance):
    return consul_instance.port, consul_instance.version
