"""A gRPC server for checks to probe: health_service.py KEY CERTIFICATE TLS_ADDRESS PLAIN_ADDRESS…"""
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import grpc  # type: ignore[import-untyped]

# The encoded responses by service: SERVING, NOT_SERVING and UNKNOWN.
RESPONSES = {b"": b"\x08\x01", b"up": b"\x08\x01", b"a/b": b"\x08\x01", b"down": b"\x08\x02", b"unsure": b""}


def check(request: bytes, context: grpc.ServicerContext) -> bytes:
    service = request[2:]
    if service not in RESPONSES:
        context.abort(grpc.StatusCode.NOT_FOUND, "unknown service")
    return RESPONSES[service]


def main(key: str, certificate: str, secure: str, *plain: str) -> None:
    handler = grpc.method_handlers_generic_handler("grpc.health.v1.Health", {"Check": grpc.unary_unary_rpc_method_handler(check)})
    server = grpc.server(ThreadPoolExecutor(2), [handler])
    server.add_secure_port(secure, grpc.ssl_server_credentials([(Path(key).read_bytes(), Path(certificate).read_bytes())]))
    for address in plain:
        server.add_insecure_port(address)
    server.start()
    print("ready", flush=True)
    server.wait_for_termination()


if __name__ == "__main__":
    main(*sys.argv[1:])
