"""A service over HTTP that calls others and answers with all that they said. A request for /crash ends it.

ADDRESS     where it listens, as address:port
NAME        what it calls itself
CALLS       URLs that it asks for every request, separated by spaces; the path of the request is appended
"""
import http.server
import os
import urllib.error
import urllib.request

# Headers that keep the parts of a trace together.
TRACE = ("x-request-id", "x-b3-traceid", "x-b3-spanid", "x-b3-parentspanid", "x-b3-sampled", "traceparent")


def call(url, headers):
    try:
        with urllib.request.urlopen(urllib.request.Request(url, headers=headers), timeout=5) as answer:
            return answer.read().decode()
    except urllib.error.HTTPError as error:
        return f"{url}: {error.code} {error.read().decode().strip()}\n"
    except OSError as error:
        return f"{url}: {error}\n"


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = 65536

    def do_GET(self):
        if self.path == "/crash":
            os._exit(1)
        text = f"{os.environ['NAME']}: {self.path}\n"
        if self.path != "/health":
            headers = {name: self.headers[name] for name in (*TRACE, "x-version") if name in self.headers}
            for url in os.environ.get("CALLS", "").split():
                text += "".join(f"  {line}\n" for line in call(url + self.path, headers).splitlines())
        body = text.encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


if __name__ == "__main__":
    address, port = os.environ["ADDRESS"].rsplit(":", 1)
    http.server.ThreadingHTTPServer((address, int(port)), Handler).serve_forever()
