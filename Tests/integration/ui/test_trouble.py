"""What can be read at a glance in a datacenter with 25 services, a dead node and a failing mesh."""
import re

import pytest
from harness.enrolled import Enrolled
from playwright.sync_api import expect

from .browser import Browser

pytestmark = pytest.mark.extended

UNAVAILABLE = "HTTP GET http://192.0.2.1:8080/internal/health/ready?checks=database,queue,cache: 503 Service Unavailable Output: no database"


@pytest.fixture
def troubled(browser, dc):
    """Ten services are in the mesh. 90 % of the calls to api go to a subset whose only instance is on the dead node."""
    for name, upstreams in {"edge": ["web"], "cart": ["api"], "ledger": [], "audit": []}.items():
        dc.instance(name, upstreams=upstreams)
    dc.instance("accounts", upstreams=["ledger"])
    dc.instance("payments", upstreams=["ledger", "audit"])
    for number in range(10):
        dc.instance(f"worker-{number}", 1 + number % 4)
    dc.instance("api", 4, upstreams=[], version="v2")
    dc.put("/v1/catalog/register", {"Node": "app-4", "Address": "192.0.2.4", "Check": {
        "CheckID": "serfHealth", "Name": "Serf Health Status", "Status": "critical", "Output": "Agent not live or unreachable"}})
    dc.put("/v1/config", {"Kind": "service-splitter", "Name": "api", "Splits": [
        {"Weight": 10, "ServiceSubset": "v1"}, {"Weight": 90, "ServiceSubset": "v2"}]})
    dc.put("/v1/config", {"Kind": "service-intentions", "Name": "*", "Sources": [{"Name": "*", "Action": "allow"}]})
    dc.put("/v1/kv/config/accounts/pool", "1")
    dc.put("/v1/catalog/register", {"Node": "app-1", "Address": "192.0.2.1", "Check": {
        "CheckID": "alias", "Name": "Connect Sidecar Aliasing accounts-1", "Type": "alias", "ServiceID": "accounts-1-sidecar-proxy",
        "Status": "critical"}})
    dc.instance("accounts", 1, "critical", UNAVAILABLE)
    browser.page.set_viewport_size({"width": 1280, "height": 720})
    return dc


def test_each_cause_has_one_line_and_all_fit_the_first_screen(browser, troubled):
    browser.open("overview", "90% of the traffic to api fails: subset v2 of api in dc1 has no healthy instance")
    lines = browser.page.locator(".causes summary")
    for text in "app-4", "accounts", "payments", "search":
        expect(lines.filter(has_text=text)).to_have_count(1)
    expect(lines.filter(has_text="90% of the traffic")).to_contain_text("app-4 is down")
    browser.misses("Aliasing")
    assert all(line.bounding_box()["height"] < 48 for line in lines.all())
    assert browser.page.locator(".tallies").bounding_box()["y"] < 620
    browser.pictures("trouble-overview")
    browser.expand("accounts")
    browser.sees("key config/accounts/pool written", ".particulars")
    browser.picture("overview-1280", is_documented=True)
    browser.page.set_viewport_size({"width": 375, "height": 720})
    browser.open("overview", "90% of the traffic")
    assert browser.page.evaluate("document.documentElement.scrollHeight") < 2 * 720
    expect(lines.filter(has_text="accounts").get_by_text(re.compile(r"since \d"))).to_be_visible()


def test_failing_traffic_has_a_line_of_its_own_if_a_dead_node_does_not_explain_all_of_it(browser, troubled):
    troubled.instance("api", 3, upstreams=[], version="v2")
    troubled.put("/v1/catalog/register", {"Node": "app-3", "Address": "192.0.2.3", "Check": {
        "CheckID": "listening", "Name": "Listening", "ServiceID": "api-3-sidecar-proxy", "Status": "critical"}})
    browser.open("overview", "90% of the traffic to api fails")
    line = browser.page.locator(".causes summary", has_text="90% of the traffic")
    expect(line.locator(".status")).to_have_text("traffic")


