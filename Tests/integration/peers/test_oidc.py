"""Somebody logs in with a browser at an OpenID provider, and with the command line only."""
import json
import os
import subprocess
import urllib.parse

import pytest
from harness import Agent, get, program, wait_until

MANAGEMENT = "e8a1c0de-5eed-4a11-9b00-0000000000a1"
CONFIG = {"acl": {"enabled": True, "tokens": {"initial_management": MANAGEMENT}}}
PORT = 29500
LISTENER = "127.0.0.1:8550"
REDIRECT = f"http://{LISTENER}/oidc/callback"

# Stands for the browser: opens the page of the provider, says who somebody is, and goes where it is sent.
BROWSER = """#!/usr/bin/env python3
import sys, urllib.parse, urllib.request
form = urllib.parse.urlencode({"sub": "alice"}).encode()
urllib.request.urlopen(urllib.request.Request(sys.argv[1], data=form, method="POST"), timeout=60).read()
"""


@pytest.fixture
def agent(binary):
    """An agent whose auth method `company` trusts a provider beside it."""
    provider = program("oidc-provider-mock", "Tests/integration/requirements.txt")
    with Agent(binary, config=CONFIG, token=MANAGEMENT) as agent:
        agent.spawn([provider, "--host", agent.ip, "--port", str(PORT), "--user-claims", json.dumps({"sub": "alice", "groups": ["eng"]})])
        issuer = f"http://{agent.ip}:{PORT}"
        wait_until("the provider answers", lambda: get(f"{issuer}/.well-known/openid-configuration")[0] == 200)
        agent.put("/v1/acl/auth-method", {
            "Name": "company", "Type": "oidc", "MaxTokenTTL": "5m",
            "Config": {"OIDCDiscoveryURL": issuer, "OIDCClientID": "consul", "OIDCClientSecret": "hush",
                       "AllowedRedirectURIs": [REDIRECT], "ClaimMappings": {"sub": "user"}, "ListClaimMappings": {"groups": "groups"}}})
        agent.put("/v1/acl/binding-rule", {
            "AuthMethod": "company", "BindType": "service", "BindName": "desk-${value.user}", "Selector": "eng in list.groups"})
        yield agent


def test_a_login_through_the_browser_yields_a_token_until_logout(agent):
    browser = agent.write("browser", BROWSER)
    os.chmod(browser, 0o700)
    sink = os.path.join(agent.folder, "token")
    login = subprocess.run(
        [agent.binary, "login", "-method=company", "-type=oidc", f"-token-sink-file={sink}", "-meta", "host=laptop",
         f"-oidc-callback-listen-addr={LISTENER}"],
        env={**os.environ, "BROWSER": browser, "CONSUL_HTTP_ADDR": agent.url}, capture_output=True, text=True, timeout=120, check=False)
    assert login.returncode == 0, login.stderr
    assert os.stat(sink).st_mode & 0o777 == 0o600
    with open(sink, encoding="utf-8") as file:
        secret = file.read()
    token = agent.call("GET", "/v1/acl/token/self", token=secret)
    assert token["ServiceIdentities"] == [{"ServiceName": "desk-alice"}], token
    assert token["AuthMethod"] == "company" and token["Local"] and "ExpirationTime" in token, token
    assert token["Description"].endswith('{"host":"laptop"}'), token
    agent.call("POST", "/v1/acl/logout", token=secret)
    assert agent.request("GET", "/v1/acl/token/self", token=secret).status == 403


def test_nobody_is_sent_elsewhere_or_returns_from_a_login_that_was_not_begun_here(agent):
    begin = {"AuthMethod": "company", "RedirectURI": "http://evil.example/", "ClientNonce": "n"}
    refusal = agent.request("POST", "/v1/acl/oidc/auth-url", begin, token="")
    assert refusal.status == 400
    assert "unauthorized redirect_uri" in refusal.text
    url = agent.call("POST", "/v1/acl/oidc/auth-url", {**begin, "RedirectURI": REDIRECT}, token="")["AuthURL"]
    query = urllib.parse.parse_qs(urllib.parse.urlsplit(url).query)
    assert query["client_id"] == ["consul"]
    assert query["code_challenge_method"] == ["S256"]
    for change in ({"ClientNonce": "other"}, {"State": "st_other"}):
        back = {"AuthMethod": "company", "State": query["state"][0], "Code": "c", "ClientNonce": "n", **change}
        assert agent.request("POST", "/v1/acl/oidc/callback", back, token="").status == 400
