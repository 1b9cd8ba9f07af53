"""Changes, history, rollback and TTLs of keys, on real servers that are killed, replaced and restored."""
import base64
import concurrent.futures
import json
import random
import threading

import pytest
from harness import Agent, Cluster, NoAnswer, pace, wait_until
from harness.secured import create_token, https_cluster


def value(change):
    return base64.b64decode(change.get("Value") or "").decode()


def versions(agent, key, options=""):
    return [value(it) for it in agent.ask(f"/v1/kv-history/{key}?stale{options}") or []]


def operation(verb, key, text=""):
    return {"KV": {"Verb": verb, "Key": key, "Value": base64.b64encode(text.encode()).decode()}}


class Mirror:
    """Follows the keys below app/ at any server, and compares them with that server's at every page."""

    def __init__(self, servers, draw):
        self.servers = servers
        self.draw = draw
        self.keys = {}
        self.index = 0
        self.gaps = 0
        self.comparisons = 0

    def step(self):
        server = self.draw.choice(self.servers)
        response = server.request("GET", f"/v1/kv-changes/app/?stale&limit=200&wait=100ms&index={self.index}", timeout=3)
        if response.status == 410:
            self.gaps += 1
            listed = server.request("GET", "/v1/kv-list/app/", timeout=3)
            if listed.status == 200:
                self.keys = {it["Key"]: value(it) for it in listed.json()}
                self.index = listed.consul_index
        if response.status != 200:
            return
        for change in response.json():
            assert self.index < change["Index"] <= response.consul_index
            if change["Operation"] == "delete":
                del self.keys[change["Key"]]
            else:
                self.keys[change["Key"]] = value(change)
        self.index = response.consul_index
        # Writers change these two in one transaction.
        assert self.keys.get("app/left") == self.keys.get("app/right")
        past = self.draw.choice(self.servers).request("GET", f"/v1/kv-list/app/?stale&at={self.index}", timeout=3)
        if past.status == 200:
            assert self.keys == {it["Key"]: value(it) for it in past.json()}
            self.comparisons += 1

    def follow(self, done):
        while not done.is_set():
            try:
                self.step()
            except NoAnswer:
                pace(0.02)

    def has_caught_up(self, leader):
        self.step()
        return self.keys == {it["Key"]: value(it) for it in leader.get("/v1/kv/app/?recurse")}


def write_at_random(servers, draw, done):
    while not done.is_set():
        text = str(draw.random())
        key = f"app/{draw.choice('abc')}/{draw.randrange(5)}"
        operations = draw.choice([
            [operation("set", key, text)], [operation("delete", key)], [operation("delete-tree", key[:-1])],
            [operation("set", "app/left", text), operation("set", key, text), operation("set", "app/right", text)],
        ])
        try:
            draw.choice(servers).request("PUT", "/v1/txn", operations, timeout=3)
        except NoAnswer:
            pace(0.02)


@pytest.mark.duration(20)
def test_a_reader_of_changes_has_the_keys_of_every_index_across_kills_snapshots_and_a_restore(binary, seed):
    done = threading.Event()
    with Cluster(binary) as cluster, concurrent.futures.ThreadPoolExecutor(2) as pool:
        mirror = Mirror(cluster.servers, random.Random(seed))
        running = [pool.submit(mirror.follow, done), pool.submit(write_at_random, cluster.servers, random.Random(seed + 1), done)]
        try:
            for _ in range(3):
                leader = cluster.wait_for_leader()
                archive = leader.request("GET", "/v1/snapshot").body
                leader.kill()
                goal = mirror.index + 300
                wait_until("the reader goes on", lambda goal=goal: mirror.index > goal or any(it.done() for it in running))
                leader.start()
                cluster.wait_until_whole()
            assert mirror.gaps == 0
            cluster.wait_for_leader().put("/v1/snapshot", archive)
            wait_until("the reader is told of the restore", lambda: mirror.gaps)
        finally:
            done.set()
        for it in running:
            it.result()
        cluster.servers[0].put("/v1/kv/app/last", "1")
        wait_until("the reader has the last keys", lambda: mirror.has_caught_up(cluster.servers[0]))
        assert mirror.comparisons > 20


