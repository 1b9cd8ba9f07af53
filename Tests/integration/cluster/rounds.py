"""Divides the rounds that `--rounds` asks for among several tests, which can run in parallel."""
import pytest


def parametrize(metafunc: pytest.Metafunc, default: int, each: int) -> None:
    """Gives a test the argument `rounds`, a range of at most `each` numbers."""
    if "rounds" in metafunc.fixturenames:
        numbers = range(1, (metafunc.config.getoption("rounds") or default) + 1)
        parts = [numbers[first:first + each] for first in range(0, len(numbers), each)]
        metafunc.parametrize("rounds", parts, ids=[f"rounds {part[0]}-{part[-1]}" for part in parts])
