"""Teams that share a Gateway get only their own hosts and backends, and a broken part breaks only itself."""
import contextlib
import random
import time
import urllib.parse

import pytest
from harness import wait_until, wait_until_passes

from . import precedence
from .cluster import Servers
from .gateways import (
    EVERYBODY,
    SETTLING,
    Gateways,
    api_object,
    bare_service,
    echo,
    endpoint_slice,
    gateway,
    grant,
    https,
    install,
    listener,
    route,
    tls_secret,
    to,
)
from .workloads import PREFIX, allow, alone, loose_definition, pod, resource, within

pytestmark = pytest.mark.shared("the Gateway API's checks")

NODE = "10.88.0.1"


@pytest.fixture(scope="module")
def installation(kubernetes):
    kubernetes.apply(loose_definition("GatewayPolicy", "gatewaypolicies"))
    install(kubernetes, "--set syncCatalog.enabled=true,syncCatalog.toConsul=false,syncCatalog.toK8S=true")
    kubernetes.run("kubectl create namespace team")
    kubernetes.apply(*echo("bank", sidecar=True), *echo("plain"), *within("team", *echo("shop", sidecar=True), *echo("blog")),
                     allow("bank", "front", "secure"), allow("shop", "front", "secure"),
                     gateway("front", listener("bank", hostname="bank.test"), listener("rest", allowedRoutes=EVERYBODY)))


@pytest.fixture
def api(kubernetes, installation):
    with contextlib.closing(Gateways(kubernetes)) as gateways:
        yield gateways


def test_a_listener_keeps_its_host_from_the_routes_of_a_wider_one(api):
    api.apply(route("thief", "front", to("shop", "/login"), hostnames=["bank.test"], namespace="team"),
              route("wide", "front", to("shop"), namespace="team"))
    spellings = [f"{host}/login" for host in ("bank.test", "BANK.test:30080", "bank.test.", "bank.test.:80")]
    api.expect("front", {"shop.test/": "shop", **dict.fromkeys(spellings, 404)})
    api.apply(route("bank", "front/bank", to("bank")))
    api.expect("front", dict.fromkeys(spellings, "bank"))


def test_neither_an_annotation_nor_a_name_publishes_the_service_of_another_namespace(api):
    annotated = bare_service("annotated")
    annotated["metadata"]["annotations"] = {f"{PREFIX}catalog-service": "bank"}
    api.apply(*within("team", annotated, bare_service("bank")), route("bank", "front/bank", to("bank")),
              route("thief", "front", to("annotated", "/annotated"), to("bank", "/named"), namespace="team"))
    api.expect("front", {"/annotated": 500, "/named": 503, "bank.test/": "bank"})
    api.expect_status("--namespace=team httproute/thief", {"front.ResolvedRefs": "False RefNotPermitted"})

    api.apply(*within("team", *echo("bank", "imitation", sidecar=True)))
    api.expect("front", {"/named": "imitation", "bank.test/": "bank"})
    assert [{api.call("front", request).summary for _ in range(20)} for request in ("/named", "bank.test/")] == [{"imitation"}, {"bank"}]


def test_a_route_reaches_only_the_pods_that_its_service_selects(api):
    canary = echo("canary", sidecar=True)
    canary[2]["spec"]["template"]["spec"]["serviceAccountName"] = "shop"
    api.apply(*within("team", *canary), route("split", "front", to("shop", "/stable"), to("canary", "/canary"), namespace="team"))
    api.expect("front", {"/stable": "shop", "/canary": "canary"})
    assert [{api.call("front", request).summary for _ in range(20)} for request in ("/stable", "/canary")] == [{"shop"}, {"canary"}]


def test_a_route_that_the_servers_refuse_fails_instead_of_keeping_its_former_rules(api):
    api.apply(route("all", "front", to("bank")), route("large", "front", to("bank", "/0")))
    api.expect("front", {"/0": "bank"})
    # The entry's metadata repeats this name for each backend, because the Service omits a pod of its service.
    name = "a" * 63
    rules = [to(None, f"/{number}", backendRefs=[{"name": name, "port": 80}] * 16) for number in range(16)]
    other = pod("bank")
    other["metadata"]["labels"] = {"app": "other"}
    api.apply(alone("other", other), bare_service(name, selector={"app": "bank"}), route("large", "front", *rules))
    api.expect("front", {"/": "bank", "/0": 500, "/15": 500})
    api.expect_status("httproute/large", {"front.Accepted": "False ConsulAgentError"})


