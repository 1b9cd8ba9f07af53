"""How long the list of 5,000 services with 10 instances each takes."""
import statistics
import time

from harness import Agent
from ui.browser import Browser, running_chromium
from ui.datacenter import seeded_datacenter

from .measure import Figures, Run

FIRST_ROW = """window.painted = new Promise((done) => new MutationObserver(() => document.querySelector('.row') &&
  requestAnimationFrame(() => setTimeout(() => done(performance.now())))).observe(document, {childList: true, subtree: true}))"""
KEYSTROKES = """window.strokes = []; addEventListener('keydown', (event) =>
  requestAnimationFrame(() => setTimeout(() => strokes.push(performance.now() - event.timeStamp))))"""


def large_list(run: Run) -> Figures:
    """Until the first rows are painted, and from each key of a search to the next paint; then the overview and the search."""
    services = run.size(5000)
    with seeded_datacenter(run.binary) as datacenter, running_chromium() as chromium, Browser(chromium, datacenter.url) as browser:
        _register(datacenter.agent, services)
        page = browser.page
        page.add_init_script(FIRST_ROW)
        paints = []
        for _ in range(run.repeats(5)):
            browser.open("services")
            paints.append(page.evaluate("painted"))
        page.locator(".list").evaluate("list => list.scrollTop = list.scrollHeight")
        browser.sees(_name(services - 1))
        assert page.locator(".row").count() < 100, "the page has rows that are not visible"
        page.keyboard.press("/")
        page.evaluate(KEYSTROKES)
        page.keyboard.type(_name(4321 % services), delay=150)
        browser.sees("1 found")
        strokes = page.evaluate("strokes")
        start = time.perf_counter()
        browser.open("overview", "1 of 10 failing")
        overview = time.perf_counter() - start
        start = time.perf_counter()
        browser.open(f"search?filter={_name(services - 1)}", "11 matches")
        search = time.perf_counter() - start
    return {"first_rows_median_ms": statistics.median(paints), "first_rows_slowest_ms": max(paints),
            "keystroke_median_ms": statistics.median(strokes), "keystroke_slowest_ms": max(strokes),
            "overview_ms": 1000 * overview, "search_everything_ms": 1000 * search}


def _name(number: int) -> str:
    return f"service-{number:04}"


def _register(agent: Agent, services: int) -> None:
    operations: list[object] = [{"Node": {"Verb": "set", "Node": {"Node": f"n{number}", "Address": "192.0.2.1"}}} for number in range(500)]
    for number in range(10 * services):
        node, name = f"n{number % 500}", _name(number // 10)
        check = {"Node": node, "CheckID": name, "Name": "health", "ServiceID": name, "Status": "passing" if number % 997 else "critical"}
        operations += [{"Service": {"Verb": "set", "Node": node, "Service": {"ID": name, "Service": name, "Tags": [f"v{number % 3}"]}}},
                       {"Check": {"Verb": "set", "Check": check}}]
    for start in range(0, len(operations), 64):
        agent.put("/v1/txn", operations[start:start + 64])
