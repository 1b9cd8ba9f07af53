"""A tab in which no script may fail, no policy may be violated, and nothing may be asked of another host."""
import contextlib
import itertools
import os
import re
from collections.abc import Iterator
from typing import Literal, Self

from harness import DEADLINE, PROJECT, program
from playwright import sync_api
from playwright.sync_api import ConsoleMessage, Locator, Route, expect, sync_playwright

from .datacenter import MANAGEMENT

expect.set_options(timeout=DEADLINE * 1000)

# The agents of these tests are in 127.79.0.0/16.
FOREIGN = re.compile(r"^(?!http://127\.79\.[\d.]+[:/])")
SCHEMES: tuple[Literal["light", "dark"], ...] = ("light", "dark")
BUNDLE = PROJECT / "Sources/WebUI/embedded/.bundle"


@contextlib.contextmanager
def running_chromium() -> Iterator[sync_api.Browser]:
    # The whole browser would build a window with its toolbars for each test.
    path = program("chromium-headless-shell", "Debian: chromium-headless-shell")
    with sync_playwright() as playwright, playwright.chromium.launch(executable_path=path, args=["--no-sandbox"]) as chromium:
        yield chromium


class Browser:
    """Logged in with the management token at the agent at `url`.

    With UI_FRESH=1, script and styles are those that Sources/WebUI/bundle left, instead of those in the binary. UI_PICTURES names
    a folder for a picture of every view.
    """

    def __init__(self, chromium: sync_api.Browser, url: str, renews_screenshots: bool = False) -> None:
        self.url = url
        self.renews_screenshots = renews_screenshots
        self.problems: list[str] = []
        self.context = chromium.new_context(viewport={"width": 1440, "height": 800}, locale="en-US")
        self.context.set_default_timeout(DEADLINE * 1000)
        self.page = self.context.new_page()
        self.page.on("pageerror", lambda error: self.problems.append(str(error)))
        self.clicks = 0
        self.page.on("console", self._note_violation)
        self.context.route(FOREIGN, self._refuse)
        if os.environ.get("UI_FRESH"):
            for name in "app.js", "app.css":
                self._replace(name)

    def _replace(self, name: str) -> None:
        self.context.route(re.compile(re.escape(f"/{name}")), lambda route: route.fulfill(path=BUNDLE / name))

    def _note_violation(self, line: ConsoleMessage) -> None:
        if "Content Security" in line.text:
            self.problems.append(line.text)

    def _refuse(self, route: Route) -> None:
        if self.page.url.startswith(self.url):
            self.problems.append(f"a request to {route.request.url}")
        route.abort()

    def __enter__(self) -> Self:
        self.use(MANAGEMENT)
        return self

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        self.context.close()
        assert kind or not self.problems, self.problems

    def use(self, token: str) -> None:
        self.page.goto(f"{self.url}/robots.txt")
        self.page.evaluate("token => localStorage.setItem('proconsul.token', token)", token)

    def open(self, path: str, text: str | None = None) -> None:
        self.page.goto(f"{self.url}/ui/dc1/{path}")
        if text:
            self.sees(text)

    def sees(self, text: str, where: str = "main") -> None:
        expect(self.page.locator(where).first).to_contain_text(text)

    def misses(self, text: str, where: str = "main") -> None:
        expect(self.page.locator(where).first).not_to_contain_text(text)

    def control(self, name: str) -> Locator:
        return self.page.get_by_role("button", name=name, exact=True).or_(self.page.get_by_role("link", name=name, exact=True))

    def press(self, *names: str) -> None:
        for name in names:
            self.control(name).click()
            self.clicks += 1

    def expand(self, text: str) -> None:
        """Opens the details of a line of the overview."""
        self.page.locator(".causes summary", has_text=text).first.click()
        self.clicks += 1

    def choose(self, label: str, option: str) -> None:
        """Counts as two clicks, as it is with a mouse."""
        self.page.get_by_label(label, exact=True).last.select_option(option)
        self.clicks += 2

    def fill(self, label: str, text: str) -> None:
        self.page.get_by_label(label, exact=True).fill(text)

    def type_code(self, text: str) -> None:
        self.page.locator(".code.editable .CodeMirror").evaluate(
            "(element, text) => { element.CodeMirror.execCommand('selectAll'); element.CodeMirror.replaceSelection(text) }", text)

    def save(self, warning: str | None = None) -> None:
        self.press("Review and save…")
        if warning:
            self.sees(warning, "dialog")
        self.press("Save anyway" if warning else "Save")
        expect(self.control("Edit")).to_be_visible()

    def pictures(self, name: str) -> None:
        """With UI_PICTURES, the page on a phone and on a desk, light and dark."""
        if not (folder := os.environ.get("UI_PICTURES")):
            return
        for width, scheme in itertools.product((375, 1280), SCHEMES):
            self.page.set_viewport_size({"width": width, "height": 800})
            self.page.emulate_media(color_scheme=scheme)
            self.page.screenshot(path=f"{folder}/{name}-{width}-{scheme}.png")
        self.page.emulate_media(color_scheme="light")

    def picture(self, name: str, is_documented: bool = False) -> None:
        if folder := os.environ.get("UI_PICTURES"):
            self.page.screenshot(path=f"{folder}/{name}.png")
        if self.renews_screenshots and is_documented:
            self.page.screenshot(path=PROJECT / f"docs/guides/ui/{name}.png")