@pytest.mark.duration(8)
def test_a_reader_is_told_when_its_cluster_was_built_anew(binary):
    with Agent(binary, "127.1.9.1", mode="server") as lost:
        lost.put("/v1/kv/k", "old")
        archive = lost.request("GET", "/v1/snapshot").body
        for number in range(20):
            lost.put("/v1/kv/k", str(number))
        seen = lost.request("GET", "/v1/kv-list/")
    changes = f"/v1/kv-changes/?stale&wait=1s&index={seen.consul_index}"
    with Cluster(binary) as cluster:
        leader = cluster.wait_for_leader()

        def statuses(path):
            for number in range(40):
                leader.put("/v1/kv/other", str(number))
            wait_until("all servers have it", lambda: all(versions(it, "other")[:1] == ["39"] for it in cluster.servers))
            return {server.request("GET", path).status for server in cluster.servers}

        assert statuses(f"{changes}&history={seen.headers['X-Consul-History']}") == {410}
        assert statuses("/v1/kv-changes/?stale&wait=1s&index=999999") == {410}
        own = leader.request("GET", "/v1/kv-list/").headers["X-Consul-History"]
        assert statuses(f"{changes}&history={own}") == {200}
    with Agent(binary, "127.1.9.1", mode="server") as rebuilt:
        rebuilt.put("/v1/snapshot", archive)
        for number in range(40):
            rebuilt.put("/v1/kv/other", str(number))
        assert rebuilt.request("GET", changes).status == 410
        assert rebuilt.request("GET", f"/v1/kv-history/k?at={seen.consul_index}").status == 410
        assert rebuilt.request("GET", "/v1/kv-list/").headers["X-Consul-History"] != seen.headers["X-Consul-History"]


@pytest.mark.extended
@pytest.mark.duration(15)
def test_former_values_leave_the_file_with_a_restore_and_with_their_retention(binary):
    with Agent(binary, config={"kv_history": {"prefixes": [{"prefix": "kept/"}], "retention": "1s"}}, mode="server", tuned=False) as server:
        file = server.data_dir / "raft/kv-history"
        archive = server.request("GET", "/v1/snapshot").body
        for key, text in ("a", "expires"), ("kept/a", "stays"), ("a", ""), ("kept/a", ""):
            server.put(f"/v1/kv/{key}", text)
        server.request("GET", "/v1/snapshot")
        wait_until("the file has forgotten it", lambda: b"expires" not in file.read_bytes())
        assert b"stays" in file.read_bytes()
        server.put("/v1/snapshot", archive)
        assert not file.exists()


@pytest.mark.duration(10)
def test_the_history_reaches_a_new_server_and_a_purge_reaches_one_that_was_down(binary):
    config = {"raft_trailing_logs": 1, "kv_history": {"max_bytes": 65536, "prefixes": [{"prefix": "config/"}]}}
    with Cluster(binary, config=config) as cluster:
        leader = cluster.wait_for_leader()
        for text in "hunter2", "rotated":
            leader.put("/v1/kv/config/password", text)
        for number in range(200):
            leader.put("/v1/kv/busy", str(number))
        assert leader.request("GET", "/v1/kv-changes/?index=1").status == 410
        leader.request("GET", "/v1/snapshot")
        with Agent(binary, "127.1.9.1", config, mode="server", join=[it.ip for it in cluster.servers]) as new:
            wait_until("it has the history", lambda: versions(new, "config/password") == ["rotated", "hunter2"])
            assert "installing snapshot from leader" in new.log.read_text()
            new.kill()
            leader.cli("kv", "purge", "config/password")
            new.start()
            wait_until("it has forgotten the value", lambda: versions(new, "config/password") == ["rotated", ""])
            for server in leader, new:
                file = server.data_dir / "raft/kv-history"
                wait_until("the file has forgotten it", lambda file=file: b"hunter2" not in file.read_bytes())


