"""What the built-in proxy does about instances that fail or are slow."""
import concurrent.futures

from agent import eventually
from mesh import ask, who
from scripted import exchange, pair, scripted


def route(mesh, name, **destination):
    """Sets what happens to all requests, and waits until it does."""
    mesh.configure({"Kind": "service-router", "Name": "api", "Routes": [
        {"Match": {"HTTP": {"PathPrefix": "/"}}, "Destination": {"ResponseHeaders": {"Set": {"x-route": name}}, **destination}}]})
    eventually(f"the route {name}", lambda: f"x-route: {name}".encode() in exchange(mesh, b"GET / HTTP/1.0\r\n\r\n"))


def retries(binary):
    options = {"per_try_timeout_ms": 1000, "passive_health_check": {"max_failures": 1000}}
    with pair(binary, "127.77.12.1", 2, options) as mesh:
        first, second = mesh.instances
        mesh.configure({"Kind": "service-resolver", "Name": "api", "LoadBalancer": {"Policy": "round_robin"}})
        route(mesh, "hasty", RequestTimeout="300ms", PrefixRewrite="/s")
        assert ask(mesh.api, "/low") == (504, "upstream request timeout")
        route(mesh, "patient", NumRetries=3, RetryOn=["5xx"])
        first.delay = 5
        assert {who(mesh.api) for _ in range(3)} == {"api-1"}, "a slow try is given up"
        first.delay, first.is_ill = 0, True
        assert {who(mesh.api, "/ill") for _ in range(10)} == {"api-1"} and "/ill" in first.seen
        second.is_ill = True
        with concurrent.futures.ThreadPoolExecutor(8) as threads:
            assert set(threads.map(lambda _: who(mesh.api, "/storm"), range(300))) == {503}
        tries = (first.seen + second.seen).count("/storm")
        assert 400 <= tries <= 300 + 100 + 300 / 5, f"{tries} tries for 300 requests"


def breakers(binary):
    with pair(binary, "127.77.12.2", 2, {"limits": {"max_concurrent_requests": 2}}) as mesh:
        mesh.configure({"Kind": "service-resolver", "Name": "api", "LoadBalancer": {"Policy": "round_robin"}})
        route(mesh, "plain")
        with concurrent.futures.ThreadPoolExecutor(5) as threads:
            assert sorted(threads.map(lambda _: ask(mesh.api, "/slow")[0], range(5))) == [200, 200, 503, 503, 503]
        mesh.instances[0].is_ill = True
        answers = [who(mesh.api) for _ in range(30)]
        assert answers.count(503) == 5 and set(answers[10:]) == {"api-1"}, answers


def stickiness(binary):
    with pair(binary, "127.77.12.3", 3) as mesh:
        for policy in "ring_hash", "maglev":
            mesh.configure({"Kind": "service-resolver", "Name": "api", "LoadBalancer": {"Policy": policy, "HashPolicies": [
                {"Field": "header", "FieldValue": "X-User", "Terminal": True},
                {"Field": "cookie", "FieldValue": "seat", "CookieConfig": {"Session": True}}]}})
            route(mesh, policy)
            seats = [[who(mesh.api, headers={"x-user": str(user)}) for user in range(30)] for _ in range(2)]
            assert seats[0] == seats[1] and len(set(seats[0])) == 3, seats
            assert b"set-cookie: seat=" in exchange(mesh, b"GET / HTTP/1.0\r\n\r\n")


def mirror(binary):
    with pair(binary, "127.77.12.4", 1, {"mirror_to": "shadow"}) as mesh:
        shadow = scripted(mesh, "shadow", 9100)
        mesh.sidecars("shadow")
        eventually("web reaches shadow", lambda: who(f"{mesh.ip}:9192") == "shadow")
        shadow.delay = 6
        assert who(mesh.api, "/both") == "api-0"
        eventually("shadow gets a copy", lambda: "/both" in shadow.seen)