def test_a_rule_that_cannot_be_carried_out_keeps_its_requests_from_wider_routes(api):
    guard = {"type": "ExtensionRef", "extensionRef": {"group": "consul.hashicorp.com", "kind": "RouteAuthFilter", "name": "login"}}
    mirror = {"type": "RequestMirror", "requestMirror": {"backendRef": {"name": "bank", "port": 80}}}
    api.apply(route("all", "front", to("bank")),
              route("admin", "front", to("bank", "/admin", filters=[guard]), to({"name": "bank", "filters": [guard]}, "/inner")),
              route("mirrored", "front", to("bank", "/mirrored", filters=[mirror])),
              route("pattern", "front", to("bank", {"path": {"type": "RegularExpression", "value": "/private/(?!open).*"}}), to("bank", "/admin/help")))
    api.expect("front", {"/": "bank", "/admin/help": "bank",
                         **dict.fromkeys(["/admin", "/admin/x", "/x/../admin", "/%61dmin", "/inner", "/mirrored", "/private/x"], 500)})
    api.expect_status("httproute/admin", {"front.Accepted": True, "front.ResolvedRefs": "False InvalidKind"})
    api.expect_status("httproute/mirrored", {"front.Accepted": "False UnsupportedValue"})
    api.expect_status("httproute/pattern", {"front.Accepted": True, "front.PartiallyInvalid": "True UnsupportedValue"})

    api.apply(resource("GatewayPolicy", "login", {"targetRef": {"kind": "Gateway", "name": "front", "sectionName": "bank"}}))
    api.expect("front", {"/": "bank", "bank.test/": 404})
    api.expect_status("gateway/front", {"bank.Accepted": "False UnsupportedValue", "rest.Programmed": True})


def test_secrets_come_change_and_go_without_a_new_pod_or_a_pause_of_other_listeners(api):
    def pods():
        found = api.kubernetes.get(f"pods --selector={PREFIX}gateway=secure")["items"]
        return [(it["metadata"]["uid"], [ready for ready in it["status"]["conditions"] if ready["type"] == "Ready"]) for it in found]

    def secure(reference, **spec):
        return gateway("secure", listener(), https("bank", reference, hostname="bank.test"), https("rest", {"name": "rest"}, allowedRoutes=EVERYBODY), **spec)

    general, key = api.certificate("shop.test", "bank.test")
    api.apply(tls_secret("rest", general, key), secure({"name": "late"}),
              route("bank", "secure/http secure/bank", to("bank")), route("shop", "secure", to("shop"), namespace="team"))
    api.expect("secure", {"/": "bank"})
    api.expect("secure", {"shop.test/": "shop", "bank.test/": 404}, trusted=general)
    api.expect_status("gateway/secure", {"Accepted": "True ListenersNotValid", "bank.Programmed": "False Invalid", "rest.Programmed": True})
    before = pods()

    permission = grant("keys", "team", {"kind": "Gateway"}, {"kind": "Secret"})
    for name, namespace in ("late", "default"), ("late", "default"), ("lent", "team"):
        certificate, key = api.certificate("bank.test")
        api.apply(permission, tls_secret(name, certificate, key, namespace), secure({"name": name, "namespace": namespace}))
        api.expect("secure", {"bank.test/": "bank"}, trusted=certificate)
    assert Servers(api.kubernetes).get("/v1/config/inline-certificate") == []

    # A mistake in the Gateway does not preserve what a grant has allowed.
    api.apply(secure({"name": "lent", "namespace": "team"}, addresses=[{"value": "10.96.0.200"}]))
    api.expect_status("gateway/secure", {"Accepted": "False UnsupportedAddress"})
    assert [it["value"] for it in api.kubernetes.get("gateway/secure")["status"]["addresses"]] == [api.address("secure")]
    api.delete(permission)
    api.expect("secure", {"shop.test/": "shop", "bank.test/": 404}, trusted=general)
    assert len(api.kubernetes.get("secret/consul-gateway-secure")["data"]) == 2
    assert pods() == before


