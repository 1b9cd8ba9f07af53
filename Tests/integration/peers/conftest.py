import pytest
from harness import Agent


@pytest.fixture
def agent(binary):
    with Agent(binary) as started:
        yield started
