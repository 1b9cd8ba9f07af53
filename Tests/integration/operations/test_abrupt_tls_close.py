"""Many servers close a TLS connection without a close_notify."""
import socket
import threading

import pytest
from harness.pki import authority, issue, pem, presenting


@pytest.mark.parametrize(("length", "is_complete"), [(b"", True), (b"Content-Length: 99\r\n", False)])
def test_the_close_ends_a_body_without_a_length_and_no_other(start_agent, tmp_path, length, is_complete):
    root = authority()
    (tmp_path / "ca.pem").write_text(pem(root))
    context = presenting([issue(root, ["127.0.0.1"])], as_server=True)

    def serve():
        with context.wrap_socket(listener.accept()[0], server_side=True) as connection:
            connection.recv(65536)
            connection.sendall(b'HTTP/1.0 200 OK\r\n%s\r\n["dc9"]' % length)

    with socket.create_server(("127.0.0.1", 0)) as listener:
        threading.Thread(target=serve, daemon=True).start()
        flags = f"-http-addr=https://127.0.0.1:{listener.getsockname()[1]}", f"-ca-file={tmp_path / 'ca.pem'}"
        result = start_agent().cli("catalog", "datacenters", *flags, check=False)
    assert (result.returncode, result.stdout) == ((0, "dc9\n") if is_complete else (1, ""))
