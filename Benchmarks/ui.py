"""How long the list of 5,000 services with 10 instances each takes."""
import statistics

FIRST_ROW = """window.painted = new Promise((done) => new MutationObserver(() => document.querySelector('.row') &&
  requestAnimationFrame(() => setTimeout(() => done(performance.now())))).observe(document, {childList: true, subtree: true}))"""
KEYSTROKES = """window.strokes = []; addEventListener('keydown', (event) =>
  requestAnimationFrame(() => setTimeout(() => strokes.push(performance.now() - event.timeStamp))))"""


def large(browser, dc):
    operations = [{"Node": {"Verb": "set", "Node": {"Node": f"n{number}", "Address": "192.0.2.1"}}} for number in range(500)]
    for number in range(50_000):
        node, name = f"n{number % 500}", f"service-{number // 10:04}"
        check = {"Node": node, "CheckID": name, "Name": "health", "ServiceID": name, "Status": "passing" if number % 997 else "critical"}
        operations += [{"Service": {"Verb": "set", "Node": node, "Service": {"ID": name, "Service": name, "Tags": [f"v{number % 3}"]}}},
                       {"Check": {"Verb": "set", "Check": check}}]
    for start in range(0, len(operations), 64):
        dc.put("/v1/txn", operations[start:start + 64])
    page, paints = browser.page, []
    page.add_init_script(FIRST_ROW)
    for _ in range(5):
        browser.open("services")
        paints.append(page.evaluate("painted"))
    page.locator(".list").evaluate("list => list.scrollTop = list.scrollHeight")
    browser.sees("service-4999")
    assert page.locator(".row").count() < 100
    page.keyboard.press("/")
    page.evaluate(KEYSTROKES)
    page.keyboard.type("service-4321", delay=150)
    browser.sees("1 found")
    for what, times in ("first rows", paints), ("keystroke", page.evaluate("strokes")):
        print(f"  {what}: median {statistics.median(times):.0f} ms, slowest {max(times):.0f} ms")
