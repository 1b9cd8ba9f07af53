"""Patroni keeps two PostgreSQL servers with one leader by means of our cluster, through `kill -9` of our leader and of its own.

Rows are inserted all the time through whoever leads. No row that PostgreSQL acknowledged may be missing in the end, our
fail-over must not cost PostgreSQL its leader, and the one that was killed must come back as a follower. Patroni has the
settings and the ACL policy of docs/guides/common-setups.md.
"""
import contextlib
import glob
import json
import os
import shutil
import signal
import subprocess
import threading

import pytest
from harness import Missing, get, program, wait_until
from peers import setups

CONFIG = """
name: {name}
restapi: {{listen: "{ip}:8008", connect_address: "{ip}:8008"}}
bootstrap:
  dcs:
    ttl: 20
    loop_wait: 1
    # The most that the ttl allows: an election may take long on a busy machine.
    retry_timeout: 9
    synchronous_mode: true
    postgresql:
      use_pg_rewind: true
      parameters: {{fsync: "off", wal_keep_size: 64MB, max_connections: 30}}
  initdb: [{{encoding: UTF8}}, {{auth: trust}}]
  pg_hba: ["host all all 127.0.0.0/8 trust", "host replication all 127.0.0.0/8 trust", "local all all trust"]
postgresql:
  listen: "{ip}:5432"
  connect_address: "{ip}:5432"
  bin_dir: {programs}
  data_dir: {folder}/data
  pgpass: {folder}/pgpass
  authentication:
    superuser: {{username: postgres, password: p}}
    replication: {{username: replicator, password: p}}
    rewind: {{username: rewinder, password: p}}
  parameters: {{unix_socket_directories: "{folder}"}}
  pg_hba: ["host all all 127.0.0.0/8 trust", "host replication all 127.0.0.0/8 trust", "local all all trust"]
"""


class Member:
    """A machine with Patroni, its PostgreSQL and a client agent."""

    def __init__(self, name, agent, programs, token):
        self.agent = agent
        self.ip = agent.ip
        self.folder = agent.folder / name
        self.folder.mkdir(0o700)
        self.process = None
        self.environment = {"PATRONI_CONSUL_HOST": f"{self.ip}:8500", "PATRONI_CONSUL_TOKEN": token}
        rest = CONFIG.format(name=name, ip=self.ip, folder=self.folder, programs=programs)
        config = agent.write("patroni.yml", setups.file("yaml") + rest)
        self.command = [program("patroni", "Debian: patroni and python3-consul"), config]
        if os.getuid() == 0:
            # PostgreSQL does not run as root.
            agent.folder.chmod(0o755)
            shutil.chown(self.folder, "postgres")
            self.command = ["setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups", *self.command]

    def start(self):
        if not self.agent.is_running:
            self.agent.start()
        wait_until("a client agent that answers", lambda: self.agent.ask("/v1/status/leader"))
        self.process = self.agent.spawn(self.command, self.environment)

    def kill(self):
        """Everything is gone at once, as if the machine were."""
        self.agent.kill()
        self.process.kill()
        self.process.wait()
        postmaster = (self.folder / "data/postmaster.pid").read_text().split()[0]
        children = subprocess.run(["pgrep", "-P", postmaster], capture_output=True, text=True, check=False).stdout
        for process in postmaster, *children.split():
            with contextlib.suppress(ProcessLookupError):
                os.kill(int(process), signal.SIGKILL)

    def state(self):
        """What Patroni says of its PostgreSQL."""
        return json.loads(get(f"http://{self.ip}:8008/patroni")[1] or "{}")

    def has_follower(self, key, value):
        return any(follower.get(key) == value for follower in self.state().get("replication", []))

    @property
    def leads(self):
        state = self.state()
        return state.get("role") in ("master", "primary") and state.get("state") == "running"


