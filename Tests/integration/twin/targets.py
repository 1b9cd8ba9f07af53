"""What checks are pointed at. `test_check_targets.py` starts the servers behind these addresses."""
import gzip
import urllib.parse
import zlib
from typing import Any

from .endpoints import KEEP_OPEN, Response

WEB = "http://127.0.0.1:8080"
OK = b"HTTP/1.1 200 OK\r\n"
CHUNKED = OK + b"Transfer-Encoding: chunked\r\n"
CHUNKS = b"\r\n2\r\nup\r\n0\r\n\r\n"
ZIPPED = gzip.compress(b"up", mtime=0)
GZIP = OK + b"Content-Encoding: gzip\r\n"

RESPONSES: dict[str, Response] = {
    # Status lines
    "plain": OK + b"Content-Length: 2\r\n\r\nup",
    "HTTP 1.0": b"HTTP/1.0 200 OK\r\n\r\nup",
    "HTTP 0.9": b"HTTP/0.9 200 OK\r\n\r\nup",
    "HTTP 1.2": b"HTTP/1.2 200 OK\r\n\r\nup",
    "HTTP 2.0": b"HTTP/2.0 200 OK\r\n\r\nup",
    "HTTP 2": b"HTTP/2 200 OK\r\n\r\nup",
    "a long version": b"HTTP/01.10 200 OK\r\n\r\nup",
    "a version in lower case": b"http/1.1 200 OK\r\n\r\nup",
    "another protocol": b"ICY 200 OK\r\n\r\nup",
    "no reason": b"HTTP/1.1 200\r\n\r\nup",
    "an empty reason": b"HTTP/1.1 200 \r\n\r\nup",
    "a reason of its own": b"HTTP/1.1 200 All  is well \r\n\r\nup",
    "a reason in UTF-8": "HTTP/1.1 200 Très bien\r\n\r\nup".encode(),
    "a reason with a control character": b"HTTP/1.1 200 O\x01K\r\n\r\nup",
    "spaces before the status": b"HTTP/1.1   200 OK\r\n\r\nup",
    "tabs in the status line": b"HTTP/1.1\t200\tOK\r\n\r\nup",
    "no space before the reason": b"HTTP/1.1 200OK\r\n\r\nup",
    "a status of two digits": b"HTTP/1.1 20 OK\r\n\r\nup",
    "a status of four digits": b"HTTP/1.1 2000 OK\r\n\r\nup",
    "a status of letters": b"HTTP/1.1 two OK\r\n\r\nup",
    "an empty line first": b"\r\n" + OK + b"\r\nup",
    "a space first": b" " + OK + b"\r\nup",
    **{f"status {code}": b"HTTP/1.1 %03d Some\r\nContent-Length: 4\r\n\r\nbody" % code for code in (0, 204, 299, 300, 304, 401, 429, 503, 999)},
    "100 first": b"HTTP/1.1 100 Continue\r\n\r\n" + OK + b"\r\nup",
    "103 first": [b"HTTP/1.1 103 Early Hints\r\nLink: </a>\r\nContent-Length: 9\r\n\r\n", OK + b"\r\nup"],
    "five times 102 first": b"HTTP/1.1 102 Processing\r\n\r\n" * 5 + OK + b"\r\nup",
    "six times 102 first": b"HTTP/1.1 102 Processing\r\n\r\n" * 6 + OK + b"\r\nup",
    "100 alone": b"HTTP/1.1 100 Continue\r\n\r\n",
    "101": b"HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n",
    # Other protocols, and too little
    "nothing": b"",
    "silence": [KEEP_OPEN],
    "a bare word": b"OK\n",
    "a bare word without an end": b"OK",
    "an SSH banner": [b"SSH-2.0-OpenSSH_9.2\r\n", KEEP_OPEN],
    "a mail banner": [b"220 mail ready\r\n", KEEP_OPEN],
    "only a status line": OK,
    "a status line without an end": b"HTTP/1.1 200 OK",
    "a head without an end": OK + b"Server: x\r\n",
    "a head that stalls": [OK + b"Server: x\r\n", KEEP_OPEN],
    # Line ends
    "bare line feeds": b"HTTP/1.1 200 OK\nContent-Length: 2\n\nup",
    "bare line feeds and 503": b"HTTP/1.1 503 Service Unavailable\nContent-Type: text/plain\n\nnot synced\n",
    "mixed line ends": b"HTTP/1.1 200 OK\r\nA: b\nContent-Length: 2\r\n\nup",
    "doubled carriage returns": b"HTTP/1.1 200 OK\r\r\nContent-Length: 2\r\r\n\r\nup",
    "bare carriage returns": b"HTTP/1.1 200 OK\rContent-Length: 2\r\rup",
    "in pieces": [b"HT", b"TP/1.1 200 OK\r", b"\nContent-Le", b"ngth: 2\r\n\r", b"\nu", b"p", KEEP_OPEN],
    # Fields
    "a folded field": OK + b"A: b\r\n c\r\n\td\r\n\r\nup",
    "a folded length": OK + b"Content-Length:\r\n 2\r\n\r\nup and more",
    "a fold of spaces alone": OK + b"A: b\r\n  \r\n\r\nup",
    "a fold first": OK + b" A: b\r\n\r\nup",
    "repeated fields": OK + b"A: b\r\nA: c\r\nContent-Type: a/b\r\nContent-Type: c/d\r\n\r\nup",
    "a field without a colon": OK + b"all is well\r\n\r\nup",
    "a body without an empty line": b"HTTP/1.1 200 OK\nContent-Type: text/plain\nup\n",
    "a field without a name": OK + b": b\r\n\r\nup",
    "a field without a value": OK + b"A:\r\n\r\nup",
    "a space in a name": OK + b"Cluster State: synced\r\n\r\nup",
    "a space before a colon": OK + b"Content-Length : 2\r\n\r\nup and more",
    "brackets in a name": OK + b"A[0]: b\r\n\r\nup",
    "a name in UTF-8": OK + "Größe: 1\r\n\r\nup".encode(),
    "a value in Latin-1": OK + b"A: gr\xf6\xdfer\r\n\r\nup",
    "control characters in a value": OK + b"A: b\x00\x01\x7f\r\n\r\nup",
    "a field of 200 KB": OK + b"A: " + b"b" * 200_000 + b"\r\n\r\nup",
    "5000 fields": OK + b"".join(b"A%d: b\r\n" % number for number in range(5000)) + b"\r\nup",
    "a head of 11 MB": OK + b"A: " + b"b" * 11_000_000 + b"\r\n\r\nup",
    # Lengths
    "a length, and the connection stays": [OK + b"content-LENGTH:2  \r\n\r\nup", KEEP_OPEN],
    "a length of zero": [OK + b"Content-Length: 0\r\n\r\n", KEEP_OPEN],
    "a length twice": OK + b"Content-Length: 2\r\nContent-Length: 2\r\n\r\nup",
    "two lengths": OK + b"Content-Length: 2\r\nContent-Length: 3\r\n\r\nup!",
    "a list of lengths": OK + b"Content-Length: 2, 2\r\n\r\nup",
    "an empty length": OK + b"Content-Length:\r\n\r\nup",
    "a length with zeros": OK + b"Content-Length: 002\r\n\r\nup",
    "a length with a plus": OK + b"Content-Length: +2\r\n\r\nup",
    "a negative length": OK + b"Content-Length: -1\r\n\r\nup",
    "a length in words": OK + b"Content-Length: two\r\n\r\nup",
    "a length in words and 204": b"HTTP/1.1 204 No Content\r\nContent-Length: two\r\n\r\n",
    "a huge length": OK + b"Content-Length: 99999999999999999999\r\n\r\nup",
    "a body that is too long": OK + b"Content-Length: 2\r\n\r\nup and more",
    "a body that is too short": OK + b"Content-Length: 40\r\n\r\nup",
    "a body that stalls": [OK + b"Content-Length: 40\r\n\r\nup", KEEP_OPEN],
    "no length, and the connection stays": [OK + b"\r\nup", KEEP_OPEN],
    "a body of 1 MB": OK + b"\r\n" + b"x" * 1_000_000 + b"end",
    "two responses": (OK + b"Content-Length: 2\r\n\r\nup") + b"HTTP/1.1 500 Bad\r\n\r\n",
    # Chunks
    "chunks": [CHUNKED + b"\r\n1\r\nu\r\nA\r\np and more\r\n0\r\n\r\n", KEEP_OPEN],
    "chunks with trailers": CHUNKED + b"Trailer: A\r\n\r\n2\r\nup\r\n0\r\nA: b\r\n\r\n",
    "chunks with extensions": CHUNKED + b'\r\n2;a=b;c="d e"\r\nup\r\n0;f\r\n\r\n',
    "chunks with padded sizes": CHUNKED + b"\r\n0002  \r\nup\r\n0\r\n\r\n",
    "chunks with bare line feeds": b"HTTP/1.1 200 OK\nTransfer-Encoding: chunked\n\n2\nup\n0\n\n",
    "chunks and a length": CHUNKED + b"Content-Length: 1\r\n" + CHUNKS,
    "chunks and a length in words": CHUNKED + b"Content-Length: two\r\n" + CHUNKS,
    "chunks in upper case": OK + b"Transfer-Encoding: CHUNKED\r\n" + CHUNKS,
    "chunks in HTTP 1.0": b"HTTP/1.0 200 OK\r\nTransfer-Encoding: chunked\r\n" + CHUNKS,
    "chunks announced twice": CHUNKED + b"Transfer-Encoding: chunked\r\n" + CHUNKS,
    "chunks that are none": CHUNKED + b"\r\nup\r\n",
    "chunks without the last": CHUNKED + b"\r\n2\r\nup\r\n",
    "a chunk that is too long": CHUNKED + b"\r\n2\r\nup and more\r\n0\r\n\r\n",
    "a chunk that is too short": CHUNKED + b"\r\n20\r\nup",
    "the transfer encoding identity": OK + b"Transfer-Encoding: identity\r\n\r\nup",
    "the transfer encoding gzip": OK + b"Transfer-Encoding: gzip, chunked\r\n" + CHUNKS,
    # Compression
    "gzip": GZIP + b"\r\n" + ZIPPED,
    "gzip in upper case": OK + b"Content-Encoding: GZIP\r\n\r\n" + ZIPPED,
    "gzip in chunks": GZIP + b"Transfer-Encoding: chunked\r\n\r\n" + b"".join(b"1\r\n%c\r\n" % byte for byte in ZIPPED) + b"0\r\n\r\n",
    "gzip of 1 MB": GZIP + b"\r\n" + gzip.compress(b"x" * 1_000_000 + b"end"),
    "gzip with two members": GZIP + b"\r\n" + ZIPPED * 2,
    "gzip without its end": GZIP + b"\r\n" + ZIPPED[:-8],
    "gzip and more": GZIP + b"\r\n" + ZIPPED + b"\r\n",
    "gzip that is none": GZIP + b"\r\nthis is not compressed",
    "gzip of nothing": GZIP + b"Content-Length: 0\r\n\r\n",
    "deflate": OK + b"Content-Encoding: deflate\r\n\r\n" + zlib.compress(b"up"),
    "an unknown encoding": OK + b"Content-Encoding: UTF-8\r\n\r\nup",
    # Redirects
    **{f"{code} without a location": b"HTTP/1.1 %d Moved\r\n\r\nmoved" % code for code in (302, 307)},
    "two locations": b"HTTP/1.1 302 Found\r\nLocation: /first\r\nLocation: /second\r\n\r\n",
    "a location after bare line feeds": b"HTTP/1.1 302 Found\nlocation:/there  \n\n",
    "a folded location": b"HTTP/1.1 302 Found\r\nLocation:\r\n /there\r\n\r\n",
    "a location and 201": b"HTTP/1.1 201 Created\r\nLocation: /there\r\n\r\nup",
    "a redirect with a cookie": b"HTTP/1.1 302 Found\r\nSet-Cookie: a=b\r\nLocation: /there\r\n\r\n",
}

