import contextlib

import pytest
from harness.enrolled import Enrolled


@pytest.fixture
def create(binary):
    """Starts the first server of a datacenter, with the given options for all its servers."""
    with contextlib.ExitStack() as stack:
        yield lambda config=None, **options: stack.enter_context(Enrolled(binary, config, **options))


@pytest.fixture
def datacenter(create):
    return create()