class Writer(threading.Thread):
    """Inserts one row after another through whoever leads."""

    def __init__(self, members, programs):
        super().__init__(daemon=True)
        self.psql = f"{programs}/psql"
        self.hosts = ",".join(member.ip for member in members)
        self.acknowledged = []
        self.is_over = threading.Event()

    def sql(self, text, timeout=6):
        """What a statement prints; None if it fails."""
        target = f"host={self.hosts} port=5432 user=postgres dbname=postgres target_session_attrs=read-write connect_timeout=2"
        try:
            done = subprocess.run([self.psql, "-XAtqc", text, target], capture_output=True, text=True, timeout=timeout, check=False)
        except subprocess.TimeoutExpired:
            return None
        return done.stdout if done.returncode == 0 else None

    def run(self):
        number = 0
        while not self.is_over.wait(0.1):
            number += 1
            if self.sql(f"insert into rows values ({number})") is not None:
                self.acknowledged.append(number)

    def wait_for_rows(self, what):
        before = len(self.acknowledged)
        wait_until(what, lambda: len(self.acknowledged) > before + 10)

    def stop(self):
        self.is_over.set()
        self.join()


@pytest.fixture
def programs():
    """The folder of PostgreSQL's programs."""
    found = sorted(glob.glob("/usr/lib/postgresql/*/bin/postgres"))
    if not found:
        raise Missing("PostgreSQL is not installed (Debian: postgresql)")
    return os.path.dirname(found[-1])


def wait_for_roles(primary, replica):
    for tag, member in ("primary", primary), ("replica", replica):
        name = f"{tag}.orders.service.consul"
        wait_until(f"{name} is {member.ip}", lambda name=name, ip=member.ip: setups.addresses(name, primary.ip, 8600) == {ip})


@pytest.mark.duration(50)
def test_postgresql_keeps_every_row_when_either_leader_dies(binary, programs, tmp_path):
    with setups.datacenter(binary, tmp_path, servers=3, clients=2) as (cluster, shell), contextlib.ExitStack() as stack:
        setups.run(shell, "Patroni", "sh")
        token = (tmp_path / "patroni.token").read_text().strip()
        first, second = (Member(f"pg{number}", agent, programs, token) for number, agent in enumerate(cluster.clients, 1))
        writer = Writer([first, second], programs)
        first.start()
        wait_until("a first PostgreSQL that leads", lambda: first.leads, 120)
        second.start()
        wait_until("a second one that follows", lambda: first.has_follower("sync_state", "sync"), 120)
        wait_until("a table", lambda: writer.sql("create table if not exists rows (number bigint primary key)") is not None)
        writer.start()
        stack.callback(writer.stop)
        writer.wait_for_rows("rows")
        setups.run(shell, "Patroni", "console")
        wait_for_roles(first, second)
        [lock] = first.agent.get("/v1/kv/service/orders/leader")
        [session] = first.agent.get(f"/v1/session/info/{lock['Session']}")
        assert not session["NodeChecks"]

        # Our leader dies. Patroni's must stay, and rows go on.
        timeline = first.state()["timeline"]
        dead = cluster.wait_for_leader()
        dead.kill()
        wait_until("another leader", lambda: cluster.leader() not in (None, dead))
        seen = first.state()["dcs_last_seen"]
        wait_until("Patroni works with it", lambda: first.state().get("dcs_last_seen", 0) > seen + 2)
        writer.wait_for_rows("rows after our leader died")
        assert first.leads
        assert first.state()["timeline"] == timeline
        dead.start()
        cluster.wait_until_whole()

        # Its leader dies. The other one must take over with every row, and the dead one come back as a follower.
        first.kill()
        wait_until("the other PostgreSQL leads", lambda: second.leads, 120)
        writer.wait_for_rows("rows after PostgreSQL's leader died")
        first.start()
        wait_until("the one that died follows", lambda: second.has_follower("state", "streaming"), 120)
        assert second.leads
        assert not first.leads
        wait_for_roles(second, first)

        writer.stop()
        found = wait_until("the rows", lambda: writer.sql("select number from rows"))
        assert set(writer.acknowledged) <= set(map(int, found.split()))
