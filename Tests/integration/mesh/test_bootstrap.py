"""How `consul connect envoy` has Envoy connect to a client agent that has only TLS ports."""
import json
from pathlib import Path

import pytest
from harness import envoy_program, get, wait_until
from harness.secured import client_files, https_cluster


@pytest.fixture
def agent(binary, tmp_path):
    with https_cluster(binary, tmp_path, "127.77") as cluster:
        client = cluster.clients[0]
        client.register("web", "web", client.ip, 8080, Connect={"SidecarService": {}})
        del client.cli_variables["CONSUL_GRPC_CACERT"]
        client.cli_variables |= {"CONSUL_GRPC_ADDR": "", "CONSUL_HTTP_SSL": "true"}
        yield client


def test_a_printed_bootstrap_has_tls_as_the_address_says_and_names_no_files(agent, tmp_path):
    ca = client_files(tmp_path).ca
    inline = {"validation_context": {"trusted_ca": {"inline_string": Path(ca).read_text()}}}

    def bootstrap(*flags):
        """The address of the agent, the settings of TLS, and whether the command warns."""
        result = agent.cli("connect", "envoy", "-sidecar-for=web", "-bootstrap", *flags)
        cluster = json.loads(result.stdout)["static_resources"]["clusters"][0]
        address = cluster["loadAssignment"]["endpoints"][0]["lbEndpoints"][0]["endpoint"]["address"]
        place = address["pipe"]["path"] if "pipe" in address else address["socket_address"]["port_value"]
        tls = cluster.get("transport_socket", {}).get("typed_config", {}).get("common_tls_context")
        return place, tls, "the gRPC CA is not used" in result.stderr

    assert bootstrap() == (8503, inline, False)
    assert bootstrap("-grpc-addr=https://127.0.0.1:8503") == (8503, inline, False)
    assert bootstrap("-grpc-addr=unix://alloc/grpc.sock", f"-grpc-ca-file={ca}") == ("alloc/grpc.sock", inline, False)
    assert bootstrap("-grpc-addr=unix://alloc/grpc.sock") == ("alloc/grpc.sock", None, False)
    assert bootstrap("-grpc-addr=127.0.0.1:8502") == (8502, None, False)
    assert bootstrap("-grpc-addr=127.0.0.1:8502", f"-grpc-ca-file={ca}") == (8502, None, True)


def test_an_envoy_that_the_command_starts_presents_the_client_certificate(agent):
    envoy = envoy_program()
    agent.spawn([agent.binary, "connect", "envoy", "-sidecar-for=web", f"-grpc-addr=https://{agent.ip}:8503",
                 f"-admin-bind={agent.ip}:19000", f"-envoy-binary={envoy}", "--", "--concurrency", "1"], agent.cli_environment())
    wait_until("Envoy has its configuration", lambda: get(f"http://{agent.ip}:19000/ready")[0] == 200)


TEMPLATE = """
{{- /* JSON has no comments. */ -}}
{
  "node": {"id": "{{ .ProxyID }}", "cluster": "{{ .ProxyCluster }}-in-{{ .Datacenter }}"},
  "admin": {
    "address": {"socket_address": {"address": "{{ .AdminBindAddress }}", "port_value": {{ .AdminBindPort }}}},
    "access_log": [{{ range $index, $log := .AdminAccessLogConfig }}{{ if $index }},{{ end }}{{ $log }}{{ end }}]
  },
  "stats_config": {{ .StatsConfigJSON }},
  "stats_sinks": [{{ .StatsSinksJSON }}],
  "static_resources": {
    "listeners": [{{ .StaticListenersJSON }}],
    "clusters": [{{ with .StaticClustersJSON }}{{ . }},{{ end }} {
      "name": "{{ .LocalAgentClusterName }}", "http2_protocol_options": {},
      {{- if .AgentTLS }}
      "transport_socket": {"name": "tls", "typed_config": {
        "@type": "type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.UpstreamTlsContext",
        "common_tls_context": {
          "tls_certificates": [{"certificate_chain": {"filename": "CERT_FILE"}, "private_key": {"filename": "KEY_FILE"}}],
          "validation_context": {"trusted_ca": {"inline_string": "{{ .AgentCAPEM }}"}}}}},
      {{- end }}
      "load_assignment": {"cluster_name": "agent", "endpoints": [{"lb_endpoints": [{"endpoint": {"address":
        {{ if .AgentSocket -}} {"pipe": {"path": "{{ .AgentSocket }}"}}
        {{- else -}} {"socket_address": {"address": "{{ .AgentAddress }}", "port_value": {{ .GRPC.AgentPort }}}}
        {{- end }}}}]}]}
    }]
  },
  "dynamic_resources": {
    "lds_config": {"ads": {}}, "cds_config": {"ads": {}},
    "ads_config": {"api_type": "DELTA_GRPC", "grpc_services": [{
      "envoy_grpc": {"cluster_name": "{{ .LocalAgentClusterName }}"},
      "initial_metadata": [{"key": "x-consul-token", "value": "{{ .Token }}"}]}]}
  }
}"""


def test_envoy_runs_with_a_template_of_the_user(agent):
    variables = agent.cli_environment()
    template = TEMPLATE.replace("CERT_FILE", variables["CONSUL_CLIENT_CERT"]).replace("KEY_FILE", variables["CONSUL_CLIENT_KEY"])
    options = {"envoy_bootstrap_json_tpl": template, "envoy_prometheus_bind_addr": f"{agent.ip}:9102", "envoy_statsd_url": "udp://127.0.0.1:8125"}
    agent.put("/v1/config", {"Kind": "proxy-defaults", "Name": "global", "Config": options, "AccessLogs": {"Enabled": True}})
    wait_until("the agent has the template", lambda: "json_tpl" in str(agent.get("/v1/agent/service/web-sidecar-proxy")))
    envoy = envoy_program()
    agent.spawn([agent.binary, "connect", "envoy", "-sidecar-for=web", f"-grpc-addr=https://{agent.ip}:8503",
                 f"-admin-bind={agent.ip}:19000", f"-envoy-binary={envoy}", "--", "--concurrency", "1"], variables)
    wait_until("Envoy has its listener", lambda: "public_listener" in get(f"http://{agent.ip}:19000/listeners")[1])
    bootstrap = json.loads(get(f"http://{agent.ip}:19000/config_dump")[1])["configs"][0]["bootstrap"]
    assert bootstrap["node"]["cluster"] == "web-in-dc1"
    assert len(bootstrap["admin"]["access_log"]) == len(bootstrap["stats_sinks"]) == 1
    wait_until("the metrics have their labels", lambda: 'consul_source_service="web"' in get(f"http://{agent.ip}:9102/metrics")[1])
