"""What is in use can be seen, and tightened, in the browser."""
import re

import pytest
from harness import Agent, wait_until
from playwright.sync_api import expect

from .browser import Browser
from .datacenter import IP

pytestmark = pytest.mark.extended


@pytest.mark.duration(20)
def test_a_token_shows_its_last_use_and_its_least_policy_and_is_disabled(browser, dc):
    accessor, secret = dc.reader["AccessorID"], dc.reader["SecretID"]
    browser.open(f"acls/tokens/{accessor}")
    browser.press("Record")
    browser.sees("Stop recording")
    assert dc.agent.request("GET", "/v1/kv/motd", token=secret).status == 200
    wait_until("it is reported", lambda: dc.find(f"/v1/acl/least-policy/{accessor}")["Rules"])
    browser.open(f"acls/tokens/{accessor}", 'key "motd" { policy = "read" }')
    browser.sees("Wider than needed in read-only")
    browser.sees("server-1", ".facts")
    browser.sees("used ", f'.row[href*="{accessor}"] .aside')
    browser.pictures("least-policy")
    browser.press("Disable…", "Disable")
    browser.sees("disabled", ".facts")
    assert dc.agent.request("GET", "/v1/kv/motd", token=secret).status == 403
    browser.press("Enable…", "Enable")
    browser.misses("disabled", ".facts")
    assert dc.agent.request("GET", "/v1/kv/motd", token=secret).status == 200


@pytest.mark.duration(15)
def test_the_calls_that_a_denial_would_cut_are_listed_and_allowed(browser, dc):
    browser.open("intentions/create/mail/*")
    browser.choose("Action", "deny in audit mode")
    browser.save(warning="these calls pass")
    for source in "backup", "cron", "shop":
        dc.agent.call("POST", "/v1/agent/connect/authorize", {"Target": "mail", "ClientCertURI": f"spiffe://a.consul/ns/default/dc/dc1/svc/{source}"})
    wait_until("all are reported", lambda: len(dc.find("/v1/connect/intentions/audit")["Calls"]) == 3)
    browser.open("intentions")
    browser.press("Audit")
    browser.sees("cron → mail")
    browser.page.get_by_text("backup → mail").click()
    browser.sees("Last seen")
    browser.pictures("audit")
    browser.press("Allow this call…", "Save")
    browser.misses("backup → mail")
    assert dc.find("/v1/connect/intentions/exact?source=backup&destination=mail")["Action"] == "allow"
    assert dc.find("/v1/connect/intentions/exact?source=cron&destination=mail") is None
    browser.press("Allow all listed calls…", "Save")
    browser.sees("No reported call would be denied")
    assert dc.find("/v1/connect/intentions/exact?source=cron&destination=mail")["Action"] == "allow"


def test_a_denial_in_audit_mode_does_not_look_like_an_allowed_call(browser, dc):
    dc.put("/v1/connect/intentions/exact?source=web&destination=api", {"Action": "allow", "AuditDeny": True})
    dc.put("/v1/connect/intentions/exact?source=api&destination=payments", {"Permissions": [
        {"Action": "allow", "HTTP": {"PathPrefix": "/charge"}}, {"Action": "allow", "AuditDeny": True, "HTTP": {"PathPrefix": "/refund"}}]})
    for path in "mesh", "services/api/topology":
        browser.open(path)
        expect(browser.page.locator(".label.audited")).to_have_count(2)
        browser.sees("▲ would be denied")
        browser.sees("▲ by request, audited")
    browser.pictures("audited-topology")
    browser.open("intentions/test/api/web", "Passes in audit mode, but would be denied by web → api")
    browser.open("intentions/test/payments/api?path=/refund", "Passes in audit mode, but would be denied by permission 2")
    browser.open("intentions/test/payments/api?path=/charge", "Allowed by permission 1")


def test_default_deny_in_audit_mode_marks_the_calls_without_an_intention(chromium, binary):
    with Agent(binary, IP, {"ui_config": {"enabled": True}}) as agent, Browser(chromium, agent.url) as browser:
        agent.put("/v1/connect/intentions/exact?source=web&destination=api", {"Action": "allow"})
        browser.open("intentions/test/db/web", "Allowed by default")
        agent.put("/v1/config", {"Kind": "mesh", "AuditDefaultDeny": True})
        browser.open("intentions/test/db/web", "Passes in audit mode, but would be denied by default")
        browser.open("intentions/test/api/web", "Allowed by web → api")


def test_tokens_lead_with_their_identity_and_the_unused_ones_can_be_listed(browser, dc):
    tokens = {name: dc.put("/v1/acl/token", {"ServiceIdentities": [{"ServiceName": name}]}) for name in ("busy", "idle", "stale")}
    uses = [{"AccessorID": token["AccessorID"], "LastUsed": f"2100-01-{day}T14:00:00Z", "Agent": "server-1"}
            for token, day in ((dc.find("/v1/acl/token/self"), 20), (tokens["busy"], 20), (tokens["stale"], 10))]
    browser.context.route(re.compile("/v1/acl/token-uses"), lambda route: route.fulfill(json={"TrackedSince": "2000-01-01T00:00:00Z", "Uses": uses}))
    browser.page.clock.set_fixed_time("2100-01-20T14:30:00Z")
    browser.open("acls/tokens")
    expect(browser.page.locator(".row", has_text="service busy").locator(".aside")).to_have_text("used in the last hour")
    expect(browser.page.locator(".row", has_text="service stale").locator(".aside")).to_have_text(re.compile(r"used Jan 1\d, \d\d:\d\d–\d\d:\d\d"))
    browser.page.set_viewport_size({"width": 1280, "height": 560})
    browser.picture("tokens-1280", is_documented=True)
    browser.pictures("tokens")
    names = browser.page.locator(".row .name", has_text="service ")
    for option, expected in ("No recorded use", ["idle"]), ("Unused for 7 days", ["idle", "stale"]), ("Unused for 30 days", ["idle"]):
        browser.choose("Last use", option)
        expect(names).to_have_text([f"service {name}" for name in expected])


def test_a_sameness_group_is_made_and_a_service_is_exported_to_it(browser, dc):
    browser.open("peers")
    browser.press("New sameness group")
    browser.fill("Name", "twins")
    browser.fill("Name of the peer", "east")
    browser.press("Review and save…", "Save")
    browser.sees("default for failover")
    assert dc.find("/v1/config/sameness-group/twins")["Members"] == [{"Peer": "east"}]
    browser.fill("Service to export", "mail")
    browser.choose("Kind", "sameness group")
    browser.fill("Name of the sameness group", "twins")
    browser.press("Export…", "Save")
    browser.sees("mail")
    browser.pictures("sharing")
    assert {"Name": "mail", "Consumers": [{"SamenessGroup": "twins"}]} in dc.find("/v1/config/exported-services/default")["Services"]
