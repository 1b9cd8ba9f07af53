"""Which certificates are accepted: the cases of tls_cases.py at each place that connects or listens.

The file cells.log among a scenario's logs has the message for every cell.
"""
import base64
import contextlib
import dataclasses
import functools
import socket
import ssl
import subprocess
import threading

from harness import DEADLINE, NoAnswer, wait_until
from harness.pki import CLIENT, SERVER, authority, pem
from harness.secured import ACCESS_CONTROL, ROOT_TOKEN
from harness.tls_target import TLSTarget

from . import Listed, Setting, scenario
from .side import Side, start
from .timing import side_by_side
from .tls_cases import (
    ADDRESS,
    NAME,
    OTHER,
    UNDERSCORE,
    Case,
    beside_a_leaf,
    by_store,
    chains,
    direct,
    keys,
    names,
    own_keys,
)

TLS = Setting("tls", servers=0, clients=0, config={"log_level": "INFO"})
# The first byte on the server port that asks for TLS, and a call without multiplexing (docs/internals/wire/rpc.md).
START_TLS = b"\3"
PING = b"\0\x82\xadServiceMethod\xabStatus.Ping\xa3Seq\x01\x80"
# The port, the bytes before the handshake, a request, and a part of its answer. For gRPC these are frames of settings.
HTTPS_CALL = 8501, b"", b"GET /v1/status/leader HTTP/1.1\r\nHost: a\r\n\r\n", b"200 OK"
RPC_CALL = 8300, START_TLS, PING, b"Status.Ping"
GRPC_CALL = 8503, b"", b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0", b"\4\0\0\0\0\0"
DEBIAN = "ssl/certs/ca-certificates.crt"
OF_CHAINS = {
    "*: no usage for signatures*": Listed("lacks `digitalSignature`", ours="refused"),
    "*: any purpose*": Listed("only `anyExtendedKeyUsage`", ours="refused"),
    "*: expired intermediate sent before its renewed twin": Listed("before its renewed copy", ours="refused"),
    "*: path too long for the root": Listed("path length limit", ours="accepted"),
}
BESIDE_A_LEAF = {"*: signed with RSA-PSS, beside a trusted leaf": Listed("signed with RSA-PSS", ours="refused")}
BY_TARGET = {"*: the target's *": Listed("the node's name or the target's host", ours="accepted")}

_MAKING = threading.Lock()
_OF_SERVERS = {}


def of_servers():
    """Made once, and not at import, since every run of the other suites collects this file."""
    with _MAKING:
        if not _OF_SERVERS:
            _OF_SERVERS.update(keys() | chains(SERVER) | names())
    return _OF_SERVERS


class Cells:
    """Gathers the observation of a scenario."""

    def __init__(self, agent):
        self._log = agent.folder / "cells.log"
        self._observed = {}
        self._wrong = []

    def add(self, place, name, case, is_accepted, message):
        cell, result = f"{place}: {name}", "accepted" if is_accepted else "refused"
        self._observed[cell] = result
        line = f"{cell}\t{result}\t{' '.join(message.split())}"
        with self._log.open("a") as log:
            print(line, file=log)
        if case.is_accepted not in (None, is_accepted):
            self._wrong.append(line)

    def observation(self):
        assert not self._wrong, "\n".join(["These are wrong whatever the other side does:", *self._wrong])
        return self._observed


def on_machine(folder, files):
    """The words in front of a command that give it an /etc of its own, with `files`, in which all names of the cases are known."""
    hosts = f"127.0.0.1 localhost\n{ADDRESS} {NAME} {NAME}. {UNDERSCORE} {OTHER}\n"
    for name, text in {"hosts": hosts, "nsswitch.conf": "hosts: files\n", "resolv.conf": "nameserver 127.0.0.1\n", **files}.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    return ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc && unset SSL_CERT_FILE SSL_CERT_DIR && exec "$@"', str(folder)]


def all_anchors(cases):
    return "".join(pem(*case.anchors) for case in cases.values())


def ca_path(agent, name, anchors):
    """A folder with a file for each anchor, and one for a stranger."""
    folder = agent.folder / name
    folder.mkdir()
    for number, anchor in enumerate([authority(), *anchors]):
        (folder / f"{number}.pem").write_text(pem(anchor))
    return str(folder)


