"""The benchmark still runs and yields figures. How good they are is for `make bench` to say."""
import json
import os
import re
import subprocess
import sys

import pytest
from harness import PROJECT, program


def benchmark(binary, *arguments):
    return subprocess.run([sys.executable, "-B", "-m", "Benchmarks", "--quick", "--binary", binary, *arguments], cwd=PROJECT,
                          env=os.environ | {"PYTHONPATH": "Tests/integration"}, capture_output=True, text=True, check=False)


@pytest.mark.duration(10)
def test_cheap_measures_yield_figures(binary, tmp_path):
    program("wrk", "Debian: wrk")
    program("gcc", "Debian: gcc")
    expected = {"startup": "idle_mb", "kv_put_one": "per_s", "fanout": "p99_ms", "snapshot": "restore_s", "large_folders": "ms",
                "growth_mesh_gateway": "instance_cpu_ms_beside_100"}
    result = benchmark(binary, "--json", tmp_path / "figures.json", *expected)
    assert result.returncode == 0, result.stdout + result.stderr
    figures = json.loads((tmp_path / "figures.json").read_text())
    assert figures.keys() == expected.keys()
    for measure, figure in expected.items():
        assert figures[measure][figure]["ours"][0] > 0, measure
    writes = figures["kv_put_one"]["per_s"]
    printed = float(re.search(r"([\d.]+) × fdatasync", result.stdout)[1])
    assert printed == pytest.approx(writes["ours"][0] / writes["fdatasync"][0], abs=0.01)


@pytest.mark.extended
@pytest.mark.duration(20)
def test_churn_runs_every_kind_of_cycle_to_its_end(binary, tmp_path):
    result = benchmark(binary, "--json", tmp_path / "figures.json", "--seconds", "8", "--scale", "1", "churn")
    assert result.returncode == 0, result.stdout + result.stderr
    figures = {name: values["ours"][0] for name, values in json.loads((tmp_path / "figures.json").read_text())["churn"].items()}
    for gauge in "memory_mb", "descriptors", "data_mb":
        assert figures[f"client_{gauge}_first"] > 0
        assert figures[f"server_{gauge}_growth"] == figures[f"server_{gauge}_last"] - figures[f"server_{gauge}_second"]


@pytest.mark.extended
@pytest.mark.duration(20)
def test_our_side_of_the_comparison_with_etcd_yields_figures(binary, tmp_path):
    program("h2load", "Debian: nghttp2-client")
    result = benchmark(binary, "--json", tmp_path / "figures.json", "etcd")
    figures = json.loads((tmp_path / "figures.json").read_text())["etcd"]
    for name in "fill_s", "resident_mb", "consistent_read_per_s", "write_per_s", "watchers_p99_ms", "failover_s":
        assert figures[name]["ours"][0] > 0, result.stdout + result.stderr


def test_what_got_worse_than_in_the_previous_release_is_listed(binary, tmp_path):
    slow = tmp_path / "slow"
    slow.write_text(f'#!/bin/sh\nsleep 5\nexec {binary} "$@"\n')
    slow.chmod(0o755)
    result = benchmark(slow, "--previous", binary, "startup")
    assert result.returncode == 0, result.stdout + result.stderr
    assert re.search(r"Worse than the previous release:\n(  .*\n)*  startup, \w+_m?s: 0\.", result.stdout), result.stdout


def test_a_peer_that_fails_is_named_and_costs_no_other_figure(binary):
    result = benchmark(binary, "--peer", f"broken={program('false', 'Debian: coreutils')}", "startup")
    assert result.returncode == 1
    assert "startup, broken: AssertionError: the agent did not start" in result.stderr
    assert re.search(r"idle_mb +\d", result.stdout)
