"""Stand-ins for Azure's Blob Storage, and for the token services of Azure and Google."""
import base64
import hashlib
import hmac
import http.server
import json
import re
import urllib.parse
from xml.etree import ElementTree

ACCOUNT = "acme"
ACCOUNT_KEY = base64.b64encode(b"k" * 64).decode()
TOKEN = "granted"
SIGNED_HEADERS = ["Content-Encoding", "Content-Language", "Content-Length", "Content-MD5", "Content-Type", "Date", "If-Modified-Since",
                  "If-Match", "If-None-Match", "If-Unmodified-Since", "Range"]


class Cloud(http.server.ThreadingHTTPServer):
    """The container is /acme/backups. A list has one blob a page."""

    def __init__(self, address: tuple[str, int]) -> None:
        super().__init__(address, _Handler)
        self.url = f"http://{address[0]}:{address[1]}"
        self.blobs: dict[str, bytes] = {}
        self.blocks: dict[tuple[str, str], bytes] = {}
        self.token_requests: list[dict[str, str]] = []
        self.is_busy_once = False


class _Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: Cloud

    def answer(self, status: int, body: bytes = b"", headers: dict[str, str] | None = None) -> None:
        self.send_response(status)
        for name, value in {"Content-Length": str(len(body)), "Content-Type": "application/xml", **(headers or {})}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    def fail(self, status: int, code: str) -> None:
        self.answer(status, f"<Error><Code>{code}</Code><Message>no</Message></Error>".encode())

    def handle_request(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        url = urllib.parse.urlsplit(self.path)
        query = dict(urllib.parse.parse_qsl(url.query))
        digest = base64.b64encode(hashlib.md5(body).digest()).decode()
        if url.path.endswith("/token"):
            self.server.token_requests.append({"path": url.path, **dict(urllib.parse.parse_qsl(body.decode()))})
            self.answer(200, json.dumps({"access_token": TOKEN}).encode())
        elif self.headers["Authorization"] not in (f"Bearer {TOKEN}", self.shared_key(url.path, query)):
            self.fail(403, "AuthenticationFailed")
        elif self.headers.get("Content-MD5", digest) != digest:
            self.fail(400, "Md5Mismatch")
        elif self.server.is_busy_once:
            self.server.is_busy_once = False
            self.fail(503, "ServerBusy")
        else:
            self.operate(urllib.parse.unquote(url.path).removeprefix(f"/{ACCOUNT}/backups").removeprefix("/"), query, body)

    do_GET = do_PUT = do_POST = do_DELETE = handle_request

    def shared_key(self, path: str, query: dict[str, str]) -> str:
        headers = {name.lower(): value for name, value in self.headers.items() if (name, value) != ("Content-Length", "0")}
        lines = [self.command, *(headers.get(name.lower(), "") for name in SIGNED_HEADERS),
                 *(f"{name}:{value}" for name, value in sorted(headers.items()) if name.startswith("x-ms-")),
                 f"/{ACCOUNT}{path}", *(f"{name}:{value}" for name, value in sorted(query.items()))]
        signature = hmac.digest(base64.b64decode(ACCOUNT_KEY), "\n".join(lines).encode(), "sha256")
        return f"SharedKey {ACCOUNT}:{base64.b64encode(signature).decode()}"

    def operate(self, name: str, query: dict[str, str], body: bytes) -> None:
        blobs, blocks = self.server.blobs, self.server.blocks
        match self.command, query.get("comp"):
            case "PUT", "block":
                blocks[name, query["blockid"]] = body
                self.answer(201)
            case "PUT", "blocklist":
                blobs[name] = b"".join(blocks[name, block.text or ""] for block in ElementTree.fromstring(body))
                self.answer(201)
            case "GET", "list":
                names = sorted(it for it in blobs if it.startswith(query.get("prefix", "")) and it >= query.get("marker", ""))
                page = "".join(f"<Blob><Name>{it}</Name><Properties><Content-Length>{len(blobs[it])}</Content-Length>"
                               "<BlobType>BlockBlob</BlobType></Properties></Blob>"
                               for it in names[:1])
                self.answer(200, f"<EnumerationResults><Blobs>{page}</Blobs><NextMarker>{''.join(names[1:2])}</NextMarker></EnumerationResults>".encode())
            case "GET", None:
                first, last = map(int, re.findall(r"\d+", self.headers["x-ms-range"]))
                part = blobs[name][first:last + 1]
                self.answer(206, part, {"Content-Range": f"bytes {first}-{first + len(part) - 1}/{len(blobs[name])}"})
            case "DELETE", None:
                del blobs[name]
                self.answer(202)

    def log_message(self, *_: object) -> None:
        pass
