"""HTTP that is not quite right passes both proxies, or neither."""
import http.client
import re
import socketserver

from harness import wait_until

from .calls import TIMEOUT, ask, exchange

OK = b"HTTP/1.1 200 OK\r\n"
BODY = b"Content-Length: 2\r\n\r\nok"
CHUNKED = b"Transfer-Encoding: chunked\r\n"
CHUNKS = b"\r\n2\r\nok\r\n0\r\n\r\n"
# What the service sends, then the status, the body and the header X that the client gets.
PASSED = {
    "head-with-body": (OK + BODY, 200, b"", None),
    "head-with-chunks": (OK + CHUNKED + CHUNKS, 200, b"", None),
    "beyond-length": (OK + BODY + OK + b"Content-Length: 6\r\n\r\nforged", 200, b"ok", None),
    "line-feeds": (b"HTTP/1.1 200 OK\nX: y\nContent-Length: 2\n\nok", 200, b"ok", "y"),
    "204-with-bytes": (b"HTTP/1.1 204 None\r\n\r\nok", 204, b"", None),
    "304-with-body": (b"HTTP/1.1 304 Same\r\n" + BODY, 304, b"", None),
    "no-reason": (b"HTTP/1.1 200\r\n" + BODY, 200, b"ok", None),
    "spaces": (b"HTTP/1.1  200  OK\r\n" + BODY, 200, b"ok", None),
    "old": (b"HTTP/1.0 200 OK\r\n\r\nok", 200, b"ok", None),
    "old-with-chunks": (b"HTTP/1.0 200 OK\r\n" + CHUNKED + CHUNKS, 200, b"ok", None),
    "informational": (b"HTTP/1.1 100 Go\r\n\r\nHTTP/1.1 103 Hints\r\nX: early\r\n\r\n" + OK + BODY, 200, b"ok", None),
    "offers-upgrade": (OK + b"Connection: Upgrade\r\nUpgrade: h2,h2c\r\n" + BODY, 200, b"ok", None),
    "folded": (OK + b"X: a\r\n  b\r\n" + BODY, 200, b"ok", "a  b"),
    "carriage-return": (OK + b"X: a\rb\r\n" + BODY, 200, b"ok", "ab"),
    "latin-1": (b"HTTP/1.1 200 \xe9\r\nX: \xe9\xff\xc3\xa9\xf4\x8f\xbf\xbf\r\n" + BODY, 200, b"ok", "\xe9\xff\xc3\xa9\xf4\x8f\xbf\xbf"),
    "padded-chunk": (OK + CHUNKED + b"\r\n02 ;a=b\r\nok\r\n0  \r\n\r\n", 200, b"ok", None),
    "unknown-status": (b"HTTP/1.1 999 Odd\r\n" + BODY, 999, b"ok", None),
}
REFUSED = {
    "two-lengths": OK + b"Content-Length: 2\r\n" + BODY,
    "signed-length": OK + b"Content-Length: +2\r\n\r\nok",
    "length-and-chunks": OK + b"Content-Length: 2\r\n" + CHUNKED + CHUNKS,
    "other-encoding": OK + b"Transfer-Encoding: gzip, chunked\r\n" + CHUNKS,
    "204-with-length": b"HTTP/1.1 204 None\r\n" + BODY,
    "space-in-name": OK + b"X : a\r\n" + BODY,
    "no-colon": OK + b"X\r\n" + BODY,
    "control-character": OK + b"X: a\x01b\r\n" + BODY,
    "short-status": b"HTTP/1.1 99 OK\r\n" + BODY,
    "not-http": b"hello\r\n\r\n",
}


class Sloppy(socketserver.StreamRequestHandler):
    """Sends the response that the path names, or else the head of the request as a body."""

    def handle(self):
        while line := self.rfile.readline():
            head = line + b"".join(iter(lambda: self.rfile.readline().rstrip(b"\r\n") + b"\n", b"\n"))
            name = line.split()[1][1:].decode("latin-1")
            usual = OK + b"Content-Length: %d\r\n\r\n%s" % (len(head), head)
            self.wfile.write(PASSED[name][0] if name in PASSED else REFUSED.get(name, usual))
            if name == "old":
                return


def test_sloppy_messages_pass_or_are_refused_alike(mesh):
    mesh.speak("api")
    mesh.service("api", 9090, handler=Sloppy)
    mesh.service("web", 8080, upstreams={"api": 9191})
    far, _ = mesh.sidecars("api", "web")
    address = mesh.at(9191)
    wait_until("web reaches api", lambda: ask(address)[0] == 200)

    def assert_next_request_gets_its_own_response():
        assert ask(address, "/next")[1].startswith("GET /next ")

    for name, (_, *expected) in PASSED.items():
        connection = http.client.HTTPConnection(address, timeout=TIMEOUT)
        connection.request("HEAD" if name.startswith("head") else "GET", "/" + name)
        response = connection.getresponse()
        assert [response.status, response.read(), response.getheader("x")] == expected, name
        connection.close()
        assert_next_request_gets_its_own_response()
    for name in REFUSED:
        assert ask(address, "/" + name)[0] == 502, name
        assert_next_request_gets_its_own_response()

    last = b"Host: api\r\nConnection: close\r\n\r\n"
    assert b"x: \xe9\xff\xf4\x8f\xbf\xbf\n" in exchange(address, b"GET / HTTP/1.1\r\nX: \xe9\xff\xf4\x8f\xbf\xbf\r\n" + last)
    upgrade = b"GET /1 HTTP/1.1\r\nHost: api\r\nConnection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\nHTTP2-Settings: AA\r\n\r\n"
    answer = exchange(address, upgrade + b"GET /2 HTTP/1.1\r\n" + last)
    assert answer.count(b"HTTP/1.1 200") == 2 and b"GET /2" in answer, answer
    # The echoed headers include a certificate, in which any short word can occur.
    assert not re.search(rb"(?im)^upgrade:", answer), answer
    for request in b"GET / HTTP/1.1\r\nHost: a/b?c@d\r\n\r\n", b"GET /a?b#c HTTP/1.1\r\n" + last:
        assert exchange(address, request).startswith(b"HTTP/1.1 400"), request
    if mesh.kind == "builtin":
        assert "Content-Length is repeated" in far.process.output()
        # Envoy answers such a target with 400.
        assert b"GET /\xe9/b?\xff HTTP" in exchange(address, b"GET /\xe9/a/../b?\xff HTTP/1.1\r\n" + last)
