"""The effects of a change before it is saved, and the way back afterwards."""
import json

import pytest
from harness import Agent, wait_until
from harness.secured import ACCESS_CONTROL, ROOT_TOKEN

from .browser import Browser

pytestmark = pytest.mark.extended


@pytest.fixture
def agent(binary):
    with Agent(binary, "127.79.0.1", {"ui_config": {"enabled": True}, **ACCESS_CONTROL}, token=ROOT_TOKEN) as agent:
        upstreams = [{"DestinationName": "db", "LocalBindPort": 9191}]
        agent.register("web", "web", agent.ip, 80, Connect={"SidecarService": {"Proxy": {"Upstreams": upstreams}}})
        agent.register("db", "db", agent.ip, 81, Meta={"version": "v1"}, Connect={"Native": True})
        agent.cli("intention", "create", "web", "db")
        yield agent


@pytest.fixture
def browser(chromium, agent):
    with Browser(chromium, agent.url) as browser:
        browser.use(ROOT_TOKEN)
        yield browser


def test_a_change_of_an_entry_shows_its_effects_and_can_be_taken_back(agent, browser):
    resolver = {"Kind": "service-resolver", "Name": "db", "Subsets": {"v2": {"Filter": "Service.Meta.version == v2"}}}
    agent.put("/v1/config", resolver)
    browser.open("config/service-resolver/db", "Subsets")
    browser.press("Edit")
    browser.type_code(json.dumps(resolver | {"DefaultSubset": "v2"}))
    browser.press("Review and save…")
    browser.sees("100% of the traffic to db would go to subset v2 of db in dc1, which has no healthy instance", "dialog")
    browser.pictures("preview")
    browser.press("Save and cut off traffic to db", "Versions")
    browser.sees("service-resolver/db was changed")
    browser.pictures("versions")
    browser.control("Go back to before this…").first.click()
    browser.press("Save")
    browser.sees("a rollback")
    assert "DefaultSubset" not in agent.get("/v1/config/service-resolver/db")


def test_a_deleted_intention_names_the_cut_call_and_returns_from_the_history(agent, browser):
    browser.open("intentions/exact/db/web", "Precedence")
    browser.press("Delete…")
    for text in "web → db", "becomes denied", "in use":
        browser.sees(text, "dialog")
    browser.pictures("preview-intention")
    browser.press("Delete and deny web → db")
    wait_until("it is deleted", lambda: not agent.get("/v1/connect/intentions"))
    browser.open("config")
    browser.press("History")
    browser.control("Undo this change…").first.click()
    browser.sees("becomes allowed", "dialog")
    browser.press("Save")
    wait_until("it is back", lambda: agent.get("/v1/connect/intentions"))


def test_a_deleted_policy_returns_from_the_history(agent, browser):
    policy = agent.put("/v1/acl/policy", {"Name": "app", "Rules": 'key "a" { policy = "read" }'})
    agent.call("DELETE", f"/v1/acl/policy/{policy['ID']}")
    browser.open("acls/policies")
    browser.press("History")
    browser.sees("app was deleted")
    browser.control("Go back to before this…").first.click()
    browser.sees("The policy returns", "dialog")
    browser.press("Save anyway")
    wait_until("it is back", lambda: agent.ask(f"/v1/acl/policy/{policy['ID']}"))
