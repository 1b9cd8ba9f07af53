"""One machine with its agent. What is done to it may be done twice, since faults overlap."""
import shutil
from pathlib import Path
from typing import Any

from harness import Agent

from ..record import Record
from .clock import Clock
from .disk import Disk
from .network import Host


class Machine:
    def __init__(self, agent: Agent, host: Host, folder: Path, record: Record) -> None:
        self.agent = agent
        self.name = agent.name
        self.host = host
        self.disk = Disk(folder / "disks" / self.name)
        self.clock = Clock(agent.folder / "clock")
        self._record = record
        self._connection = agent.client(timeout=3)
        # Whether the rig has started its agent, and not ended it.
        self.is_started = False
        # An agent may end by itself while its disk is full.
        self.has_run_out_of_space = False
        # Whether it may have a damaged file that its agent has not noticed.
        self.is_damaged = False
        agent.wrapper = list(host.wrapper)
        agent.data_dir = self.disk.folder / "data"
        agent.log = folder / f"{self.name}.log"

    def __str__(self) -> str:
        return self.name

    @property
    def raft(self) -> Path:
        return self.agent.data_dir / "raft"

    def ask(self, method: str, path: str, body: object = None) -> Any:
        """For the rig's own thread: the JSON of a response that has to be a success."""
        response = self._connection.call(method, path, body)
        assert response.status == 200, f"{self} answers {path} with {response.status} {response.text}"
        return response.json()

    def start(self) -> None:
        if not self.is_started:
            self._record.note("start", self.name)
            self.agent.start()
            self.is_started = True

    def kill(self) -> None:
        self.is_started = False
        self.agent.kill()

    def stop(self) -> None:
        self.is_started = False
        self._record.note("exit", self.name, status=self.agent.stop(), excused=True)

    def lose_power(self) -> None:
        # Stopped first, or it would notice the failing disk and tell others.
        self.agent.pause()
        self.disk.lose_power()
        self.kill()
        self.disk.regain_power()

    def wipe(self) -> None:
        """Kills the agent and empties its data directory."""
        self.kill()
        shutil.rmtree(self.agent.data_dir)
        self.disk.flush()
        self.is_damaged = False
