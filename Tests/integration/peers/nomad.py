"""A real Nomad beside a client agent, set up with the files and commands of docs/guides/nomad.md."""
import contextlib
import json
import os
import ssl
import subprocess
import sys
from pathlib import Path
from typing import Any, Self

from harness import (
    Agent,
    Client,
    Missing,
    NoAnswer,
    Process,
    conda_program,
    envoy_program,
    program,
    wait_until,
)
from operations.tools import blocks

GUIDE = "docs/guides/nomad.md"
CNI_PLUGINS = Path("/usr/lib/cni")

# The machine's address, at which allocations publish their ports. There is no route to anywhere else.
HOST = "10.79.0.1"
NETWORK = f"""
    ip link add host0 type bridge
    ip address add {HOST}/24 dev host0
    ip link set host0 up"""
SERVERS = ["127.79.1.1", "127.79.2.1"]
# Seconds. Nomad repeats some steps only every half minute or so.
PATIENCE = 180

# Nomad's client creates control groups, mounts, and files below /run and /var/lib. Here it finds no control groups, and the rest
# disappears with its namespaces, as do its tasks.
ISOLATION = ["unshare", "--mount", "--pid", "--kill-child", "--mount-proc", "sh", "-ec", """
    umount --recursive --lazy /sys/fs/cgroup
    mount -t tmpfs none /run
    mount -t tmpfs none /var/lib
    "$@" &
    wait""", "sh"]

CLIENT_OPTIONS = {
    "enabled": True,
    "network_interface": "host0",
    "cni_path": str(CNI_PLUGINS),
    # Placement does not depend on the machine's size, or on how full its disk is.
    "cpu_total_compute": 4000,
    "memory_total_mb": 8000,
    "gc_disk_usage_threshold": 100,
    "options": {"fingerprint.denylist": "env_aws,env_gce,env_azure,env_digitalocean", "driver.allowlist": "raw_exec"},
}


def write_guide_files(folder: Path) -> None:
    """Writes each of the guide's files, whose first line names it, into the folder that has the certificates."""
    for block in blocks(GUIDE, "hcl"):
        name = Path(block.splitlines()[0].removeprefix("# ")).name
        (folder / name).write_text(block.replace("/etc/consul.d", str(folder)))


