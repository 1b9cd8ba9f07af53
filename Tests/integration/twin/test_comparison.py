"""The comparison notices what it has to."""
import pytest

from .comparison import About, Listed, problems

PAGE = "A check keeps its\nlast status."
KEPT = "keeps its last status"


@pytest.mark.parametrize(("ours", "consuls", "listed", "complaint"), [
    ({"a": 1}, {"a": 1}, {}, None),
    ({"a": 1}, {"a": 2}, {}, "Consul: 2"),
    ({"a": 1}, {"a": 1, "b": None}, {}, "not observed"),
    ({}, {}, {}, "nothing was observed"),
    ({"a": [About(10, 2)]}, {"a": [About(12, 2)]}, {}, None),
    ({"a": [About(10, 2)]}, {"a": [About(13, 2)]}, {}, "13 ± 2"),
    ({"a": About(10, 2)}, {"a": None}, {}, "Consul: None"),
    ({"a 1": 1}, {"a 1": 2}, {"a *": Listed(KEPT, ours=1)}, None),
    ({"a": 3}, {"a": 2}, {"a": Listed(KEPT, ours=1)}, "listed: 1"),
    ({"a": 1}, {"a": 2}, {"a": Listed("forgets its status")}, "does not say"),
    ({"a": 1}, {"a": 1}, {"a": Listed(KEPT)}, "both observe"),
    ({"a": 1}, {"a": 1}, {"b": Listed(KEPT)}, "was not observed"),
])
def test_a_difference_passes_only_while_it_exists_and_is_listed(ours, consuls, listed, complaint):
    found = problems(ours, consuls, listed, PAGE)
    assert [complaint in problem for problem in found] == ([True] if complaint else [])
