"""Records which functions the agents of a datacenter run in their everyday work, so that the linker can place them together.

docs/internals/builds.md has the reasons. `make function-order` runs this program.
"""
import argparse
import base64
import gzip
import re
import subprocess
import tempfile
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import dns.message
import dns.query
from harness import Agent, Cluster, enter_own_network, let_pass, program, wait_until
from harness.secured import create_token, secured_cluster

ROUNDS = 40
# Enough for connections to batch their calls, and for a client agent to switch to streams.
CALLERS = 8
# valgrind makes the agents about fifty times slower.
PATIENCE = 600
CONFIG = {
    "performance": {"raft_multiplier": 10, "rpc_hold_timeout": "1m"}, "gossip_lan": {"probe_interval": "10s", "probe_timeout": "5s"},
    "raft_snapshot_threshold": 500, "raft_snapshot_interval": "10s", "connect": {"enabled": True}, "ui_config": {"enabled": True},
    "telemetry": {"prometheus_retention_time": "60s"},
}
RULES = "\n".join(f'{resource}_prefix "" {{ policy = "write" }}' for resource in ("key", "service", "node", "session", "agent"))


def work(agent: Agent, token: str, name: str) -> None:
    """The requests that programs send all day."""
    with agent.client(PATIENCE, token) as connection:
        def call(method: str, path: str, body: object = None) -> str:
            response = connection.call(method, f"/v1/{path}", body)
            # A stale read may miss a new key.
            assert response.status in (200, 404), f"{path}: {response.status} {response.text}"
            return response.text

        checks = [{"TTL": "10m", "CheckID": name, "Status": "passing"}, {"TCP": f"{agent.ip}:8500", "Interval": "10s"},
                  {"HTTP": f"{agent.url}/v1/status/leader", "Interval": "10s"}]
        call("PUT", "agent/service/register", {"ID": name, "Name": "web", "Port": 80, "Tags": ["v1"], "Meta": {"a": "b"}, "Checks": checks})
        for number in range(ROUNDS):
            key = f"kv/{name}/{number}"
            call("PUT", f"{key}?flags=1", "value")
            for mode in "", "stale", "consistent", "index=1":
                call("GET", f"{key}?{mode}")
            for mode in "", "stale", "cached", "index=1":
                call("GET", f"health/service/web?passing&{mode}")
            value = base64.b64encode(b"value").decode()
            call("PUT", "txn", [{"KV": {"Verb": "set", "Key": f"{name}/{number}/{part}", "Value": value}} for part in range(8)])
            for kind in "A", "SRV":
                dns.query.udp(dns.message.make_query("web.service.consul", kind), agent.ip, port=8600, timeout=PATIENCE)
            if number % 10 == 0:
                call("PUT", f"agent/check/{'warn' if number % 20 else 'pass'}/{name}")
        index = connection.call("GET", f"/v1/kv/{name}/0").headers["X-Consul-Index"]
        session = connection.call("PUT", "/v1/session/create", {"TTL": "10m"}).json()["ID"]
        for path in (f"kv/{name}/0?index={index}&wait=1s", f"kv/{name}?recurse", f"kv/{name}/?keys", "catalog/services", "catalog/nodes",
                     "catalog/service/web", "agent/self", "agent/services", "agent/metrics?format=prometheus"):
            call("GET", path)
        for path in f"kv/{name}/0?acquire={session}", f"session/renew/{session}", f"session/destroy/{session}":
            call("PUT", path)
        call("DELETE", f"kv/{name}/0")
        call("PUT", f"agent/service/deregister/{name}")


def load(agent: Agent, token: str) -> None:
    with ThreadPoolExecutor(CALLERS) as threads:
        list(threads.map(work, [agent] * CALLERS, [token] * CALLERS, [f"{agent.mode}-{number}" for number in range(CALLERS)]))


def exercise(cluster: Cluster) -> None:
    [client] = cluster.clients
    token = create_token(client, RULES)
    for agent in cluster.wait_for_leader(), client:
        # DNS queries cannot bring a token of their own.
        agent.put("/v1/agent/token/default", {"Token": token})
        load(agent, token)
    wait_until("a snapshot", lambda: any(cluster.servers[0].data_dir.glob("raft/snapshots/*")), PATIENCE)
    let_pass(30, "the timers do their work")
    for agent in reversed(cluster.agents):
        agent.stop(PATIENCE)


def instructions(profile: Path) -> Counter[str]:
    """By function, without its callees. The format: https://valgrind.org/docs/manual/cl-format.html"""
    counts: Counter[str] = Counter()
    function, is_call = "", False
    for line in profile.read_text(errors="replace").splitlines():
        if line.startswith("fn="):
            # A quote and a number mark a level of recursion.
            function = re.sub(r"'\d+$", "", line[3:])
        elif (cost := re.fullmatch(r"[-+*\d]+ (\d+)", line)) and not is_call:
            counts[function] += int(cost[1])
        is_call = line.startswith("calls=")
    return counts


def record(binary: Path, folder: Path) -> Counter[str]:
    # valgrind would take minutes to read the debug information.
    stripped = folder / "proconsul"
    subprocess.run([program("strip", "Debian: binutils"), "--strip-debug", "-o", stripped, binary], check=True)
    wrapper = [program("valgrind", "Debian: valgrind"), "--tool=callgrind", "--demangle=no", "--compress-strings=no",
               f"--callgrind-out-file={folder}/profile.%p"]
    with secured_cluster(str(stripped), folder, "127.1", CONFIG, servers=2, tuned=False, wrapper=wrapper) as cluster:
        exercise(cluster)
    with Agent(str(stripped), tuned=False, wrapper=wrapper) as agent:
        load(agent, "")
        agent.stop(PATIENCE)
    return sum(map(instructions, folder.glob("profile.*")), Counter())


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", type=Path)
    parser.add_argument("output", type=Path)
    options = parser.parse_args()
    enter_own_network()
    with tempfile.TemporaryDirectory() as folder:
        counts = record(options.binary, Path(folder))
    # Among functions with about as many instructions, the order of names keeps those of one type together.
    names = sorted((name for name in counts if not name.startswith(("0x", "("))), key=lambda name: (-len(str(counts[name])), name))
    options.output.write_bytes(gzip.compress("".join(f"{name}\n" for name in names).encode(), mtime=0))
    print(f"{len(names)} functions")


if __name__ == "__main__":
    main()