def own_files(agent, case):
    return {"cert_file": agent.write("own.pem", pem(*case.chain)), "key_file": agent.write("own.key", case.chain[0].key_pem(case.key_format))}


def demanding(own):
    """A plain server that wants the certificate of a case, and offers only its version and curve."""
    return dataclasses.replace(direct(own.is_accepted, key="RSA"), version=own.version, curve=own.curve, demands=own.anchors[0])


def reload(agent, **options):
    """Returns why the agent rejects the options, or nothing. None removes an option."""
    agent.config = {key: value for key, value in (agent.config | options).items() if value is not None}
    agent.write_config()
    response = agent.request("PUT", "/v1/agent/reload")
    return "" if response.status == 200 else f"the reload fails: {response.text}"


@contextlib.contextmanager
def targets(cases, protocol=""):
    with contextlib.ExitStack() as stack:
        yield {name: stack.enter_context(TLSTarget(case.context(protocol=protocol), ADDRESS)) for name, case in cases.items()}


def run_checks(agent, cells, place, cases, *, is_grpc=False, **fields):
    with targets(cases, "h2" if is_grpc else "") as running:
        waiting = {f"check-{number}": name for number, name in enumerate(cases)}
        for check, name in waiting.items():
            address = f"{cases[name].host}:{running[name].port}"
            kind = {"GRPC": address, "GRPCUseTLS": True} if is_grpc else {"HTTP": f"https://{address}/"}
            agent.put("/v1/agent/check/register", {"Name": check, "Interval": "2s", "Timeout": "30s", **kind, **fields})

        def collect():
            for check, state in agent.get("/v1/agent/checks").items():
                if state["Output"]:
                    name = waiting.pop(check)
                    cells.add(place, name, cases[name], state["Status"] == "passing", state["Output"])
                    agent.put(f"/v1/agent/check/deregister/{check}")
            return not waiting

        wait_until("all checks have run", collect)


def unverified():
    """The cases that matter without verification."""
    faulty = ["expired", "unknown self-signed leaf", "wrong name", "wrong purpose", "underscore and wrong name"]
    return keys() | {name: dataclasses.replace(of_servers()[name], is_accepted=True) for name in faulty}


def run_command(binary, case, *flags, wrapper=(), address=ADDRESS):
    """Whether a command gets an answer from a server with the certificate of the case, and what it prints."""
    with TLSTarget(case.context(), ADDRESS) as target:
        command = [*wrapper, binary, "catalog", "services", f"-http-addr=https://{address}:{target.port}", *flags]
        done = subprocess.run(command, capture_output=True, text=True, check=False, timeout=DEADLINE)
        return done.returncode == 0, done.stdout + done.stderr


@scenario(TLS, listed=OF_CHAINS)
def test_checks_with_the_trust_of_the_machine(side):
    cells = Cells(side.new_agent("checks"))
    for store, cases in by_store(of_servers()).items():
        agent = side.new_agent(f"checks-{store}", mode="client")
        agent.wrapper = on_machine(agent.folder / "etc", {DEBIAN: all_anchors(cases)})
        start(agent)
        for kind, is_grpc in ("HTTPS", False), ("gRPC", True):
            run_checks(agent, cells, f"{kind} check", cases, is_grpc=is_grpc)
            if store == "authorities":
                run_checks(agent, cells, f"unverified {kind} check", unverified(), is_grpc=is_grpc, TLSSkipVerify=True)
        agent.kill()
    return cells.observation()


@scenario(TLS, listed=OF_CHAINS | BY_TARGET)
def test_checks_with_the_certificates_of_the_agent(side):
    own = direct(True)
    cases = {name: case for name, case in of_servers().items() if case.host == NAME} | {
        "the node's name at another host": direct(True, host=OTHER),
        "the node's name at an IP address": direct(True, host=ADDRESS),
        "the target's host name": direct(host=OTHER, names=[OTHER]),
        "the target's IP address": direct(host=ADDRESS, names=[ADDRESS]),
        "the agent's certificate demanded": demanding(own),
    }
    of_the_machine = direct(False)
    agent = side.new_agent("agent-tls", {"node_name": NAME, "enable_agent_tls_for_checks": True}, mode="client")
    agent.config |= {"ca_file": agent.write("ca.pem", pem(*own.anchors)), **own_files(agent, own)}
    agent.wrapper = on_machine(agent.folder / "etc", {DEBIAN: pem(*of_the_machine.anchors)})
    cells = Cells(start(agent))
    for group in by_store(cases).values():
        assert not reload(agent, ca_file=agent.write("ca.pem", all_anchors(group)))
        run_checks(agent, cells, "check with the agent's TLS", group)
    run_checks(agent, cells, "check with the agent's TLS", {"a root of the machine": of_the_machine})
    return cells.observation()