# What follows `WEB`.
PATHS = [
    "", "?a=b", "/health?parts=db|cache", "/db|cache", "/a b", "/?a=b c", "/{a}", "/?a={b}", '/?a={"b":[1]}', '/"a"', "/<a>?<b>", "/a^b`c?d^e`f",
    "/a\\b?c\\d", "/[a]?b[]=c", "/größe", "/?größe=1", "/a%2Fb", "/a%2fb|c", "/a%20b", "/%41", "/100%", "/%zz", "/?a=100%", "/a#b", "/a?b#c?d", "/a#%zz", "/a?",
    "//a//b", "/a/../b/./c", "/a;b=c,d", "/a:b@c", "/!$&'()*+=~", "/!'()* a", "/?a=http://b/", "/a\tb", "/a\n", "/a ", "/" + "a" * 3000,
]

URLS = [
    "HTTP://127.0.0.1:8080/", "http://LOCALHOST:8080/", "http://localhost:8080/", "http://127.0.0.1/", "http://127.0.0.1:/", "http://127.0.0.1:08080/",
    "http://:8080/", "http://0.0.0.0:8080/", "http://[::]:8080/", "http://[::]:8086/", "http://[::1]:8086/", "http://[::1]/", "http://[::ffff:127.0.0.1]:8080/",
    "http://[127.0.0.1]:8080/", "http://[::1%25lo]:8086/", "http://[fe80::1%25lo]:8087/", "http://[fe80::1%lo]:8087/", "http://::1:8086/",
    "http://user:secret@127.0.0.1:8080/", "http://user@127.0.0.1:8080/", "http://:secret@127.0.0.1:8080/", "http://us%40er:p%3A%2F%FF@127.0.0.1:8080/",
    "http://user:p@ss@127.0.0.1:8080/", "http://user:p|ss@127.0.0.1:8080/", "http://@127.0.0.1:8080/",
    "http://127.0.0.1:http/", "http://127.0.0.1:99999/", "http://127.0.0.1:+8080/", "http://127.0.0.1:1/", "http://127.0.0.1 :8080/", "http://[::1:8086/", "http:///a", "http:/127.0.0.1:8080/",
    " http://127.0.0.1:8080/", "127.0.0.1:8080/", "localhost:8080/", "//127.0.0.1:8080/", "ftp://127.0.0.1:8080/",
    # `Hasty`
    "http://127.0.0.1:9200/",
]

