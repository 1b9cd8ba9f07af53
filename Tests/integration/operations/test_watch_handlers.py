"""The requests that a watch sends to its HTTP handler."""
import queue
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


def test_each_notification_has_its_own_connection_and_keeps_its_body_and_credentials_through_a_redirect(start_agent):
    received = queue.Queue()

    class Handler(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def do_POST(self):
            body = self.rfile.read(int(self.headers["Content-Length"]))
            # A handler that ignores `Connection: close` must not get a second request either.
            self.close_connection = False
            if self.path == "/hooks/new":
                received.put((self.client_address, self.headers["Authorization"], body))
            self.send_response(307 if self.path == "/hooks/old" else 200)
            self.send_header("Location", "new")
            self.send_header("Content-Length", "0")
            self.end_headers()

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        url = f"http://ada:p%40ss@127.0.0.1:{server.server_port}/hooks/old"
        agent = start_agent()
        agent.config["watches"] = [{"type": "key", "key": "k", "handler_type": "http", "http_handler_config": {"path": url}}]
        agent.write_config()
        agent.cli("reload")
        first = received.get(timeout=30)
        agent.cli("kv", "put", "k", "v")
        second = received.get(timeout=30)
        server.shutdown()
    assert first[0] != second[0]
    assert first[1] == second[1] == "Basic YWRhOnBAc3M="
    assert b'"Value":"dg=="' in second[2]
