"""Nothing is saved that differs from what was seen, nothing typed is lost, and nobody is locked out."""
import pytest
from playwright.sync_api import expect


def test_lines_keep_their_ends_and_the_diff_shows_them(browser, dc):
    keys = browser.page.keyboard
    for before, after in (b"x=1\r\n", b"x=15\r\ny\r\n"), (b"x=1\r\nz\nw\r\n", b"x=15\r\ny\r\nz\nw\r\n"):
        dc.put("/v1/kv/settings", before)
        browser.open("kv/settings/edit")
        browser.press("Edit")
        browser.page.locator(".code.editable").click()
        for key in "Control+Home", "End", "5", "Enter", "y":
            keys.press(key, delay=100)
        browser.press("Review and save…")
        browser.sees("- x=1␍+ x=15␍+ y␍", "dialog .diff")
        browser.press("Save")
        expect(browser.control("Edit")).to_be_visible()
        assert dc.value("settings") == after


@pytest.mark.extended
def test_broken_values_and_empty_rules_are_saved_only_after_a_warning(browser, dc):
    for name, text, warning in (("a.json", "{1", "not valid JSON"), ("a.yml", "a: [1", "not valid YAML"), ("a.hcl", "a = {", "not valid HCL"),
                                ("b.yaml", "a: !Ref b", None)):
        browser.open("kv/create")
        browser.fill("Key", name)
        browser.type_code(text)
        browser.save(warning)
        assert dc.value(name) == text.encode()
    browser.open("kv/motd/edit")
    browser.press("Edit")
    browser.type_code('"pool": 20}')
    browser.save(warning="not valid JSON")
    browser.open("acls/policies/create")
    browser.fill("Name", "mistyped")
    browser.type_code('keys_prefix "a/" { policy = "read" }')
    browser.save(warning="grants nothing")


@pytest.mark.extended
def test_what_was_typed_is_saved_or_asked_about(browser, dc):
    questions = []
    browser.page.on("dialog", lambda dialog: (questions.append(dialog.type), dialog.accept()))
    for path, field in ("kv/create", "Key"), ("acls/team", "Team"), ("acls/roles/create", "Name of the policy"), ("peers?view=create", "Name for the other cluster"):
        browser.open(path)
        browser.fill(field, "typed")
        browser.press("Nodes")
        browser.sees("192.0.2.1")
    assert questions == ["confirm"] * 4
    browser.open("acls/tokens/create")
    browser.fill("Name of the policy", "read-only")
    browser.save()
    assert len(dc.find(f"/v1/acl/tokens?policy={dc.policy}")) == 2


@pytest.mark.duration(10)
def test_the_last_management_token_and_built_in_records_are_guarded(browser, dc):
    own = dc.find("/v1/acl/token/self")["AccessorID"]
    dc.put("/v1/acl/token", {"Policies": [{"Name": "global-management"}], "ExpirationTTL": "1h"})
    answers = ["yes", "allow lockout"]
    browser.page.on("dialog", lambda dialog: dialog.accept(answers.pop(0) if dialog.type == "prompt" else None))
    browser.open(f"acls/tokens/{own}")
    browser.press("Edit", "Remove policy global-management", "Review and save…", "Save anyway")
    browser.sees("No lasting management token")
    assert dc.find("/v1/acl/token/self")["Policies"]
    dc.put("/v1/acl/role", {"Name": "admin", "Policies": [{"Name": "global-management"}]})
    dc.put("/v1/acl/token", {"Roles": [{"Name": "admin"}]})
    browser.press("Review and save…")
    browser.sees("the token that you are logged in with", "dialog")
    browser.pictures("own-token")
    browser.open("acls/policies/00000000-0000-0000-0000-000000000001", "Built in")
    expect(browser.control("Edit").or_(browser.control("Delete…"))).to_have_count(0)
    browser.open("acls/tokens/00000000-0000-0000-0000-000000000002", "Built in")
    expect(browser.control("Edit").or_(browser.control("Delete…"))).to_have_text(["Edit"])

    [other] = dc.find(f"/v1/acl/tokens?role={dc.find('/v1/acl/role/name/admin')['ID']}")
    dc.put(f"/v1/acl/token/{own}", {"Policies": [{"ID": dc.put("/v1/acl/policy", {"Name": "acls", "Rules": 'acl = "write"'})["ID"]}]})
    browser.open(f"acls/tokens/{other['AccessorID']}")
    browser.press("Delete…", "Delete")
    browser.misses("Accessor ID")
    assert answers == [] and other not in dc.find("/v1/acl/tokens")
