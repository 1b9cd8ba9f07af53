"""Counts the instructions of an agent, which unlike its time do not depend on the machine or on what else runs there."""
import re
import subprocess
import time

from .agent import Agent
from .programs import program


class InstructionCounter:
    """Has an agent that is not started yet run under valgrind. The kernel's instructions are not counted."""

    def __init__(self, agent: Agent) -> None:
        self._agent = agent
        self._dumps = 0
        self._dumped_at = time.monotonic()
        # Between the last two calls of `take`.
        self.seconds = 0.0
        agent.wrapper = [program("valgrind", "Debian: valgrind"), "--tool=callgrind", "--instr-atstart=no",
                         f"--callgrind-out-file={agent.folder}/counts", f"--vgdb-prefix={agent.folder}/vgdb"]

    def start(self) -> None:
        """From now on the agent is about fifty times slower."""
        self._command("instrumentation", "on")

    def take(self) -> int:
        """The instructions of all threads since the last call."""
        self._command("dump")
        self._dumps += 1
        now = time.monotonic()
        self.seconds = now - self._dumped_at
        self._dumped_at = now
        totals = re.search(r"\ntotals: (\d+)", (self._agent.folder / f"counts.{self._dumps}").read_text(errors="replace"))
        assert totals, "callgrind has written no total"
        return int(totals[1])

    def _command(self, *words: str) -> None:
        subprocess.run([program("vgdb", "Debian: valgrind"), f"--vgdb-prefix={self._agent.folder}/vgdb",
                        f"--pid={self._agent.process.pid}", *words], check=True, capture_output=True)
