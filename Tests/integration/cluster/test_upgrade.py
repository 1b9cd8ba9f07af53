"""Format numbers, and upgrades from the previous release."""
import itertools
import shutil
import threading

import pytest
from harness import PROJECT, Agent, Cluster, Missing, NoAnswer, pace, wait_until
from harness.enrolled import Enrolled, credentials


@pytest.fixture
def former():
    path = PROJECT / ".build/former/proconsul"
    if not path.is_file():
        raise Missing(f"{path} does not exist: run `make former`")
    return str(path)


def upgrade(datacenter, agent, binary):
    agent.kill()
    agent.binary = binary
    datacenter.wait_until_serving(agent.start())


def stamp(agent):
    path = agent.data_dir / "data-format"
    return int(path.read_text()) if path.exists() else None


def finding(agent, check="upgrade"):
    findings = (agent.ask("/v1/operator/diagnose") or {}).get("Findings", [])
    return "".join(f"{it['Status']} {it['Finding']}" for it in findings if it["Check"] == check)


def refusal(agent):
    """The output of a start that has to fail, and to change no file."""
    def files():
        return {path: path.read_bytes() for path in agent.data_dir.rglob("*") if path.is_file() and path.parent.name != "serf"}

    before = files()
    agent.start()
    wait_until(f"{agent.name} ends", lambda: not agent.is_running)
    assert agent.process.returncode == 1 and files() == before
    return agent.process.output()


def test_a_new_datacenter_stamps_its_directories_and_a_higher_format_is_refused(binary):
    with Cluster(binary, "127.89", servers=1, clients=1) as cluster:
        [server], [client] = cluster.servers, cluster.clients
        newest = wait_until("the server's stamp", lambda: stamp(server))
        wait_until("the client's stamp", lambda: stamp(client) == newest)
        assert finding(client) == f"passing The data format is {newest}, and no upgrade is under way."
        assert not list(server.data_dir.glob("before-format-*"))
        for agent in client, server:
            agent.kill()
            for text, cause in (f"{newest + 1}\n", f"has data format {newest + 1}"), ("", "contains no number"):
                (agent.data_dir / "data-format").write_text(text)
                assert cause in refusal(agent)


class Writer(threading.Thread):
    """Writes new keys through an agent, and remembers those that were acknowledged."""

    def __init__(self, agent):
        super().__init__(daemon=True)
        self.agent, self.acknowledged, self.stopped = agent, [], threading.Event()

    def run(self):
        for number in itertools.takewhile(lambda _: not self.stopped.is_set(), range(100_000)):
            try:
                if self.agent.request("PUT", f"/v1/kv/load/{number}", b"x").status == 200:
                    self.acknowledged.append(f"load/{number}")
            except NoAnswer:
                pace(0.1)
            pace(0.005)

    def wait_for_more(self):
        count = len(self.acknowledged)
        wait_until("writes succeed", lambda: len(self.acknowledged) > count + 50)


@pytest.mark.former
@pytest.mark.duration(90)
def test_an_upgrade_under_load_can_go_back_until_the_format_rises(binary, former, tmp_path):
    with Enrolled(former) as datacenter:
        *servers, client = agents = datacenter.grow()
        writer = Writer(client)
        writer.start()

        def roll(order, release):
            for agent in order:
                upgrade(datacenter, agent, release)
                datacenter.wait_for_voters(3)
                writer.wait_for_more()

        def finish():
            return client.cli("operator", "upgrade", "finish", check=False)

        roll([client], binary)
        wait_until("the agent examines the catalog for its older leader", lambda: finding(client, "catalog").startswith("passing"))
        roll(servers[:2], binary)
        wait_until("diagnose names the last server", lambda: "server-3 runs Proconsul 0.5.0" in finding(client))
        assert finish().returncode == 1
        roll(servers[2:], binary)
        wait_until("the day begins", lambda: "passing All servers run the new release" in finding(client))
        for server in servers:
            server.request("GET", "/v1/snapshot?stale")

        roll(reversed(agents), former)
        roll(agents, binary)
        assert [stamp(agent) for agent in agents] == [None] * 4
        saved = set(writer.acknowledged)
        # Gossip has not noticed yet that the server is down.
        [follower, *_] = [server for server in servers if not server.get("/v1/status/leader").startswith(f"{server.ip}:")]
        follower.kill()
        assert finish().returncode == 1
        datacenter.wait_until_serving(follower.start())
        wait_until("the format rises", lambda: finish().returncode == 0)
        wait_until("all directories are stamped", lambda: all(map(stamp, agents)))
        writer.wait_for_more()
        writer.stopped.set()
        writer.join()
        assert set(writer.acknowledged) <= set(client.get("/v1/kv/load/?keys&consistent"))
        client.cli("operator", "state", "compare")
        [backup] = [shutil.copy(path, tmp_path) for server in servers for path in server.data_dir.glob("before-format-*.snap")]
        client.cli("snapshot", "save", str(tmp_path / "after.snap"))

        servers[2].kill()
        servers[2].binary = former
        assert "Start the release that wrote it" in refusal(servers[2])
        shutil.rmtree(servers[2].data_dir / "raft")
        servers[2].start()
        wait_until("diagnose names the server", lambda: finding(client).startswith("critical"))
        assert not any(b"load/" in path.read_bytes() for path in (servers[2].data_dir / "raft").rglob("*") if path.is_file())
        upgrade(datacenter, servers[2], binary)
        wait_until("the server has caught up", lambda: servers[2].ask(f"/v1/kv/{writer.acknowledged[-1]}?stale"))

    with Agent(former, "127.89.9.1", mode="server") as old:
        assert "another release" in old.cli("snapshot", "restore", str(tmp_path / "after.snap"), check=False).stderr
        old.cli("snapshot", "restore", backup)
        assert saved <= set(old.get("/v1/kv/load/?keys"))


@pytest.mark.former
@pytest.mark.duration(20)
def test_enrolled_data_directories_open_unchanged(binary, former):
    with Enrolled(former) as datacenter:
        token = datacenter.join_token()
        server, client = datacenter.first, datacenter.add("client-1", token=token)
        server.cli("operator", "enrollment", "rotate-ca")
        server.put("/v1/kv/color", "blue")

        def lasting():
            held = [(it["Secret"], it["Grant"]["AgentToken"], it["Grant"]["Gossip"]) for it in map(credentials, (server, client))]
            return held, [server.get(f"/v1/operator/{path}") for path in ("enrollment", "join-tokens", "enrollment/machines")]

        before = lasting()
        for agent in server, client:
            upgrade(datacenter, agent, binary)
        assert lasting() == before
        assert client.request("GET", "/v1/kv/color?raw").text == "blue"
        datacenter.add("client-2", token=token)
        server.cli("operator", "enrollment", "rotate-gossip-key")
