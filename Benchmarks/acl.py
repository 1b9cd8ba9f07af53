"""What access control adds to a read. Instructions are counted, because times vary by more than the difference."""
from harness import Agent
from harness.callgrind import InstructionCounter
from harness.secured import ACCESS_CONTROL, ROOT_TOKEN, create_token

from .agents import METRICS, single_agent
from .data import KEY, VALUE
from .measure import Figures, Run


def _instructions_per_read(run: Run, agent: Agent) -> float:
    """Starts the agent. If it has access control, the reads bring a token that allows little else."""
    requests = run.size(10_000)
    counter = InstructionCounter(agent)
    with agent:
        agent.put(KEY, VALUE)
        token = create_token(agent, 'key_prefix "bench/" { policy = "read" }') if agent.token else ""
        with agent.client(token=token) as client:
            def read(times: int) -> int:
                for _ in range(times):
                    response = client.call("GET", KEY)
                    assert response.status == 200, response.text
                return counter.take()

            counter.start()
            # The first requests fill caches.
            read(100)
            return read(requests) / requests


def read_with_token(run: Run) -> Figures:
    without = _instructions_per_read(run, single_agent(run))
    guarded = single_agent(run, config={**METRICS, **ACCESS_CONTROL})
    guarded.token = ROOT_TOKEN
    with_token = _instructions_per_read(run, guarded)
    return {"instructions": with_token, "acl_off_instructions": without, "instructions_x_acl_off": with_token / without}
