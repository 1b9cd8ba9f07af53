"""Who may call whom: by service, by path, and at once."""
import json

from mesh import ByteServer, Mesh, ask, greeting, seconds


def connections(binary):
    with Mesh(binary, "127.77.1.1") as mesh:
        mesh.service("db", 5432, kind=ByteServer)
        mesh.service("web", 8080, upstreams={"db": 9191})
        mesh.sidecars("db", "web")
        db = f"{mesh.ip}:9191"
        seconds("web reaches db", lambda: greeting(db) == "db", 10)
        mesh.consul("intention", "create", "-deny", "web", "db")
        seconds("web is denied", lambda: greeting(db) == "", 1)
        mesh.consul("intention", "create", "-replace", "-allow", "web", "db")
        seconds("web is allowed", lambda: greeting(db) == "db", 1)
        mesh.consul("intention", "delete", "web", "db")
        mesh.consul("intention", "create", "-deny", "*", "*")
        seconds("everybody is denied", lambda: greeting(db) == "", 1)


def requests(binary):
    with Mesh(binary, "127.77.1.2") as mesh:
        mesh.speak("api")
        mesh.service("api", 9090)
        mesh.service("web", 8080, upstreams={"api": 9191})
        mesh.sidecars("api", "web")
        api = f"{mesh.ip}:9191"
        seconds("web reaches api", lambda: ask(api)[0] == 200, 10)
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
        seconds("/admin/ is denied", lambda: ask(api, "/admin/")[0] == 403, 1)
        assert ask(api, "/api/v1/users")[0] == 200
        for path in ("/api/v1/secret", "/api/v1/../../admin/", "/api/v1/%2e%2e/%2e%2e/admin/", "/api/v1/x/../secret",
                     "/api/v1/./secret", "/api/v1/%73ecret"):
            assert ask(api, path)[0] == 403, f"{path} is let through"
        sent = ask(api, "/api/v1/users")[1]["headers"]
        assert "svc/web" in sent.get("x-forwarded-client-cert", ""), f"api does not learn who calls: {sent}"


def rate(binary):
    with Mesh(binary, "127.77.1.3") as mesh:
        def limit(**arguments):
            return {"Kind": "service-defaults", "Name": "api", "Protocol": "http",
                    "EnvoyExtensions": [{"Name": "builtin/http/localratelimit", "Arguments": arguments}]}

        assert not mesh.consul("config", "write", "-", text=json.dumps(limit(MaxTokens=0, FillInterval=1)), check=False)
        mesh.configure(limit(MaxTokens=5, FillInterval=3600))
        mesh.service("api", 9090)
        mesh.service("web", 8080, upstreams={"api": 9191})
        mesh.sidecars("api", "web")
        api = f"{mesh.ip}:9191"
        seconds("web reaches api", lambda: ask(api)[0] == 200, 10)
        statuses = [ask(api)[0] for _ in range(6)]
        assert statuses == [200] * 4 + [429] * 2, statuses
        mesh.speak("api")
        seconds("the limit is gone", lambda: ask(api)[0] == 200, 10)