def test_backends_without_a_sidecar_need_the_operators_consent_and_never_lead_into_the_mesh(api):
    kubernetes = api.kubernetes
    api.apply(route("blog", "front", to("blog", "/blog"), namespace="team"))
    api.expect("front", {"/blog": 500})
    assert "gatewayAPI.backendsWithoutSidecar" in kubernetes.run("kubectl --namespace=team describe httproute blog")
    kubernetes.run("helm upgrade consul $CHART --namespace=consul --reuse-values --force-conflicts --set gatewayAPI.backendsWithoutSidecar=true")
    api.expect("front", {"/blog": "blog"})

    # A rollout that adds a sidecar is stuck, and the former pod keeps serving.
    api.apply(*within("team", alone("blog-next", pod("blog", readinessProbe={"exec": {"command": ["false"]}}))))
    wait_until("the new pod's registration", lambda: Servers(kubernetes).instances("blog"), SETTLING)

    for instance in ({"Service": "ledger", "Port": 7001},
                     {"Service": "ledger-proxy", "Kind": "connect-proxy", "Port": 7002, "Proxy": {"DestinationServiceName": "ledger"}}):
        Servers(kubernetes).call("PUT", "/v1/catalog/register", {"Node": "machine", "Address": NODE, "Service": instance})
    ignored = bare_service("ignored", selector={"app": "shop"}, type="NodePort")
    ignored["metadata"]["labels"] = {f"{PREFIX}service-ignore": "true"}
    api.apply(*within("team", ignored))
    spec = kubernetes.get("--namespace=team service/ignored")["spec"]
    detours = {"own-mesh-pod": (api.pod_address("shop", "team"), 8080), "foreign-pod": (api.pod_address("plain"), 8080),
               "cluster-ip": (spec["clusterIP"], 80), "node-port": (NODE, spec["ports"][0]["nodePort"]), "machine": (NODE, 7001)}
    # Nothing listens there, so status 503 shows that the gateway may call it.
    targets = detours | {"outside": (NODE, 7003)}
    api.apply(*within("team", *(it for name, target in targets.items() for it in (bare_service(name), endpoint_slice(name, *target)))),
              route("detours", "front", *(to(name, f"/{name}") for name in [*targets, "ignored", "shop"]), namespace="team"))
    api.expect("front", {"/shop": "shop", "/blog": "blog", "/outside": 503, **{f"/{name}": 500 for name in [*detours, "ignored"]}})

    kubernetes.run("kubectl --namespace=team delete pod blog-next --now")
    api.apply(allow("shop", "somebody"), api_object("BackendTLSPolicy", "blog", {
        "targetRefs": [{"group": "", "kind": "Service", "name": "blog"}],
        "validation": {"hostname": "blog.test", "wellKnownCACertificates": "System"}}, "team"))
    api.expect("front", {"/shop": 503, "/blog": 500})
    wait_until("the removal from the catalog", lambda: Servers(kubernetes).instances("blog_team_80") == [])


def test_random_listeners_and_routes_follow_the_specifications_precedence(api, seed):
    choices = random.Random(seed)
    ports = {port: precedence.random_listeners(choices, port) for port in range(8000, 8016)}
    listeners = [it for some in ports.values() for it in some]
    routes = [precedence.random_route(choices, f"r{port}-{number}", "random", some) for port, some in ports.items() for number in range(8)]
    choices.shuffle(routes)
    api.apply(gateway("random", *listeners), *routes[::2])
    # Ages are whole seconds.
    second = int(time.time())
    wait_until("the next second", lambda: int(time.time()) > second)
    api.apply(*routes[1::2])
    stored = [it for it in api.kubernetes.get("httproutes --all-namespaces")["items"] if it["spec"]["parentRefs"][0]["name"] == "random"]
    requests = [precedence.random_request(choices, port) for port in ports for _ in range(250)]
    wanted = [precedence.expected(listeners, stored, request) for request in requests]
    assert len(set(wanted)) > 50

    def check():
        for request, expected in zip(requests, wanted, strict=True):
            answer = api.call("random", request.text, port=request.port, method=request.method)
            assert (urllib.parse.urlsplit(answer.headers.get("location", "")).hostname or answer.status) == expected, request

    wait_until_passes("the model's answers", check, SETTLING)


def test_a_service_for_the_catalog_has_the_ip_families_of_its_instances(api):
    def families():
        return api.kubernetes.attempt("kubectl --namespace=consul get service mail --output='jsonpath={.spec.ipFamilies[*]}'").stdout

    servers = Servers(api.kubernetes)
    for addresses, expected in [(["fd00:88::5"] * 2, "IPv6"), (["fd00:88::5", NODE], "IPv6 IPv4"), ([NODE] * 2, "IPv4"),
                                ([NODE, "fd00:88::5"], "IPv4 IPv6"), ([NODE] * 2, "IPv4")]:
        for number, address in enumerate(addresses):
            servers.call("PUT", "/v1/catalog/register", {"Node": f"mail-{number}", "Address": address, "Service": {"Service": "mail", "Port": 25}})
        wait_until(expected, lambda expected=expected: families() == expected)
