"""Who may call whom: by service, by path, and how often."""
import json

from harness import wait_until

from .calls import ask, greeting
from .services import Greeting


def test_intentions_allow_and_deny_connections(mesh):
    mesh.service("db", 5432, handler=Greeting)
    mesh.service("web", 8080, upstreams={"db": 9191})
    mesh.sidecars("db", "web")
    db = mesh.at(9191)
    wait_until("web reaches db", lambda: greeting(db) == "db")
    mesh.consul("intention", "create", "-deny", "web", "db")
    wait_until("web is denied", lambda: greeting(db) == "")
    mesh.consul("intention", "create", "-replace", "-allow", "web", "db")
    wait_until("web is allowed", lambda: greeting(db) == "db")
    mesh.consul("intention", "delete", "web", "db")
    mesh.consul("intention", "create", "-deny", "*", "*")
    wait_until("everybody is denied", lambda: greeting(db) == "")


def test_permissions_hold_however_a_path_is_written(mesh, api):
    mesh.configure("""
        Kind = "service-intentions"
        Name = "api"
        Sources = [{
          Name = "web"
          Permissions = [
            { Action = "deny", HTTP { PathPrefix = "/api/v1/secret" } },
            { Action = "allow", HTTP { PathPrefix = "/api/v1/", Methods = ["GET"] } },
            { Action = "deny", HTTP { PathPrefix = "/" } },
          ]
        }]""")
    wait_until("/admin/ is denied", lambda: ask(api, "/admin/")[0] == 403)
    assert ask(api, "/api/v1/users")[0] == 200
    for path in ("/api/v1/secret", "/api/v1/../../admin/", "/api/v1/%2e%2e/%2e%2e/admin/", "/api/v1/x/../secret",
                 "/api/v1/./secret", "/api/v1/%73ecret"):
        assert ask(api, path)[0] == 403, f"{path} is let through"
    sent = ask(api, "/api/v1/users")[1]["headers"]
    assert "svc/web" in sent.get("x-forwarded-client-cert", ""), f"api does not learn who calls: {sent}"


def test_a_rate_limit_refuses_requests_until_it_is_removed(mesh):
    def limit(**arguments):
        return {"Kind": "service-defaults", "Name": "api", "Protocol": "http",
                "EnvoyExtensions": [{"Name": "builtin/http/localratelimit", "Arguments": arguments}]}

    assert mesh.agent.cli("config", "write", "-", stdin=json.dumps(limit(MaxTokens=0, FillInterval=1)), check=False).returncode == 1
    mesh.configure(limit(MaxTokens=5, FillInterval=3600))
    mesh.service("api", 9090)
    mesh.service("web", 8080, upstreams={"api": 9191})
    mesh.sidecars("api", "web")
    api = mesh.at(9191)
    wait_until("web reaches api", lambda: ask(api)[0] == 200)
    statuses = [ask(api)[0] for _ in range(6)]
    assert statuses == [200] * 4 + [429] * 2, statuses
    mesh.speak("api")
    wait_until("the limit is gone", lambda: ask(api)[0] == 200)
