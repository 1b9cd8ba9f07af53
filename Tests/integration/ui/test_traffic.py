"""The topology with what a real Prometheus has scraped from both kinds of proxy."""
import importlib
import json
import pathlib
import re
import sys

from datacenter import eventually, program


def prometheus(browser, dc):
    sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "Mesh"))
    meshes = importlib.import_module("mesh")
    settings = {"metrics_provider": "prometheus", "metrics_proxy": {"base_url": "http://127.79.0.3:9090"}}
    with meshes.Mesh(dc.binary, "127.79.0.3", {"ui_config": settings}) as mesh:
        job = {"job_name": "proxies", "scrape_interval": "1s", "static_configs": [{"targets": [f"{mesh.ip}:9102", f"{mesh.ip}:9103"]}]}
        mesh.start([program("prometheus", "Debian: prometheus"), f"--web.listen-address={mesh.ip}:9090", "--storage.tsdb.path=data",
                    f"--config.file={mesh.write('prometheus.yml', json.dumps({'scrape_configs': [job]}))}"])
        mesh.speak("api")
        mesh.service("api", 9000)
        mesh.sidecars("api")
        for place, kind in enumerate(("envoy", "builtin")):
            mesh.kind = kind
            mesh.service(kind, 8080 + place, upstreams={"api": 9191 + place},
                         proxy={"Config": {"envoy_prometheus_bind_addr": f"{mesh.ip}:{9102 + place}"}})
            mesh.sidecars(kind)

        def has_figures():
            for port in 9191, 9192:
                meshes.ask(f"{mesh.ip}:{port}")
            browser.page.goto(f"{mesh.url}/ui/dc1/services/api/topology")
            browser.page.wait_for_timeout(1000)
            return len(re.findall(r"/s · [\d.]+% errorsp99 [\d.,]+ ms", browser.page.locator(".graph").text_content())) == 2

        eventually("both arrows have figures", has_figures, 60)
