"""Three servers: the loss of their leader, writes that a follower forwards, and the comparison of their states."""
import statistics
import time
from concurrent.futures import ThreadPoolExecutor

from harness import DEADLINE, Agent, NoAnswer

from .agents import cluster
from .data import KEY, set_key, transact
from .load import Load, writes, wrk
from .measure import Figures, Run, medians


def _takes_write(server: Agent) -> bool:
    try:
        return server.request("PUT", KEY, "x", timeout=0.5).status == 200
    except NoAnswer:
        return False


def failover(run: Run) -> Figures:
    times = []
    with cluster(run) as datacenter:
        for _ in range(run.repeats(5)):
            run.settle(2)
            leader = datacenter.wait_for_leader()
            survivors = [server for server in datacenter.servers if server is not leader]
            began = time.monotonic()
            leader.kill()
            # The pauses of `wait_until` would be a good part of the result.
            while not any(map(_takes_write, survivors)):
                assert time.monotonic() - began < DEADLINE, "no write succeeded after the leader was killed"
                time.sleep(0.01)
            times.append(time.monotonic() - began)
            leader.start()
            datacenter.wait_until_whole()
    return {"median_s": statistics.median(times), "worst_s": max(times)}


def forwarded_writes(run: Run) -> Figures:
    def write(server: Agent, seconds: int) -> Load:
        return wrk(server.url, seconds, script=writes("bench", 1000, 16))

    turns = []
    with cluster(run) as datacenter:
        leader = datacenter.wait_for_leader()
        follower = next(server for server in datacenter.servers if server is not leader)
        # These create the keys and open the connections between the servers.
        write(leader, 1)
        write(follower, 1)
        for _ in range(run.repeats(3)):
            direct = write(leader, run.seconds(4))
            forwarded = write(follower, run.seconds(4))
            turns.append(direct.figures("leader_") | forwarded.figures() | {"per_s_x_leader": forwarded.per_s / direct.per_s})
    return medians(turns)


def comparison(run: Run) -> Figures:
    """The worst case: one comparison follows the other, while by default there is one in five minutes."""
    script = writes("bench", 1000, 16)
    turns = []
    with cluster(run) as datacenter, ThreadPoolExecutor() as pool:
        leader = datacenter.wait_for_leader()
        transact(leader, run.size(200_000), lambda number: set_key(f"app/{number}"))

        def compare() -> float:
            began = time.monotonic()
            statuses = {it["Status"] for it in leader.put("/v1/operator/state/compare")["Servers"]}
            assert statuses == {"equal"}, statuses
            return time.monotonic() - began

        for _ in range(run.repeats(3)):
            without = wrk(leader.url, run.seconds(4), script=script)
            seconds = compare()
            writing = pool.submit(wrk, leader.url, run.seconds(4), script=script)
            while not writing.done():
                compare()
            load = writing.result()
            turns.append({"s": seconds, "per_s_x_without": load.per_s / without.per_s} | without.figures("without_") | load.figures())
    return medians(turns)
