"""A host whose traffic all goes through its proxy: a network namespace, so that no rule concerns anything else."""
import importlib
import os
import socket
import subprocess
import sys

from agent import Skipped, eventually, program
from mesh import Mesh, ask, seconds, who

PROXY_USER = 1500
# The host's network. Nobody answers there: what is not redirected gets lost.
NETWORK = """
    ip link set lo up
    ip link add eth0 type veth peer name eth1
    ip address add 10.78.4.2/24 dev eth0
    ip link set eth0 up
    ip link set eth1 up
    ip route add default via 10.78.4.1"""


def redirection(binary):
    """Programs call services by virtual names, and know nothing of the mesh."""
    program("nft", "Debian: nftables")
    apart(binary, "transparent", "inside")


def apart(binary, module, function):
    """Runs a test in a network namespace of its own."""
    unshare = [program("unshare", "Debian: util-linux"), "--net"]
    attempt = subprocess.run([*unshare, "sh", "-ec", NETWORK], capture_output=True, text=True, check=False)
    if attempt.returncode:
        raise Skipped(f"there can be no network namespace: {attempt.stderr.strip()}")
    result = subprocess.run([*unshare, sys.executable, "-B", __file__, binary, Mesh.kind, module, function], check=False,
                            env={**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)})
    assert result.returncode == 0, "see above"


def inside(binary):
    # The proxy has a user of its own, who may read what this one may.
    user = [program("setpriv", "Debian: util-linux"), f"--reuid={PROXY_USER}", "--clear-groups",
            "--inh-caps=+dac_override", "--ambient-caps=+dac_override"]
    with Mesh(binary, "127.78.4.1") as mesh:
        mesh.speak("api")
        mesh.speak("shop")
        mesh.service("api", 9090)
        mesh.configure({"Kind": "service-resolver", "Name": "shop", "Redirect": {"Service": "api"}})
        mesh.service("web", 8080, upstreams={"shop": 9191}, proxy={"Mode": "transparent"})
        mesh.consul("intention", "create", "-allow", "web", "api")
        mesh.sidecars("api")
        proxy = mesh.begin_proxy("-sidecar-for", "web", before=user)
        seconds("the proxy is ready", proxy.is_ready, 10)
        mesh.consul("connect", "redirect-traffic", f"-proxy-uid={PROXY_USER}", "-proxy-id=web-sidecar-proxy",
                    f"-consul-dns-ip={mesh.ip}", "-consul-dns-port=8600")
        seconds("a virtual name leads to api", lambda: who("api.virtual.consul:80") == "api", 5)
        caller = ask("api.virtual.consul:80")[1]["headers"]["x-forwarded-client-cert"]
        assert caller.endswith("/svc/web"), f"api learns that {caller} calls"
        seconds("so does a port", lambda: who(f"{mesh.ip}:9191") == "api", 5)
        seconds("and the name of a service without instances", lambda: who("shop.virtual.consul:80") == "api", 5)
        address = socket.gethostbyname("api.virtual.consul")
        mesh.consul("connect", "redirect-traffic", "-remove")
        assert ask(f"{address}:80", timeout=1)[0] == 0, "the way is still open"


def version6(binary):
    """IPv6 does not pass the proxy by, in either direction."""
    program("nft", "Debian: nftables")
    apart(binary, "transparent", "beside_neighbour")


def beside_neighbour(binary):
    user = [program("setpriv", "Debian: util-linux"), f"--reuid={PROXY_USER}", "--clear-groups",
            "--inh-caps=+dac_override", "--ambient-caps=+dac_override"]
    with Mesh(binary, "127.78.4.2") as mesh, socket.create_server(("::", 8080), family=socket.AF_INET6):
        # Another host, at the other end of the cable.
        listen = "import signal, socket; held = socket.create_server(('::', 8080), family=socket.AF_INET6); signal.pause()"
        neighbour = mesh.start(["unshare", "--net", sys.executable, "-c", listen]).pid
        eventually("its namespace", lambda: os.readlink(f"/proc/{neighbour}/ns/net") != os.readlink("/proc/self/ns/net"))
        there = ["nsenter", f"--net=/proc/{neighbour}/ns/net"]
        subprocess.run(["sh", "-ec", f"ip link set eth1 netns {neighbour}; ip address add fd78::2/64 dev eth0 nodad"], check=True)
        subprocess.run([*there, "sh", "-ec", "ip link set eth1 up; ip address add fd78::1/64 dev eth1 nodad"], check=True)

        def connects(address, before=()):
            script = f"import socket; socket.create_connection(('{address}', 8080), 2)"
            return subprocess.run([*before, sys.executable, "-c", script], capture_output=True, check=False).returncode == 0

        def ways():
            """Whether connections come in and go out."""
            return connects("fd78::2", there), connects("fd78::1")

        mesh.service("web", 8081, proxy={"Mode": "transparent"})
        eventually("the proxy is ready", mesh.begin_proxy("-sidecar-for", "web", before=user).is_ready)
        eventually("both ways are open without rules", lambda: ways() == (True, True))
        redirect = ["connect", "redirect-traffic", f"-proxy-uid={PROXY_USER}", "-proxy-id=web-sidecar-proxy"]
        mesh.consul(*redirect)
        assert ways() == (False, False)
        mesh.consul(*redirect, "-exclude-inbound-port=8080", "-exclude-outbound-cidr=fd78::/64")
        assert ways() == (True, True)


if __name__ == "__main__":
    subprocess.run(["sh", "-ec", NETWORK], check=True)
    Mesh.kind = sys.argv[2]
    getattr(importlib.import_module(sys.argv[3]), sys.argv[4])(sys.argv[1])
