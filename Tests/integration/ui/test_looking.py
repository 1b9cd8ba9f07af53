"""What the views show."""
import re
import urllib.parse

import pytest
from axe_playwright_python.base import AXE_SCRIPT
from harness import Agent, get, wait_until
from playwright.sync_api import expect

from .datacenter import MANAGEMENT

# The path of each view, and a text that it shows.
VIEWS = {
    "services": {
        "overview": "connection refused", "services": "disk 91%", "services/payments/instances": "connection refused",
        "services/api/topology": "p99", "services/api/routing": "90%", "services/api/upstreams": "127.0.0.1:9000",
        "services/api/intentions": "web → api", "services/api/tags": "version = v1", "config/service-splitter/api": "Splits",
        "peers": "to east", "services/api/canary": "0 of 0", "mesh": "✕ denied", "search?filter=api": "config entry",
    },
    "nodes_and_keys": {
        "nodes": "192.0.2.3", "nodes/app-3": "connection refused", "nodes/app-3/service-instances": "payments-3",
        "nodes/app-3/round-trip-time": "0.52 ms", "nodes/server-1/lock-sessions": "nightly job",
        "nodes/server-1/metadata": "consul-version", "cluster": "alive", "sessions/{session}": "Lock delay",
        "kv/config/api/database/edit": "postgres.service", "kv/config/create": "Review",
    },
    "access": {
        "intentions/exact/payments/api": "/charge", "intentions/test/api/reports": "Denied by", "intentions/create": "Review",
        "acls/tokens/{token}": "Reveal", "acls/tokens/create": "Expires", "acls/policies/{policy}": "node_prefix",
        "acls/roles/{role}": "Grants", "acls/auth-methods": "No auth methods", "acls/binding-rules/create": "BindType",
        "acls/explain": "Right or request", "acls/team": "Or expires at",
    },
}
# The rest of axe's report is large, and slow to bring over.
VIOLATIONS = "axe.run({resultTypes: ['violations']}).then(report => report.violations)"
DOCUMENTED = {"services-1440", "services-api-topology-1440", "services-api-routing-1440", "services-api-canary-1440", "overview-320"}


def fits(page):
    return page.evaluate("document.documentElement.scrollWidth <= innerWidth")


@pytest.mark.duration(60)
@pytest.mark.extended
def test_every_view_is_accessible_and_fits_the_screen(browser, dc):
    """Wide and light, narrow and dark."""
    page, findings = browser.page, []
    identifiers = {"token": dc.reader["AccessorID"], "policy": dc.policy, "role": dc.role, "session": dc.session}
    for path, text in (view for section in VIEWS.values() for view in section.items()):
        browser.open(path.format(**identifiers), text)
        browser.misses("Loading…")
        browser.pictures(re.sub(r"\W+", "-", path))
        page.evaluate(AXE_SCRIPT)
        for width, scheme in (1440, "light"), (320, "dark"):
            page.set_viewport_size({"width": width, "height": 640})
            page.emulate_media(color_scheme=scheme)
            name = re.sub(r"/{\w+}|\?.*", "", path).replace("/", "-") + f"-{width}"
            findings += [f"{name}: {found['id']} {found['nodes'][0]['html'][:90]}"
                         for found in page.evaluate(VIOLATIONS) if found["impact"] in ("serious", "critical")]
            findings += [] if fits(page) else [f"{name} is wider than the screen"]
            browser.picture(name, name in DOCUMENTED)
    assert not findings, "\n".join(findings)


def test_a_failing_check_is_one_click_away(browser):
    browser.open("services")
    browser.page.locator(".status.critical").click()
    browser.sees("connection refused", ".detail .checks li")
    browser.page.go_back()
    browser.page.get_by_text("postgres").click()
    browser.sees("postgres-1")
    browser.misses("Topology")
    expect(browser.control("Dashboard")).to_have_attribute("href", "https://grafana.example/d?service=postgres&dc=dc1")


@pytest.mark.extended
def test_changes_appear_but_rows_stay_put_under_the_pointer(browser, dc):
    browser.open("overview", "Recent changes")
    dc.instance("redis", status="critical", output="out of memory")
    browser.sees("out of memory")
    browser.sees("passing → failing")
    browser.open("services", "out of memory")
    first = browser.page.locator(".row").first
    first.hover()
    dc.instance("redis")
    expect(first).to_contain_text(re.compile("redis.*1 instance"))
    browser.page.mouse.move(0, 0)
    expect(first).to_contain_text("payments")


