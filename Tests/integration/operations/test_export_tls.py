"""Which collectors of OTLP an agent accepts. Consul has no such exporter, so the twin's matrix lacks this place."""
import pytest
from harness import wait_until
from harness.pki import authority, issue, pem, presenting
from harness.tls_target import TLSTarget

# A gRPC message without fields, which tells of a complete success.
SUCCESS = b"\0\0\0\0\0"


@pytest.mark.parametrize("protocol", ["http/protobuf", "grpc"])
def test_a_collector_needs_the_dialled_name_and_may_have_any_key_below_a_trusted_intermediate(start_agent, tmp_path, protocol):
    intermediate = authority(authority())
    (tmp_path / "ca.pem").write_text(pem(intermediate))

    def context(name, key):
        made = presenting([issue(intermediate, [name], key=key)], as_server=True)
        made.set_alpn_protocols(["h2" if protocol == "grpc" else "http/1.1"])
        return made

    def is_accepted(name, key):
        # An exporter keeps a connection that it has accepted, so each certificate gets an agent of its own.
        with TLSTarget(context(name, key), "127.0.0.1", grpc_answer=SUCCESS) as collector:
            otlp = {"endpoint": f"https://localhost:{collector.port}", "protocol": protocol, "ca_file": str(tmp_path / "ca.pem")}
            agent = start_agent({"telemetry": {"otlp": {**otlp, "interval": "100ms"}}})
            visit = wait_until("an export", lambda: collector.visits)[0]
            agent.kill()
            return visit.has_spoken

    assert is_accepted("localhost", "Ed25519")
    assert is_accepted("localhost", "P-521")
    assert not is_accepted("127.0.0.1", "P-256")
