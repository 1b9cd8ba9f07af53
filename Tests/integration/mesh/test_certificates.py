"""Certificates change while requests go on."""
import json
import time

from agent import get
from mesh import Mesh, Traffic, seconds, who


def rotation(binary):
    with Mesh(binary, "127.77.3.1") as mesh:
        mesh.speak("api")
        mesh.service("api", 9090)
        mesh.service("web", 8080, upstreams={"api": 9191})
        mesh.sidecars("api", "web")
        api = f"{mesh.ip}:9191"
        seconds("web reaches api", lambda: who(api) == "api", 10)

        def root():
            return json.loads(get(f"{mesh.url}/v1/agent/connect/ca/roots")[1])["ActiveRootID"]

        before, leaf = root(), mesh.leaf("api")["SerialNumber"]
        with Traffic(api):
            settings = {"Provider": "consul", "Config": {"PrivateKeyType": "ec", "PrivateKeyBits": 384}}
            mesh.consul("connect", "ca", "set-config", f"-config-file={mesh.write('ca.json', json.dumps(settings))}")
            seconds("there is a new root", lambda: root() != before, 5)
            seconds("api has a new certificate", lambda: mesh.leaf("api")["SerialNumber"] != leaf, 30)
            time.sleep(3)
        assert who(api) == "api"