def test_the_keyboard_navigates_and_searches(browser):
    keys = browser.page.keyboard
    browser.open("overview", "Needs attention")
    keys.type("gn")
    browser.sees("192.0.2.1")
    keys.type("/app")
    browser.sees("3 found")
    for key in "Escape", "j", "j", "j", "k", "Enter":
        keys.press(key)
    browser.sees("app-2", "h1")
    keys.press("Escape")
    browser.sees("Nodes", "h1")
    keys.press("?")
    browser.sees("Next and previous row", "dialog")


@pytest.mark.extended
def test_the_topology_shows_figures_and_leads_to_a_denial(browser):
    browser.open("services/api/topology", "120/s · 0.5% errors")
    browser.press("✕ denied")
    browser.sees("reports → api", ".detail")


@pytest.mark.extended
def test_calls_that_cannot_arrive_are_marked(browser, dc):
    dc.instance("api", tags=["v1"], upstreams=["postgres"])
    for path in "services/api/topology", "mesh":
        browser.open(path, "✕ no sidecar")
    browser.open("services/api/routing", "v2 is empty")
    expect(browser.page.locator(".graph g.broken")).to_have_count(1)
    dc.instance("api", 3, tags=["v1"], upstreams=[], version="v2")
    browser.misses("is empty")


@pytest.mark.extended
def test_the_list_of_services_begins_with_the_worst_and_its_cause_and_finds_addresses(browser, dc):
    dc.instance("redis", status="critical", output='Get "http://192.0.2.1/": dial tcp 192.0.2.1:80: connect: no route to host')
    browser.open("services", 'no route to host: Get "http')
    expect(browser.page.locator(".row").first).to_contain_text("redis")
    browser.open("services?filter=192.0.2.3", "5 found")


def test_the_metrics_proxy_passes_on_only_queries_and_no_token(browser, dc):
    browser.open("services/api/topology", "120/s")
    proxy = f"{dc.url}/v1/internal/ui/metrics-proxy"
    assert get(f"{proxy}/api/v1/query?query=up")[0] == 403
    for path in "/api/v1/admin/tsdb/snapshot", "/api/v1/query/%2e%2e/status", "/api/v1/query%3F":
        assert get(f"{proxy}{path}?token={MANAGEMENT}")[0] == 403, path
    assert get(f"{proxy}/api/v1/query?query=up&token={MANAGEMENT}")[0] == 200
    assert "/api/v1/query?query=up" in [path for path, _ in dc.prometheus.requests]
    for path, headers in dc.prometheus.requests:
        assert headers["X-Scope"] == "shop" and MANAGEMENT not in f"{path}{headers}"


