"""Everyday tasks from the overview, each within its number of clicks. Typing into a field counts as no click."""
import re

import pytest
from playwright.sync_api import expect

pytestmark = pytest.mark.extended


def test_the_overview_says_why_something_is_red(browser):
    browser.open("overview")
    browser.sees("payments: 1 of 3 failing", ".summary")
    expect(browser.page.locator(".causes summary").first).to_contain_text(re.compile(r"connection refused.*since \d\d:\d\d"))
    browser.expand("payments")
    browser.sees("payments-3 on app-3", ".particulars")


def test_one_search_finds_everything_and_leads_to_a_key(browser, dc):
    browser.open("overview", "Needs attention")
    browser.page.keyboard.press("Control+k")
    for text, row in {
        "192.0.2.3:8080 pay": "payments-3", "accounts-2-sidecar": "on app-2", "version=v1 redis": "redis-1", "app-3": "192.0.2.3", "splitter": "config entry",
        dc.reader["AccessorID"][:8]: "Wall dashboard", "storefront": "web → api", "theme": "config/web/theme",
    }.items():
        browser.fill("Search everything", text)
        # The row comes first: until it is there, the count may be that of the search before.
        browser.sees(row, ".row")
        browser.sees("1 match")
    browser.page.keyboard.press("Enter")
    browser.page.keyboard.press("Enter")
    browser.press("Edit")
    browser.type_code("{}")
    browser.save()
    assert (dc.value("config/web/theme"), browser.clicks) == (b"{}", 3)


def test_order_and_filters_live_in_the_address_and_bookmarks_of_consul_open(browser):
    browser.open("services")
    browser.choose("Order", "Z to A")
    browser.choose("Status", "Unhealthy")
    browser.page.reload()
    expect(browser.page.locator(".row .name")).to_have_text(["search", "payments"])
    for path, text in {
        "dc1/services?status=passing&kind=not-in-mesh&sort=Name:asc": "5 found", "dc1/routing-config/api": "90%",
        "dc1/intentions/default:default:web:default:default:api": "The storefront", "dc1/services/api/intentions/create": "New intention",
        "_default/~default/dc1/nodes/app-3/metadata": "Addresses", "dc1/overview/server-status": "Raft", "#/dc1/nodes": "192.0.2.1",
        "dc1/services/payments/instances/app-3/payments-3/addresses": "connection refused", "settings": "Needs attention",
    }.items():
        browser.page.goto(f"{browser.url}/ui/{path}")
        browser.sees(text)


def test_a_team_gets_access_in_one_flow(browser, dc):
    browser.open("overview")
    browser.press("Access", "Access for a team")
    browser.fill("Team", "observer")
    browser.fill("Expires after", "8h")
    browser.pictures("team")
    browser.press("Review and save…", "Save")
    assert browser.clicks == 4
    # A role has this name.
    browser.sees("Nothing was saved")
    assert dc.find("/v1/acl/policy/name/observer") is None
    browser.fill("Team", "shop")
    browser.press("Review and save…", "Save")
    secret = browser.page.locator(".copyable pre").text_content()
    assert [dc.agent.request("PUT", f"/v1/kv/{key}", b"1", token=secret).status for key in ("shop/a", "shopping/a")] == [200, 403]

    browser.press("Team shop", "Clone")
    browser.choose("Grant", "builtin/service")
    browser.fill("Name for the template", "till")
    browser.save()
    browser.sees("builtin/service till", ".detail")
    clone = dc.find(f"/v1/acl/token/{browser.page.url.rsplit('/', 1)[1]}")
    assert clone["Roles"][0]["Name"] == "shop" and clone["ExpirationTime"]
    browser.open("acls/policies/create")
    browser.fill("Name", "built")
    browser.press("Add a rule")
    browser.fill("Name or prefix", 'a"b/')
    browser.save()
    assert dc.find("/v1/acl/policy/name/built")["Rules"] == 'key_prefix "a\\"b/" {\n  policy = "read"\n}\n'


def test_a_path_is_allowed_and_tested_without_json(browser, dc):
    browser.open("overview")
    browser.press("Intentions", "New intention")
    browser.fill("Source", "web")
    browser.fill("Destination", "search")
    browser.choose("Action", "by request")
    browser.fill("Path", "/find")
    browser.press("GET")
    browser.pictures("permissions")
    browser.save()
    assert browser.clicks == 7
    assert dc.find("/v1/connect/intentions/exact?source=web&destination=search")["Permissions"] == [
        {"Action": "allow", "HTTP": {"PathPrefix": "/find", "Methods": ["GET"]}}]
    browser.press("Test a call")
    browser.fill("Path", "/find/shoes?size=9")
    browser.sees("Allowed by permission 1")
    browser.pictures("tester")
    browser.fill("Method", "POST")
    browser.sees("Denied by default")


def test_a_canary_is_a_slider_that_warns_of_a_share_for_nobody(browser, dc):
    dc.instance("accounts", 3, "critical", upstreams=[], version="2.0")
    dc.put("/v1/catalog/register", {"Node": "app-3", "Address": "192.0.2.3", "Check": {
        "Name": "sidecar", "ServiceID": "accounts-3-sidecar-proxy", "Status": "critical"}})
    browser.open("overview")
    browser.press("Services")
    browser.page.get_by_text("accounts", exact=True).click()
    browser.press("Canary")
    browser.sees("2 of 2 instances healthy")
    browser.fill("Share of 2-0", "5")
    browser.sees("5% of the requests go to 2-0, which has no healthy instance")
    browser.press("Review and save…", "Save and cut off traffic to accounts")
    browser.misses("not split yet")
    # The row and the slider are two more.
    assert browser.clicks == 4
    splits = dc.find("/v1/config/service-splitter/accounts")["Splits"]
    assert {split["ServiceSubset"]: split["Weight"] for split in splits} == {"v1": 95, "2-0": 5}
    browser.open("services/api/canary", "120/s · 0.5% errors · p99 38 ms")


def test_an_entry_can_be_written_in_hcl(browser, dc):
    browser.open("config/create")
    browser.type_code('kind = "service-defaults"\nname = "mailer"\nprotocl = "grpc"\n')
    browser.press("Review and save…")
    browser.sees('did you mean "Protocol"?')
    browser.type_code('kind = "service-defaults"\nname = "mailer"\nprotocol = "grpc"\nmesh_gateway { mode = "local" }\n')
    browser.save()
    assert dc.find("/v1/config/service-defaults/mailer")["MeshGateway"] == {"Mode": "local"}


def test_the_topology_has_every_upstream(browser, dc):
    upstreams = [{"DestinationName": "api"}, {"DestinationName": "absent"}, {"DestinationName": "api", "Datacenter": "dc2"},
                 {"DestinationName": "ledger", "DestinationPeer": "east"}, {"DestinationName": "nearest", "DestinationType": "prepared_query"}]
    dc.instance("shop")
    dc.put("/v1/catalog/register", {"Node": "app-1", "Address": "192.0.2.1", "Service": {
        "Kind": "connect-proxy", "Service": "shop-sidecar-proxy", "Port": 21000, "Proxy": {"DestinationServiceName": "shop", "Upstreams": [
            {**upstream, "LocalBindPort": 9000 + place} for place, upstream in enumerate(upstreams)]}}})
    for path in "services/shop/topology", "mesh?filter=shop":
        browser.open(path)
        expect(browser.page.locator(".graph .box")).to_have_text(
            ["shop1 instance", "api3 instances", "absentno instances", "apiin dc2", "ledgerat peer east", "nearestprepared query"])
