"""The harness's ways of waiting, on which the verdicts of other tests depend."""
import itertools
import time

import pytest
from harness import assert_stays, wait_until_steady


def test_a_change_that_is_undone_in_time_is_noticed():
    values = itertools.chain("ab", itertools.repeat("a"))
    with pytest.raises(AssertionError, match="'b' instead of 'a'"):
        assert_stays("the value", lambda: next(values), "a", 60)


def test_a_change_at_the_very_end_is_noticed():
    end = time.monotonic() + 0.3
    with pytest.raises(AssertionError):
        assert_stays("the value", lambda: time.monotonic() < end, True, 0.3)


def test_a_value_is_steady_only_after_the_whole_time_since_its_last_change():
    times = []

    def read():
        times.append(time.monotonic())
        return min(len(times), 5)

    assert wait_until_steady("the value", read, 0.3) == 5
    assert times[-1] - times[4] >= 0.3