@pytest.mark.duration(20)
def test_markup_in_any_field_is_shown_as_text(browser, dc):
    """Markup and 200 characters in every field that clients can set."""
    text = "\"'><img src=x class=planted onerror=alert(1)>" + "Donaudampfschifffahrtsgesellschaftskapitän" * 4
    name = urllib.parse.quote(text, safe="")
    node = {"Node": text, "Address": text, "NodeMeta": {"a": text}, "TaggedAddresses": {text: text}}
    dc.put("/v1/catalog/register", {
        **node, "Service": {"Service": text, "ID": text, "Address": text, "Tags": [text], "Meta": {"a": text}},
        "Check": {"CheckID": text, "Name": text, "Notes": text, "Output": text, "Type": text, "ServiceID": text, "Status": "critical"}})
    dc.instance("caller", upstreams=[text])
    dc.put(f"/v1/kv/{name}/{name}", text.encode())
    dc.put(f"/v1/connect/intentions/exact?source={name}&destination={name}", {"Action": "deny", "Description": text})
    dc.put("/v1/config", {"Kind": "service-router", "Name": "caller", "Meta": {"a": text}, "Routes": [
        {"Match": {"HTTP": {"PathPrefix": f"/{text}", "Header": [{"Name": text, "Exact": text}]}}, "Destination": {"Service": text}}]})
    session = dc.put("/v1/session/create", {"Name": text})["ID"]
    policy = dc.put("/v1/acl/policy", {"Name": "marked", "Description": text, "Rules": f"# {text}"})["ID"]
    role = dc.put("/v1/acl/role", {"Name": "marked", "Description": text})["ID"]
    token = dc.put("/v1/acl/token", {"Description": text, "Policies": [{"Name": "global-management"}]})
    dc.put("/v1/acl/auth-method", {"Name": "marked", "Type": "aws-iam", "Description": text, "DisplayName": text,
                                   "Config": {"BoundIAMPrincipalARNs": ["arn:aws:iam::123456789012:role/a"]}})
    rule = dc.put("/v1/acl/binding-rule", {"AuthMethod": "marked", "Description": text, "BindType": "role", "BindName": "marked"})["ID"]
    browser.use(token["SecretID"])
    browser.page.set_viewport_size({"width": 320, "height": 640})
    for path in (
        "overview", "services", f"services/{name}", f"services/{name}/tags", "services/caller/topology", "services/caller/upstreams",
        "services/caller/routing", "mesh", "search?filter=planted", "nodes", f"nodes/{name}", f"nodes/{name}/metadata", f"nodes/{name}/service-instances",
        f"kv/{name}/{name}/edit", f"intentions/exact/{name}/{name}", "config/service-router/caller", f"sessions/{session}",
        f"acls/policies/{policy}", f"acls/roles/{role}", f"acls/tokens/{token['AccessorID']}", "acls/auth-methods/marked",
        f"acls/binding-rules/{rule}",
    ):
        browser.open(path, "<img src=x class=planted")
        browser.misses("Loading…")
        assert browser.page.locator(".planted").count() == 0 and fits(browser.page), path


def test_the_page_says_that_its_agent_is_gone_and_recovers(browser, binary):
    """At another path, and without access control."""
    settings = {"ui_config": {"content_path": "/my/console"}}
    with Agent(binary, "127.79.0.2", settings) as agent:
        agent.register("before", "before", agent.ip, 80)
        browser.page.goto(agent.url)
        browser.press("Keys")
        browser.sees("consul kv put")
        browser.press("Access")
        browser.sees("Access control is off")
        browser.press("Services")
        browser.sees("before")
        assert browser.page.url == f"{agent.url}/my/console/dc1/services"
        agent.stop()
        browser.sees("has not answered since")
        browser.sees("before")
        browser.picture("gone")
        agent.start().wait_until_ready()
        agent.register("after", "after", agent.ip, 80)
        browser.sees("after")
        browser.misses("has not answered")


@pytest.mark.extended
def test_a_peering_is_established_and_shows_its_imports_and_its_problem(browser, dc):
    with Agent(dc.agent.binary, "127.79.0.2", {"datacenter": "east", "ports": {"grpc_tls": 8503}}) as east:
        east.register("ledger", "ledger-1", "192.0.2.77", 80)
        wait_until("the mesh has a root", lambda: east.get("/v1/connect/ca/roots")["Roots"])
        browser.page.goto(f"{east.url}/ui/east/peers")
        browser.press("New peering")
        browser.fill("Name for the other cluster", "shop")
        browser.press("Generate a token")
        token = browser.page.locator(".copyable pre").text_content()
        browser.page.goto(f"{east.url}/ui/east/peers/shop")
        browser.fill("Service to export", "ledger")
        browser.press("Export…", "Save")
        browser.sees("to shop")
        browser.open("peers")
        browser.press("New peering")
        browser.fill("Name for the other cluster", "east")
        browser.fill("Its token, if you have one", token)
        browser.press("Establish")
        browser.sees("active")
        browser.sees("ledger")
        browser.pictures("peering")
        browser.open("services?filter=192.0.2.77", "from peer east")
        browser.open("search?filter=192.0.2.77", "from peer east")
        browser.open("peers/east", "active")
        browser.page.get_by_text("ledger", exact=True).click()
        browser.sees("192.0.2.77:80")
    browser.open("peers/east")
    browser.sees("127.79.0.2:8503", ".banner.critical")
    browser.press("Delete…", "Delete")
    browser.sees("No peerings")
