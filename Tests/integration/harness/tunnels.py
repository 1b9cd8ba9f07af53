"""An HTTP proxy for `HTTPS_PROXY`."""
import contextlib
import select
import socket
import socketserver
import threading
from collections.abc import Iterator


@contextlib.contextmanager
def tunnel_proxy(target: tuple[str, int]) -> Iterator[tuple[str, list[list[str]]]]:
    """All its tunnels end at `target`. Yields its address, and the lines of each request that it gets."""
    seen: list[list[str]] = []

    class Tunnel(socketserver.StreamRequestHandler):
        def handle(self) -> None:
            seen.append(list(iter(lambda: self.rfile.readline().decode().strip(), "")))
            with contextlib.suppress(ConnectionError), socket.create_connection(target) as upstream:
                self.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n")
                other = {self.connection: upstream, upstream: self.connection}
                while data := (source := select.select(list(other), [], [])[0][0]).recv(65536):
                    other[source].sendall(data)

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Tunnel) as server:
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever, args=(0.1,), daemon=True).start()
        try:
            yield f"127.0.0.1:{server.server_address[1]}", seen
        finally:
            server.shutdown()
