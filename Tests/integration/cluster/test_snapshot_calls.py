"""Snapshots that a client agent fetches from a server."""
import http.client
import os

import pytest
from harness import Cluster
from harness.secured import ROOT_TOKEN, secured_cluster


@pytest.mark.duration(8)
@pytest.mark.parametrize("tls", [True, False])
def test_a_download_fails_if_the_server_dies_during_it(binary, tmp_path, tls):
    with secured_cluster(binary, tmp_path, "127.1", {}, servers=1) if tls else Cluster(binary, "127.1", servers=1, clients=1) as cluster:
        [server], [client] = cluster.servers, cluster.clients
        # More than the buffers of two connections hold.
        for number in range(80):
            server.put(f"/v1/kv/large/{number}", os.urandom(500_000))
        connection = http.client.HTTPConnection(client.ip, 8500, timeout=60)
        connection.request("GET", "/v1/snapshot", headers={"X-Consul-Token": ROOT_TOKEN})
        response = connection.getresponse()
        assert response.status == 200
        server.kill()
        with pytest.raises((http.client.IncompleteRead, ConnectionResetError)):
            response.read()
        connection.close()
