"""The switches between namespaces and between partitions, the view across all namespaces, and their pages."""
import re

import pytest
from harness import Agent, wait_until
from playwright.sync_api import expect
from tenancy.partitions import create_partition
from tenancy.teams import ENABLED, NODE, Team

from .browser import Browser
from .datacenter import CONFIG, IP, MANAGEMENT

pytestmark = pytest.mark.extended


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
    browser.press("Delete…")
    browser.fill("To confirm, type shop", "sho")
    expect(browser.control("Delete")).to_be_disabled()
    browser.fill("To confirm, type shop", "shop")
    browser.press("Delete")
    browser.sees("1 namespace")


def test_a_full_quota_is_marked_in_the_list_and_on_the_pages_of_its_namespace(browser, agent):
    for name, limit in ("shop", 1), ("billing", 5):
        agent.put("/v1/namespace", {"Name": name, "Budget": {"Keys": limit}})
        agent.put(f"/v1/kv/motd?ns={name}", "hello")
    browser.open("namespaces/shop", "1 of 1, quota full")
    expect(browser.page.locator(".row", has_text="quota full: keys").locator(".name")).to_have_text(["shop"])
    browser.pictures("full-quota")
    browser.page.goto(f"{agent.url}/ui/~shop/dc1/kv")
    browser.sees("The namespace shop has reached its quota of keys")


@pytest.mark.parametrize(("scope", "text"), [("~shpo", "namespace “shpo”"), ("_esat/~default", "partition “esat”")])
def test_an_unknown_scope_does_not_look_empty(browser, agent, scope, text):
    browser.page.goto(f"{agent.url}/ui/{scope}/dc1/services")
    browser.sees(f"The {text} does not exist")


def test_a_phone_shows_each_switch_with_its_label_and_the_release(browser, agent):
    create_partition(agent, "east")
    browser.page.set_viewport_size({"width": 375, "height": 700})
    browser.open("services", "consul")
    for label in "Datacenter", "Partition", "Namespace":
        expect(browser.page.locator(".scope > span", has_text=label)).to_be_visible()
        assert browser.page.get_by_label(label, exact=True).bounding_box()["width"] >= 90
    assert browser.page.evaluate("document.documentElement.scrollWidth <= innerWidth")
    release = agent.get("/v1/agent/self")["Member"]["Tags"]["build"].partition("proconsul-")[2].partition("+")[0]
    expect(browser.page.locator("footer")).to_contain_text(f"Proconsul {release}")
    browser.pictures("scopes")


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


def test_an_intention_of_another_partition_is_changed_there(browser, agent):
    create_partition(agent, "east")
    agent.put("/v1/connect/intentions/exact?source=web&destination=api", {"Action": "deny"})
    browser.open("intentions")
    expect(browser.page).to_have_url(re.compile("/ui/~default/"))
    browser.press("New intention")
    browser.fill("Source", "web")
    browser.fill("Destination", "east/default/api")
    browser.save()
    browser.sees("web → east/default/api")
    browser.press("Delete…", "Delete")
    wait_until("east has none", lambda: agent.get("/v1/connect/intentions?partition=east") == [])
    assert [it["Action"] for it in agent.get("/v1/connect/intentions")] == ["deny"]


def test_an_arrow_to_another_partition_leads_to_the_verdict_of_that_call(browser, agent):
    create_partition(agent, "east")
    for namespace in "shop", "billing":
        agent.put("/v1/namespace?partition=east", {"Name": namespace})
    upstreams = [{"DestinationName": "pay", "DestinationPartition": "east", "DestinationNamespace": namespace, "LocalBindPort": 9191 + number}
                 for number, namespace in enumerate(["shop", "billing"])]
    agent.register("front", "front", agent.ip, 80, Connect={"SidecarService": {"Proxy": {"Upstreams": upstreams}}})
    agent.put("/v1/connect/intentions/exact?source=front&destination=east/billing/pay", {"Action": "allow"})
    browser.open("intentions/test/east%2Fbilling%2Fpay/front", "is not exported")
    agent.cli("services", "export", "-name=east/billing/pay", "-consumer-partitions=default")
    for path in "mesh", "services/front/topology":
        for namespace, verdict in ("shop", "Denied by default"), ("billing", "Allowed by front → east/billing/pay"):
            browser.open(path, f"east/{namespace}/pay")
            browser.page.locator(f'main a[href$="mesh/front/east%2F{namespace}%2Fpay"]').first.dispatch_event("click")
            browser.sees(verdict)


def test_the_overview_of_a_namespace_knows_failing_nodes_shared_entries_and_their_authors(browser, agent):
    agent.put("/v1/namespace", {"Name": "shop"})
    agent.put("/v1/catalog/register", {"Node": "elsewhere", "Address": "192.0.2.9", "Check": {"Name": "disk", "Status": "critical"}})
    agent.put("/v1/catalog/register", NODE)

    def report(status):
        check = {"CheckID": "alive", "Name": "alive", "ServiceID": "cart", "Status": status}
        agent.put("/v1/catalog/register?ns=shop", NODE | {"Service": {"Service": "cart"}, "Check": check})

    report("passing")
    agent.put("/v1/config", {"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": "http"}})
    report("critical")
    browser.page.goto(f"{agent.url}/ui/~shop/dc1/overview")
    expect(browser.page.get_by_label("changes", exact=True)).to_contain_text("proxy-defaults global written by Initial Management Token")
    expect(browser.page.locator(".tallies a", has_text="Nodes")).to_contain_text("1 failing")
    expect(browser.page.get_by_label("changes", exact=True)).to_contain_text("cart on")
    expect(browser.page.get_by_label("changes", exact=True)).not_to_contain_text(f"node {NODE['Node']}")
    browser.press("Nodes")
    expect(browser.page.locator(".row", has_text="elsewhere")).to_contain_text("failing")


def test_three_switches_do_not_overlap_on_a_laptop(browser, agent):
    create_partition(agent, "east")
    browser.page.set_viewport_size({"width": 1280, "height": 700})
    browser.open("services", "consul")
    expect(browser.page.locator(".scope")).to_have_count(3)
    assert browser.page.evaluate("[...document.querySelectorAll('.scope')].every(it => it.scrollWidth <= it.clientWidth)")
    browser.picture("three-switches")
