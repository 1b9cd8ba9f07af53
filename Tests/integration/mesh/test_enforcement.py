"""A restriction that was accepted is in force, or what it concerns is closed."""
import base64
import contextlib
import http.client
import json
import queue
import socket
import ssl
import time

import grpc
import pytest
from harness import DEADLINE, get, wait_until
from joserfc import jwk, jwt

from .calls import ask, connect, greeting, rest, who
from .certificates import context_of, self_signed
from .marks import builtin_only
from .services import Greeting

TYPES = "type.googleapis.com/envoy.extensions.filters"


def intend(mesh, *permissions, source="web", destination="api", action=None, **more):
    """Replaces the intentions of a service with one."""
    rule = {"Action": action} if action else {"Permissions": list(permissions)}
    mesh.configure({"Kind": "service-intentions", "Name": destination, "Sources": [{"Name": source, **rule}], **more})


def permission(action, prefix, **more):
    return {"Action": action, "HTTP": {"PathPrefix": prefix}, **more}


def own_listener(mesh, port, **more):
    """The option for a public listener that answers /admin with 403."""
    routes = [{"match": {"prefix": "/admin"}, "direct_response": {"status": 403}},
              {"match": {"prefix": "/"}, "route": {"cluster": "local_app"}}]
    manager = {"@type": f"{TYPES}.network.http_connection_manager.v3.HttpConnectionManager", "stat_prefix": "own",
               "route_config": {"virtual_hosts": [{"name": "own", "domains": ["*"], "routes": routes}]},
               "http_filters": [{"name": "router", "typed_config": {"@type": f"{TYPES}.http.router.v3.Router"}}]}
    listener = {"name": "own", "address": {"socket_address": {"address": mesh.ip, "port_value": port}},
                "filter_chains": [{"filters": [{"name": "http", "typed_config": manager}]}], **more}
    return {"envoy_public_listener_json": json.dumps(listener)}


def is_open(ip, port):
    with socket.socket() as probe:
        return probe.connect_ex((ip, port)) == 0


@pytest.mark.duration(25)
def test_what_cannot_be_enforced_closes_its_listener_and_nothing_else(mesh):
    mesh.speak("api")
    mesh.service("api", 9090)
    for number in range(2):
        mesh.service(f"db{number}", 5432 + number, handler=Greeting)
    mesh.service("web", 8080, upstreams={"api": 9191})
    api, port = mesh.at(9191), 21500

    def register(config=None, extension=None):
        upstreams = [mesh.upstream("db", 9192)]
        mesh.agent.register("api-sidecar-proxy", "api-sidecar-proxy", mesh.ip, port, Kind="connect-proxy", Proxy={
            "DestinationServiceName": "api", "DestinationServiceID": "api", "LocalServiceAddress": mesh.ip,
            "LocalServicePort": 9090, "Upstreams": upstreams, "Config": config or {}})
        mesh.configure({"Kind": "service-defaults", "Name": "api", "Protocol": "http",
                        "EnvoyExtensions": [extension] if extension else []})

    def required(name, **arguments):
        return {"Name": f"builtin/{name}", "Required": True, "Arguments": {"ProxyType": "connect-proxy", **arguments}}

    def told():
        """Whether the list of proxies and the diagnosis speak of something closed."""
        return ["! closed listener" in mesh.consul("connect", "proxies"),
                "Parts of api-sidecar-proxy are closed" in mesh.agent.cli("operator", "diagnose", check=False).stdout]

    register()
    proxy, *_ = mesh.sidecars("api", "web", "db0", "db1")
    mistakes = (
        {"extension": required("ext-authz", Config={"GrpcService": {"Target": {"Service": {"Name": "nobody"}}}})},
        {"extension": required("lua", Listener="inbound", Script="this is no Lua")},
        {"config": own_listener(mesh, port, unknown_field=True)},
        {"config": {"envoy_public_listener_json": {"name": "not a text"}}},
        {"config": {"envoy_local_cluster_json": '{"name": "local_app", "unknown_field": true}'}})
    for number, mistake in enumerate(mistakes):
        wait_until("web reaches api", lambda: who(api) == "api")
        register(**mistake)
        wait_until(f"operators are told of {mistake}", lambda: all(told()))
        wait_until("the port is closed", lambda: not is_open(mesh.ip, port))
        wait_until("also to pooled connections", lambda: who(api, "/admin") != "api")
        wait_until("the built-in proxy is not ready", lambda: mesh.kind == "envoy" or not proxy.is_ready())
        if number == 0:
            # Only once: gauges are collected every ten seconds.
            wait_until("the metric", lambda: "consul_mesh_proxies_closed 1" in get(f"{mesh.agent.url}/v1/agent/metrics?format=prometheus")[1])
        target = f"db{number % 2}"
        mesh.configure({"Kind": "service-resolver", "Name": "db", "Redirect": {"Service": target}})
        wait_until("other changes arrive", lambda target=target: greeting(mesh.at(9192)) == target)
        register()
        wait_until("nothing is closed any more", lambda: not any(told()) and proxy.is_ready())

    register(config=own_listener(mesh, port))
    if mesh.kind == "envoy":
        wait_until("the user's listener is in force", lambda: who(api, "/admin") == 403)
        assert [who(api, "/x/../admin"), who(api, "/x")] == [403, "api"]
    else:
        wait_until("a listener for Envoy is closed", lambda: all(told()) and not is_open(mesh.ip, port))

    register(extension={**required("lua", Listener="inbound", Script="this is no Lua"), "Required": False})
    wait_until("an optional script is left out", lambda: "!" in mesh.consul("connect", "proxies") and not any(told()))
    wait_until("web reaches api", lambda: who(api, "/admin") == "api")
    intend(mesh, action="deny")
    wait_until("denials arrive all the same", lambda: who(api) == 403)


