"""What access control adds to a read. Instructions are counted, because times vary by more than the difference."""
from harness import Agent, program
from harness.secured import ACCESS_CONTROL, ROOT_TOKEN, create_token

from .agents import METRICS, single_agent
from .data import KEY, VALUE
from .load import find, output_of
from .measure import Figures, Run


def _under_callgrind(agent: Agent) -> Agent:
    agent.wrapper = [program("valgrind", "Debian: valgrind"), "--tool=callgrind", "--instr-atstart=no",
                     f"--callgrind-out-file={agent.folder}/counts"]
    return agent


def _instructions_per_read(run: Run, agent: Agent, token: str) -> float:
    requests = run.size(10_000)
    agent.put(KEY, VALUE)

    def callgrind(command: str) -> None:
        output_of(program("callgrind_control", "Debian: valgrind"), command, str(agent.process.pid))

    with agent.client(token=token) as client:
        def read(times: int) -> None:
            for _ in range(times):
                response = client.call("GET", KEY)
                assert response.status == 200, response.text

        callgrind("--instr=on")
        # The first requests fill caches.
        read(100)
        callgrind("--zero")
        read(requests)
        callgrind("--dump")
    return int(find(r"\ntotals: (\d+)", (agent.folder / "counts.1").read_text())[1]) / requests


def read_with_token(run: Run) -> Figures:
    with _under_callgrind(single_agent(run)) as agent:
        without = _instructions_per_read(run, agent, token="")
    guarded = single_agent(run, config={**METRICS, **ACCESS_CONTROL})
    guarded.token = ROOT_TOKEN
    with _under_callgrind(guarded) as agent:
        with_token = _instructions_per_read(run, agent, create_token(agent, 'key_prefix "bench/" { policy = "read" }'))
    return {"instructions": with_token, "acl_off_instructions": without, "instructions_x_acl_off": with_token / without}
