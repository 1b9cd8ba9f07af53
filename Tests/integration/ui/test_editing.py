"""Changes, as the agent has them afterwards."""
import json
import os
import subprocess
import urllib.parse

from harness import wait_until
from playwright.sync_api import expect

from .datacenter import MANAGEMENT


def run_line(browser, dc, tool):
    """Runs the command line that the open dialog offers."""
    browser.page.locator("dialog summary").click()
    line = browser.page.locator("dialog .copyable pre", has_text=f"{tool} ").first.text_content()
    variables = {**os.environ, "CONSUL_HTTP_ADDR": dc.url, "CONSUL_HTTP_TOKEN": MANAGEMENT}
    result = subprocess.run(["sh", "-c", f'consul() {{ "{dc.agent.binary}" "$@"; }}; {line}'], env=variables, capture_output=True, check=False)
    assert result.returncode == 0, (line, result.stderr)


def test_keys_are_created_changed_and_deleted(browser, dc):
    page = browser.page
    browser.open("kv")
    browser.press("New key")
    browser.fill("Key", "motd")
    browser.press("Review and save…", "Save")
    browser.sees("exists already")
    browser.fill("Key", "shop/colour")
    page.locator(".code.editable").click()
    page.keyboard.type("blue", delay=30)
    browser.save()
    assert dc.value("shop/colour") == b"blue"
    page.get_by_label("Syntax").select_option("YAML")
    page.reload()
    expect(page.get_by_label("Syntax")).to_have_value("YAML")
    browser.press("Edit")
    browser.type_code("green")
    browser.press("Review and save…")
    browser.sees("- blue+ green", "dialog .diff")
    browser.press("Save and keep editing")
    browser.sees("Saved.")
    assert dc.value("shop/colour") == b"green"
    for tool in "curl", "consul":
        text = f"@it's $HOME\nby {tool}"
        browser.type_code(text)
        browser.press("Review and save…")
        run_line(browser, dc, tool)
        assert dc.value("shop/colour") == text.encode()
        page.keyboard.press("Escape")
        browser.press("Take theirs")
    browser.type_code("red")
    # Playwright declines the question whether to discard it.
    browser.press("Nodes")
    browser.save()
    browser.press("Delete…", "Delete")
    browser.misses("shop/")
    assert dc.value("shop/colour") is None
    browser.press("Expand all")
    browser.sees("theme")
    browser.press("web/", "Delete folder…")
    browser.sees("deletes 1 key", "dialog")
    browser.press("Delete folder")
    wait_until("the folder is gone", lambda: dc.value("config/web/theme") is None)
    assert dc.value("config/api/database")


def test_a_concurrent_edit_is_shown_and_never_overwritten(browser, dc):
    key = "config/api/database"
    before = dc.value(key).decode()
    browser.page.emulate_media(color_scheme="dark")
    browser.open(f"kv/{key}/edit")
    browser.page.get_by_label("Syntax").select_option("JSON")
    browser.press("Edit")
    browser.type_code(before.replace("20", "50"))
    dc.put(f"/v1/kv/{key}", before.replace("true", "false").encode())
    browser.sees('"tls": false', ".banner ins")
    expect(browser.control("Review and save…")).to_be_disabled()
    browser.picture("conflict", is_documented=True)
    browser.press("Keep mine", "Review and save…")
    browser.sees('"tls": false', "dialog .diff")
    browser.picture("review")

    def overtake(route):
        dc.put(f"/v1/kv/{key}", b"at the last moment")
        route.continue_()

    browser.page.route(lambda url: "cas=" in url, overtake, times=1)
    browser.press("Save")
    browser.sees("at the last moment", ".banner")
    assert dc.value(key) == b"at the last moment"
    browser.press("Keep mine")
    browser.save()
    assert b"50" in dc.value(key)


def test_odd_names_line_ends_and_flags_survive_an_edit(browser, dc):
    key, value = urllib.parse.quote("odd/a b?#%ü/edit"), "\ufeffone\r\ntwo\r\n"
    dc.put(f"/v1/kv/{key}?flags=3304740253564472344", value.encode())
    browser.open(f"kv/{key}/edit")
    browser.press("Edit")
    browser.page.locator(".code.editable").click()
    browser.page.keyboard.press("Control+End")
    browser.page.keyboard.type("three", delay=30)
    browser.save()
    assert dc.value(key) == f"{value}three".encode(), dc.value(key)
    assert dc.find(f"/v1/kv/{key}")[0]["Flags"] == 3304740253564472344
    dc.put("/v1/kv/odd/bytes", b"\xff\x00")
    browser.press("bytes")
    browser.sees("not text")
    browser.sees("Delete…")
    expect(browser.control("Edit")).to_have_count(0)


