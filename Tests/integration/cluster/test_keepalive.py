"""Every TCP connection is probed after 15 s of silence. The rig tests the effect behind a firewall."""
import contextlib
import re
import socket
import subprocess

from harness import Cluster, program, wait_until, wait_until_passes


def test_accepted_and_dialled_connections_are_probed(binary):
    config = {"connect": {"enabled": True}, "ports": {"grpc": 8502}}
    with Cluster(binary, "127.11", config, servers=2, clients=1) as cluster, contextlib.ExitStack() as stack:
        client = cluster.clients[0]
        silent = stack.enter_context(socket.create_server((client.ip, 9100)))
        client.put("/v1/agent/check/register", {"Name": "c", "HTTP": f"http://{client.ip}:9100/", "Interval": "1s", "Timeout": "1m"})
        stack.enter_context(silent.accept()[0])
        watch = client.spawn([binary, "watch", "-type=service", "-service=web", "true"], client.cli_environment())
        client.register("web", "web", client.ip, 80, Connect={"SidecarService": {}})
        proxy = client.spawn([binary, "connect", "proxy", "-sidecar-for=web"], client.cli_environment())
        wait_until("the proxy listens", lambda: "21000" in subprocess.check_output([program("ss", "iproute2"), "-tlnH"], text=True))
        for port in (8301, 8500, 8502, 8600, 21000):
            stack.enter_context(socket.create_connection((client.ip, port)))
        owners = {process.pid for process in (watch, proxy, *(agent.process for agent in cluster.agents))}

        probed = set()

        def all_are_probed():
            """A socket with unacknowledged data shows another timer for a moment."""
            lines = subprocess.check_output([program("ss", "iproute2"), "-tnopHO", "state", "established"], text=True).splitlines()
            ours = {tuple(line.split()[2:4]): line for line in lines if owners & {int(pid) for pid in re.findall(r"pid=(\d+)", line)}}
            probed.update(ends for ends, line in ours.items() if re.search(r"keepalive,(\d|1[0-5])(\.\d+)?(sec|ms)", line))
            ports = {int(end.rsplit(":", 1)[1]) for ends in probed for end in ends}
            assert ports >= {8300, 8301, 8500, 8502, 8600, 9100, 21000}
            assert not [line for ends, line in ours.items() if ends not in probed]

        wait_until_passes("every connection has its timer", all_are_probed)
