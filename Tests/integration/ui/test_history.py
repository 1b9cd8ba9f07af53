"""The history of a service, and the last good answers."""
import pytest
from harness import Cluster, wait_until
from playwright.sync_api import expect

from .browser import Browser


@pytest.mark.duration(20)
def test_a_strip_shows_what_flapped_and_what_changed_before_and_an_outage_is_named(chromium, binary):
    with Cluster(binary, "127.79", {"ui_config": {"enabled": True}}, servers=1, clients=1) as cluster:
        [client] = cluster.clients
        for name in "web-1", "web-2":
            client.register("web", name, client.ip, 80, Check={"CheckID": name, "Name": "ready", "TTL": "1h", "Status": "passing"})
        client.put("/v1/kv/web/pool-size", b"0")
        client.cli("intention", "create", "-deny", "web", "db")
        for verb, status in ("fail", "critical"), ("pass", "passing"):
            client.put(f"/v1/agent/check/{verb}/web-2?note=pool+is+{status}")
            wait_until("the catalog has it", lambda status=status: client.get("/v1/health/checks/web")[1]["Status"] == status)

        with Browser(chromium, client.url) as browser:
            browser.open("services/web/history", "until now")
            flapping = browser.page.locator(".strips li").first
            expect(flapping).to_contain_text("web-2")
            flapping.locator("button.critical").click()
            for text in "passing → critical", "pool is critical", "key web/pool-size written", "service-intentions db written":
                browser.sees(text)
            browser.pictures("history")

            cluster.servers[0].kill()
            browser.open("services/web/instances", "web-2")
            browser.sees("the last good answers", "body")
