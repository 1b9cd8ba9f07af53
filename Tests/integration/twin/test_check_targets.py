"""Which endpoints pass a check, and what its output says."""
import re
import ssl
import subprocess
import sys
from pathlib import Path

from harness import wait_until
from harness.certificates import server_certificate

from . import Setting, scenario
from .endpoints import Hasty, Web
from .side import start
from .targets import RESPONSES, TARGETS


def serve(agent):
    """Starts the servers that the targets name."""
    files = server_certificate(agent.binary, agent.folder)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(files["cert_file"], files["key_file"])
    subprocess.run(["ip", "address", "add", "fe80::1/64", "dev", "lo", "nodad"], check=True)
    for host, port in ("127.0.0.1", 8080), ("127.0.0.1", 80), ("::1", 8086), ("::1", 80), ("fe80::1%lo", 8087):
        agent.host(Web(host, port, RESPONSES))
    for port in 443, 8443:
        agent.host(Web("127.0.0.1", port, RESPONSES, tls))
    agent.host(Hasty("127.0.0.1", 9200))
    # In a process of its own, since the threads of gRPC belong to the network in which they were started.
    health = agent.spawn([sys.executable, str(Path(__file__).with_name("health_service.py")), files["key_file"], files["cert_file"],
                          "127.0.0.1:9443", "127.0.0.1:9000", "[::1]:9000", "127.0.0.1:5432"])
    wait_until("the health service listens", lambda: "ready" in health.log.read_text())


@scenario(Setting("targets", servers=0, clients=0))
def test_checks_accept_and_refuse_the_same_targets(side):
    agent = start(side.new_agent("targets", {"enable_script_checks": True}))
    agent.wait_until_ready()
    serve(agent)
    agent.put("/v1/agent/service/register", {"Name": "targets", "Checks": [
        {"CheckID": str(number), "Name": name, "Interval": "8s", **fields} for number, (name, fields) in enumerate(TARGETS.items())]})
    wait_until("all checks have run", lambda: all(it["Output"] for it in agent.get("/v1/agent/checks").values()), 90)
    r = {it["Name"]: (it["Status"], it["Output"]) for it in agent.get("/v1/agent/checks").values()}
    import json; Path("/tmp/checks-" + Path(side.binary).name + ".json").write_text(json.dumps({n: r[n] for n in TARGETS}))
    return r