@scenario(TLS, listed=OF_CHAINS | BESIDE_A_LEAF)
def test_commands(side):
    idle = side.new_agent("commands")
    cells = Cells(idle)

    def run(place, name, case, *flags, trust=""):
        trust = trust or f"-ca-file={idle.write('ca.pem', pem(*case.anchors))}"
        server_name = [] if case.host == ADDRESS else [f"-tls-server-name={case.host}"]
        cells.add(place, name, case, *run_command(side.binary, case, trust, *server_name, *flags))

    for name, case in (of_servers() | beside_a_leaf(chains(SERVER))).items():
        run("command", name, case)
    for name in "root", "only the intermediate trusted", "expired root before its renewed twin", "unknown root":
        run("command with -ca-path", name, of_servers()[name], trust=f"-ca-path={ca_path(idle, name, of_servers()[name].anchors)}")
    for name, own in own_keys().items():
        files = own_files(idle, own)
        run("command with -client-cert", name, demanding(own), f"-client-cert={files['cert_file']}", f"-client-key={files['key_file']}")
    run("command", "no certificate, but one demanded", demanding(direct(False)))
    return cells.observation()


@scenario(TLS)
def test_where_the_trust_of_the_machine_comes_from(side):
    cases = {place: direct() for place in ["bundle", "folder", "file of the variable", "folder of the variable", "second folder of the variable"]}
    cases["nowhere"] = direct(False)
    bundle, folder, file, first, second, _ = (pem(*case.anchors) for case in cases.values())
    debian = {DEBIAN: bundle, "ssl/certs/local.pem": folder, "own/file.pem": file, "own/first/a.crt": first, "own/second/b": second}
    # Each with its files, its variables, and the root that it has to know.
    machines = {
        "Debian": (debian, [], "bundle"),
        "SSL_CERT_FILE": (debian, ["SSL_CERT_FILE=/etc/own/file.pem"], "file of the variable"),
        "SSL_CERT_DIR": (debian, ["SSL_CERT_DIR=/etc/own/first:/etc/own/second"], "folder of the variable"),
        "both variables": (debian, ["SSL_CERT_FILE=/etc/own/file.pem", "SSL_CERT_DIR=/etc/own/first"], "file of the variable"),
        "a missing SSL_CERT_FILE": (debian, ["SSL_CERT_FILE=/etc/own/missing.pem"], "folder"),
        "Fedora": ({"pki/tls/certs/ca-bundle.crt": bundle, "pki/tls/certs/local.pem": folder}, [], "bundle"),
        "RHEL": ({"pki/ca-trust/extracted/pem/tls-ca-bundle.pem": bundle}, [], "bundle"),
        "openSUSE": ({"ssl/ca-bundle.pem": bundle}, [], "bundle"),
        "Alpine": ({"ssl/cert.pem": bundle}, [], "bundle"),
        "no store": ({}, [], "nowhere"),
    }
    cells = Cells(side.new_agent("machines"))

    def observe(label, files, variables, known):
        agent = side.new_agent(f"machine-{list(machines).index(label)}", mode="client")
        agent.wrapper = [*on_machine(agent.folder / "etc", files), "env", *variables]
        present = {name: case for name, case in cases.items() if pem(*case.anchors) in files.values() or name == "nowhere"}
        run_checks(start(agent), cells, f"check with {label}", present)
        agent.kill()
        for name in dict.fromkeys([known, "nowhere"]):
            cells.add(f"command with {label}", name, cases[name], *run_command(side.binary, cases[name], wrapper=agent.wrapper, address=NAME))

    side_by_side({label: functools.partial(observe, label, *machine) for label, machine in machines.items()})
    return cells.observation()


