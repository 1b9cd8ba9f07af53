"""Each test has a seeded datacenter and a tab of its own."""
import pytest

from .browser import Browser, running_chromium
from .datacenter import seeded_datacenter


@pytest.fixture(scope="package")
def chromium():
    with running_chromium() as chromium:
        yield chromium


@pytest.fixture
def dc(binary):
    with seeded_datacenter(binary) as datacenter:
        yield datacenter


@pytest.fixture
def browser(chromium, dc, pytestconfig):
    with Browser(chromium, dc.url, pytestconfig.getoption("screenshots")) as browser:
        yield browser
