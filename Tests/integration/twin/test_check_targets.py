"""Which endpoints pass a check, and what its output says."""
import base64
import glob
import ssl
import subprocess
import sys
from pathlib import Path

from harness import wait_until
from harness.certificates import server_certificate
from harness.programs import program

from . import Listed, Setting, scenario
from .endpoints import Hasty, Web
from .side import start
from .targets import RESPONSES, TARGETS, WEB

# Outputs are compared in full, except for these. They are worded differently, and both have to contain the phrase.
PHRASES = {
    "response: an empty reason": "200", "response: status 0": "0 Some", "response: a fold first": "malformed MIME header initial line",
    "response: a head of 11 MB": "headers exceeded 10485760 bytes", "response: two lengths": "multiple Content-Length headers",
    "response: 302 without a location": "302", "redirect: to ''": "302", "redirect: to 'mailto:a'": "unsupported protocol scheme", 
    # We decode more in the first three, and less in the last.
    "response: chunks in HTTP 1.0": "up", "response: deflate": "200 OK", "request: gzip that the check asks for itself": "200 OK",
    "response: gzip with two members": "Output: up",
    "path: '/a\\tb'": "invalid control character in URL", "path: '/a\\n'": "invalid control character in URL",
    # The same after decoding. Once a path needs an escape, Consul decodes all of it and escapes it anew.
    "path: '/a%2fb|c'": "b%7Cc HTTP/1.1", "path: \"/!'()* a\"": "%20a HTTP/1.1",
    "URL: http://[127.0.0.1]:8080/": "GET / HTTP/1.1", "URL: http://127.0.0.1:http/": "invalid port", "URL: http://127.0.0.1:99999/": "invalid port",
    "URL: http://127.0.0.1 :8080/": "in host name", "URL: http://[::1:8086/": "missing ']'", "URL: localhost:8080/": "unsupported protocol scheme",
    "URL: //127.0.0.1:8080/": "unsupported protocol scheme", "URL: http://127.0.0.1:+8080/": "invalid port",
    # We say to begin with the scheme, and Consul names what its parser has stumbled over.
    **{f"URL: {url}": "127.0.0.1:8080/" for url in ("http:/127.0.0.1:8080/", " http://127.0.0.1:8080/", "127.0.0.1:8080/")},
    # We hide the user and the password in the output.
    **{f"URL: http://{user}@127.0.0.1:8080/": f"authorization: Basic {base64.b64encode(sent).decode()}\n" for user, sent in {
        "user:secret": b"user:secret", "user": b"user:", ":secret": b":secret", "us%40er:p%3A%2F%FF": b"us@er:p:/\xff", "user:p@ss": b"user:p@ss", "": b":",
    }.items()},
    "request: two kinds of credentials": "authorization: Bearer a\nconnection", "redirect: with a user to /there": "Basic dXNlcjpzZWNyZXQ=",
    f"redirect: with a user to {WEB}/there": "gzip\nconnection",
    # Consul adds a second Host to the first, and leaves out an empty length in the second.
    "request: the fields {'host': ['virtual.test']}": "host: virtual.test", "request: the method PATCH": "PATCH / HTTP/1.1",
    "request: the method GE T": "invalid method", "request: the fields {'A': ['b\\n']}": "invalid header field value",
    **{f"TCP: 127.0.0.1:{port}": f"tcp/{port}: unknown port" for port in ("nonsense", "bootps", " 8080", "8080 ", "8080/")},
    **{f"TCP: 127.0.0.1:{port}": "invalid port" for port in ("-1", "99999")},
    "TCP: 127.0.0.1:": "dial tcp", "TCP: [fe80::1%none]:8087": "fe80::1%none", "TLS: http://127.0.0.1:8443/": "connection reset by peer",
    **dict.fromkeys(["TLS: https://127.0.0.1:8443/", "TLS: https://localhost:8443/", "gRPC: TLS"], "certificate signed by unknown authority"),
    "gRPC: 127.0.0.1:9000/down": "gRPC", "gRPC: 127.0.0.1:9000/unsure": "gRPC", "gRPC: 127.0.0.1:1": "connection refused", "gRPC: 127.0.0.1:9443": "Unavailable",
}

