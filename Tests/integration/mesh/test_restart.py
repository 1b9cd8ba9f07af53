"""The agent goes away and comes back: proxies go on with what they have, and hear of changes again."""
import json
import signal

from agent import eventually, get
from mesh import Mesh, Traffic, ask, seconds, who


class Restartable(Mesh):
    def begin(self):
        self.agent = self.start([
            self.binary, "agent", "-server", "-bootstrap-expect=1", "-node=mesh", f"-data-dir={self.folder}/data",
            f"-bind={self.ip}", f"-client={self.ip}", "-grpc-port=8502", f"-config-file={self.folder}/agent.json"])
        eventually("an agent that answers", lambda: "mesh" in get(f"{self.url}/v1/catalog/nodes")[1])

    def __enter__(self):
        self.write("agent.json", json.dumps({"connect": {"enabled": True}, **self.config}))
        self.begin()
        return self


def restart(binary):
    with Restartable(binary, "127.77.4.1") as mesh:
        mesh.speak("api")
        mesh.service("api", 9090)
        mesh.service("web", 8080, upstreams={"api": 9191})
        mesh.sidecars("api", "web")
        api = f"{mesh.ip}:9191"
        seconds("web reaches api", lambda: who(api) == "api", 10)
        with Traffic(api):
            for ending in signal.SIGTERM, signal.SIGKILL:
                mesh.agent.send_signal(ending)
                mesh.agent.wait(20)
                mesh.begin()
        mesh.consul("intention", "create", "-deny", "web", "api")
        seconds("proxies hear of changes again", lambda: ask(api)[0] == 403, 15)