class Nomad:
    """Two servers and a client, which are told nothing of each other. They end when the agent is closed."""

    def __init__(self, agent: Agent, folder: Path) -> None:
        """`folder` has the certificates and the guide's files."""
        self.agent = agent
        self.folder = folder
        # Short, because the paths of sockets in an allocation are limited to 107 bytes.
        self.client_data = agent.folder / "n"
        self._client: Process | None = None
        program("iptables", "Debian: iptables")
        if not (CNI_PLUGINS / "bridge").exists():
            raise Missing("the CNI plugins are not installed (Debian: containernetworking-plugins)")
        programs = folder / "bin"
        programs.mkdir()
        (programs / "consul").symlink_to(agent.binary)
        (programs / "envoy").symlink_to(envoy_program())
        (programs / "nomad").symlink_to(conda_program("nomad"))
        self._environment = {
            "PATH": f"{programs}:{os.environ['PATH']}:/usr/sbin",
            "CHECKPOINT_DISABLE": "1",
            "NOMAD_ADDR": f"https://{SERVERS[0]}:4646",
            "NOMAD_CACERT": str(folder / "nomad-agent-ca.pem"),
        }

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: type[BaseException] | None = None, *_: object) -> None:
        if kind:
            with contextlib.suppress(NoAnswer, OSError):
                print(self._task_reports())
        # This ends its tasks, too. `unshare` does not pass SIGTERM on.
        if self._client:
            self._client.kill()

    def shell(self, script: str) -> str:
        """Runs commands as an operator with a management token."""
        environment = os.environ | self.agent.cli_environment() | self._environment
        result = subprocess.run(["bash", "-eo", "pipefail", "-c", script], cwd=self.folder, env=environment, capture_output=True,
                                text=True, check=False, timeout=120)
        assert result.returncode == 0, f"{script}\n{result.stdout}{result.stderr}"
        return result.stdout

    def token(self, role: str) -> str:
        return (self.folder / f"nomad-{role}.token").read_text().strip()

    def create_certificates(self) -> None:
        """For Nomad's own ports."""
        self.shell(f"""
            nomad tls ca create
            nomad tls cert create -server -additional-ipaddress={SERVERS[0]}
            nomad tls cert create -client""")

    def start_server(self, ip: str, expected: int = len(SERVERS)) -> None:
        # A busy machine must not make the client look dead.
        server = {"enabled": True, "bootstrap_expect": expected, "num_schedulers": 1, "heartbeat_grace": "5m"}
        self._start("server", ip, self.agent.folder / f"nomad-{ip}", {"server": server}, [])

    def start_client(self) -> None:
        options = {"client": CLIENT_OPTIONS, "plugin": {"raw_exec": {"config": {"enabled": True}}}}
        self._client = self._start("client", HOST, self.client_data, options, ISOLATION)

    def start_alone(self) -> None:
        """Starts one server and the client, and waits until jobs can run."""
        self.create_certificates()
        self.start_server(SERVERS[0], expected=1)
        wait_until("Nomad has a leader", lambda: self.ask("/v1/status/leader"), PATIENCE)
        wait_until("its server has registered", lambda: self.agent.get("/v1/catalog/service/nomad?tag=rpc"))
        self.start_client()
        wait_until("its client is ready", lambda: any(it["Status"] == "ready" for it in self.ask("/v1/nodes") or []), PATIENCE)

    def _start(self, role: str, ip: str, data: Path, options: dict[str, Any], wrapper: list[str]) -> Process:
        common = {
            "name": f"{role}-{ip}",
            "data_dir": str(data),
            "bind_addr": ip,
            "advertise": {"http": ip, "rpc": ip, "serf": ip},
            "disable_update_check": True,
            "tls": {
                "http": True, "rpc": True, "verify_server_hostname": True, "ca_file": self._environment["NOMAD_CACERT"],
                "cert_file": f"{self.folder}/global-{role}-nomad.pem", "key_file": f"{self.folder}/global-{role}-nomad-key.pem",
            },
        }
        file = self.agent.write(f"nomad-{ip}.json", json.dumps(common | options))
        command = [*wrapper, conda_program("nomad"), "agent", f"-config={file}", f"-config={self.folder}/consul.hcl"]
        return self.agent.spawn(command, self._environment | {"CONSUL_HTTP_TOKEN": self.token(role)})

    def ask(self, path: str) -> Any:
        """What Nomad's API answers; None unless that is a success."""
        tls = ssl.create_default_context(cafile=self._environment["NOMAD_CACERT"])
        with Client(SERVERS[0], port=4646, tls=tls) as client:
            response = client.call("GET", path)
        return response.json() if response.status == 200 else None

    def run(self, job: Path) -> None:
        self.shell(f"nomad job run -detach -var python={sys.executable} {job}")

    def task_file(self, group: str, path: str) -> Path:
        """A file in the directory of a group's allocation."""
        def allocation() -> str | None:
            return next((str(it["ID"]) for it in self.ask("/v1/allocations") or [] if it["TaskGroup"] == group), None)

        return self.client_data / "alloc" / wait_until(f"{group} is placed", allocation) / path

    def _task_reports(self) -> str:
        """The last events and errors of all tasks, for a test that has failed."""
        lines = []
        for allocation in self.ask("/v1/allocations") or []:
            for task, state in (allocation["TaskStates"] or {}).items():
                lines += [f"{allocation['TaskGroup']}/{task}: {event['DisplayMessage']}" for event in state["Events"][-3:]]
        for log in self.client_data.glob("alloc/*/alloc/logs/*.stderr.0"):
            lines.append(f"--- {log.name}\n{log.read_text(errors='replace')[-1000:]}")
        return "\n".join(lines)
