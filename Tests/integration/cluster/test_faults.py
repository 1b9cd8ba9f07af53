"""Kills, stops and restarts servers of a real cluster under load and checks that nothing that was promised is lost.

Each round: three servers on loopback serve reads, writes, comparisons, a lock and watches through all of them; one or more are
killed (`kill -9`) or stopped (`SIGSTOP`) for a while and come back with what is on their disks. Then every history must be
linearizable, the lock must not have been held twice, no count behind it may be lost, and every watch must have seen the last
change. The seed chooses faults, times and requests; how they meet is up to the machine.
"""
import random
import time

import pytest
from harness import Cluster

from .load import Load
from .rounds import parametrize

# What happens in a round, and how often.
FAULTS = {"kill the leader": 32, "kill one": 20, "stop the leader": 22, "stop one": 10, "kill two": 6, "kill all": 5,
          "stop the leader and kill another": 5}


def disturb(cluster, what, generator):
    """Lets a fault happen, waits, and takes it back."""
    leader = cluster.leader() or generator.choice(cluster.servers)
    others = [server for server in cluster.servers if server is not leader]
    anyone = generator.choice(cluster.servers)
    killed = {"kill the leader": [leader], "kill one": [anyone], "kill two": [leader, generator.choice(others)],
              "kill all": cluster.servers, "stop the leader and kill another": [generator.choice(others)]}.get(what, [])
    stopped = {"stop the leader": [leader], "stop one": [anyone], "stop the leader and kill another": [leader]}.get(what, [])
    for server in stopped:
        server.pause()
    for server in killed:
        server.kill()
    pause = generator.uniform(0.1, 3.0)
    time.sleep(pause)
    victims = killed + stopped
    generator.shuffle(victims)
    for server in victims:
        if server.is_paused:
            server.resume()
        else:
            server.start()
        time.sleep(generator.choice([0, 0, generator.uniform(0, 0.5)]))
    print(f"  {victims} for {pause:.1f} s")


def pytest_generate_tests(metafunc):
    parametrize(metafunc, default=8, each=25)


@pytest.mark.duration(35)
def test_nothing_acknowledged_is_lost_while_servers_are_killed_and_stopped(binary, seed, rounds):
    generator = random.Random(f"{seed} {rounds[0]}")
    loads = []
    with Cluster(binary) as cluster:
        for number in rounds:
            what = generator.choices(list(FAULTS), FAULTS.values())[0]
            print(f"round {number}: {what}")
            with Load(cluster.servers, seed, number, trusts_leases="stop" not in what) as load:
                load.wait_for_progress()
                time.sleep(generator.uniform(0, 0.6))
                disturb(cluster, what, generator)
                cluster.wait_until_whole()
                load.wait_for_progress()
                time.sleep(generator.uniform(0, 0.4))
            print(f"  {load.summary()}")
            loads.append(load)
        for load in loads:
            load.check_again()
