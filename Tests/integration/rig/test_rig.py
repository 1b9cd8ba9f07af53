"""The runs of both scripts of CI. Together they have every fault but the firewall, which takes long, and has cluster/test_firewall.py."""
import pytest

from .faults import FAULTS

PARTS = 3


@pytest.mark.duration(100)
@pytest.mark.parametrize(("part", "servers"), [(0, 3), pytest.param(1, 3, marks=pytest.mark.extended), (2, 5)])
def test_all_guarantees_hold_under_faults(rig, seed, part, servers):
    faults = [name for name in FAULTS if name != "forgetful-firewall"][part::PARTS]
    status, _ = rig("--seed", seed + part, "--servers", servers, "--rounds", len(faults), "--faults", *faults)
    assert status == 0


@pytest.mark.extended
@pytest.mark.duration(60)
def test_the_guarantees_hold_with_consul_among_the_members(rig, seed, consul):
    faults = ["kill", "partition", "power-loss"]
    status, _ = rig("--seed", seed, "--servers", 3, "--members=consul", f"--consul={consul}", "--rounds", len(faults), "--faults", *faults)
    assert status == 0


@pytest.mark.extended
@pytest.mark.duration(80)
def test_the_guarantees_hold_while_an_enrolled_datacenter_rotates_its_keys_and_machines_join(rig, seed):
    faults = ["kill", "partition", "power-loss-everywhere", "empty-server", "restore", "clock-jump", "cloned-machine", "second-recovery"]
    status, _ = rig("--seed", seed, "--servers", 3, "--members=enrolled", "--rounds", len(faults), "--faults", *faults,
                    "--workloads", "enrollment", "keys", "locks", "access")
    assert status == 0