def test_a_full_disk_costs_the_history_and_no_write(binary):
    with Agent(binary, mode="server") as server:
        for text in "12":
            server.put("/v1/kv/a", text)
        server.request("GET", "/v1/snapshot")
        server.restart()
        assert versions(server, "a") == ["2", "1"]
        server.put("/v1/kv/a", "3")
        (server.data_dir / "raft/kv-history.new").symlink_to("/dev/full")
        assert server.request("GET", "/v1/snapshot").status == 200
        wait_until("it says so", lambda: "cannot store the history of keys" in server.log.read_text())
        server.put("/v1/kv/a", "4")
        server.restart()
        wait_until("it has the rest", lambda: versions(server, "a") == ["4", "3"])
        gone = server.request("GET", "/v1/kv-changes/?index=1")
        assert gone.status == 410
        assert [value(it) for it in server.get(f"/v1/kv-changes/?index={gone.headers['X-Consul-Oldest-Index']}")] == ["4"]
        assert server.request("GET", "/v1/kv-changes/?index=999999").status == 410


@pytest.mark.duration(10)
def test_a_team_follows_and_takes_back_its_own_keys_through_a_secured_client_agent(binary, tmp_path):
    with https_cluster(binary, tmp_path, "127.1", {"limits": {"txn_max_operations": 2000}}) as cluster:
        agent = cluster.clients[0]
        token = create_token(agent, 'key_prefix "app/" { policy = "write" } key_prefix "app/secret/" { policy = "deny" }')
        accessor = agent.call("GET", "/v1/acl/token/self", token=token)["AccessorID"]
        agent.put("/v1/txn", [operation("set", f"app/many/{number:04}", "1") for number in range(1500)])
        first = agent.request("GET", "/v1/kv-list/app/?keys", token=token)
        assert len(first.json()) == 1000 and first.headers["X-Consul-More"] == "true"
        start = first.consul_index
        watch = agent.spawn([binary, "watch", "-changes", "-prefix=app/", f"-index={start}"], agent.cli_environment(token))
        agent.put("/v1/kv/app/secret/key", "hidden")
        agent.cli("kv", "put", "-ttl=1s", "app/presence", "here", token=token)
        agent.cli("kv", "delete", "-recurse", "app/many/", token=token)
        wait_until("the key has expired", lambda: '"Cause":"ttl"' in watch.output())
        warning, *lines = watch.output().splitlines()
        assert "ACLs have hidden some results" in warning
        changes = [json.loads(line) for line in lines]
        assert len(changes) == 1502 and {it.get("AccessorID") for it in changes if "Cause" not in it} == {accessor}
        assert "secret" not in watch.output() + agent.cli("kv", "history", "-recurse", "-limit=5000", "app/", token=token).stdout
        assert agent.cli("kv", "diff", "-recurse", f"-from={start}", "app/", token=token).stdout.count("\n-1\n") == 1500

        refused = agent.request("PUT", f"/v1/kv-rollback/app/?recurse&to={start}", token=token)
        assert refused.status == 403 and "secret" not in refused.text
        assert agent.request("PUT", f"/v1/kv-rollback/app/many/?recurse&to={start}&cas={start}", token=token).status == 409
        agent.cli("kv", "rollback", "-recurse", f"-to={start}", "app/many/", token=token)
        assert len(agent.get("/v1/kv/app/many/?keys")) == 1500

        for name, advice, code in ("app/", "add -recurse", 1), ("app/presnce", "Nothing to purge", 0):
            refused = agent.cli("kv", "purge", name, token=token, check=False)
            assert (refused.returncode, refused.stdout) == (code, "") and advice in refused.stderr
        agent.cli("kv", "purge", "app/presence", token=token)
        assert f"(purged by {accessor})" in agent.cli("kv", "history", "app/presence").stdout
        assert "Permission denied" in agent.cli("watch", "-changes", "-prefix=other/", token=token, check=False).stderr
        assert agent.request("GET", "/v1/kv-changes/?limit=1", token="").status == 403


