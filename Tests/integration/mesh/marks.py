"""A test runs with both kinds of proxy, unless it has one of these marks."""
import pytest

builtin_only = pytest.mark.parametrize("kind", ["builtin"])
envoy_only = pytest.mark.parametrize("kind", ["envoy"])
