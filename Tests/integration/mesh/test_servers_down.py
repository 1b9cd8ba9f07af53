"""The mesh while no server answers. OUTAGE_SECONDS makes the outage longer than the steps take."""
import os
import time

import pytest
from cluster.names import resolve
from harness import wait_until
from harness.secured import ROOT_TOKEN, https_cluster

from .calls import Traffic, ask, who
from .mesh import Mesh

OUTAGE_SECONDS = float(os.environ.get("OUTAGE_SECONDS", "0"))


@pytest.mark.extended
@pytest.mark.duration(40)
@pytest.mark.timeout(600 + OUTAGE_SECONDS)
@pytest.mark.parametrize("fault", ["killed", "frozen", "no-quorum"])
def test_calls_go_on_while_the_agent_and_a_sidecar_restart(binary, tmp_path, kind, fault):
    # With the shortest timeouts, three servers on a busy machine can lose their leader while the mesh is set up.
    config = {"performance": {"raft_multiplier": 5}}
    cluster = https_cluster(binary, tmp_path, "127.77", config, servers=3 if fault == "no-quorum" else 1)
    agent = cluster.clients[0]
    agent.config["acl"] = agent.config["acl"] | {"tokens": {"agent": ROOT_TOKEN, "dns": ROOT_TOKEN}}
    with cluster:
        mesh = Mesh(agent, kind)
        mesh.speak("api")
        mesh.service("api", 9090)
        mesh.service("web", 8080, upstreams={"api": 9191})
        mesh.service("job", 8081, upstreams={"api": 9192})
        mesh.consul("intention", "create", "*", "api")
        *_, job = mesh.sidecars("api", "web", "job")
        wait_until("both reach api", lambda: who(mesh.at(9191)) == who(mesh.at(9192)) == "api")
        assert resolve(agent, "api.service.consul") == [agent.ip]

        with Traffic(mesh.at(9191)) as traffic:
            away = cluster.servers[:2]
            end = time.monotonic() + OUTAGE_SECONDS
            for server in away:
                server.pause() if fault == "frozen" else server.kill()
            if fault == "no-quorum":
                wait_until("the leader is lost", lambda: cluster.servers[2].ask("/v1/status/leader") == "")
            else:
                wait_until("the agent has noticed", lambda: "no server answers" in agent.log.read_text())
            agent.restart()
            job.process.stop()
            mesh.sidecars("job")
            wait_until("the new sidecar reaches api", lambda: who(mesh.at(9192)) == "api")
            while True:
                traffic.wait_for_more(10)
                assert (resolve(agent, "api.service.consul"), who(mesh.at(9192))) == ([agent.ip], "api")
                if time.monotonic() > end:
                    break

            for server in away:
                server.resume() if fault == "frozen" else server.start()
            wait_until("the servers are back", lambda: cluster.servers[0].ask("/v1/catalog/nodes"))
            traffic.wait_for_more(10)
        cluster.servers[0].cli("intention", "create", "-deny", "job", "api")
        wait_until("proxies hear of changes again", lambda: ask(mesh.at(9192))[0] == 403)