REQUESTS: dict[str, dict[str, Any]] = {
    **{f"the method {method}": {"Method": method} for method in ("HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS", "PURGE", "get", "GE T")},
    **{f"{method} with a body": {"Method": method, "Body": '{"größe": 1}'} for method in ("GET", "POST", "DELETE")},
    **{f"the fields {fields}": {"Header": fields} for fields in [
        {"Host": ["virtual.test"]}, {"Host": ["virtual.test:81"]}, {"host": ["virtual.test"]}, {"Host": [""]}, {"Host": ["a.test", "b.test"]},
        {"User-Agent": ["mine"]}, {"User-Agent": [""]}, {"Accept": ["application/json"]}, {"Accept": [""]}, {"Accept-Encoding": ["identity"]},
        {"Range": ["bytes=0-9"]}, {"A": ["b", "c"]}, {"A": [""]}, {"A": []}, {"A": ["  b  "]}, {"A": ["größe"]}, {"A": ["b\tc"]}, {"A": ["b\n"]}, {"A B": ["c"]},
        {"Connection": ["keep-alive"]}, {"Connection": ["Upgrade"], "Upgrade": ["websocket"]}, {"Content-Length": ["5"]}, {"Transfer-Encoding": ["chunked"]},
    ]},
    "Expect": {"Method": "POST", "Body": "a", "Header": {"Expect": ["100-continue"]}},
    "two kinds of credentials": {"HTTP": "http://user:secret@127.0.0.1:8080/", "Header": {"Authorization": ["Bearer a"]}},
    "HEAD and a length": {"HTTP": f"{WEB}/canned/a body that stalls", "Method": "HEAD"},
    "gzip that the check asks for itself": {"HTTP": f"{WEB}/canned/gzip", "Header": {"Accept-Encoding": ["gzip"]}},
}