@pytest.mark.parametrize("request_line", [
    "GET /v1/kv-changes/?limit=0", "GET /v1/kv-changes/?index=", "GET /v1/kv-history/", "GET /v1/kv-history/a?at=now",
    "GET /v1/kv-list/?separator=/", "GET /v1/kv-list/?index=5", "PUT /v1/kv-rollback/a", "PUT /v1/kv-rollback/?to=1",
    "GET /v1/kv/a?at=3", "GET /v1/catalog/service/web?sameness-group=g", "GET /v1/session/list?peer=east",
    "DELETE /v1/kv-history/", "PUT /v1/kv-ttl/a", "PUT /v1/kv-ttl/a?ttl=30", "PUT /v1/kv-ttl/a?ttl=-1s", "PUT /v1/kv-ttl/a?ttl=5s&acquire=x",
])
def test_a_request_that_is_unclear_is_refused(development_agent, request_line):
    assert development_agent.request(*request_line.split()).status == 400


def test_a_filter_on_the_feed_is_ignored_with_a_warning(development_agent):
    assert development_agent.request("GET", "/v1/kv-changes/?filter=Key==a").status == 200
    wait_until("it is logged", lambda: "a parameter that its route ignores" in development_agent.log.read_text())


@pytest.fixture(scope="module")
def development_agent(binary):
    with Agent(binary, "127.1.33.1") as agent:
        yield agent


@pytest.mark.extended
@pytest.mark.duration(15)
def test_beside_a_leader_of_consul_changes_are_derived_and_ttls_are_refused(binary, consul):
    cluster = Cluster(binary, servers=2)
    theirs, ours = cluster.servers
    theirs.binary = consul
    theirs.config = {"bootstrap_expect": 1, "autopilot": {"server_stabilization_time": "1s"}}
    ours.config = {"bootstrap_expect": 0}
    with cluster:
        for text in "12":
            theirs.put("/v1/kv/a", text)
        wait_until("our follower has the history", lambda: versions(ours, "a") == ["2", "1"])
        for method, path in ("GET", "/v1/kv-changes/"), ("PUT", "/v1/kv-ttl/b?ttl=5s"):
            assert "runs a release without this feature" in ours.request(method, path).text
        with Agent(binary, "127.1.9.1", mode="server") as alone:
            alone.put("/v1/kv-ttl/b?ttl=1h", "kept")
            alone.call("DELETE", "/v1/kv-history/b")
            archive = alone.request("GET", "/v1/snapshot").body
        index = ours.request("GET", "/v1/kv-changes/?stale").consul_index
        theirs.put("/v1/snapshot", archive)
        assert value(theirs.get("/v1/kv/b")[0]) == "kept"
        wait_until("a reader learns of the restore", lambda: ours.request("GET", f"/v1/kv-changes/?stale&wait=1s&index={index}").status == 410)


@pytest.mark.extended
@pytest.mark.duration(15)
def test_a_leader_with_a_follower_of_consul_rolls_back_and_purges_but_refuses_ttls(binary, consul):
    cluster = Cluster(binary, servers=2)
    ours, theirs = cluster.servers
    ours.config = {"bootstrap_expect": 1, "autopilot": {"server_stabilization_time": "1s"}}
    theirs.binary = consul
    theirs.config = {"bootstrap_expect": 0}
    with cluster:
        for text in "12":
            ours.put("/v1/kv/a", text)
        ours.put(f"/v1/kv-rollback/a?to={ours.get('/v1/kv-history/a')[-1]['Index']}")
        ours.call("DELETE", "/v1/kv-history/a")
        assert "a key with a TTL needs every server" in ours.request("PUT", "/v1/kv-ttl/b?ttl=5s").text
        ours.put("/v1/kv/last")
        wait_until("Consul has applied all of it", lambda: theirs.ask("/v1/kv/last?stale"))
        assert value(theirs.get("/v1/kv/a?stale")[0]) == "1"
