"""The topology with what a real Prometheus has scraped from both kinds of proxy."""
import json
import re

import pytest
from harness import Agent, get, program, wait_until
from mesh.calls import ask
from mesh.mesh import KINDS, Mesh
from playwright.sync_api import expect

pytestmark = pytest.mark.extended

IP = "127.79.0.3"


@pytest.mark.duration(20)
def test_the_topology_shows_the_traffic_of_both_kinds_of_proxy(browser, binary):
    settings = {"metrics_provider": "prometheus", "metrics_proxy": {"base_url": f"http://{IP}:9090"}}
    with Agent(binary, IP, {"ui_config": settings}) as agent:
        job = {"job_name": "proxies", "scrape_interval": "1s", "static_configs": [{"targets": [f"{IP}:9102", f"{IP}:9103"]}]}
        agent.spawn([program("prometheus", "Debian: prometheus"), f"--web.listen-address={IP}:9090", "--storage.tsdb.path=data",
                     f"--config.file={agent.write('prometheus.yml', json.dumps({'scrape_configs': [job]}))}"])
        mesh = Mesh(agent, "envoy")
        mesh.speak("api")
        mesh.service("api", 9000)
        mesh.sidecars("api")
        for place, kind in enumerate(KINDS):
            mesh.kind = kind
            mesh.service(kind, 8080 + place, upstreams={"api": 9191 + place},
                         proxy={"Config": {"envoy_prometheus_bind_addr": mesh.at(9102 + place)}})
            mesh.sidecars(kind)

        def has_latencies():
            for port in 9191, 9192:
                ask(mesh.at(port))
            answer = get(f"http://{IP}:9090/api/v1/query?query=rate(envoy_cluster_upstream_rq_time_count[1m])>0")[1]
            return all(f'"consul_source_service":"{kind}"' in answer for kind in KINDS)

        wait_until("Prometheus has the latencies of both", has_latencies)
        browser.page.goto(f"{agent.url}/ui/dc1/services/api/topology")
        figures = r"/s · [\d.]+% errorsp99 [\d.,]+ ms"
        expect(browser.page.locator(".graph")).to_contain_text(re.compile(f"{figures}.*{figures}"))

        browser.page.goto(f"{agent.url}/ui/dc1/mesh?filter=builtin")
        browser.page.locator(".graph .label").click()

        def shows_request():
            ask(mesh.at(9191 + KINDS.index("builtin")), "/orders/7")
            return "GET /orders/7" in browser.page.locator("main").inner_text()

        wait_until("the request appears behind the arrow", shows_request)
        browser.pictures("live-requests")
        browser.choose("Seen by the sidecars of", "api")
        browser.sees("Cannot tap api-sidecar-proxy")