def test_a_split_to_a_subset_without_healthy_instances_is_reported_until_it_has_one(browser, troubled):
    def reported(token):
        findings = troubled.agent.request("GET", "/v1/operator/diagnose", token=token).json()["Findings"]
        return [finding["Status"] for finding in findings if finding["Check"] == "traffic"]

    troubled.put("/v1/acl/policy", {"Name": "operator", "Rules": 'operator = "read"'})
    operator = troubled.put("/v1/acl/token", {"Policies": [{"Name": "operator"}]})["SecretID"]
    assert (reported(troubled.agent.token), reported(operator)) == (["warning"], [])
    browser.open("services/api/routing", "90% of the calls of route 2 fail: subset v2 of api has no healthy instance.")
    browser.sees("v2: none healthy", ".graph")
    browser.pictures("trouble-routing")
    troubled.instance("api", 3, upstreams=[], version="v2")
    browser.misses("no healthy instance")
    assert reported(troubled.agent.token) == ["passing"]

    troubled.put("/v1/config", {"Kind": "service-resolver", "Name": "planned", "ConnectTimeout": "1s"})
    assert reported(troubled.agent.token) == ["passing"]
    browser.open("services/planned/routing", "No target has an instance in the mesh")
    troubled.instance("cart", upstreams=["planned"])
    assert reported(troubled.agent.token) == ["warning"]


def test_the_mesh_fits_a_laptop_and_labels_only_what_is_unusual(browser, troubled):
    browser.open("mesh", "✕ denied")
    graph = browser.page.locator(".graph")
    expect(graph.locator(".box")).to_have_count(10)
    expect(graph).not_to_contain_text("allowed")
    assert graph.evaluate("element => element.scrollWidth <= element.clientWidth")
    browser.pictures("trouble-mesh")
    browser.press("edge → web: allowed")
    browser.sees("edge → web", "h1")


def test_the_topology_has_an_upstream_that_is_redirected_to_a_peer(browser, dc):
    dc.put("/v1/config", {"Kind": "service-resolver", "Name": "stock", "Redirect": {"Service": "inventory", "Peer": "east"}})
    dc.put("/v1/config", {"Kind": "service-resolver", "Name": "accounts", "Redirect": {"Service": "accounts", "Peer": "east"}})
    dc.instance("cart", upstreams=["stock", "accounts", "search"])
    for path in "services/cart/topology", "mesh?filter=cart":
        browser.open(path)
        for name in "inventory", "accounts":
            expect(browser.page.locator(".graph .box", has_text=name)).to_contain_text("at peer east")


def test_a_list_has_headings_and_a_reason_begins_with_its_status_code(browser, troubled):
    browser.open("services", "503 Service Unavailable · no database · HTTP GET")
    expect(browser.page.locator(".headings span")).to_have_text(["Service", "Health", "Reason", "Kind and tags"])
    browser.pictures("trouble-services")


def test_a_value_has_its_author_and_its_time(browser):
    browser.open("kv/motd/edit")
    expect(browser.page.locator(".detail")).to_contain_text(re.compile(r"Written \d.* by Initial Management Token"))


@pytest.mark.duration(15)
def test_the_cluster_page_shows_releases_and_enrollment_and_machines_come_last_among_the_tokens(chromium, binary):
    with Enrolled(binary, prefix="127.79", config={"ui_config": {"enabled": True}}) as datacenter:
        datacenter.add("client-1")
        datacenter.join_token("-uses=5", "-description=web tier")
        datacenter.first.put("/v1/acl/token", {"Description": "zookeeper"})
        with Browser(chromium, datacenter.first.url) as browser:
            browser.use(datacenter.token)
            browser.open("cluster", "all agents run Proconsul 0.")
            browser.open("cluster", "no upgrade is under way")
            for text in "2 enrolled", "client · enrolled", "used 0 of 5 times · web tier":
                browser.sees(text)
            # A real rotation waits for a silent agent only until gossip gives up on it.
            status = datacenter.first.get("/v1/operator/enrollment")
            status |= {"Changes": ["rotate-gossip-key"], "StepsTaken": 2, "WaitingFor": ["client-1"]}
            browser.context.route(re.compile(r"/v1/operator/enrollment(\?|$)"), lambda route: route.fulfill(json=status))
            browser.open("cluster", "replacing the gossip key, step 2 of 3")
            browser.sees("Waiting forclient-1")
            browser.pictures("cluster-enrolled")
            browser.open("acls/tokens")
            expect(browser.page.locator(".row .name")).to_contain_text(["zookeeper", "client-1 (agent token)", "server-1 (DNS token)"])
