"""When a client agent compares everything with the catalog, apart from its interval."""
import pytest
from harness import wait_until
from harness.secured import secured_cluster


@pytest.mark.duration(10)
def test_a_new_leader_makes_clients_repair_the_catalog(binary, tmp_path):
    with secured_cluster(binary, tmp_path, "127.1", {"ae_interval": "1h"}) as cluster:
        client = cluster.clients[0]

        def is_listed():
            return bool(client.ask("/v1/catalog/service/web"))

        def is_repaired():
            # An announcement may miss a member; the next leader makes another.
            client.cli("operator", "raft", "transfer-leader", check=False)
            try:
                return wait_until("the service is back", is_listed, seconds=8)
            except AssertionError:
                return False

        def is_lost():
            # The full syncs that follow the start of a cluster may still bring it back.
            client.put("/v1/catalog/deregister", {"Node": client.name, "ServiceID": "web"})
            try:
                return not wait_until("the service is back", is_listed, seconds=4)
            except AssertionError:
                return True

        client.put("/v1/agent/service/register", {"Name": "web", "Port": 80})
        wait_until("the catalog has the service", is_listed)
        wait_until("the catalog has lost the service", is_lost)
        wait_until("a new leader has caused a full sync", is_repaired)