def test_a_denied_header_value_is_found_in_a_list(mesh):
    mesh.speak("api")
    mesh.service("api", 9090)
    mesh.service("web", 8080, upstreams={"api": 9191})
    matches = {"a": {"Exact": "ad.min"}, "b": {"Prefix": "AD.", "IgnoreCase": True}, "c": {"Suffix": ".min"}}
    intend(mesh, *(
        {"Action": "deny", "HTTP": {"PathPrefix": f"/{path}", "Header": [{"Name": "x-role", **match}]}} for path, match in matches.items()
    ), permission("allow", "/"))
    mesh.sidecars("api", "web")
    wait_until("web reaches api", lambda: ask(mesh.at(9191))[0] == 200)
    expected = dict.fromkeys(["ad.min", "guest,ad.min", "guest, ad.min", "ad.min \t,guest", "\xff,\t ad.min , b"], 403)
    expected |= dict.fromkeys(["guest", "guest, adxmin", "guest, bad.mini"], 200)
    for path in matches:
        assert {role: ask(mesh.at(9191), f"/{path}", {"x-role": role})[0] for role in expected} == expected, path


@pytest.mark.parametrize(("default", "algorithm"), [("allow", "ES256"), ("deny", "HS256")])
def test_a_token_that_an_intention_asks_for_is_needed(start_mesh, default, algorithm):
    key = jwk.ECKey.generate_key() if algorithm == "ES256" else jwk.OctKey.generate_key(256)
    keys = base64.b64encode(json.dumps({"keys": [key.as_dict(private=algorithm == "HS256")]}).encode()).decode()
    token = jwt.encode({"alg": algorithm}, {"iss": "staff", "exp": int(time.time()) + 600}, key)
    bearer, staff = {"Authorization": f"Bearer {token}"}, {"Providers": [{"Name": "staff"}]}
    mesh = start_mesh({"default_intention_policy": default})
    mesh.speak("api")
    mesh.service("api", 9090)
    mesh.service("web", 8080, upstreams={"api": 9191})
    mesh.configure({"Kind": "jwt-provider", "Name": "staff", "Issuer": "staff", "JSONWebKeySet": {"Local": {"JWKS": keys}}})
    mesh.sidecars("api", "web")

    def statuses():
        """Of /admin and /other, without the token and with it."""
        return [ask(mesh.at(9191), path, headers)[0] for headers in ({}, bearer) for path in ("/admin", "/other")]

    intend(mesh, permission("allow", "/admin", JWT=staff), permission("allow", "/"))
    wait_until("/admin needs the token", lambda: statuses() == [403, 200, 200, 200])
    intend(mesh, action="allow", JWT=staff)
    wait_until("everything needs it", lambda: statuses() == [403, 403, 200, 200])
    intend(mesh, permission("deny", "/admin"), permission("allow", "/"), JWT=staff)
    wait_until("also with permissions", lambda: statuses() == [403, 403, 403, 200])


