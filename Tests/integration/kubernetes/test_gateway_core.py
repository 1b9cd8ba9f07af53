"""Our own checks of what the 37 core tests of the Gateway API's HTTP profile require, numbered like their list in ../shared."""
import collections
import contextlib

import pytest

from .gateways import (
    CONTROLLER,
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
from .workloads import within

pytestmark = pytest.mark.shared("the Gateway API's checks")

FOREIGN = {"name": "web", "namespace": "team"}


@pytest.fixture(scope="module")
def installation(kubernetes):
    install(kubernetes, "--set gatewayAPI.backendsWithoutSidecar=true")
    kubernetes.run("kubectl create namespace team && kubectl label namespace team welcome=yes")
    selected = {"namespaces": {"from": "Selector", "selector": {"matchLabels": {"welcome": "yes"}}}}
    kubernetes.apply(*echo("one"), *echo("two"), *echo("three"), *within("team", *echo("web")),
                     gateway("same"), gateway("open", listener(allowedRoutes=selected), listener("own", port=81)))


@pytest.fixture
def api(kubernetes, installation):
    with contextlib.closing(Gateways(kubernetes)) as gateways:
        yield gateways


def exact(path):
    return {"path": {"type": "Exact", "value": path}}


def headers(**values):
    return {"headers": [{"name": name, "value": value} for name, value in values.items()]}


def healthy(name, routes=0):
    return {f"{name}.Accepted": True, f"{name}.ResolvedRefs": True, f"{name}.routes": routes, f"{name}.kinds": ["HTTPRoute"]}


def serve(api, *rules, resolved=True):
    """A route at the Gateway `same`, which is accepted."""
    api.apply(route("only", "same", *rules))
    api.expect_status("httproute/only", {"same.Accepted": True, "same.ResolvedRefs": resolved})


def unfit_grants(source, target):
    """Each is wrong in one way."""
    changes = [({"group": "example.com"}, {}), ({"kind": "TCPRoute"}, {}), ({"namespace": "elsewhere"}, {}),
               ({}, {"group": "example.com"}), ({}, {"kind": "ConfigMap"}), ({}, {"name": "another"})]
    return [grant("misplaced", "default", {"kind": source}, {"kind": target})] + [
        grant(f"unfit-{number}", "team", {"kind": source, **a}, {"kind": target, **b}) for number, (a, b) in enumerate(changes)]


def borrow_secret(api, name, *grants):
    certificate, key = api.certificate("shop.test")
    api.apply(*grants, tls_secret(name, certificate, key, "team"), gateway(name, https("tls", {"name": name, "namespace": "team"})))
    return certificate


def test_01_a_class_reports_its_new_generation(api):
    for generation in 1, 2:
        api.apply(api_object("GatewayClass", "edited", {"controllerName": CONTROLLER, "description": f"Take {generation}"}))
        api.expect_status("gatewayclass/edited", {"Accepted": True, "generation": generation})


def test_02_a_gateway_reports_its_new_generation(api):
    api.apply(gateway("growing"))
    api.expect_status("gateway/growing", {"Accepted": True, "Programmed": True, "generation": 1})
    api.apply(gateway("growing", listener(), listener("more", hostname="more.test")))
    api.expect_status("gateway/growing", {"Accepted": True, "Programmed": True, "generation": 2, **healthy("more")})


def test_03_the_status_follows_added_and_removed_listeners(api):
    secure = https("tls", {"name": "changing"})
    api.apply(tls_secret("changing", *api.certificate("a.test")), gateway("changing", secure), route("only", "changing", to("one")))
    api.expect_status("gateway/changing", healthy("tls", 1))
    api.apply(gateway("changing", secure, listener()))
    api.expect_status("gateway/changing", healthy("tls", 1) | healthy("http", 1))
    api.apply(gateway("changing"))
    api.expect_status("gateway/changing", healthy("http", 1) | {"tls.Accepted": None})


def test_04_an_unsupported_protocol_refuses_only_its_listener(api):
    odd = listener("odd", protocol="example.com/odd", port=99)
    api.apply(gateway("mixed", odd, listener()), gateway("odd", odd))
    refused = {"odd.Accepted": "False UnsupportedProtocol", "odd.kinds": [], "odd.routes": 0}
    api.expect_status("gateway/mixed", {"Accepted": "True ListenersNotValid", **refused, **healthy("http")})
    api.expect_status("gateway/odd", {"Accepted": "False ListenersNotValid", **refused})


def test_05_parameters_that_lead_nowhere_refuse_the_gateway(api):
    api.apply(gateway("tuned", infrastructure={"parametersRef": {"group": "example.com", "kind": "Tuning", "name": "none"}}))
    api.expect_status("gateway/tuned", {"Accepted": "False InvalidParameters"})


def test_06_unknown_kinds_of_routes_are_reported(api):
    api.apply(gateway("kinds", listener("none", allowedRoutes={"kinds": [{"kind": "OddRoute"}]}),
                      listener("some", port=81, allowedRoutes={"kinds": [{"kind": "OddRoute"}, {"kind": "HTTPRoute"}]})))
    api.expect_status("gateway/kinds", {"none.ResolvedRefs": "False InvalidRouteKinds", "none.kinds": [],
                                        "some.ResolvedRefs": "False InvalidRouteKinds", "some.kinds": ["HTTPRoute"]})


def test_07_unusable_certificates_are_reported(api):
    certificate, key = api.certificate("a.test")
    references = {"absent": {"name": "absent"}, "rubbish": {"name": "rubbish"}, "mismatched": {"name": "mismatched"},
                  "group": {"name": "good", "group": "example.com"}, "kind": {"name": "good", "kind": "ConfigMap"}}
    api.apply(tls_secret("good", certificate, key), tls_secret("rubbish", "Hello", "there"),
              tls_secret("mismatched", certificate, api.certificate("a.test")[1]),
              gateway("unusable", *(https(name, it, hostname=f"{name}.test") for name, it in references.items())))
    api.expect_status("gateway/unusable", {f"{name}.ResolvedRefs": "False InvalidCertificateRef" for name in references})


def test_08_a_foreign_secret_needs_a_grant(api):
    borrow_secret(api, "ungranted")
    api.expect_status("gateway/ungranted", {"tls.ResolvedRefs": "False RefNotPermitted"})
    assert not api.kubernetes.get("secret/consul-gateway-ungranted").get("data")


def test_09_a_foreign_secret_needs_a_grant_that_fits(api):
    borrow_secret(api, "misgranted", *unfit_grants("Gateway", "Secret"))
    api.expect_status("gateway/misgranted", {"tls.ResolvedRefs": "False RefNotPermitted"})


@pytest.mark.parametrize(("name", "target"), [("named", {"name": "named"}), ("general", {})], ids=["10", "11"])
def test_a_granted_secret_is_served(api, name, target):
    certificate = borrow_secret(api, name, grant(name, "team", {"kind": "Gateway"}, {"kind": "Secret", **target}))
    api.expect_status(f"gateway/{name}", {"tls.Programmed": True, **healthy("tls")})
    api.expect(name, {"shop.test/": 404}, trusted=certificate)


def test_12_attached_routes_are_counted_also_without_a_secret(api):
    api.apply(gateway("counting", listener(hostname="a.test")), gateway("waiting", https("tls", {"name": "absent"})),
              route("first", "counting", to("one")), route("second", "counting", to("one"), hostnames=["a.test"]),
              route("stray", "counting", to("one"), hostnames=["b.test"]), route("early", "waiting/tls", to("nobody")))
    api.expect_status("httproute/stray", {"counting.Accepted": "False NoMatchingListenerHostname"})
    api.expect_status("gateway/counting", healthy("http", 2))
    api.expect_status("gateway/waiting", {"tls.routes": 1, "tls.ResolvedRefs": "False InvalidCertificateRef", "tls.Programmed": "False Invalid"})
    api.expect_status("httproute/early", {"waiting.Accepted": True, "waiting.ResolvedRefs": "False BackendNotFound"})


def test_13_a_route_beside_its_gateway_delivers(api):
    serve(api, to("one"))
    api.expect("same", {"/": "one"})


def test_14_a_route_of_a_selected_namespace_delivers(api):
    api.apply(route("guest", "open", to("web"), namespace="team"))
    api.expect_status("--namespace=team httproute/guest", {"open.Accepted": True, "open.ResolvedRefs": True})
    api.expect("open", {"/": "web"})


def test_15_a_route_works_at_two_gateways(api):
    api.apply(route("both", "same open", to("one", "/both")), route("here", "same", to("two")), route("there", "open", to("three")))
    api.expect_status("httproute/both", {"same.Accepted": True, "open.Accepted": True})
    api.expect("same", {"/both": "one", "/": "two"})
    api.expect("open", {"/both": "one", "/": "three"}, port=81)


def test_16_a_route_reports_its_new_generation(api):
    serve(api, to("one"))
    serve(api, to("two"))
    assert api.status("httproute/only")["generation"] == 2


def test_17_an_exact_path_matches_nothing_else(api):
    serve(api, to("one", exact("/a")), to("two", exact("/b")))
    api.expect("same", {"/a": "one", "/b": "two", "/": 404, "/a/more": 404, "/b/": 404, "/B": 404})


def test_18_prefixes_match_segments_and_matches_are_alternatives(api):
    serve(api, to("one", "/", headers(release="old")), to("two", "/v2", headers(release="new")))
    api.expect("same", {"/": "one", "/x release=old": "one", "/v2": "two", "/v2/": "two", "/v2/x": "two", "/ release=new": "two",
                        "/v2example": "one", "/x/v2": "one"})


def test_19_more_headers_win_and_then_the_earlier_rule(api):
    serve(api, to("one", headers(size="s")), to("two", headers(shape="round"), headers(shape="flat")), to("three", headers(size="s", tone="dark")))
    api.expect("same", {"/ Size=s": "one", "/ shape=flat": "two", "/ size=s tone=dark": "three", "/ shape=round size=s": "one",
                        "/ tone=dark": 404, "/ size=S": 404, "/": 404})


def test_20_exact_paths_win_and_then_longer_prefixes(api):
    serve(api, to("one", "/a"), to("two", "/a/b/"), to("three", exact("/a/b"), exact("/a")), to("one", "/a/b/c"))
    api.expect("same", {"/a": "three", "/a/": "one", "/a/b": "three", "/a/b/x": "two", "/a/b/c": "one", "/a/b/c/x": "one"})


def test_21_routes_are_ranked_together_only_at_a_shared_host(api):
    api.apply(route("wide", "same", to("one"), hostnames=["a.test", "b.test"]),
              route("narrow", "same", to("two", "/v2", headers(release="new")), hostnames=["a.test"]))
    api.expect("same", {"a.test/": "one", "a.test/v2": "two", "a.test/ release=new": "two", "b.test/v2": "one", "b.test/ release=new": "one"})


def test_22_the_most_specific_listener_gets_a_request(api):
    hosts = {"below-a": "*.a.test", "below-b": "*.b.test", "a": "a.test", "www": "www.a.test"}
    api.apply(gateway("hosts", *(listener(name, hostname=host) for name, host in hosts.items())), route("first", "hosts/a", to("one")),
              route("second", "hosts/www", to("two")), route("third", "hosts/below-a hosts/below-b", to("three")))
    api.expect("hosts", {"a.test/": "one", "www.a.test/": "two", "x.a.test/": "three", "x.y.a.test/": "three", "x.y.b.test/": "three",
                         "b.test/": 404, "c.test/": 404})


def test_23_a_route_serves_the_hosts_that_it_shares_with_a_listener(api):
    api.apply(gateway("shared", listener("www", hostname="www.a.test"), listener("below", hostname="*.b.test"), listener("any", port=81)),
              route("names", "shared/www shared/below", to("one", "/names"), hostnames=["www.a.test", "x.y.b.test", "b.test", "c.test"]),
              route("wide", "shared", to("two", "/wide"), hostnames=["*.a.test", "*.y.b.test"]),
              route("stray", "shared/below", to("three"), hostnames=["b.test"]))
    api.expect_status("httproute/stray", {"shared.Accepted": "False NoMatchingListenerHostname"})
    api.expect("shared", {"www.a.test/names": "one", "www.a.test:30080/names": "one", "x.y.b.test/names": "one", "b.test/names": 404,
                          "c.test/names": 404, "www.a.test/wide": "two", "x.a.test/wide": 404, "x.y.b.test/wide": "two",
                          "z.y.b.test:1/wide": "two", "z.b.test/wide": 404})
    api.expect("shared", {"x.a.test/wide": "two", "a.test/wide": 404}, port=81)
    assert api.call("shared", "www.a.test:30080/names").received("host") == "www.a.test:30080"


def test_24_tls_ends_with_the_certificate_of_the_secret(api):
    certificate, key = api.certificate("a.test", "b.test", "c.test")
    api.apply(tls_secret("secure", certificate, key),
              gateway("secure", https("any", {"name": "secure"}), https("b", {"name": "secure"}, hostname="b.test")),
              route("first", "secure", to("one"), hostnames=["a.test"]), route("second", "secure/b", to("two")))
    api.expect("secure", {"a.test/": "one", "b.test/": "two", "c.test/": 404}, trusted=certificate)


def test_25_request_headers_are_set_added_and_removed(api):
    changes = {"set": [{"name": "X-Set", "value": "ours"}], "add": [{"name": "X-Add", "value": "ours"}], "remove": ["X-Remove"]}
    serve(api, to("three", "/changed", filters=[{"type": "RequestHeaderModifier", "requestHeaderModifier": changes}]))
    api.expect("same", {"/changed": "three"})
    for sent, expected in [("", ["ours", "ours", "", ""]), ("x-SET=a x-ADD=b x-REMOVE=c X-Keep=d", ["ours", "b,ours", "", "d"])]:
        answer = api.call("same", f"/changed {sent}")
        assert [answer.received(name) for name in ("x-set", "x-add", "x-remove", "x-keep")] == expected


def redirect(prefix, **settings):
    return to(None, prefix, filters=[{"type": "RequestRedirect", "requestRedirect": settings}])


def test_26_a_redirect_names_another_host(api):
    serve(api, redirect("/found", hostname="new.test"), redirect("/moved", hostname="new.test", statusCode=301))
    api.expect("same", {"/found/x?y=1": "302 http://new.test/found/x?y=1", "/moved": "301 http://new.test/moved"})


def shares(api, request):
    """In percent. With 2,500 requests, five points are five standard deviations or more."""
    return {answer: count / 25 for answer, count in collections.Counter(api.call("same", request).summary for _ in range(2500)).items()}


def weighted(prefix, **weights):
    return to(None, prefix, backendRefs=[{"name": name, "port": 80, "weight": weight} for name, weight in weights.items()])


def test_27_weights_give_the_shares(api):
    serve(api, weighted("/split", one=70, two=30, three=0), to("one", "/one"), to("two", "/two"))
    api.expect("same", {"/one": "one", "/two": "two"})
    assert shares(api, "/split") == pytest.approx({"one": 70, "two": 30}, abs=5)


def test_28_headless_services_and_own_slices_are_backends(api):
    api.apply(bare_service("headless", clusterIP="None", selector={"app": "one"}),
              bare_service("manual"), endpoint_slice("manual", api.pod_address("two")),
              bare_service("both", clusterIP="None"), endpoint_slice("both", api.pod_address("three")))
    serve(api, *(to(name, f"/{name}") for name in ("headless", "manual", "both")))
    api.expect("same", {"/headless": "one", "/manual": "two", "/both": "three"})


def test_29_a_foreign_backend_works_until_its_grant_is_deleted(api):
    permission = grant("web", "team", {"kind": "HTTPRoute"}, {"kind": "Service", "name": "web"})
    api.apply(permission)
    serve(api, to(FOREIGN))
    api.expect("same", {"/": "web"})
    api.delete(permission)
    api.expect("same", {"/": 500})


@pytest.mark.parametrize(("backend", "grants", "resolved"), [
    pytest.param(FOREIGN, [], "False RefNotPermitted", id="30 no grant"),
    pytest.param(FOREIGN, unfit_grants("HTTPRoute", "Service"), "False RefNotPermitted", id="31 unfit grants"),
    pytest.param("nobody", [], "False BackendNotFound", id="33 absent"),
    pytest.param({"name": "one", "group": "example.com", "kind": "Bucket"}, [], "False InvalidKind", id="34 unknown kind"),
    pytest.param(None, [], True, id="35 none"),
])
def test_an_invalid_backend_gives_500_and_spares_its_neighbour(api, request, backend, grants, resolved):
    # A path of its own, so that the route of the previous case cannot answer.
    path = "/" + request.node.callspec.id[:2]
    if grants:
        api.apply(*grants)
    serve(api, to(backend, path), to("one"), resolved=resolved)
    api.expect("same", {path: 500, "/": "one"})


def test_32_only_the_granted_one_of_two_foreign_backends_works(api):
    api.apply(*within("team", bare_service("secret", selector={"app": "web"})),
              grant("web", "team", {"kind": "HTTPRoute"}, {"kind": "Service", "name": "web"}))
    serve(api, to({"name": "secret", "namespace": "team"}, "/secret"), to(FOREIGN), resolved="False RefNotPermitted")
    api.expect("same", {"/secret": 500, "/": "web"})


def test_36_a_route_of_another_namespace_is_not_admitted(api):
    api.apply(route("guest", "same", to("web"), namespace="team"))
    api.expect_status("--namespace=team httproute/guest", {"same.Accepted": "False NotAllowedByListeners", "same.ResolvedRefs": True})
    api.expect_status("gateway/same", healthy("http", 0))
    api.expect("same", {"/": 404})


def test_37_a_route_for_an_unknown_listener_has_no_parent(api):
    api.apply(route("lost", "same/other", to("one")))
    api.expect_status("httproute/lost", {"same.Accepted": "False NoMatchingParent"})
    api.expect_status("gateway/same", healthy("http", 0))


# Beyond the core tests

def test_an_invalid_backend_fails_only_its_share(api):
    serve(api, weighted("/half", one=1, nobody=3), to("one", "/half/ready"), resolved="False BackendNotFound")
    api.expect("same", {"/half/ready": "one"})
    assert shares(api, "/half") == pytest.approx({"one": 25, 500: 75}, abs=5)


def test_redirects_and_rewrites_change_scheme_host_port_and_path(api):
    prefix, full = {"type": "ReplacePrefixMatch", "replacePrefixMatch": "/new"}, {"type": "ReplaceFullPath", "replaceFullPath": "/new"}
    rewrite = {"type": "URLRewrite", "urlRewrite": {"hostname": "inner.test", "path": full}}
    api.apply(route("only", "open", redirect("/tls", scheme="https"), redirect("/port", port=80, statusCode=308),
                    redirect("/prefix", path=prefix), redirect("/full", path=full), to("one", "/inner", filters=[rewrite], timeouts={"request": "0s"})))
    api.expect("open", {"a.test:30080/tls": "302 https://a.test/tls", "[::1]:81/port": "308 http://[::1]/port", "/inner/x": "one",
                        "a.test/prefix": "302 http://a.test:81/new", "a.test/prefix/x": "302 http://a.test:81/new/x",
                        "a.test/full/x?y": "302 http://a.test:81/new?y"}, port=81)
    answer = api.call("open", "/inner/x", port=81)
    assert (answer.body.split()[1], answer.received("host")) == ("/new", "inner.test")


def test_a_tcp_route_reaches_a_pod_without_a_sidecar(api):
    api.apply(gateway("raw", listener(protocol="TCP")),
              api_object("TCPRoute", "raw", {"parentRefs": [{"name": "raw"}], "rules": [{"backendRefs": [{"name": "two", "port": 80}]}]}))
    api.expect("raw", {"/": "two"})
