"""Folders, history and the tools of the editor."""
import json

import pytest
from harness import wait_until
from playwright.sync_api import expect

pytestmark = pytest.mark.extended

FLAGS = 18446744073709551615


def test_a_value_is_found_in_and_formatted_without_changing_its_numbers(browser, dc):
    dc.put("/v1/kv/ids.json", b'{"id":12345678901234567890,"rate":1.50,"text":"a, {b}","none":[ ],"ids":[1,2]}')
    browser.open("kv/ids.json/edit")
    expect(browser.page.get_by_label("Syntax")).to_have_value("JSON")
    browser.fill("Find in the value", "ID")
    browser.sees("2 matches")
    expect(browser.page.locator(".found")).to_have_count(2)
    browser.press("Copy value", "Edit", "Format")
    browser.save()
    assert dc.value("ids.json").decode() == (
        '{\n  "id": 12345678901234567890,\n  "rate": 1.50,\n  "text": "a, {b}",\n  "none": [],\n  "ids": [\n    1,\n    2\n  ]\n}')
    browser.page.get_by_label("Search keys").focus()
    browser.page.keyboard.press("Control+v")
    expect(browser.page.get_by_label("Search keys")).to_have_value('{"id":12345678901234567890,"rate":1.50,"text":"a, {b}","none":[ ],"ids":[1,2]}')


def test_a_folder_is_renamed_exported_and_imported_with_its_bytes_and_flags(browser, dc):
    dc.put(f"/v1/kv/config/bytes?flags={FLAGS}", b"\xff\x00")
    for number in range(40):
        dc.put(f"/v1/kv/config/many/{number}", b"")
    original = dc.agent.cli("kv", "export", "config/").stdout
    browser.open("kv/config/?view=rename")
    dc.put("/v1/kv/taken/bytes", b"")
    browser.fill("New name", "taken")
    browser.press("Review and save…")
    browser.sees("There is a key with the new name of config/bytes")
    browser.fill("New name", "moved")
    browser.press("Review and save…")
    browser.sees("2 transactions", "dialog")
    browser.press("Save anyway")
    with browser.page.expect_download() as download:
        browser.press("Export")
    assert dc.find("/v1/kv/config/?keys") is None
    assert download.value.path().read_text() == original.replace('"config/', '"moved/')

    browser.press("Import")
    browser.type_code(json.dumps([{"key": "a", "value": "YQ=="}, {"key": "b", "value": "%"}]))
    browser.press("Review and save…")
    browser.sees("Entry 2 (b) has a value that is not base64")
    browser.page.get_by_label("File from consul kv export").set_input_files(dc.agent.write("export.json", original))
    browser.sees("config/api/database")
    browser.press("Review and save…")
    browser.pictures("import")
    browser.press("Save")
    wait_until("all keys are back", lambda: dc.agent.cli("kv", "export", "config/").stdout == original)
    browser.open("kv/motd/edit")
    browser.press("Duplicate")
    browser.fill("New name", "greeting")
    browser.save()
    assert dc.value("greeting") == dc.value("motd")


def test_the_history_names_authors_and_brings_back_a_deleted_key(browser, dc):
    for value in b"5432", b"543":
        dc.put("/v1/kv/db/port", value)
    dc.agent.call("DELETE", "/v1/kv/db/port")
    browser.open("kv/db/port/edit", "No such key")
    browser.press("History")
    browser.sees("by Initial Management Token")
    browser.sees("- 5432+ 543")
    browser.pictures("history")
    browser.control("Go back to this…").last.click()
    browser.press("Save")
    browser.sees("rolled back")
    assert dc.value("db/port") == b"5432"

    dc.put("/v1/kv/db/host", b"new")
    browser.open("kv/db/?view=history", "db/host")
    browser.control("Go back to this…").first.click()
    browser.sees("- db/host: new", "dialog")
    dc.put("/v1/kv/db/port", b"meanwhile")
    browser.press("Save")
    browser.sees("Nothing was saved")
    browser.sees("+ meanwhile")
    browser.control("Go back to this…").last.click()
    browser.press("Save")
    wait_until("the folder is as it was", lambda: dc.value("db/host") is None and dc.value("db/port") == b"5432")
