"""What access control adds to a read."""
from harness import Agent
from harness.callgrind import InstructionCounter
from harness.secured import ACCESS_CONTROL, ROOT_TOKEN, create_token

from .agents import METRICS, single_agent
from .data import KEY, VALUE, put_all
from .load import wrk
from .measure import Figures, Run, medians

# The secret of the token with a number, for Python and for Lua.
SECRET = "5ec00000-0000-4000-8000-%012d"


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


def _guarded_agent(run: Run) -> Agent:
    agent = single_agent(run, config={**METRICS, **ACCESS_CONTROL})
    agent.token = ROOT_TOKEN
    return agent


def read_with_token(run: Run) -> Figures:
    """Instructions are counted, because times vary by more than the difference."""
    without = _instructions_per_read(run, single_agent(run))
    with_token = _instructions_per_read(run, _guarded_agent(run))
    return {"instructions": with_token, "acl_off_instructions": without, "instructions_x_acl_off": with_token / without}


def many_tokens(run: Run) -> Figures:
    """As with a token for each pod: ten tokens share the identity of a service, and all share a policy."""
    count = run.size(100_000)

    def token(number: int) -> object:
        return {"SecretID": SECRET % number, "Policies": [{"Name": "shared"}], "ServiceIdentities": [{"ServiceName": f"svc-{number // 10}"}]}

    def reads(in_use: int, prefix: str) -> Figures:
        headers = f'{{["X-Consul-Token"] = string.format("{SECRET}", math.random(0, {in_use - 1}))}}'
        script = f'request = function() return wrk.format("GET", "{KEY}", {headers}) end'
        return wrk(agent.url, run.seconds(), script=script).figures(prefix)

    def turn() -> Figures:
        figures = reads(max(1, count // 100), "few_") | reads(count, "")
        return figures | {"per_s_x_few": figures["per_s"] / figures["few_per_s"]}

    with _guarded_agent(run) as agent:
        agent.put(KEY, VALUE)
        agent.put("/v1/acl/policy", {"Name": "shared", "Rules": 'key_prefix "bench/" { policy = "read" }'})
        put_all(agent, "/v1/acl/token", range(count), token, connections=4)
        unused = agent.process.memory()
        figures = medians([turn() for _ in range(run.repeats(3))])
        # Otherwise a faster agent would have seen more tokens, and seem to need more memory.
        with agent.client() as client:
            for number in range(count):
                assert client.call("GET", KEY, headers={"X-Consul-Token": SECRET % number}).status == 200
        # Until their last uses are reported.
        run.settle(15)
        return figures | {"cache_mb": agent.process.memory() - unused}