def test_no_way_of_writing_a_path_gets_past_a_route_or_an_intention(mesh):
    """Nor can a caller say who it is."""
    detours = ["/public/../admin", "/public/%2e%2e/admin", "/public/..;/admin", "/public/%2e%2e;/admin", "/public/..%3b/admin",
               "/public/..%2fadmin", "/public/..%5Cadmin", "/public/..\\admin"]
    for name in "api", "shop", "billing":
        mesh.speak(name)
    mesh.service("api", 9090)
    mesh.service("shop", 9091)
    mesh.service("web", 8080, upstreams={"api": 9191, "billing": 9192})
    # The same program as api, for a service outside the mesh.
    mesh.agent.put("/v1/catalog/register", {"Node": "legacy", "Address": mesh.ip, "Service": {"Service": "billing", "Port": 9090}})
    mesh.configure({"Kind": "terminating-gateway", "Name": "out", "Services": [{"Name": "billing"}]})
    mesh.configure({"Kind": "api-gateway", "Name": "gw", "Listeners": [{"Name": "h", "Port": 9080, "Protocol": "http"}]})
    mesh.configure({"Kind": "http-route", "Name": "shop", "Parents": [{"Kind": "api-gateway", "Name": "gw"}], "Rules": [
        {"Matches": [{"Path": {"Match": "prefix", "Value": "/public/"}}], "Services": [{"Name": "shop"}]},
        {"Matches": [{"Path": {"Match": "prefix", "Value": "/files"}}], "Filters": {"URLRewrite": {"Path": "/static/"}},
         "Services": [{"Name": "shop"}]}]})
    mesh.configure({"Kind": "service-router", "Name": "shop", "Routes": [
        {"Match": {"HTTP": {"PathPrefix": "/admin"}}, "Destination": {"Service": "billing"}}]})
    mesh.configure({"Kind": "ingress-gateway", "Name": "edge", "Listeners": [
        {"Port": 9081, "Protocol": "http", "Services": [{"Name": "shop", "Hosts": ["shop"]}]}]})
    intend(mesh, permission("deny", "/admin"))
    intend(mesh, source="edge", destination="billing", action="deny")
    mesh.proxies(*(("-sidecar-for", name) for name in ("api", "shop", "web")), *(
        (f"-gateway={kind}", "-register", f"-service={name}", f"-address={mesh.ip}:{8443 + number}")
        for number, (kind, name) in enumerate((("api", "gw"), ("ingress", "edge"), ("terminating", "out")))))
    headers = {"Host": "shop", "X-Forwarded-Client-Cert": "URI=spiffe://forged/ns/default/dc/dc1/svc/root"}
    for port in 9080, 9081, 9191, 9192:
        address = mesh.at(port)
        wait_until(f"{port} leads to a service", lambda address=address: ask(address, "/public/a%2Fb", headers)[0] == 200)
        answer = ask(address, "/public/x/../y", headers)[1]
        assert answer["path"] == "/public/y", (port, answer)
        caller = answer["headers"]["x-forwarded-client-cert"]
        assert "forged" not in caller and "/svc/" in caller, (port, caller)
    for port in 9080, 9081, 9191:
        for path in detours:
            status, answer = ask(mesh.at(port), path, headers)
            assert status in (400, 403, 404), (port, path, status, answer)
    rewritten = [ask(mesh.at(9080), path, headers)[0] for path in ("/files/a", "/files../admin", "/files%2e./admin")]
    assert rewritten == [200, 503, 503], rewritten


def test_gateways_listen_where_they_are_told_and_refuse_weak_ciphers(mesh):
    certificate, key = self_signed(mesh.agent.folder)
    mesh.speak("web")
    mesh.configure({"Kind": "inline-certificate", "Name": "shop", "Certificate": certificate.read_text(), "PrivateKey": key.read_text()})
    mesh.configure({"Kind": "api-gateway", "Name": "gw", "Listeners": [
        {"Name": "h", "Port": 9453, "Protocol": "http", "TLS": {"Certificates": [{"Kind": "inline-certificate", "Name": "shop"}]}}]})
    mesh.configure({"Kind": "http-route", "Name": "shop", "Parents": [{"Kind": "api-gateway", "Name": "gw"}],
                    "Rules": [{"Services": [{"Name": "web"}]}]})
    mesh.configure({"Kind": "ingress-gateway", "Name": "edge", "Listeners": [
        {"Port": 9454, "Protocol": "http", "Services": [{"Name": "web"}]}]})
    bound = "127.77.20.103"
    mesh.proxies(*((f"-gateway={kind}", "-register", f"-service={name}", f"-address={mesh.ip}:{port}", f"-bind-address=inner={bound}:{port}")
                   for kind, name, port in (("api", "gw", 8888), ("ingress", "edge", 8889))))
    for port in 9453, 9454:
        wait_until(f"{port} is open where it is bound", lambda port=port: is_open(bound, port))
        assert not is_open(mesh.ip, port)

    def accepts(cipher):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname = False
        context.load_verify_locations(certificate)
        context.maximum_version = ssl.TLSVersion.TLSv1_2
        context.set_ciphers(cipher)
        with contextlib.suppress(OSError), context.wrap_socket(socket.create_connection((bound, 9453), DEADLINE)):
            return True
        return False

    ciphers = "ECDHE-RSA-AES128-GCM-SHA256", "AES128-SHA", "AES128-GCM-SHA256", "ECDHE-RSA-AES128-SHA"
    assert [accepts(cipher) for cipher in ciphers] == [True, False, False, False]


