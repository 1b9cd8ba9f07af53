"""The agent goes away and comes back: proxies go on with what they have, and hear of changes again."""
import signal

import pytest
from harness import DEADLINE, wait_until

from .calls import Traffic, ask, who


@pytest.mark.duration(15)
def test_proxies_outlive_their_agent_and_follow_the_next(start_mesh):
    mesh = start_mesh({"connect": {"enabled": True}, "ports": {"grpc": 8502}}, mode="server")
    mesh.speak("api")
    mesh.service("api", 9090)
    mesh.service("web", 8080, upstreams={"api": 9191})
    mesh.sidecars("api", "web")
    api = mesh.at(9191)
    wait_until("web reaches api", lambda: who(api) == "api")
    with Traffic(api) as traffic:
        for ending in signal.SIGTERM, signal.SIGKILL:
            mesh.agent.process.send_signal(ending)
            mesh.agent.process.wait(DEADLINE)
            traffic.wait_for_more(10)
            mesh.agent.start().wait_until_ready()
    mesh.consul("intention", "create", "-deny", "web", "api")
    wait_until("proxies hear of changes again", lambda: ask(api)[0] == 403)