def redirect(location: str, status: int = 302, base: str = WEB, **fields: object) -> dict[str, Any]:
    return {"HTTP": f"{base}/redirect/{status}/a/b?{urllib.parse.quote(location)}", **fields}


PRIVATE = {"Authorization": ["Bearer a"], "Cookie": ["a=b"], "Host": ["virtual.test"], "A": ["b"]}
REDIRECTS = {
    **{f"{status} after POST": redirect("/there", status, Method="POST", Body="a") for status in (300, 301, 302, 303, 305, 307, 308)},
    **{f"302 after {method}": redirect("/there", Method=method) for method in ("HEAD", "DELETE")},
    **{f"to {location!r}": redirect(location) for location in [
        "/a|b?c|d", "/a b", "/größe", "/a#b", "/100%", "../../../there", "../../../../../there/.", "/a/../b", f"{WEB}/a/../b", "//localhost:8080/there",
        "HTTP://localhost:8080", "http://user:secret@localhost:8080/", "http://127.0.0.1:1/", "ftp://127.0.0.1/", "mailto:a", "",
    ]},
    "to TLS": redirect("https://127.0.0.1:8443/", TLSSkipVerify=True),
    "from TLS": redirect(WEB, base="https://127.0.0.1:8443", TLSSkipVerify=True),
    **{f"with private fields to {location}": redirect(location, Header=PRIVATE) for location in ("/there", f"{WEB}/there", "http://127.0.0.1/", "http://localhost:8080/")},
    "with credentials to the same host": redirect(f"{WEB}/there", Header={"Authorization": ["Bearer a"]}),
    **{f"with a user to {location}": redirect(location, base="http://user:secret@127.0.0.1:8080") for location in ("/there", f"{WEB}/there")},
    **{f"{count} times": {"HTTP": f"{WEB}/hops/{count}"} for count in (9, 10)},
}

