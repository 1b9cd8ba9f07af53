"""The history of a service, what the overview takes from it, and the last good answers."""
import re

import pytest
from harness import Cluster, wait_until
from playwright.sync_api import expect

from .browser import Browser

pytestmark = pytest.mark.extended


@pytest.mark.duration(20)
def test_a_strip_shows_what_flapped_and_what_changed_before_and_an_outage_is_named(chromium, binary):
    with Cluster(binary, "127.79", {"ui_config": {"enabled": True}}, servers=1, clients=1) as cluster:
        [client] = cluster.clients
        for name in "web-1", "web-2":
            client.register("web", name, client.ip, 80, Check={"CheckID": name, "Name": "ready", "TTL": "1h", "Status": "passing"})
        for size in b"8", b"4", b"0":
            client.put("/v1/kv/web/pool-size", size)
        client.cli("intention", "create", "-deny", "web", "db")
        for verb, status in ("fail", "critical"), ("pass", "passing"):
            client.put(f"/v1/agent/check/{verb}/web-2?note=pool+is+{status}")
            wait_until("the catalog has it", lambda status=status: client.get("/v1/health/checks/web")[1]["Status"] == status)

        with Browser(chromium, client.url) as browser:
            browser.open("services/web/history", "until now")
            flapping = browser.page.locator(".strips li").first
            expect(flapping).to_contain_text("web-2")
            for text in "passing → failing", "pool is critical", "service-intentions db written", "not registered":
                browser.sees(text)
            expect(browser.page.locator(".changes li", has_text="pool-size")).to_have_text(
                re.compile(r"s earlier.*key web/pool-size written.*the latest of 3 changes"))
            expect(browser.page.locator("h2")).to_contain_text(re.compile(r"At \d\d:\d\d:\d\d, "))
            expect(browser.page.locator(".axis span").first).to_have_text(re.compile(r"\d\d:\d\d"))
            browser.pictures("timeline")
            browser.press("key web/pool-size")
            browser.sees("History of web/pool-size")

            cluster.servers[0].kill()
            browser.open("services/web/instances", "web-2")
            browser.sees("the last good answers", "body")


def test_the_overview_names_what_changed_before_a_failure_and_who_changed_it(browser, dc):
    deployer = dc.put("/v1/acl/token", {"Description": "Deploy pipeline", "Policies": [{"Name": "global-management"}]})
    for pool in 10, 1:
        assert dc.agent.request("PUT", "/v1/kv/config/accounts/pool", str(pool), token=deployer["SecretID"]).status == 200
    dc.put(f"/v1/kv/locks/accounts?acquire={dc.session}", "held")
    dc.put("/v1/kv/config/accountsbook", "unrelated")
    for number in 1, 2:
        dc.instance("accounts", number, "critical", "no connection to the database is free", ["v2"])
    dc.put("/v1/kv/written-afterwards", "1")

    browser.page.set_viewport_size({"width": 1280, "height": 800})
    browser.open("overview", "accounts: 2 of 3 failing")
    browser.expand("accounts")
    before = browser.page.get_by_label("changes before accounts failed")
    expect(before.locator("li").first).to_have_text(re.compile("earlier.*key config/accounts/pool written by Deploy pipeline"))
    expect(before.locator("li", has_text="key ")).to_have_count(1)
    expect(browser.page.get_by_label("changes", exact=True).locator("li").first).to_contain_text("key written-afterwards written")
    browser.pictures("overview-failure")
    before.get_by_role("link", name="Deploy pipeline").click()
    browser.sees(deployer["AccessorID"], ".detail")


def test_an_author_whose_token_is_deleted_has_a_short_id(browser, dc):
    gone = dc.put("/v1/acl/token", {"Policies": [{"Name": "global-management"}]})
    assert dc.agent.request("PUT", "/v1/kv/motd", "bye", token=gone["SecretID"]).status == 200
    dc.agent.call("DELETE", f"/v1/acl/token/{gone['AccessorID']}")
    browser.open("overview", f"key motd written by token {gone['AccessorID'][:8]} ")


def test_the_axis_of_a_long_history_has_round_times_and_each_period_is_at_its_time(browser, dc):
    """The servers cannot be made to wait for an hour, so their answer gets earlier times."""
    dc.put("/v1/kv/config/payments/timeout", "50ms")
    for status in "passing", "critical":
        dc.instance("payments", 3, status, "HTTP GET /health: 503 after 52 ms", ["v2"])
    dc.instance("payments", 2, "warning", "HTTP GET /health: 429", ["v2"])
    changes = dc.find("/v1/catalog/history?service=payments")
    minutes = [52, 40, 25, 18]
    for change in changes:
        change["Time"] = f"2100-01-20T14:{minutes.pop(0):02}:07Z" if change.get("PreviousStatus") else "2100-01-20T14:00:00Z"
    key = dc.find("/v1/kv-history/config/payments/timeout")[0] | {"Time": "2100-01-20T14:39:25Z"}
    browser.context.route(re.compile(r"/v1/catalog/history\?service="), lambda route: route.fulfill(json=changes))
    browser.context.route(re.compile("/v1/kv-history/"), lambda route: route.fulfill(json=[key]))
    browser.page.clock.set_fixed_time("2100-01-20T15:00:00Z")
    browser.page.set_viewport_size({"width": 1280, "height": 720})
    browser.open("services/payments/history")
    expect(browser.page.locator(".axis span")).to_have_text([re.compile(r"^\d\d:(00|15|30|45)$")] * 4)
    strip = browser.page.locator(".strip").first
    failure = strip.locator("button.critical").last
    whole, part = strip.bounding_box(), failure.bounding_box()
    assert (part["x"] - whole["x"]) / whole["width"] == pytest.approx(40 / 60, abs=0.01)
    failure.click()
    browser.sees("42 s earlier")
    browser.picture("timeline-1280", is_documented=True)


def test_the_overview_counts_instances_on_failing_nodes_and_admits_what_a_busy_key_hides(browser, dc):
    for number in range(110):
        dc.put("/v1/kv/beat", str(number))
    dc.instance("accounts", 1, "critical", "no connection")
    dc.put("/v1/catalog/register", {"Node": "app-2", "Address": "192.0.2.2", "Check": {"Name": "disk", "Status": "critical"}})
    browser.open("overview", "accounts: 2 of 3 failing")
    browser.expand("accounts")
    browser.sees("Only the last 100 changes of keys are shown", ".just-before")
