"""How soon a development agent has a leader, and the memory it takes while nobody asks it anything."""
import contextlib
import time

from harness import DEADLINE

from .agents import single_agent
from .measure import Figures, Run


def start(run: Run) -> Figures:
    with contextlib.closing(single_agent(run)) as agent:
        began = time.monotonic()
        agent.start()
        # The pauses of `wait_until` are as long as the start itself.
        while not agent.ask("/v1/status/leader"):
            assert agent.is_running and time.monotonic() - began < DEADLINE, f"the agent did not start: {agent.logs()}"
            time.sleep(0.005)
        ready = time.monotonic() - began
        agent.wait_until_ready()
        run.settle(4)
        return {"ready_s": ready, "idle_mb": agent.process.memory(), "idle_vmrss_mb": agent.process.memory("VmRSS")}