LENIENT = dict.fromkeys([
    "response: an empty line first", "response: six times 102 first", "response: chunks announced twice", "response: the transfer encoding identity",
    "response: the transfer encoding gzip", "path: '/100%'", "path: '/%zz'", "path: '/a#%zz'", "redirect: to '/100%'", "URL: http://[fe80::1%lo]:8087/",
    "URL: http://user:p|ss@127.0.0.1:8080/",
], "200 OK")
ENCODED = {"path: '/?a=b c'": "?a=b%20c ", "path: '/?a={\"b\":[1]}'": "?a={%22b%22:[1]} ", "path: '/<a>?<b>'": "?%3Cb%3E ", "path: '/?größe=1'": "?gr%C3%B6%C3%9Fe=1 "}
OTHER_PORT = {"redirect: with private fields to http://127.0.0.1/": "authorization: Bearer a"}
# The differences on purpose, by the words of differences.md. Only our output has the phrase.
INTENDED = {"a stray `%`": LENIENT, "in the query of an HTTP check": ENCODED, "to another port of the same host": OTHER_PORT}
EXPECTED = PHRASES | LENIENT | ENCODED | OTHER_PORT
LISTED = {glob.escape(name): Listed(words, ours=("passing", phrase)) for words, phrases in INTENDED.items() for name, phrase in phrases.items()}


def serve(agent):
    """Starts the servers that the targets name."""
    files = server_certificate(agent.binary, agent.folder)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(files["cert_file"], files["key_file"])
    subprocess.run([program("ip", "Debian: iproute2"), "address", "add", "fe80::1/64", "dev", "lo", "nodad"], check=True)
    for host, port in ("127.0.0.1", 8080), ("127.0.0.1", 80), ("::1", 8086), ("::1", 80), ("fe80::1%lo", 8087):
        agent.host(Web(host, port, RESPONSES))
    for port in 443, 8443:
        agent.host(Web("127.0.0.1", port, RESPONSES, tls))
    agent.host(Hasty("127.0.0.1", 9200))
    # In a process of its own, since the threads of gRPC belong to the network in which they were started.
    health = agent.spawn([sys.executable, str(Path(__file__).with_name("health_service.py")), files["key_file"], files["cert_file"],
                          "127.0.0.1:9443", "127.0.0.1:9000", "[::1]:9000", "127.0.0.1:5432"])
    wait_until("the health service listens", lambda: "ready" in health.log.read_text())


def comparable(name, output):
    if name in EXPECTED and EXPECTED[name] in output:
        return EXPECTED[name]
    # Consul leaves these words out now and then.
    return output.replace("net/http: HTTP/1.x transport connection broken: ", "")


@scenario(Setting("targets", servers=0, clients=0), listed=LISTED)
def test_checks_accept_and_refuse_the_same_targets(side):
    agent = start(side.new_agent("targets", {"enable_script_checks": True}))
    agent.wait_until_ready()
    serve(agent)
    agent.put("/v1/agent/service/register", {"Name": "targets", "Checks": [
        {"CheckID": str(number), "Name": name, "Interval": "8s", **fields} for number, (name, fields) in enumerate(TARGETS.items())]})
    wait_until("all checks have run", lambda: all(it["Output"] for it in agent.get("/v1/agent/checks").values()), 90)
    checks = {it["Name"]: it for it in agent.get("/v1/agent/checks").values()}
    assert checks.keys() == TARGETS.keys() >= EXPECTED.keys()
    unexplained = {name: checks[name]["Output"] for name, phrase in PHRASES.items() if phrase not in checks[name]["Output"]}
    assert not unexplained, str(unexplained)
    assert sum(it["Status"] == "passing" for it in checks.values()) > len(checks) / 2
    return {name: (it["Status"], comparable(name, it["Output"])) for name, it in checks.items()}
