"""Certificates change while requests go on."""
import pytest

from .calls import Traffic, who
from .certificates import rotate_root, wait_for_new_leaf


@pytest.mark.duration(20)
def test_a_new_root_loses_no_request(mesh, api):
    leaf = mesh.leaf("api")
    with Traffic(api):
        rotate_root(mesh)
        wait_for_new_leaf(mesh, "api", leaf)
    assert who(api) == "api"
