"""More names in an enrolled certificate."""
import socket
import ssl

from harness import DEADLINE, wait_until

from .tools import refusal


def options(*names):
    return {"ports": {"https": 8501}, "enrollment": {"certificate_names": list(names)}}


def verifies(datacenter, agent, name):
    context = ssl.create_default_context(cadata=datacenter.first.cli("operator", "enrollment", "ca").stdout)
    try:
        with socket.create_connection((agent.ip, 8501), DEADLINE) as plain, context.wrap_socket(plain, server_hostname=name):
            return True
    except ssl.SSLCertVerificationError:
        return False


def test_a_server_answers_for_its_service_and_for_a_load_balancer(create):
    datacenter = create(options("Consul.example.com", "192.0.2.7", "2001:db8::7"))
    for name in "consul.service.consul", "consul.service.dc1.consul", "consul.example.com", "192.0.2.7", "2001:db8::7":
        assert verifies(datacenter, datacenter.first, name), name
    assert not verifies(datacenter, datacenter.first, "other.example.com")


def test_a_client_gets_its_names_but_none_of_another_machine(create):
    datacenter = create(options("consul.example.com", "192.0.2.7"))
    other = datacenter.add("db.internal.test")
    wanted = {
        "web.example.org": "web.example.org", "*.apps.example.org": "a.apps.example.org", "192.0.2.8": "192.0.2.8",
    }
    foreign = {
        "CONSUL.example.com": "consul.example.com", "*.example.com": "consul.example.com", "::ffff:192.0.2.7": "192.0.2.7",
        "server-1": "server-1", datacenter.first.ip: datacenter.first.ip, other.ip: other.ip, "*.internal.test": other.name,
    }
    client = datacenter.add("client-1", config=options(*wanted, *foreign))
    assert [name for name in [*wanted.values(), *foreign.values()] if verifies(datacenter, client, name)] == list(wanted.values())
    assert "consul.example.com would also identify a server" in client.cli("operator", "diagnose", check=False).stdout


def test_a_client_gives_up_a_name_that_a_server_gets(datacenter):
    client = datacenter.add("client-1", config=options("consul.example.com"))
    assert verifies(datacenter, client, "consul.example.com")
    datacenter.add("server-2", mode="server", config=options("consul.example.com"))
    wait_until("the name is gone", lambda: not verifies(datacenter, client, "consul.example.com"))


def test_names_of_the_datacenter_stop_a_new_client_and_are_withheld_from_an_enrolled_one(datacenter):
    token = datacenter.join_token()
    reserved = ["server.dc1.consul", "consul.service.consul", "*.dc1.consul", "*.node.dc1.consul", "server.example.com"]
    for name in reserved:
        assert "a client agent cannot have" in refusal(datacenter.machine("new", f"-join-token={token}", config=options(name)))
    for name in "", "*", "a b", "*.com", "a.*.com", "0.0.0.0", "192.0.2":
        assert "is not a DNS name or an IP address" in refusal(datacenter.machine("new", config=options(name)))

    client = datacenter.add("client-1")
    client.config |= options(*reserved, "web.example.org")
    client.restart()
    wait_until("the new certificate", lambda: verifies(datacenter, client, "web.example.org"))
    assert not [name for name in reserved if verifies(datacenter, client, name.replace("*", "server"))]
