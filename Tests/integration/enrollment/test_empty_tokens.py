"""A template that has failed to provide a join token."""
import os
import subprocess

import pytest
from harness import Agent

from .tools import refusal

SOURCES = ["option", "flag", "variable", "file option", "file flag", "file variable", "file", "file in a variable"]


def give(agent, source, text):
    agent.arguments = []
    match source:
        case "option": agent.config["enrollment"] = {"join_token": text}
        case "flag": agent.arguments = [f"-join-token={text}"]
        case "variable": agent.environment["CONSUL_JOIN_TOKEN"] = text
        case "file option": agent.config["enrollment"] = {"join_token_file": text}
        case "file flag": agent.arguments = [f"-join-token-file={text}"]
        case "file variable": agent.environment["CONSUL_JOIN_TOKEN_FILE"] = text
        case "file": agent.config["enrollment"] = {"join_token_file": agent.write("token", text)}
        case _: agent.environment["CONSUL_JOIN_TOKEN_FILE"] = agent.write("token", text)


def validate(agent):
    agent.write_config()
    return subprocess.run([agent.binary, "validate", agent.config_file], env=os.environ | agent.environment, capture_output=True,
                          text=True, check=False)


@pytest.fixture
def newcomer(binary):
    agent = Agent(binary, mode="client")
    yield agent
    agent.close()


@pytest.mark.parametrize("text", ["", " \n"], ids=["empty", "blank"])
@pytest.mark.parametrize("source", SOURCES)
def test_an_empty_token_stops_a_new_machine(newcomer, source, text):
    assert validate(newcomer).returncode == 0
    give(newcomer, source, text)
    if "flag" not in source:
        assert "the join token is empty" in validate(newcomer).stderr
    assert "the join token is empty" in refusal(newcomer)


@pytest.mark.parametrize("source", ["option", "file option"])
def test_null_in_json_is_an_empty_token(newcomer, source):
    give(newcomer, source, None)
    assert "the join token is empty" in validate(newcomer).stderr
    assert "the join token is empty" in refusal(newcomer)


def test_an_enrolled_machine_starts_with_an_empty_token(datacenter):
    client = datacenter.add("client-1")
    for source in SOURCES:
        client.kill()
        client.config.pop("enrollment", None)
        client.environment.clear()
        give(client, source, "")
        assert validate(client).returncode == 0
        datacenter.wait_until_serving(client.start())
        assert client.request("PUT", "/v1/kv/a", "b", token="").status == 403


def test_a_machine_whose_join_has_failed_is_not_enrolled(datacenter):
    token = datacenter.join_token("-node=another")
    client = datacenter.machine("client-1", f"-join-token={token}")
    assert "only for the node another" in refusal(client)
    give(client, "option", "")
    assert "the join token is empty" in validate(client).stderr
    assert "the join token is empty" in refusal(client)


def test_an_empty_option_leaves_the_token_to_the_environment(datacenter):
    client = datacenter.machine("client-1", "-join-token=")
    client.environment["CONSUL_JOIN_TOKEN"] = datacenter.join_token()
    datacenter.wait_until_serving(client.start())
