"""Restarts servers of a real cluster at other addresses and checks that all of them take part again.

Each round: one, two or all three servers begin anew elsewhere, at each other's addresses, or a new server with an empty disk
is where another one was, as containers do it every day. Then a write has to go through, everything written before has to be
there, and all three have to vote and be listed where they are, by every server and by `operator raft list-peers`.
"""
import contextlib
import functools
import random
import shutil

import pytest
from harness import Cluster, NoAnswer, let_pass, pace, wait_until, wait_until_passes

from .rounds import parametrize

PLACES = [f"127.1.{number}.1" for number in range(1, 8)]
CONFIG = {
    # As a name service tells them: wherever servers may be.
    "retry_join": PLACES,
    "autopilot": {"cleanup_dead_servers": True, "server_stabilization_time": "2s"},
}

ROUNDS = ["one moves", "two exchange their addresses", "all move", "all go on to the next address",
          "one follows another", "a new server is where one was", "a new server is where one was that moved"]


class Movers:
    """Servers that keep their disks and change their addresses."""

    def __init__(self, cluster, generator):
        self.cluster, self.random = cluster, generator
        self.count = 0

    def free(self, count):
        """Addresses at which nobody is."""
        taken = {server.ip for server in self.cluster.servers}
        return self.random.sample([place for place in PLACES if place not in taken], count)

    def restart(self, places):
        """Ends servers, and starts them where they are from now on. A place may come with a name: that of a new server."""
        for server in places:
            if self.random.random() < 0.5:
                server.stop()
            else:
                server.kill()
        let_pass(self.random.choice([0, 0, 1, 4]), "the servers are down")
        started = list(places.items())
        self.random.shuffle(started)
        for server, place in started:
            ip, name = place if isinstance(place, tuple) else (place, server.name)
            if name != server.name:
                shutil.rmtree(server.data_dir)
            server.ip = ip
            server.name = name
            server.start()
            pace(self.random.choice([0, 0, 0.5]))

    def new_name(self):
        self.count += 1
        return f"new-{self.count}"

    def change(self, what):
        """Lets one round happen."""
        one, two, three = self.random.sample(self.cluster.servers, 3)
        if what == "one moves":
            self.restart({one: self.free(1)[0]})
        elif what == "two exchange their addresses":
            self.restart({one: two.ip, two: one.ip})
        elif what == "all move":
            self.restart(dict(zip((one, two, three), self.free(3))))
        elif what == "all go on to the next address":
            self.restart({one: two.ip, two: three.ip, three: one.ip})
        elif what == "one follows another":
            self.restart({one: self.free(1)[0], two: one.ip})
        elif what == "a new server is where one was":
            # A machine that was installed anew keeps its name.
            name = self.random.choice([self.new_name(), one.name])
            if name == one.name:
                one.kill()
                shutil.rmtree(one.data_dir)
                one.start()
            else:
                self.restart({one: (one.ip, name)})
        else:
            was = one.ip
            self.restart({one: self.free(1)[0]})
            wait_until_all_take_part(self.cluster)
            self.restart({two: (was, self.new_name())})


def is_written(cluster, key, value):
    """Whether one of the servers carries out a write."""
    for server in cluster.servers:
        with contextlib.suppress(NoAnswer):
            if server.request("PUT", f"/v1/kv/{key}", value, timeout=3)[:2] == (200, b"true"):
                return True
    return False


def wait_until_all_take_part(cluster):
    """Until every server knows all servers as voters where they are, and carries out a confirmed read."""
    def takes_part(server):
        if not server.is_running:
            pytest.fail(f"{server.name} ended by itself with {server.process.returncode}")
        # By id, too: a machine that was installed anew has the name and the address of the voter that it replaces.
        expected = [(each.name, each.get("/v1/agent/self")["Config"]["NodeID"], f"{each.ip}:8300", True) for each in cluster.servers]
        listed = server.get("/v1/operator/raft/configuration")["Servers"]
        assert sorted((entry["Node"], entry["ID"], entry["Address"], entry["Voter"]) for entry in listed) == sorted(expected)
        assert server.get("/v1/catalog/nodes?consistent")

    for server in cluster.servers:
        wait_until_passes(f"{server.name} takes part", functools.partial(takes_part, server), 120)


def check_list(cluster):
    """What an operator sees."""
    shown = cluster.servers[0].cli("operator", "raft", "list-peers").stdout
    lines = {line.split()[0]: line for line in shown.splitlines()[1:]}
    for server in cluster.servers:
        assert f"{server.ip}:8300" in lines.get(server.name, ""), shown


def pytest_generate_tests(metafunc):
    parametrize(metafunc, default=3 * len(ROUNDS), each=len(ROUNDS))


@pytest.mark.extended
@pytest.mark.duration(40)
def test_servers_take_part_again_at_other_addresses(binary, seed, rounds):
    generator = random.Random(f"{seed} {rounds[0]}")
    with Cluster(binary, "127.1", CONFIG) as cluster:
        movers = Movers(cluster, generator)
        for count, what in enumerate(generator.sample(ROUNDS, len(rounds)), 1):
            print(f"round {rounds[count - 1]}: {what}")
            movers.change(what)
            wait_until("a write goes through", functools.partial(is_written, cluster, f"round/{count}", str(count)))
            wait_until_all_take_part(cluster)
            wait_until_passes("list-peers shows the new addresses", lambda: check_list(cluster))
            keys = wait_until("a confirmed read", lambda: cluster.servers[-1].ask("/v1/kv/round/?keys&consistent"))
            assert len(keys) == count