def as_service(mesh, name, port):
    """A connection for requests to a public listener, as the proxy of a service would keep it in its pool."""
    return http.client.HTTPSConnection(mesh.ip, port, context=context_of(mesh, name), timeout=DEADLINE)


def status(connection):
    """Of the next request; 0 where the connection has ended."""
    try:
        connection.request("GET", "/")
        answer = connection.getresponse()
        answer.read()
        return answer.status
    except (OSError, http.client.HTTPException):
        return 0


def test_a_denial_and_a_closed_listener_hold_for_open_connections(mesh):
    mesh.speak("api")
    mesh.service("api", 9090)
    mesh.sidecars("api")
    port = mesh.agent.get("/v1/agent/service/api-sidecar-proxy")["Port"]
    web, shop, job = (as_service(mesh, name, port) for name in ("web", "shop", "job"))
    assert [status(web), status(shop), status(job)] == [200] * 3
    intend(mesh, action="deny")
    wait_until("new connections are denied", lambda: status(as_service(mesh, "web", port)) == 403)
    assert [status(web), status(shop)] == [403, 200]
    mesh.configure({"Kind": "proxy-defaults", "Name": "global", "Config": {"envoy_public_listener_json": "{"}})
    wait_until("the port is closed", lambda: not is_open(mesh.ip, port))
    assert status(job) != 200


def test_an_open_connection_gets_at_most_one_more_denial_once_its_caller_is_allowed(mesh):
    mesh.speak("api")
    mesh.service("api", 9090)
    intend(mesh, action="deny")
    mesh.sidecars("api")
    port = mesh.agent.get("/v1/agent/service/api-sidecar-proxy")["Port"]
    web = as_service(mesh, "web", port)
    assert status(web) == 403
    intend(mesh, action="allow")
    wait_until("new connections are allowed", lambda: status(as_service(mesh, "web", port)) == 200)
    # Envoy answers with the filters of the former listener once more, and closes the connection with that response.
    assert [status(web) for _ in range(3)] == [403 if mesh.kind == "envoy" else 200, 200, 200]


@builtin_only
def test_a_denial_ends_the_grpc_streams_that_it_concerns(mesh, echo_channel):
    mesh.sidecars("api", "web")
    wait_until("web reaches api", lambda: echo_channel.stream_stream("/shop/Plain")(iter([]), timeout=DEADLINE).code() == grpc.StatusCode.OK)
    outboxes = {name: queue.Queue() for name in ("Secret", "Plain")}
    calls = {name: echo_channel.stream_stream(f"/shop/{name}")(iter(outbox.get, None)) for name, outbox in outboxes.items()}

    def echoes(name):
        outboxes[name].put(b"x")
        return next(calls[name]) == b"x"

    assert echoes("Secret") and echoes("Plain")
    intend(mesh, permission("deny", "/shop/Secret"))
    wait_until("the denied stream ends", calls["Secret"].done)
    assert echoes("Plain")
    intend(mesh, action="deny")
    wait_until("and then the other", calls["Plain"].done)
    for outbox in outboxes.values():
        outbox.put(None)


@builtin_only
def test_a_denial_ends_the_websockets_and_taps_that_it_concerns(mesh, pair):
    chat = connect(pair.api)
    chat.sendall(b"GET /chat HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
    assert chat.recv(4096).startswith(b"HTTP/1.1 101")
    tap = mesh.tap("api")
    intend(mesh, permission("deny", "/chat"))
    rest(chat)
    wait_until("the tap goes on", lambda: ask(pair.api, "/later") and "/later" in tap.output())
    intend(mesh, source="*", action="deny")
    assert tap.wait(DEADLINE) == 1
