"""The real programs work with the files and commands of docs/guides/common-setups.md, and follow the health of instances.

cluster/test_patroni.py runs the section on Patroni.
"""
import contextlib
import json
import subprocess

import dns.rcode
import pytest
from harness import Client, conda_program, get, program, wait_until

from . import setups
from .nomad import CLIENT_OPTIONS, HOST, ISOLATION, NETWORK, PATIENCE, SERVERS

# More than the three that a response of 512 bytes lists.
INSTANCES = {f"10.0.0.{number}" for number in range(11, 17)}
FIRST = "10.0.0.11"
# Not a loopback address, which Unbound would ask only because of the page's fragment.
ROOT_SERVER = "10.0.0.1"

# As in the real root zone, one NSEC record covers both `consul` and `corp`.
ROOT_ZONE = f"""
$TTL 3600
. SOA ns. nobody. 1 3600 3600 3600 3600
. NS ns.
ns. A {ROOT_SERVER}
com. TXT "before"
net. TXT "after"
"""
NSD = f"""
server:
  ip-address: {ROOT_SERVER}
  username: ""
  zonesdir: "."
  database: ""
  pidfile: ""
  zonelistfile: "zone.list"
  xfrdfile: ""
  xfrdir: "."
remote-control:
  control-enable: no
zone:
  name: "."
  zonefile: "root.zone.signed"
"""
# What a resolver has before the page's fragment is added: it knows only our root server, and protects its clients.
DNSMASQ = f"""
no-resolv
no-hosts
bind-interfaces
listen-address=127.0.0.1
server={ROOT_SERVER}
stop-dns-rebind
"""
UNBOUND = """
server:
  interface: 127.0.0.1
  username: ""
  chroot: ""
  directory: "."
  pidfile: ""
  use-syslog: no
  root-hints: "root.hints"
  trust-anchor-file: "root.key"
"""
BIND_OPTIONS = """
  pid-file none; session-keyfile none;
  listen-on { 127.0.0.1; }; listen-on-v6 { none; };
  dnssec-validation yes;
"""
BIND = """
controls {{ }};
trust-anchors {{ . static-key 257 3 13 "{key}"; }};
zone "." {{ type hint; file "root.hints"; }};
"""


@pytest.fixture
def datacenter(own_network, binary, tmp_path):
    """The client agent, which has the instances of `web`, and the operator's shell."""
    subprocess.run([program("ip", "Debian: iproute2"), "address", "add", f"{ROOT_SERVER}/24", "dev", "lo"], check=True)
    with setups.datacenter(binary, tmp_path) as (cluster, shell):
        [agent] = cluster.clients
        for ip in INSTANCES:
            register(agent, ip)
        yield agent, shell


def register(agent, ip, service="web"):
    agent.register(service, ip, ip, 8080, Check={"TTL": "1h", "Status": "passing", "CheckID": ip})


def follows_health(agent, used):
    """`used` returns the addresses of the instances that a program uses."""
    wait_until("all instances are used", lambda: used() == INSTANCES)
    agent.put(f"/v1/agent/check/fail/{FIRST}")
    wait_until("an instance that fails is not used", lambda: used() == INSTANCES - {FIRST})
    agent.put(f"/v1/agent/check/pass/{FIRST}")
    wait_until("an instance that has recovered is used again", lambda: used() == INSTANCES)


@contextlib.contextmanager
def rendered_by_nomad(agent, template, token):
    """The file that Nomad's consul-template keeps up to date. A task without an identity uses Nomad's own token."""
    def start(name, ip, options, wrapper=()):
        config = agent.write(f"{name}.json", json.dumps(options | {
            "data_dir": str(agent.folder / name), "bind_addr": ip, "advertise": dict.fromkeys(["http", "rpc", "serf"], ip),
            "disable_update_check": True,
            # The page's token allows none of these.
            "consul": {"auto_advertise": False, "server_auto_join": False, "client_auto_join": False},
        }))
        return agent.spawn([*wrapper, conda_program("nomad"), "agent", f"-config={config}"], {"CONSUL_HTTP_TOKEN": token})

    def call(method, path, body=None):
        with Client(SERVERS[0], port=4646) as api:
            response = api.call(method, path, body)
        return response.json() if response.status == 200 else {}

    subprocess.run(["sh", "-ec", NETWORK], check=True)
    start("server", SERVERS[0], {"server": {"enabled": True, "bootstrap_expect": 1, "num_schedulers": 1, "heartbeat_grace": "5m"}})
    # A client that comes earlier tries again only after up to 30 s.
    wait_until("Nomad's server has a signing key", lambda: call("GET", "/.well-known/jwks.json").get("keys"), PATIENCE)
    task = {"Name": "render", "Driver": "raw_exec", "Config": {"command": "/bin/sleep", "args": ["infinity"]},
            "Templates": [{"EmbeddedTmpl": template, "DestPath": "local/web.conf", "ChangeMode": "noop"}]}
    assert call("PUT", "/v1/jobs", {"Job": {"ID": "render", "TaskGroups": [{"Name": "render", "Tasks": [task]}]}})
    # By default, Nomad renders only after five quiet seconds.
    options = CLIENT_OPTIONS | {"servers": SERVERS[:1], "template": {"wait": {"min": "50ms", "max": "1s"}}}
    client = start("client", HOST, {"client": options, "plugin": {"raw_exec": {"config": {"enabled": True}}}}, ISOLATION)
    try:
        yield wait_until("the template is rendered", lambda: next(agent.folder.glob("client/alloc/*/render/local/web.conf"), None), PATIENCE)
    finally:
        # `unshare` does not pass SIGTERM on.
        client.kill()


