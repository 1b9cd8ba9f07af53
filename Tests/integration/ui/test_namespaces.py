"""The switches between namespaces and between partitions, the view across all namespaces, and their pages."""
import re

import pytest
from harness import Agent
from playwright.sync_api import expect
from tenancy.partitions import create_partition
from tenancy.teams import ENABLED, NODE, Team

from .browser import Browser
from .datacenter import CONFIG, IP, MANAGEMENT


@pytest.fixture
def agent(binary):
    with Agent(binary, IP, ENABLED | CONFIG, token=MANAGEMENT) as agent:
        yield agent


@pytest.fixture
def browser(chromium, agent):
    with Browser(chromium, agent.url) as browser:
        yield browser


def test_the_address_has_the_namespace_and_one_view_has_all(browser, agent):
    for name in "crimson", "turquoise":
        Team(name).fill(agent)
    browser.open("services")
    expect(browser.page).to_have_url(re.compile("/ui/~default/dc1/services$"))
    browser.choose("Namespace", "crimson")
    browser.page.reload()
    browser.sees("crimson")
    browser.misses("turquoise")
    browser.choose("Namespace", "All namespaces")
    browser.sees("crimson/web")
    expect(browser.page.get_by_text("1 of 2 warning")).to_have_count(2)
    browser.page.get_by_text("turquoise/web", exact=True).click()
    expect(browser.page).to_have_url(re.compile("/ui/~turquoise/dc1/services/web"))
    browser.press("Keys")
    browser.choose("Namespace", "All namespaces")
    browser.sees("This page shows one namespace")


def test_a_team_logs_in_and_allows_another_to_call(browser, agent):
    team = Team("crimson")
    team.fill(agent)
    browser.use("")
    browser.open("overview")
    browser.page.get_by_role("banner").get_by_role("button", name="Log in").click()
    browser.fill("Secret ID of a token", team.token)
    browser.press("Log in with token")
    expect(browser.page).to_have_url(re.compile("/ui/~crimson/"))
    browser.press("Intentions", "New intention")
    browser.fill("Source", "other/shop")
    browser.fill("Destination", "web")
    browser.save()
    browser.press("Test a call")
    browser.sees("Allowed by other/shop → web")


def test_a_namespace_is_made_edited_and_deleted(browser, agent):
    browser.open("namespaces")
    browser.press("New namespace")
    browser.fill("Name", "shop")
    browser.fill("Keys", "10")
    browser.save()
    browser.sees("0 of 10")
    browser.press("Edit")
    browser.fill("Keys", "")
    browser.fill("Default policies", "builtin/global-read-only")
    browser.save()
    browser.misses("0 of 10")
    stored = agent.get("/v1/namespace/shop")
    assert "Budget" not in stored and stored["ACLs"]["PolicyDefaults"][0]["Name"] == "builtin/global-read-only"
    browser.press("Delete…", "Delete")
    browser.sees("1 namespace")


def test_a_partition_is_made_and_shows_its_own_services(browser, agent):
    browser.open("partitions")
    browser.press("New partition")
    browser.fill("Name", "east")
    browser.fill("Instances", "10")
    browser.save()
    browser.sees("0 of 10")
    agent.put("/v1/catalog/register?partition=east", NODE | {"Service": {"Service": "eastern"}})
    agent.put("/v1/connect/intentions/exact?partition=east&source=default/default/web&destination=eastern", {"Action": "allow"})
    browser.press("Show its services")
    expect(browser.page).to_have_url(re.compile("/ui/_east/~default/dc1/services$"))
    browser.page.reload()
    browser.sees("eastern")
    browser.press("Intentions")
    browser.sees("default/default/web")
    browser.press("Services")
    browser.choose("Partition", "default")
    browser.sees("consul")
    browser.misses("eastern")


def test_the_administrator_of_a_partition_lands_in_it_and_makes_a_namespace(browser, agent):
    browser.use(create_partition(agent, "east"))
    browser.open("namespaces")
    expect(browser.page).to_have_url(re.compile("/ui/_east/~default/dc1/namespaces$"))
    browser.press("New namespace")
    browser.fill("Name", "shop")
    browser.save()
    assert agent.get("/v1/namespace/shop?partition=east")["Partition"] == "east"


def test_verdicts_cover_the_other_namespaces_and_partitions(browser, agent):
    Team("crimson").fill(agent)
    create_partition(agent, "east")
    check = {"CheckID": "alive", "Name": "alive", "ServiceID": "ledger", "Status": "critical"}
    agent.put("/v1/catalog/register?partition=east", NODE | {"Service": {"Service": "ledger"}, "Check": check})
    browser.open("overview")
    browser.sees("Checks fail in crimson")
    browser.page.get_by_text("east/default", exact=True).click()
    browser.sees("ledger: 1 of 1")
    browser.open("intentions/audit")
    browser.sees("crimson/crimson → crimson/web")
    browser.open("search?filter=ledger")
    browser.sees("east/default")


def test_deleting_a_default_policy_names_the_namespaces_that_lose_it(browser, agent):
    policy = agent.put("/v1/acl/policy", {"Name": "discovery"})
    agent.put("/v1/acl/role", {"Name": "finders", "Policies": [{"Name": "discovery"}]})
    agent.put("/v1/namespace", {"Name": "shop", "ACLs": {"PolicyDefaults": [{"Name": "discovery"}]}})
    agent.put("/v1/namespace", {"Name": "billing", "ACLs": {"RoleDefaults": [{"Name": "finders"}]}})
    browser.open(f"acls/policies/{policy['ID']}")
    browser.press("Delete…")
    browser.sees("All tokens of 2 namespaces have it by default")
