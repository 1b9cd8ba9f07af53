"""What is in use can be seen, and tightened, in the browser."""

import pytest
from harness import wait_until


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
    browser.sees("server-1", f'.row[href*="{accessor}"] .aside')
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
    dc.agent.call("POST", "/v1/agent/connect/authorize", {"Target": "mail", "ClientCertURI": "spiffe://a.consul/ns/default/dc/dc1/svc/cron"})
    wait_until("it is reported", lambda: dc.find("/v1/connect/intentions/audit")["Calls"])
    browser.open("intentions")
    browser.press("Audit")
    browser.sees("cron → mail")
    browser.pictures("audit")
    browser.press("Allow the listed calls…", "Save")
    browser.sees("No reported call would be cut")
    assert dc.find("/v1/connect/intentions/exact?source=cron&destination=mail")["Action"] == "allow"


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