@pytest.mark.duration(6)
def test_the_template_lists_the_healthy_instances_that_its_token_may_read(datacenter, tmp_path):
    agent, shell = datacenter
    setups.run(shell, "consul-template", "sh")
    with rendered_by_nomad(agent, setups.file("gotemplate"), (tmp_path / "template.token").read_text().strip()) as file:
        (tmp_path / "web.conf").symlink_to(file)
        setups.run(shell, "consul-template", "console")
        follows_health(agent, lambda: {line.removeprefix("server ").removesuffix(":8080;") for line in file.read_text().splitlines()})

        agent.cli("acl", "policy", "update", "-name=template", '-rules=service "web" { policy = "read" }')
        agent.deregister(FIRST)
        wait_until("a token that cannot read nodes empties the file", lambda: file.read_text() == "")


@pytest.mark.duration(8)
def test_haproxy_follows_instances_that_come_fail_and_go(datacenter):
    agent, shell = datacenter
    added = "10.0.0.17"
    for ip in INSTANCES | {added}:
        agent.serve(ip, 8080, f"Hello from {ip}")
    agent.spawn([program("haproxy", "Debian: haproxy"), "-db", "-f", agent.write("haproxy.cfg", setups.file("haproxy"))])
    setups.run(shell, "HAProxy", "console")

    def used():
        return {get("http://127.0.0.1/")[1].removeprefix("Hello from ") for _ in range(2 * len(INSTANCES))}

    follows_health(agent, used)
    register(agent, added)
    agent.deregister(FIRST)
    wait_until("a new instance replaces one that is gone", lambda: used() == INSTANCES - {FIRST} | {added})
    for ip in INSTANCES - {FIRST} | {added}:
        agent.deregister(ip)
    wait_until("without instances nothing is served", lambda: get("http://127.0.0.1/")[0] == 503)


def start_root_server(agent):
    """Serves a signed root zone, so that resolvers validate as they do on the internet. Returns its public key."""
    def bind_tool(name, *arguments):
        command = [program(name, "Debian: bind9"), "-q", *arguments]
        return subprocess.run(command, cwd=agent.folder, capture_output=True, text=True, check=True).stdout.strip()

    name = bind_tool("dnssec-keygen", "-a", "ECDSAP256SHA256", "-f", "KSK", ".")
    record = (agent.folder / f"{name}.key").read_text().splitlines()[-1]
    agent.write("root.key", f"{record}\n")
    agent.write("root.hints", f". 3600 NS ns.\nns. 3600 A {ROOT_SERVER}\n")
    agent.write("root.zone", f"{ROOT_ZONE}{record}\n")
    bind_tool("dnssec-signzone", "-z", "-o", ".", "root.zone")
    agent.spawn([program("nsd", "Debian: nsd"), "-d", "-c", agent.write("nsd.conf", NSD)])
    wait_until("the root server answers", lambda: setups.addresses("ns", ROOT_SERVER))
    return record.split(maxsplit=6)[-1]


def dnsmasq(agent, _):
    config = agent.write("dnsmasq.conf", DNSMASQ + setups.file("dnsmasq"))
    return [program("dnsmasq", "Debian: dnsmasq-base"), "--no-daemon", f"--conf-file={config}"]


def unbound(agent, _):
    return [program("unbound", "Debian: unbound"), "-d", "-c", agent.write("unbound.conf", UNBOUND + setups.file("unbound"))]


def bind(agent, key):
    config = setups.file("named").replace("options {", "options {" + BIND_OPTIONS) + BIND.format(key=key)
    return [program("named", "Debian: bind9"), "-g", "-4", "-n", "1", "-c", agent.write("named.conf", config)]


@pytest.mark.parametrize("resolver", [dnsmasq, unbound, bind])
def test_a_resolver_forwards_the_domain_and_keeps_no_outdated_answer(datacenter, resolver):
    agent, shell = datacenter
    agent.spawn(resolver(agent, start_root_server(agent)))

    def is_unknown(name):
        return setups.ask(name, "127.0.0.1").rcode() == dns.rcode.NXDOMAIN

    # This puts the proof that `consul` does not exist into the resolver's cache.
    wait_until("the resolver asks the root server", lambda: is_unknown("corp"))
    setups.run(shell, "Forwarding resolvers", "console")
    follows_health(agent, lambda: setups.addresses("web.service.consul", "127.0.0.1"))
    wait_until("a service that does not exist is unknown", lambda: is_unknown("api.service.consul"))
    register(agent, "10.0.0.21", "api")
    wait_until("the negative answer is not kept", lambda: setups.addresses("api.service.consul", "127.0.0.1") == {"10.0.0.21"})
