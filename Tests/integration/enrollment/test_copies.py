"""The copy of an enrolled machine never harms the original."""
import shutil

import pytest
from harness import wait_until
from harness.enrolled import credentials

from .tools import refusal


@pytest.mark.extended
@pytest.mark.duration(20)
@pytest.mark.parametrize("mode", ["client", "server"])
def test_a_copy_stops_whichever_files_its_image_has(datacenter, mode):
    server = datacenter.first
    original = datacenter.add("original", mode=mode)
    datacenter.wait_for_voters(2 if mode == "server" else 1)
    original.register("web", "web", "10.0.0.1", 80)
    wait_until("the service", lambda: server.get("/v1/catalog/service/web") and credentials(original).get("NodeID"))
    token = datacenter.join_token(*["-server"] * (mode == "server"))

    def traces():
        peers = [(it["ID"], it["Address"]) for it in server.get("/v1/operator/raft/configuration")["Servers"]]
        return peers, server.get("/v1/operator/enrollment/machines"), server.get("/v1/catalog/service/web")

    before = traces()
    everything = {file.name for file in original.data_dir.iterdir()}
    for name, files in ("original", everything), ("original", everything - {"node-id"}), ("original", {"node-id"}), ("copy", {"node-id"}):
        copy = datacenter.machine(name, f"-join-token={token}", mode=mode)
        original.pause()
        shutil.copytree(original.data_dir, copy.data_dir, ignore=shutil.ignore_patterns(*everything - files))
        original.resume()
        words = refusal(copy)
        assert f"this machine is a copy of original at {original.ip}" in words and "machine image" in words, (name, files)
        assert traces() == before
    renamed = datacenter.machine("renamed", mode=mode)
    original.pause()
    shutil.copytree(original.data_dir, renamed.data_dir)
    original.resume()
    assert "If this machine is a copy of original" in refusal(renamed)
    original.assert_running()
    shutil.rmtree(copy.data_dir)
    datacenter.wait_until_serving(copy.start())
