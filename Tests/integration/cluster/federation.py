"""Federated datacenters with TLS, ACLs and a mesh, whose servers begin as Consul and can be moved to another program."""
import contextlib
import functools
import itertools
import shutil
from collections.abc import Iterator, Mapping
from pathlib import Path
from types import TracebackType
from typing import Any, Self

from harness import Agent, wait_until, wait_until_passes
from harness.secured import ROOT_TOKEN
from mesh.calls import ask, who
from mesh.sites import Site

# Consul's secondaries double their pause after each failed round of replication, and a move makes several rounds fail.
REPLICATION_DEADLINE = 150
# A whole move changes 37 policies and 37 tokens. More would not be a rare race.
MISSED_MAX = 3
OUTDATED = "or newer;"


class Federation:
    """dc1 is the primary. In each datacenter `web` and `intruder` call the `api` of the next one, and only `web` may."""

    def __init__(self, binary: str, consul: str, folder: Path, datacenters: int, servers: int) -> None:
        self.binary, self.consul = binary, consul
        config = {
            "retry_join_wan": [f"127.81.{number}.1" for number in range(1, servers + 1)], "retry_interval_wan": "1s",
            "leave_on_terminate": False, "rejoin_after_leave": True, "gossip_lan": {"suspicion_mult": 20},
            "autopilot": {"cleanup_dead_servers": False, "server_stabilization_time": "1s"},
            # Nine servers share a machine.
            "performance": {"raft_multiplier": 3 if servers > 1 else 1},
        }
        self.sites = [Site(binary, folder, f"dc{number}", f"127.8{number}", "builtin", servers=servers, server_binary=consul,
                           primary="dc1", config=config) for number in range(1, datacenters + 1)]
        self.primary = self.sites[0].agent
        self.refused: list[str] = []
        self.missed: list[str] = []
        self._steps = itertools.count(1)
        self._stack = contextlib.ExitStack()
        self._previous: dict[str, str] = {}

    def __enter__(self) -> Self:
        with contextlib.ExitStack() as stack:
            stack.enter_context(self.sites[0].cluster)
            for site in self.sites[1:]:
                for agent in site.cluster.agents:
                    stack.push(agent.start())
            for site in self.sites[1:]:
                site.cluster.wait_until_whole(REPLICATION_DEADLINE)
            self._policy = self.write("/v1/acl/policy", {"Name": "changing"})["ID"]
            self._reader = self.write("/v1/acl/token", {"Policies": [{"ID": self._policy}]})["SecretID"]
            for source, action in ("*", "allow"), ("intruder", "deny"):
                self.write("/v1/connect/intentions", {"SourceName": source, "DestinationName": "api", "Action": action}, "POST")
            self._stack = stack.pop_all()
        return self

    def __exit__(self, kind: type[BaseException] | None, problem: BaseException | None, trace: TracebackType | None) -> None:
        self._stack.__exit__(kind, problem, trace)

    @property
    def servers(self) -> list[Agent]:
        return [server for site in self.sites for server in site.cluster.servers]

    def write(self, path: str, body: object = None, method: str = "PUT") -> Any:
        """A write that every release supports. It is repeated while the primary has no leader."""
        return wait_until_passes(f"{method} {path}", lambda: self.primary.call(method, path, body))

    def start_mesh(self) -> None:
        for site, following in zip(self.sites, self.sites[1:] + self.sites[:1], strict=True):
            site.mesh.service("api", 9090)
            for name, port in ("web", 9191), ("intruder", 9192):
                upstream = site.mesh.upstream("api", port, Datacenter=following.name)
                site.mesh.service(name, port - 1000, proxy={"Upstreams": [upstream]})
            for name in "api", "web", "intruder":
                site.sidecar(name)
        for site in self.sites:
            wait_until(f"web in {site.name} reaches api", functools.partial(who, site.mesh.at(9191)))

    # Moves

    def moves(self, site: Site, program: str) -> Iterator[Agent]:
        """Moves the servers of a datacenter as the manual says, with the leader last, and yields each one once it votes."""
        left = list(site.cluster.servers)
        while left:
            leader = site.cluster.wait_for_leader()
            server = next((other for other in left if other is not leader), leader)
            left.remove(server)
            if program == self.consul:
                server.put("/v1/agent/leave")
                server.process.wait()
                shutil.rmtree(server.data_dir / "raft")
            else:
                server.stop()
            server.binary = program
            server.start()
            self._wait_until_healthy(site)
            yield server

    def move_by_snapshot(self, site: Site) -> None:
        """Moves the only server of a datacenter to Proconsul."""
        [server] = site.cluster.servers
        archive = str(server.folder / "state.snap")
        server.cli("snapshot", "save", archive)
        server.stop()
        shutil.rmtree(server.data_dir / "raft")
        server.binary = self.binary
        server.start()
        wait_until_passes("the restore", lambda: server.cli("snapshot", "restore", archive))
        site.cluster.wait_until_whole()

    def _wait_until_healthy(self, site: Site) -> None:
        site.cluster.wait_until_whole()
        wait_until_passes("a write", lambda: site.agent.put("/v1/kv/moved", str(next(self._steps))))
        index = wait_until_passes("a read", lambda: site.agent.get("/v1/kv/moved?consistent"))[0]["ModifyIndex"]

        def is_healthy() -> None:
            health = site.agent.get("/v1/operator/autopilot/health")
            assert health["Healthy"]
            assert [each["Voter"] and each["LastIndex"] >= index for each in health["Servers"]] == [True] * len(site.cluster.servers)

        wait_until_passes(f"the servers of {site.name} are healthy", is_healthy)

    # What has to hold at every step

    def check_replication(self) -> None:
        """Changes of every replicated kind reach every server, or are refused because of an outdated one."""
        name = f"step-{next(self._steps)}"
        before, self._previous = self._previous, {"name": name}
        policy = self.write(f"/v1/acl/policy/{self._policy}", {"Name": "changing", "Rules": f'key "{name}" {{ policy = "read" }}'})
        role = self.write("/v1/acl/role", {"Name": name, "Policies": [{"ID": self._policy}]})
        token = self.write("/v1/acl/token", {"Roles": [{"ID": role["ID"]}]})
        self._previous |= {"accessor": token["AccessorID"], "secret": token["SecretID"]}
        self.write("/v1/config", {"Kind": "service-defaults", "Name": name, "Protocol": "http"})
        expected = [(f"/v1/kv/{name}", self._reader, 404), (f"/v1/kv/{name}", token["SecretID"], 404),
                    (f"/v1/config/service-defaults/{name}", ROOT_TOKEN, 200)]
        if before:
            self.write(f"/v1/acl/token/{before['accessor']}", method="DELETE")
            self.write(f"/v1/config/service-defaults/{before['name']}", method="DELETE")
            expected += [(f"/v1/kv/{before['name']}", self._reader, 403), (f"/v1/kv/{name}", before["secret"], 403),
                         (f"/v1/config/service-defaults/{before['name']}", ROOT_TOKEN, 404)]
        self._check_denials(name)
        self._repeat_if_consul_misses(f"/v1/acl/policy/{self._policy}", policy, "ReplicatedIndex")
        self._repeat_if_consul_misses(f"/v1/acl/token/{token['AccessorID']}", token, "ReplicatedTokenIndex")
        for server, (path, secret, status) in itertools.product(self.servers, expected):
            self._wait_for_status(server, path, secret, status)
        for site in self.sites:
            wait_until_passes(f"{site.name} signs a certificate", functools.partial(site.mesh.leaf, name))

    def _check_denials(self, name: str) -> None:
        denial = {"SourceName": name, "DestinationName": "api", "Action": "deny"}
        if created := self._attempt("an intention with an ID", "POST", "/v1/connect/intentions", denial):
            self._wait_for_decision(name, "api", allowed=False)
            self.write(f"/v1/connect/intentions/{created['ID']}", method="DELETE")
        self._wait_for_decision(name, "api", allowed=True)
        self._wait_for_decision("intruder", "api", allowed=False)
        entry = {"Kind": "service-intentions", "Name": name, "Sources": [{"Name": "*", "Action": "allow"}]}
        # Consul 1.8 cannot even decode this request.
        if all(server.binary == self.binary for server in self.sites[0].cluster.servers) and self._attempt(
                "an intention without an ID", "PUT", "/v1/config", entry):
            self._wait_for_decision("web", name, allowed=True)
            self.write(f"/v1/config/service-intentions/{name}", method="DELETE")
            self._wait_for_decision("web", name, allowed=False)

    def _attempt(self, what: str, method: str, path: str, body: Mapping[str, Any]) -> Any:
        """The response, or None if the write was refused because a server runs Consul 1.8."""
        response = self.primary.request(method, path, body)
        if response.status == 200:
            return response.json()
        assert OUTDATED in response.text and "runs Consul 1.8" in response.text, f"{what}: {response.status} {response.text}"
        self.refused.append(what)
        return None

    def _wait_for_decision(self, source: str, destination: str, *, allowed: bool) -> None:
        def decides(server: Agent) -> None:
            assert server.get(f"/v1/connect/intentions/check?stale&source={source}&destination={destination}") == {"Allowed": allowed}

        for server in self.servers:
            wait_until_passes(f"{server.name} decides {source} => {destination}", functools.partial(decides, server),
                              REPLICATION_DEADLINE)

    @staticmethod
    def _wait_for_status(server: Agent, path: str, token: str, status: int) -> None:
        wait_until(f"{server.name} answers {path} with {status}",
                   lambda: server.request("GET", f"{path}?stale", token=token).status == status, REPLICATION_DEADLINE)

    def _repeat_if_consul_misses(self, path: str, written: Mapping[str, Any], progress: str) -> None:
        """Changes a policy or a token again, as the manual advises, if a secondary that Consul leads has skipped it.

        Consul reads the list and then the contents from any server of the primary. If the second server lags, Consul stores the
        old contents and counts the change as replicated (https://github.com/hashicorp/consul/issues/21959). `progress` names that
        count. A secondary that does not reach the change's index, or that Proconsul leads, gets no second chance.
        """
        def has_reached(leader: Agent) -> None:
            assert leader.get("/v1/acl/replication")[progress] >= written["ModifyIndex"]

        for site in self.sites[1:]:
            leader = site.cluster.wait_for_leader()
            if leader.binary != self.consul:
                continue
            wait_until_passes(f"{site.name} has seen {path}", functools.partial(has_reached, leader), REPLICATION_DEADLINE)
            held = wait_until(f"{leader.name} reads {path}", functools.partial(_stored_hash, leader, path))
            if held != written["Hash"]:
                self.missed.append(f"{site.name}: {path}")
                assert len(self.missed) <= MISSED_MAX, f"secondaries miss too many changes: {self.missed}"
                body = {key: written[key] for key in ("Name", "Rules", "Roles") if key in written}
                again = self.write(path, body | {"Description": f"repetition {len(self.missed)}"})
                self._repeat_if_consul_misses(path, again, progress)
                return

    def check_calls(self) -> None:
        """From each datacenter, the allowed service gets through and the denied one does not."""
        for site in self.sites:
            assert ask(site.mesh.at(9191))[0] == 200, f"web in {site.name} does not reach api"
            assert ask(site.mesh.at(9192))[0] != 200, f"intruder in {site.name} reaches api"


def _stored_hash(server: Agent, path: str) -> str | None:
    """None after a failure that says nothing about the policy or the token."""
    response = server.request("GET", path)
    if response.status == 200:
        return str(response.json()["Hash"])
    return "absent" if "ACL not found" in response.text else None


def replication_findings(agent: Agent) -> list[tuple[str, str]]:
    """The status and the text of what the diagnosis says about replication."""
    findings = agent.request("GET", "/v1/operator/diagnose").json()["Findings"]
    return [(finding["Status"], finding["Finding"]) for finding in findings if finding["Check"] == "replication"]
