"""What this machine can do at best: a static file, a static zone, and one durable write after another."""
import contextlib
import os
import socket
import tempfile
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path

from harness import Process, program, wait_until_passes

from .agents import PREFIX
from .load import compiled, dnsperf, output_of, wrk
from .measure import Figures, Run, Yardstick

IP = f"{PREFIX}.250.1"

# `user root` keeps the workers at the user who started nginx: after `unshare -r` there is no other.
NGINX_CONFIG = """
user root;
worker_processes 2;
daemon off;
pid nginx.pid;
events {{ worker_connections 1024; }}
http {{
  access_log off;
  keepalive_requests 1000000;
  client_body_temp_path .; proxy_temp_path .; fastcgi_temp_path .; uwsgi_temp_path .; scgi_temp_path .;
  server {{ listen {ip}:8500; root {folder}; }}
}}
"""

NSD_CONFIG = """
server:
  ip-address: {ip}@8600
  server-count: 2
  username: ""
  chroot: ""
  zonesdir: "{folder}"
  database: ""
  pidfile: "{folder}/pid"
  xfrdfile: "{folder}/xfrd"
  zonelistfile: "{folder}/zonelist"
  rrl-ratelimit: 0
remote-control:
  control-enable: no
zone:
  name: consul
  zonefile: zone
"""

ZONE = """
$ORIGIN consul.
$TTL 0
@ SOA ns.consul. hostmaster.consul. 1 3600 600 86400 0
@ NS ns.consul.
ns A 127.0.0.1
"""


@contextlib.contextmanager
def _serving(command: list[str], folder: Path, port: int) -> Iterator[None]:
    process = Process(command, folder / "log", folder)

    def connect() -> None:
        if not process.is_running:
            raise RuntimeError(f"{command[0]} has ended: {process.output()}")
        socket.create_connection((IP, port)).close()

    try:
        wait_until_passes(f"{command[0]} listens", connect)
        yield
    finally:
        process.stop()


def _nginx(response: Callable[[Run], str], run: Run) -> Figures:
    body = response(run)
    with tempfile.TemporaryDirectory(prefix="nginx-") as name:
        folder = Path(name)
        (folder / "key").write_text(body)
        (folder / "nginx.conf").write_text(NGINX_CONFIG.format(ip=IP, folder=folder))
        with _serving([program("nginx", "Debian: nginx-light"), "-e", "stderr", "-p", name, "-c", "nginx.conf"], folder, 8500):
            run.settle(0.5)
            return {"per_s": wrk(f"http://{IP}:8500/key", run.seconds()).per_s}


def _nsd(run: Run) -> Figures:
    """Serves a service with three instances."""
    records = "".join(f"web.service SRV 1 1 800{number} node{number}.node\nnode{number}.node A 10.0.0.{number}\n"
                      for number in range(3))
    with tempfile.TemporaryDirectory(prefix="nsd-") as name:
        folder = Path(name)
        (folder / "zone").write_text(ZONE + records)
        (folder / "nsd.conf").write_text(NSD_CONFIG.format(ip=IP, folder=folder))
        with _serving([program("nsd", "Debian: nsd"), "-d", "-c", f"{folder}/nsd.conf"], folder, 8600):
            run.settle(1)
            return {"per_s": dnsperf(IP, ["web.service.consul SRV"] * 1000, run.seconds())["per_s"]}


def _fdatasync(run: Run) -> Figures:
    """Appends records of 512 bytes on the disk of the agents."""
    with tempfile.TemporaryDirectory(prefix="synced-", dir=os.environ.get("BENCH_DIR")) as folder:
        return {"per_s": float(output_of(compiled("synced"), f"{folder}/log", str(run.size(3000)), "512"))}


def nginx(response: Callable[[Run], str]) -> Yardstick:
    """Serves what an agent responds, as a file."""
    return Yardstick("nginx", partial(_nginx, response))


NSD = Yardstick("nsd", _nsd)
FDATASYNC = Yardstick("fdatasync", _fdatasync)
