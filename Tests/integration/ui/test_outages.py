"""What the interface says when the datacenter, or the way to it, is broken."""
import re

import pytest
from harness import Agent, Cluster, get, program, wait_until
from playwright.sync_api import expect

from .browser import Browser
from .datacenter import CONFIG, IP, MANAGEMENT

pytestmark = pytest.mark.extended

SINCE = r"since \d\d:\d\d"
NGINX = """daemon off; pid nginx.pid; error_log stderr; user root; events {}
http { access_log off; client_body_temp_path body;
  server { listen IP:8080;
    location /consul/ {
      if (-f FOLDER/expired) { return 302 /sign-in; }
      if (-f FOLDER/down) { return 502; }
      proxy_pass AGENT/;
    }
    location /half/ui/ { proxy_pass AGENT/ui/; }
  }
}"""


@pytest.mark.duration(55)
def test_a_dead_node_ranks_first_and_a_lost_quorum_is_on_every_page(chromium, binary):
    config = {"acl": CONFIG["acl"], "ui_config": {"enabled": True}}
    with Cluster(binary, "127.79", config, clients=2, token=MANAGEMENT) as cluster:
        client, doomed = cluster.clients
        for number in range(6):
            doomed.register(f"job-{number % 3}", f"job-{number}", doomed.ip, 80)
        client.register("job-0", "job-0", client.ip, 80)
        client.register("archive", "archive", client.ip, 80)
        for number in range(5):
            check = {"Check": {"HTTP": f"http://{client.ip}:1/health", "Interval": "1s"}} if number < 2 else {}
            client.register("billing", f"billing-{number}", client.ip, 80, **check)
        client.put("/v1/agent/service/maintenance/archive?enable=true&reason=new+disks")
        client.put("/v1/kv/motd", b"hello")
        with Browser(chromium, client.url) as browser:
            browser.open("overview", "2 of 5 failing")
            doomed.kill()
            browser.sees("is down")
            browser.page.reload()
            causes = browser.page.get_by_role("list", name="causes").locator("summary")
            expect(causes.filter(has=browser.page.locator(".critical"))).to_contain_text([
                re.compile(f"{doomed.name} is down: 6 instances no instance left of job-1, job-2 · affects job-0 {SINCE}"),
                re.compile(f"billing: 2 of 5 failing connection refused.*{SINCE}")])
            expect(browser.page.get_by_role("list", name="maintenance")).to_contain_text(re.compile("archive: 1 of 1 in maintenance.*new disks"))
            browser.expand("is down")
            browser.sees(f"consul force-leave -prune {doomed.name}", ".particulars")
            browser.misses("catalog doctor")
            expect(causes.filter(has_text=doomed.name)).to_have_count(1)
            browser.pictures("dead-node")
            browser.open("services?status=critical", "2 of 3 failing")
            browser.misses("archive")

            first, second = (server for server in cluster.servers if server is not cluster.leader())
            first.kill()
            wait_until("the leader has noticed", lambda: any(check["Node"] == first.name for check in client.get("/v1/health/state/critical")))
            browser.page.goto(f"{client.url}/ui/dc1/overview")
            expect(causes.filter(has_text=first.name)).to_have_text([re.compile(f"{first.name} is down.*2 of 3 voters answer")])

            second.kill()
            wait_until("gossip has noticed", lambda: [member["Status"] for member in client.get("/v1/agent/members") if member["Name"] == second.name] == [4])
            browser.open("overview", "dc1 has no leader")
            browser.sees("There is no leader", ".summary")
            browser.page.reload()
            expect(causes.filter(has_text=second.name)).to_have_text([re.compile("1 of 3 voters can vote")])
            browser.pictures("no-leader")
            for path, text in {"kv/motd/edit": "hello", "acls/tokens": "your token", "services": "billing", "peers": "No peerings"}.items():
                browser.open(path, text)
                browser.sees("dc1 has no leader")


