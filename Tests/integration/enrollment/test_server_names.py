"""A server is known by the name in its certificate, whatever else a certificate lists and whatever its datacenter is called."""
import pytest
from cryptography import x509
from harness import Agent, wait_until
from harness.enrolled import Enrolled, credentials
from harness.pki import CLIENT, SERVER, authority, issue, pem


def of_an_operator(_):
    root, address = authority(), "127.81.1.1"
    own = issue(root, ["client.dc1.consul", "localhost", address], purposes=[SERVER, CLIENT])
    return address, pem(root), pem(own), own.key_pem()


def of_an_enrolled_client(create):
    client = create().add("client-1")
    held = credentials(client)
    client.kill()
    return client.ip, "\n".join(held["Grant"]["Authorities"]), held["Certificate"], held["Key"]


@pytest.mark.parametrize("obtain", [of_an_operator, of_an_enrolled_client])
def test_the_certificate_of_a_client_does_not_pass_for_a_server_at_its_address(binary, create, obtain):
    address, roots, certificate, key = obtain(create)
    names = x509.load_pem_x509_certificate(certificate.encode()).extensions.get_extension_for_class(x509.SubjectAlternativeName)
    assert address in map(str, names.value.get_values_for_type(x509.IPAddress))

    impostor = Agent(binary, address)
    trust = {"ca_file": impostor.write("ca.pem", roots)}
    impostor.config = {**trust, "cert_file": impostor.write("own.pem", certificate), "key_file": impostor.write("own.key", key)}

    def caller(ip, **options):
        config = {**trust, "verify_outgoing": True, "performance": {"rpc_hold_timeout": "1ms"}, **options}
        return Agent(binary, ip, config, mode="client", join=[address])

    with impostor, caller("127.81.2.1") as lenient, caller("127.81.3.1", verify_server_hostname=True) as strict:
        # Nothing but the name is wrong with the certificate.
        wait_until("a write of the agent that ignores names", lambda: lenient.request("PUT", "/v1/kv/lenient", "a").status == 200)

        def refusal():
            response = strict.request("PUT", "/v1/kv/strict", "a")
            assert response.status == 500, response.text
            return response.text

        wait_until("the strict agent objects to the name", lambda: "server.dc1.consul" in refusal())
        assert impostor.get("/v1/kv/?keys") == ["lenient"]


def test_a_client_enrolls_in_a_datacenter_with_an_underscore(binary):
    datacenter = Enrolled(binary)
    datacenter.first.arguments.append("-datacenter=eu_west")
    with datacenter:
        client = datacenter.add("client-1")
        assert client.get("/v1/agent/self")["Config"]["Datacenter"] == "eu_west"
        client.put("/v1/kv/color", "blue")
        assert datacenter.first.request("GET", "/v1/kv/color?raw").text == "blue"