@scenario(TLS, listed=OF_CHAINS)
def test_handlers_of_watches(side):
    def call(agent, place, cases, **options):
        with targets(cases) as running:
            assert not reload(agent, watches=[
                {"type": "services", "handler_type": "http",
                 "http_handler_config": {"path": f"https://{case.host}:{running[name].port}/", "timeout": "30s", **options}}
                for name, case in cases.items()])
            for name, case in cases.items():
                cells.add(place, name, case, *wait_until(f"the call of {name}", lambda it=running[name]: it.visits)[0])

    cells = Cells(side.new_agent("watches"))
    for store, cases in by_store(of_servers()).items():
        agent = side.new_agent(f"watches-{store}")
        agent.wrapper = on_machine(agent.folder / "etc", {DEBIAN: all_anchors(cases)})
        start(agent).wait_until_ready()
        # A few at a time: on a busy machine, a hundred handshakes at once exceed their timeout with Consul, too.
        for first in range(0, len(cases), 10):
            call(agent, "watch", dict(list(cases.items())[first:first + 10]))
        if store == "authorities":
            call(agent, "unverified watch", unverified(), tls_skip_verify=True)
        agent.kill()
    return cells.observation()


@scenario(TLS, listed=OF_CHAINS)
def test_the_keys_of_an_auth_method(side):
    agent = side.new_agent("jwks", ACCESS_CONTROL, token=ROOT_TOKEN)
    of_the_machine = direct(False)
    agent.wrapper = on_machine(agent.folder / "etc", {DEBIAN: pem(*of_the_machine.anchors)})
    cells = Cells(start(agent))
    wait_until("access control works", lambda: agent.ask("/v1/acl/token/self"))
    # No key can verify it, but the agent has to fetch the keys to find that out.
    parts = [b'{"alg":"RS256","kid":"a"}', b'{"sub":"a","exp":4000000000}', b"s" * 256]
    token = ".".join(base64.urlsafe_b64encode(part).decode().rstrip("=") for part in parts)
    cases = of_servers() | {"a root of the machine": dataclasses.replace(of_the_machine, anchors=[authority()])}
    for number, (name, case) in enumerate(cases.items()):
        with TLSTarget(case.context(), ADDRESS) as target:
            method = {"JWKSURL": f"https://{case.host}:{target.port}/", "JWKSCACert": pem(*case.anchors)}
            response = agent.request("PUT", "/v1/acl/auth-method", {"Name": f"method-{number}", "Type": "jwt", "Config": method})
            if response.status == 200:
                response = agent.request("POST", "/v1/acl/login", {"AuthMethod": f"method-{number}", "BearerToken": token}, token="")
            cells.add("JWKS", name, case, any(visit.has_spoken for visit in target.visits), response.text)
    return cells.observation()


@scenario(TLS, listed=OF_CHAINS)
def test_an_agent_that_dials_its_server(side):
    """A real server gossips at `ADDRESS`, but listens elsewhere, so that the test can answer at the port that it advertises."""
    cells = Cells(side.new_agent("dialling"))
    for port, host in (8310, NAME), (8320, UNDERSCORE):
        datacenter = host.split(".")[1]
        ports = {"server": port, "serf_lan": port + 1, "serf_wan": -1}
        server = side.new_agent(f"server-{port}", {"datacenter": datacenter, "serf_lan": ADDRESS, "advertise_addr": ADDRESS, "ports": ports})
        client = side.new_agent(f"client-{port}", mode="client", join=[f"{ADDRESS}:{port + 1}"])
        client.config |= {"datacenter": datacenter, "verify_outgoing": True, "verify_server_hostname": True,
                          "ca_file": client.write("ca.pem", pem(authority())), "performance": {"rpc_hold_timeout": "1ms"}}
        with TLSTarget(direct().context(), ADDRESS, port, prefix=START_TLS) as target:
            def dial(place, name, case, client=client, target=target, **options):
                def has_verdict():
                    with contextlib.suppress(NoAnswer):
                        messages.append(client.request("GET", "/v1/status/peers", timeout=5).text)
                    # One refusal may be that of a connection which began before the reload.
                    return any(visit.has_spoken for visit in target.visits) or len(target.visits) >= 3

                trust = {"ca_file": client.write("ca.pem", pem(*case.anchors)), "ca_path": None}
                messages = [reload(client, **trust | options)]
                target.present(case.context())
                if not messages[0]:
                    wait_until(f"{name} is dialled", has_verdict)
                cells.add(place, name, case, not messages[0] and any(visit.has_spoken for visit in target.visits), messages[-1])

            start(server)
            start(client)
            wait_until("the client dials", lambda client=client: client.ask("/v1/status/peers") or target.visits)
            for name, case in of_servers().items():
                if case.host == host:
                    dial("RPC", name, case)
            if host == NAME:
                for name in "root", "only the intermediate trusted", "unknown root":
                    case = of_servers()[name]
                    dial("RPC with ca_path", name, case, ca_file=None, ca_path=ca_path(client, name, case.anchors))
                for name, own in own_keys().items():
                    dial("RPC with an own certificate", name, demanding(own), **own_files(client, own))
        client.kill()
        server.kill()
    return cells.observation()


