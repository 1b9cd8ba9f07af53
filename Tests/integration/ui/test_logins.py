"""Who sees and may do what."""
import json

from harness import get, program, wait_until
from playwright.sync_api import expect

from .datacenter import MANAGEMENT


def test_a_token_logs_in_and_out(browser):
    browser.use("")
    browser.open("services", "without a token")
    browser.press("Log in")
    browser.fill("Secret ID of a token", "wrong")
    browser.press("Log in with token")
    browser.sees("not found", "dialog")
    browser.picture("login")
    browser.fill("Secret ID of a token", MANAGEMENT)
    browser.press("Log in with token")
    browser.sees("payments")
    browser.press("Log out")
    browser.misses("payments")


def test_a_reader_is_told_which_right_is_missing(browser, dc):
    browser.use(dc.reader["SecretID"])
    for path, right in {
        "kv/motd/edit": "key:write on motd", "intentions/exact/api/web": "intention:write on api",
        "config/service-splitter/api": "service:write on api", "services/payments": "service:write on payments",
    }.items():
        browser.open(path)
        browser.sees(f"Read-only: needs {right}", ".detail")
        for name in "Edit", "Delete…", "Deregister…", "New key", "New intention", "New entry":
            expect(browser.control(name)).to_have_count(0)
    browser.open("acls/tokens", "acl:read")


def test_an_openid_provider_logs_in_and_its_token_ends_with_the_logout(browser, dc):
    issuer = f"http://{dc.agent.ip}:29500"
    dc.agent.spawn([program("oidc-provider-mock", "PyPI: oidc-provider-mock"), "--host", dc.agent.ip, "--port", "29500"])
    wait_until("the provider answers", lambda: get(f"{issuer}/.well-known/openid-configuration")[0] == 200)
    browser.open("acls/auth-methods/create")
    browser.type_code(json.dumps({"Name": "company", "Type": "oidc", "Config": {
        "OIDCDiscoveryURL": issuer, "OIDCClientID": "consul", "OIDCClientSecret": "hush", "AllowedRedirectURIs": [f"{dc.url}/ui/oidc/callback"]}}))
    browser.save()
    browser.misses("hush")
    browser.open("acls/binding-rules/create")
    browser.type_code(json.dumps({"AuthMethod": "company", "BindType": "role", "BindName": "observer"}))
    browser.save()
    browser.press("Nodes", "Log out", "Log in")
    browser.fill("Name of an OIDC auth method", "company")
    browser.press("Log in with provider")
    browser.page.locator("input[name=sub]").fill("operator")
    browser.page.keyboard.press("Enter")
    browser.sees("192.0.2.1")
    assert len(dc.find("/v1/acl/tokens?authmethod=company")) == 1
    browser.press("Log out")
    wait_until("the token is destroyed", lambda: not dc.find("/v1/acl/tokens?authmethod=company"))
