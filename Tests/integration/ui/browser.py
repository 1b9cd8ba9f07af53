"""A tab in which no script may fail, no policy may be violated, and nothing may be asked of another host."""
import pathlib
import re
import urllib.parse

from datacenter import MANAGEMENT
from playwright.sync_api import expect

PROJECT = pathlib.Path(__file__).resolve().parents[2]
expect.set_options(timeout=15_000)


class Browser:
    def __init__(self, chromium, datacenter, options):
        self.datacenter, self.options, self.problems = datacenter, options, []
        self.context = chromium.new_context(viewport={"width": 1440, "height": 800}, locale="en-US")
        self.context.set_default_timeout(15_000)
        self.page = self.context.new_page()
        self.page.on("pageerror", lambda error: self.problems.append(str(error)))
        self.page.on("console", lambda line: "Content Security" in line.text and self.problems.append(line.text))
        self.context.route(lambda url: not urllib.parse.urlsplit(url).hostname.startswith("127.79."), self.refuse)
        if options.fresh:
            self.context.route(re.compile(r"/app\.(js|css)"), lambda route: route.fulfill(
                path=PROJECT / "Sources/WebUI/embedded/.bundle" / re.search(r"app\.\w+", route.request.url)[0]))

    def refuse(self, route):
        if self.page.url.startswith(self.datacenter.url):
            self.problems.append(f"a request to {route.request.url}")
        route.abort()

    def __enter__(self):
        self.use(MANAGEMENT)
        return self

    def __exit__(self, kind, *_):
        self.context.close()
        assert kind or not self.problems, self.problems

    def use(self, token):
        self.page.goto(f"{self.datacenter.url}/robots.txt")
        self.page.evaluate("token => localStorage.setItem('proconsul.token', token)", token)

    def open(self, path, text=None):
        self.page.goto(f"{self.datacenter.url}/ui/dc1/{path}")
        if text:
            self.sees(text)

    def sees(self, text, where="main"):
        expect(self.page.locator(where).first).to_contain_text(text)

    def misses(self, text, where="main"):
        expect(self.page.locator(where).first).not_to_contain_text(text)

    def control(self, name):
        return self.page.get_by_role("button", name=name, exact=True).or_(self.page.get_by_role("link", name=name, exact=True))

    def press(self, *names):
        for name in names:
            self.control(name).click()

    def fill(self, label, text):
        self.page.get_by_label(label, exact=True).fill(text)

    def type_code(self, text):
        self.page.locator(".code.editable .CodeMirror").evaluate(
            "(element, text) => { element.CodeMirror.execCommand('selectAll'); element.CodeMirror.replaceSelection(text) }", text)

    def save(self):
        self.press("Review and save…", "Save")
        expect(self.control("Edit")).to_be_visible()

    def picture(self, name, is_documented=False):
        if self.options.all_pictures:
            self.page.screenshot(path=f"{self.options.all_pictures}/{name}.png")
        if self.options.screenshots and is_documented:
            self.page.screenshot(path=PROJECT / f"docs/ui/{name}.png")
