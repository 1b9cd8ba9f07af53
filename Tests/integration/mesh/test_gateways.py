"""Ways into the mesh, out of it, and to another datacenter."""
import pathlib
import ssl
import subprocess
import threading

from mesh import Answering, ByteServer, Mesh, WebServer, ask, greeting, seconds, who


def ingress(binary):
    with Mesh(binary, "127.77.5.1") as mesh:
        mesh.speak("web")
        mesh.service("web", 8080)
        mesh.service("db", 5432, kind=ByteServer)
        mesh.configure({"Kind": "ingress-gateway", "Name": "edge", "Listeners": [
            {"Port": 9080, "Protocol": "http", "Services": [{"Name": "web", "Hosts": ["shop.example.com"]}]},
            {"Port": 9432, "Protocol": "tcp", "Services": [{"Name": "db"}]}]})
        mesh.sidecars("web", "db")
        mesh.proxy("-gateway=ingress", "-register", "-service=edge", f"-address={mesh.ip}:8888")
        host = {"Host": "shop.example.com"}
        seconds("requests come in", lambda: who(f"{mesh.ip}:9080", headers=host) == "web", 10)
        assert ask(f"{mesh.ip}:9080", headers={"Host": "other.example.com"})[0] == 404
        seconds("so do connections", lambda: greeting(f"{mesh.ip}:9432") == "db", 5)
        mesh.consul("intention", "create", "-deny", "edge", "web")
        seconds("intentions hold for the gateway", lambda: who(f"{mesh.ip}:9080", headers=host) == 403, 1)


def api(binary):
    with Mesh(binary, "127.77.5.2") as mesh:
        mesh.speak("web")
        mesh.speak("next")
        mesh.service("web", 8080)
        mesh.service("next", 8081)
        mesh.configure({"Kind": "api-gateway", "Name": "gw", "Listeners": [
            {"Name": "h", "Port": 9080, "Protocol": "http", "Hostname": "*.example.com"}]})
        mesh.configure({"Kind": "http-route", "Name": "shop", "Hostnames": ["shop.example.com"],
                        "Parents": [{"Kind": "api-gateway", "Name": "gw", "SectionName": "h"}],
                        "Rules": [{"Matches": [{"Path": {"Match": "prefix", "Value": "/next"}}],
                                   "Filters": {"URLRewrite": {"Path": "/"}}, "Services": [{"Name": "next"}]},
                                  {"Services": [{"Name": "web"}]}]})
        mesh.sidecars("web", "next")
        mesh.proxy("-gateway=api", "-register", "-service=gw", f"-address={mesh.ip}:8888")
        host = {"Host": "shop.example.com"}
        seconds("a route leads to a service", lambda: who(f"{mesh.ip}:9080", headers=host) == "web", 10)
        seconds("paths lead to others", lambda: who(f"{mesh.ip}:9080", "/next/x", host) == "next", 5)


def terminating(binary):
    with Mesh(binary, "127.77.5.3") as mesh:
        outside = WebServer((mesh.ip, 7070), Answering)
        outside.who, outside.is_ill = "billing", False
        threading.Thread(target=outside.serve_forever, daemon=True).start()
        mesh.servers.append(outside)
        mesh.put("/v1/catalog/register", {"Node": "legacy", "Address": mesh.ip, "Service": {"Service": "billing", "Port": 7070}})
        mesh.speak("billing")
        mesh.service("web", 8080, upstreams={"billing": 9191})
        mesh.configure({"Kind": "terminating-gateway", "Name": "out", "Services": [{"Name": "billing"}]})
        mesh.sidecars("web")
        mesh.proxy("-gateway=terminating", "-register", "-service=out", f"-address={mesh.ip}:8443")
        seconds("the mesh reaches a service outside", lambda: who(f"{mesh.ip}:9191") == "billing", 10)
        mesh.consul("intention", "create", "-deny", "web", "billing")
        seconds("intentions hold for it", lambda: who(f"{mesh.ip}:9191") == 403, 1)


def encrypted(binary):
    """TLS from a browser to an API gateway, and from a terminating gateway to a service outside."""
    with Mesh(binary, "127.77.5.4") as mesh:
        certificate, key = pathlib.Path(mesh.folder, "shop.pem"), pathlib.Path(mesh.folder, "shop.key")
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=shop.example.com", "-addext",
                        "subjectAltName=DNS:shop.example.com", "-out", certificate, "-keyout", key], capture_output=True, check=True)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate, key)
        outside = WebServer((mesh.ip, 7070), Answering)
        outside.who, outside.socket = "billing", context.wrap_socket(outside.socket, server_side=True)
        threading.Thread(target=outside.serve_forever, daemon=True).start()
        mesh.servers.append(outside)
        mesh.put("/v1/catalog/register", {"Node": "legacy", "Address": mesh.ip, "Service": {"Service": "billing", "Port": 7070}})
        mesh.speak("billing")
        mesh.configure({"Kind": "inline-certificate", "Name": "shop", "Certificate": certificate.read_text(), "PrivateKey": key.read_text()})
        mesh.configure({"Kind": "api-gateway", "Name": "gw", "Listeners": [
            {"Name": "h", "Port": 9443, "Protocol": "http", "TLS": {"Certificates": [{"Kind": "inline-certificate", "Name": "shop"}]}}]})
        mesh.configure({"Kind": "http-route", "Name": "shop", "Parents": [{"Kind": "api-gateway", "Name": "gw"}],
                        "Rules": [{"Services": [{"Name": "billing"}]}]})
        mesh.proxy("-gateway=api", "-register", "-service=gw", f"-address={mesh.ip}:8888")
        mesh.proxy("-gateway=terminating", "-register", "-service=out", f"-address={mesh.ip}:8443")
        curl = ["curl", "-s", "-m5", "--noproxy", "*", "-w", "%{http_code}", "--cacert", certificate, "--resolve",
                f"shop.example.com:9443:{mesh.ip}", "https://shop.example.com:9443"]
        for name, status in ("shop.example.com", b"200"), ("other.example.com", b"503"):
            mesh.configure({"Kind": "terminating-gateway", "Name": "out", "Services": [{"Name": "billing", "CAFile": str(certificate), "SNI": name}]})
            seconds(f"as {name}: {status.decode()}",
                    lambda status=status: subprocess.run(curl, capture_output=True, check=False).stdout.endswith(status), 15)