@pytest.mark.duration(15)
def test_a_server_whose_state_differs_is_on_the_overview(chromium, binary, unoptimised):
    config = {"acl": CONFIG["acl"], "ui_config": {"enabled": True}, "state_comparison_interval": "2s"}
    cluster = Cluster(binary, "127.79", config, clients=1, token=MANAGEMENT)
    wrong, client = cluster.servers[0], cluster.clients[0]
    wrong.binary = unoptimised
    wrong.environment["PROCONSUL_PLANTED_BUG"] = "lost-write"
    with cluster, Browser(chromium, client.url) as browser:
        client.put("/v1/kv/lost/key", "value")
        wait_until("it is suspended", lambda: "answers no requests" in wrong.log.read_text())
        cluster.wait_for_leader()
        browser.open("overview", f"The state of {wrong.name} differs from that of the majority in: KVS")
        browser.expand("differs")
        browser.sees("consul operator state repair", ".particulars")
        browser.pictures("differing-state")


def test_the_interface_works_under_a_prefix_and_names_what_a_proxy_does(browser, dc):
    agent, page, front = dc.agent, browser.page, f"http://{IP}:8080"
    settings = NGINX.replace("IP", IP).replace("FOLDER", str(agent.folder)).replace("AGENT", dc.url)
    agent.spawn([program("nginx", "Debian: nginx-light"), "-e", "stderr", "-p", agent.folder, "-c", agent.write("nginx.conf", settings)])
    wait_until("nginx answers", lambda: get(f"{front}/consul/v1/status/leader")[0] == 200)
    browser.url = f"{front}/consul"
    browser.use(MANAGEMENT)
    for start in "/", "/ui", "/ui/dc1/kv/config/api/database/edit":
        page.goto(browser.url + start)
        browser.press("Services")
        browser.sees("payments")
        assert page.url == f"{front}/consul/ui/dc1/services"
    browser.press("Command line")
    browser.sees(f"{front}/consul/v1/catalog/services", "dialog")
    browser.press("Close")
    for marker, text in {"expired": "asks you to sign in again", "down": "A proxy answers with 502"}.items():
        agent.write(marker, "")
        dc.instance(marker)
        browser.sees(text)
        browser.sees("payments")
        browser.pictures(f"proxy-{marker}")
        (agent.folder / marker).unlink()
        browser.misses(text)
    page.goto(f"{front}/half/ui/dc1/services")
    browser.sees("Nothing serves the API at /half/v1/")
    browser.misses("No services")


def test_an_unknown_datacenter_is_not_called_leaderless(browser, dc):
    browser.page.goto(f"{dc.agent.url}/ui/cd1/overview")
    browser.sees("This agent knows no datacenter “cd1”")
    browser.misses("no leader")


def test_an_empty_list_names_the_missing_permission(browser, dc):
    dc.put("/v1/acl/policy", {"Name": "half", "Rules": 'service_prefix "" { policy = "read" }'})
    browser.use(dc.put("/v1/acl/token", {"Policies": [{"Name": "half"}]})["SecretID"])
    for path, right in {"services": "node:read", "nodes": "node:read", "kv": "key:read", "sessions": "session:read"}.items():
        browser.open(path, f"a token needs {right}.")
    browser.open("overview", "that needs operator:read")
    browser.misses("all right")


def test_a_healthy_datacenter_is_called_all_right(browser, binary):
    with Agent(binary, "127.79.0.2") as agent:
        browser.page.goto(agent.url)
        browser.sees("Everything is all right")


def test_failures_are_shown_while_the_servers_run_consul(browser, binary, consul):
    with (Agent(consul, "127.79.0.2", mode="server") as server,
          Agent(binary, "127.79.0.3", {"ui_config": {"enabled": True}}, mode="client", join=[server.ip]) as client):
        client.register("billing", "billing", client.ip, 80, Check={"TCP": f"{client.ip}:1", "Interval": "1s"})
        browser.page.goto(client.url)
        browser.sees("billing: 1 of 1 failing")
        browser.sees("connection refused")