# 8080 and 80 are open for IPv4, 8086 for IPv6 and 8087 on a link-local address.
ADDRESSES = [
    "127.0.0.1:8080", "localhost:8080", "localhost:8086", "LocalHost:8080", ":8080", "0.0.0.0:8080", "0.0.0.0:8086", "[::]:8080", "[::]:8086", "[::]:1",
    "[::1]:8086", "[::1]:8080", "[0:0:0:0:0:0:0:0]:8080", "[::ffff:127.0.0.1]:8080", "[127.0.0.1]:8080", "[localhost]:8080", "[::1%lo]:8086", "[fe80::1%lo]:8087",
    "[fe80::1%1]:8087", "[fe80::1%none]:8087", "127.0.0.1:http", "127.0.0.1:HTTP", "127.0.0.1:www", "localhost:http-alt", ":http", "[::]:http", "127.0.0.1:ssh",
    "127.0.0.1:nonsense", "127.0.0.1:bootps", "127.0.0.1:08080", "127.0.0.1:+8080", "127.0.0.1:-1", "127.0.0.1:99999", "127.0.0.1:0", "127.0.0.1:", "127.0.0.1:1",
    "127.0.0.1: 8080", "127.0.0.1:8080 ", "127.0.0.1", "8080", "::1:8086", "[::1]", "[::1:8086", "tcp://127.0.0.1:8080", "127.0.0.1:8080/",
]

SECURE: dict[str, dict[str, Any]] = {
    **{url: {"HTTP": url} for url in ("https://127.0.0.1:8443/", "https://localhost:8443/", "https://127.0.0.1:8080/", "http://127.0.0.1:8443/")},
    **{f"{url} unverified": {"HTTP": url, "TLSSkipVerify": True} for url in [
        "https://127.0.0.1:8443/", "https://localhost:8443/a|b", "https://127.0.0.1/", "https://[::]:8443/", "https://127.0.0.1:8443/canned/bare line feeds",
        "https://127.0.0.1:8443/canned/HTTP 1.0", "https://127.0.0.1:8443/canned/nothing",
    ]},
}

GRPC: dict[str, dict[str, Any]] = {
    **{target: {"GRPC": target} for target in [
        "127.0.0.1:9000", "127.0.0.1:9000/", "127.0.0.1:9000/up", "127.0.0.1:9000/a/b", "127.0.0.1:9000/down", "127.0.0.1:9000/unsure", "127.0.0.1:9000/other",
        "localhost:9000", ":9000", "0.0.0.0:9000", "[::]:9000", "[::1]:9000/up", "127.0.0.1:postgresql", "127.0.0.1:1", "127.0.0.1:9443",
    ]},
    "TLS": {"GRPC": "127.0.0.1:9443", "GRPCUseTLS": True},
    "TLS unverified": {"GRPC": "127.0.0.1:9443/up", "GRPCUseTLS": True, "TLSSkipVerify": True},
}

SCRIPTS = {
    **{f"exit {code}": ["sh", "-c", f"echo out; echo error >&2; exit {code}"] for code in (0, 1, 2, 255)},
    "killed": ["sh", "-c", "echo out; kill -9 $$"], "long output": ["seq", "5000"], "reads its input": ["sh", "-c", "cat; echo out"],
    "odd arguments": ["echo", "", "a b", "größe", "$HOME"], "missing": ["/nonexistent"], "not in the path": ["nonexistent"], "a directory": ["/etc"],
    "not executable": ["/etc/passwd"],
}


def waits(response: Response) -> bool:
    return not isinstance(response, bytes) and KEEP_OPEN in response


TARGETS: dict[str, dict[str, Any]] = {
    **{f"response: {name}": {"HTTP": f"{WEB}/canned/{urllib.parse.quote(name)}", "Timeout": "4s" if waits(response) else "30s"} for name, response in RESPONSES.items()},
    **{f"path: {path[:40]!r}": {"HTTP": WEB + path} for path in PATHS},
    **{f"URL: {url}": {"HTTP": url} for url in URLS},
    **{f"request: {name}": {"HTTP": WEB, **fields} for name, fields in REQUESTS.items()},
    **{f"redirect: {name}": fields for name, fields in REDIRECTS.items()},
    **{f"TCP: {address}": {"TCP": address} for address in ADDRESSES},
    **{f"TLS: {name}": fields for name, fields in SECURE.items()},
    **{f"gRPC: {name}": fields for name, fields in GRPC.items()},
    **{f"script: {name}": {"Args": arguments} for name, arguments in SCRIPTS.items()},
}