def call_listener(agent, context, port, prefix, request, answer):
    with socket.create_connection((agent.ip, port), timeout=DEADLINE) as plain:
        plain.sendall(prefix)
        try:
            with context.wrap_socket(plain, server_hostname=NAME) as connection:
                connection.sendall(request)
                return answer in connection.recv(1000), ""
        except (ssl.SSLError, ConnectionError) as error:
            return False, str(error)


def call_listeners(agent, cells, place, name, case, context, problem):
    """Calls HTTPS and the server port, unless there is a `problem` already."""
    for listener, call in ("HTTPS", HTTPS_CALL), ("server port", RPC_CALL):
        result = call_listener(agent, context, *call)
        cells.add(f"{listener} {place}", name, case, *((False, problem) if problem else result))


def start_listening(side, name, own, anchors, **options):
    """Our servers reject a reload after which they would not trust their own certificate, so `anchors` has to cover it."""
    agent = side.new_agent(name, {"ports": {"https": 8501}, **options})
    agent.config |= {"ca_file": agent.write("ca.pem", anchors), **own_files(agent, own)}
    return start(agent)


@scenario(TLS)
def test_listeners_with_each_kind_of_key(side):
    cases = own_keys()
    agent = start_listening(side, "own-keys", cases["key RSA, TLS 1.3"], all_anchors(cases))
    cells = Cells(agent)
    for name, own in cases.items():
        context = dataclasses.replace(own, chain=[]).context(as_server=False)
        context.check_hostname = True
        context.load_verify_locations(cadata=pem(*own.anchors))
        call_listeners(agent, cells, "presents", name, own, context, reload(agent, **own_files(agent, own)))
    return cells.observation()


@scenario(TLS, listed=OF_CHAINS | BESIDE_A_LEAF)
def test_listeners_that_verify_their_callers(side):
    own = direct(key="RSA")
    agent = start_listening(side, "incoming", own, pem(*own.anchors), verify_incoming=True)
    cells = Cells(agent)
    cases = chains(CLIENT) | {"no certificate": Case([], [authority()], False), "no name": direct(True, names=[])}
    cases |= keys() | beside_a_leaf(cases)
    for name, case in cases.items():
        problem = reload(agent, ca_file=agent.write("ca.pem", pem(*case.anchors, *own.anchors)))
        call_listeners(agent, cells, "verifies", name, case, case.context(as_server=False), problem)
    for name in "root", "only the intermediate trusted", "unknown root":
        problem = reload(agent, ca_file=None, ca_path=ca_path(agent, name, [*cases[name].anchors, *own.anchors]))
        call_listeners(agent, cells, "with ca_path", name, cases[name], cases[name].context(as_server=False), problem)
    return cells.observation()


def test_our_grpc_listener_accepts_the_same_callers_as_https(binary, tmp_path):
    """Consul 1.8 has no such port, so HTTPS stands in for it."""
    side, own = Side(binary, TLS), direct(key="RSA")
    cases = chains(CLIENT) | keys() | {"no certificate": Case([], [authority()], False)}
    results = {}
    with side.running(tmp_path):
        ports = {"https": 8501, "grpc": -1, "grpc_tls": 8503}
        agent = start_listening(side, "grpc", own, pem(*own.anchors), ports=ports, tls={"defaults": {"verify_incoming": True}})
        for name, case in (cases | beside_a_leaf(cases)).items():
            assert not reload(agent, ca_file=agent.write("ca.pem", pem(*case.anchors, *own.anchors)))
            results[name] = [call_listener(agent, case.context(as_server=False), *call)[0] for call in (HTTPS_CALL, GRPC_CALL)]
    assert {name for name, (https, grpc) in results.items() if https != grpc} == set()
    assert (results["root"], results["no certificate"]) == ([True, True], [False, False])