def test_intentions_are_created_changed_and_deleted(browser, dc):
    path = "/v1/connect/intentions/exact?source=web&destination=search"
    browser.open("intentions/test")
    browser.fill("Source", "web")
    browser.fill("Destination", "search")
    browser.sees("Denied by default")
    browser.press("Write an intention for this call")
    browser.save()
    assert dc.find(path)["Action"] == "allow"
    browser.press("Edit")
    browser.choose("Action", "by request")
    browser.press("GET", "Review and save…", "Save and restrict web → search")
    browser.misses("Review and save…")
    assert dc.find(path)["Permissions"][0]["HTTP"]["Methods"] == ["GET"]
    browser.press("Delete…", "Delete and deny web → search")
    browser.misses("web → search")
    assert dc.find(path) is None
    older = dc.agent.call("POST", "/v1/connect/intentions", {"SourceName": "web", "DestinationName": "redis", "Action": "allow", "Meta": {"a": "b"}})
    browser.open("intentions/exact/redis/web")
    browser.press("Edit")
    browser.choose("Action", "deny")
    browser.save()
    stored = dc.find(f"/v1/connect/intentions/{older['ID']}")
    assert (stored["Action"], stored["Meta"]) == ("deny", {"a": "b"}), stored


def test_config_entries_are_created_changed_and_deleted(browser, dc):
    path, entry = "/v1/config/service-defaults/mailer", {"Kind": "service-defaults", "Name": "mailer", "Protocol": "grpc"}
    browser.open("config/create")
    browser.type_code(json.dumps(entry))
    browser.save()
    browser.press("Edit")
    browser.type_code(json.dumps({**entry, "Name": "other"}))
    browser.press("Review and save…")
    browser.sees("cannot change")
    browser.type_code(json.dumps({**entry, "Protocol": "http2"}))
    browser.save()
    assert dc.find(path)["Protocol"] == "http2"
    browser.press("Delete…")
    run_line(browser, dc, "consul")
    browser.sees("No such config entry")
    # What is read can be written back.
    for name in "service-intentions/payments", "service-resolver/api":
        browser.open(f"config/{name}")
        browser.press("Edit")
        browser.page.locator(".code.editable .CodeMirror").evaluate("element => element.CodeMirror.replaceSelection(' ')")
        browser.save()
    browser.press("Delete…")
    browser.sees("service-splitter/api", "dialog")
    browser.press("Delete")
    browser.sees("subset", "dialog .banner")


def test_policies_roles_and_tokens_are_made_and_explained(browser, dc):
    browser.open("acls/policies/create")
    browser.fill("Name", "shop")
    browser.type_code('key_prefix "shop/" {\n  policy = = "write"\n}\n')
    browser.press("Review and save…")
    expect(browser.page.locator(".CodeMirror-code > div").nth(1).locator(".line-problem")).to_be_visible()
    browser.picture("policy-error")
    browser.type_code('key_prefix "shop/" {\n  policy = "write"\n}\n')
    browser.save()
    browser.press("Roles", "New role")
    browser.fill("Name", "shopkeeper")
    browser.fill("Name of the policy", "shop")
    browser.press("Add")
    browser.save()
    browser.press("Tokens", "New token")
    browser.fill("Expires after", "1h")
    browser.save(warning="has no grants")
    accessor = browser.page.url.rsplit("/", 1)[1]
    browser.press("Edit")
    browser.page.get_by_label("Grant", exact=True).select_option("role")
    browser.fill("Name of the role", "shopkeeper")
    browser.press("Add")
    browser.save()
    secret = dc.find(f"/v1/acl/token/{accessor}")["SecretID"]
    browser.misses(secret)
    browser.press("Reveal")
    browser.sees(secret)
    browser.press("Explain this token’s permissions")
    for question, answer in ("key write other", "Denied"), ('key:read on "shop/a"', "Allowed"), ("key:write other", "Denied"), ("PUT /v1/kv/shop/a", "Allowed"):
        browser.fill("Right or request", question)
        browser.page.keyboard.press("Enter")
        browser.sees(answer)
    browser.press("shop", "Delete…")
    browser.sees("1 role will lose it: shopkeeper", "dialog")
    browser.press("Delete")
    wait_until("the policy is gone", lambda: dc.find("/v1/acl/policy/name/shop") is None)


def test_instances_nodes_and_sessions_are_removed(browser, dc):
    dc.instance("dead", 7, "critical")
    browser.open("services/dead")
    browser.press("Deregister…", "Deregister")
    browser.sees("No instances")
    assert dc.find("/v1/catalog/service/dead") == []
    browser.open("nodes/app-7")
    browser.press("Deregister…", "Deregister")
    wait_until("the node is gone", lambda: dc.find("/v1/catalog/node/app-7") is None)
    session = dc.put("/v1/session/create", {})["ID"]
    browser.open(f"sessions/{session}")
    browser.press("Invalidate…", "Invalidate")
    wait_until("the session is gone", lambda: not dc.find(f"/v1/session/info/{session}"))
