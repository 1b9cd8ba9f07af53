"""Both proxies do with random meshes what the model says."""
import concurrent.futures
import contextlib

import pytest

from ..mesh import KINDS
from .checker import Checker, report
from .generator import default_policy, generate
from .placement import SPREAD, Placement
from .probes import draw
from .testbed import Testbed


def run(testbed, mesh, probes):
    testbed.deploy(mesh)
    return Checker(testbed.ask).check(probes)


# The time depends on --meshes, and every wait has a deadline of its own.
@pytest.mark.timeout(0)
@pytest.mark.duration(60)
@pytest.mark.parametrize(("default", "namespaces"), [("allow", {}), ("deny", {}), ("deny", SPREAD)], ids=["allow", "deny", "namespaces"])
def test_both_proxies_do_what_the_model_says(binary, pytestconfig, default, namespaces):
    first, count = pytestconfig.getoption("first_mesh"), pytestconfig.getoption("meshes")
    seeds = [seed for seed in range(first, first + count) if default_policy(seed) == default]
    if not seeds:
        pytest.skip(f"none of these meshes has the default policy {default}")
    failed = []
    with contextlib.ExitStack() as stack, concurrent.futures.ThreadPoolExecutor() as threads:
        placement = Placement(namespaces)
        testbeds = {kind: stack.enter_context(Testbed(binary, kind, default, 78 + number, placement)) for number, kind in enumerate(KINDS)}
        for seed in seeds:
            # For a failure that is no disagreement, such as a configuration that never arrives.
            print(f"mesh {seed}", flush=True)
            mesh = generate(seed)
            probes = draw(mesh, seed)
            runs = {kind: threads.submit(run, testbed, mesh, probes) for kind, testbed in testbeds.items()}
            found = {kind: result.result() for kind, result in runs.items()}
            if any(found.values()):
                failed.append(seed)
                print(report(seed, mesh, found, {kind: testbed.ask for kind, testbed in testbeds.items()}), flush=True)
    assert not failed, "the output has the entries, requests and answers of these meshes"
