"""JWTs at API gateways."""
import base64
import http.client
import json
import time

import pytest
from harness import wait_until
from joserfc import jwk, jwt

from .calls import TIMEOUT, ask

KEYS = {name: jwk.ECKey.generate_key() for name in ("staff", "partners")}


def bearer(issuer="staff", signer=None, **claims):
    token = jwt.encode({"alg": "ES256"}, {"iss": issuer, "exp": int(time.time()) + 600, **claims}, KEYS[signer or issuer])
    return {"Authorization": f"Bearer {token}"}


def requirement(*providers, **claims):
    checks = [{"Path": [name], "Value": value} for name, value in claims.items()]
    return {"JWT": {"Providers": [{"Name": name, "VerifyClaims": checks} for name in providers]}}


def listen(mesh, **policies):
    mesh.configure({"Kind": "api-gateway", "Name": "gw", "Listeners": [{"Name": "h", "Port": 9080, "Protocol": "http", **policies}]})


def route(mesh, **filters):
    """The keys are the first segments of paths. A last rule takes all others."""
    rules = [{"Matches": [{"Path": {"Match": "prefix", "Value": f"/{name}"}}], "Filters": value} for name, value in filters.items()]
    mesh.configure({"Kind": "http-route", "Name": "shop", "Parents": [{"Name": "gw"}],
                    "Rules": [{**rule, "Services": [{"Name": "web"}]} for rule in [*rules, {}]]})


@pytest.fixture
def gateway(mesh):
    """The keys of staff come from a server that has a name, and those of partners from the entry."""
    sets = {name: json.dumps({"keys": [key.as_dict(private=False)]}) for name, key in KEYS.items()}
    mesh.agent.serve("127.0.0.1", 7000, sets["staff"])
    mesh.configure({"Kind": "jwt-provider", "Name": "staff", "Issuer": "staff", "Forwarding": {"HeaderName": "x-user"},
                    "JSONWebKeySet": {"Remote": {"URI": "http://localhost:7000/keys", "RequestTimeoutMs": 30_000}}})
    mesh.configure({"Kind": "jwt-provider", "Name": "partners", "Issuer": "partners",
                    "JSONWebKeySet": {"Local": {"JWKS": base64.b64encode(sets["partners"].encode()).decode()}}})
    mesh.speak("web")
    mesh.service("web", 8080)
    listen(mesh)
    route(mesh)
    mesh.proxies(["-sidecar-for", "web"], ["-gateway=api", "-register", "-service=gw", f"-address={mesh.ip}:8888"])
    wait_until("the gateway is open", lambda: ask(mesh.at(9080))[0] == 200)
    return mesh.at(9080)


def test_a_rule_admits_the_tokens_of_its_providers(mesh, gateway):
    route(mesh, admin=requirement("staff", "partners", role="admin"))
    wait_until("a token is needed", lambda: ask(gateway, "/admin")[0] == 401)
    wait_until("and is enough", lambda: ask(gateway, "/admin", bearer(role="admin"))[0] == 200)
    tokens = [bearer("partners", role="admin"), bearer(role="guest"), bearer(), bearer(role="admin", exp=1),
              bearer(role="admin", signer="partners"), {"Authorization": "Bearer nonsense"}]
    assert [ask(gateway, "/admin", headers)[0] for headers in tokens] == [200, 403, 403, 401, 401, 401]
    assert ask(gateway, "/other/../admin")[0] == 401
    seen = ask(gateway, "/admin", {**bearer(role="admin"), "x-user": "forged"})[1]["headers"]
    assert json.loads(base64.urlsafe_b64decode(seen["x-user"] + "=="))["role"] == "admin" and "authorization" not in seen
    assert "x-user" not in ask(gateway, "/admin", {**bearer("partners", role="admin"), "x-user": "forged"})[1]["headers"]
    seen = ask(gateway, "/other", {**bearer(), "x-user": "forged"})[1]["headers"]
    assert "authorization" in seen and "x-user" not in seen
    assert "in use" in mesh.agent.cli("config", "delete", "-kind=jwt-provider", "-name=staff", check=False).stderr


def test_a_rule_replaces_the_default_but_not_the_override(mesh, gateway):
    route(mesh, admin=requirement("staff", role="admin", team="other"))
    listen(mesh, Default=requirement("staff", role="user"), Override=requirement("staff", team="shop"))

    def statuses(**claims):
        return [ask(gateway, path, bearer(**claims))[0] for path in ("/", "/admin")]

    wait_until("a user gets in", lambda: statuses(role="user", team="shop") == [200, 403] and ask(gateway)[0] == 401)
    assert statuses(role="admin", team="shop") == [403, 200]
    assert statuses(role="admin", team="other") == statuses(role="user") == [403, 403]


def test_a_new_requirement_holds_for_open_connections(mesh, gateway):
    connection = http.client.HTTPConnection(gateway, timeout=TIMEOUT)

    def status():
        connection.request("GET", "/")
        answer = connection.getresponse()
        answer.read()
        return answer.status, answer.getheader("www-authenticate")

    assert status() == (200, None)
    listen(mesh, Default=requirement("partners"))
    wait_until("new connections need a token", lambda: ask(gateway)[0] == 401)
    assert status() == (401, "Bearer")
    connection.close()


def test_the_keys_come_over_ipv4_from_a_host_that_also_has_an_ipv6_address(mesh):
    mesh.agent.serve("127.0.0.1", 7000, json.dumps({"keys": [KEYS["staff"].as_dict(private=False)]}))
    mesh.configure({"Kind": "jwt-provider", "Name": "staff", "Issuer": "staff", "JSONWebKeySet": {"Remote": {"URI": "http://keys.test:7000/keys"}}})
    mesh.speak("web")
    mesh.service("web", 8080)
    listen(mesh, Default=requirement("staff"))
    route(mesh)
    mesh.sidecars("web")
    hosts = mesh.agent.write("hosts", "::1 keys.test\n127.0.0.1 keys.test\n")
    mesh.begin_proxy("-gateway=api", "-register", "-service=gw", f"-address={mesh.ip}:8888",
                     wrapper=["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"', hosts])
    wait_until("the token is accepted", lambda: ask(mesh.at(9080), "/", bearer())[0] == 200)
    assert ask(mesh.at(9080))[0] == 401
