"""What the chart makes of values. This needs no cluster."""
import json
import re
import subprocess

import pytest
import yaml
from harness import PROJECT, conda_program

CHART = PROJECT / "packaging/kubernetes/chart"
NGINX = "nginx.ingress.kubernetes.io/"
EXTERNAL = {"enabled": True, "hosts": ["10.0.0.1"], "k8sAuthMethodHost": "https://10.0.0.2"}


def render(values, *options):
    return subprocess.run([conda_program("helm"), "template", "consul", CHART, "--values=-", *options], input=json.dumps(values),
                          capture_output=True, text=True, check=False)


def objects(values, *options):
    """By kind and name, as in Service/consul-ui."""
    done = render(values, *options)
    assert done.returncode == 0, done.stderr
    return {f"{it['kind']}/{it['metadata']['name']}": it for it in yaml.load_all(done.stdout, yaml.CSafeLoader) if it}


def messages(text):
    """The refusals or notes in Helm's output, by the paths of their values."""
    return dict(re.findall(r"^(?:# )?- (\S+): (.+)", text, re.MULTILINE))


def controller_flags(found):
    return set(found["Deployment/consul-controller"]["spec"]["template"]["spec"]["containers"][0]["command"])


def server_config(found):
    return json.loads(found["ConfigMap/consul-server"]["data"]["server.json"])


@pytest.fixture(scope="module")
def usual():
    return objects({})


@pytest.mark.parametrize(("theirs", "ours"), [
    ({"global": {"name": "consul", "datacenter": "fra", "tls": {"enabled": False}, "acls": {"manageSystemACLs": False}}},
     {"datacenter": "fra", "tls": False, "acls": False}),
    ({"global": {"gossipEncryption": {"secretName": "gossip", "secretKey": "k"}}}, {"secrets": {"gossipKey": {"secretName": "gossip", "secretKey": "k"}}}),
    ({"server": {"extraConfig": '{"log_json": true}', "nodeSelector": "disk: ssd\n"}},
     {"server": {"config": {"log_json": True}, "nodeSelector": {"disk": "ssd"}}}),
    ({"connectInject": {"enabled": True, "replicas": 3, "k8sAllowNamespaces": ["a"], "transparentProxy": {"defaultEnabled": False}}},
     {"controller": {"replicas": 3}, "sidecar": {"namespaces": ["a"], "transparentProxy": False}}),
    ({"clusterName": "a", "externalServers": EXTERNAL, "global": {"enabled": False, "adminPartitions": {"enabled": True, "name": "p"}}},
     {"clusterName": "a", "externalServers": EXTERNAL, "partition": "p"}),
    ({"enabled": True, "image": "consul:dev", "server": {"annotations": "dc: {{ .Values.global.datacenter }}"}},
     {"image": "consul:dev", "server": {"annotations": {"dc": "dc1"}}}),
    ({"externalServers": {**EXTERNAL, "hosts": "10.0.0.1", "httpsPort": "8501"}}, {"externalServers": EXTERNAL}),
    ({"connectInject": {"sidecarProxy": {"resources": {"requests": {"cpu": "1", "memory": "1Gi"}, "limits": {"cpu": None}}}}},
     {"sidecar": {"resources": {"requests": {"cpu": "1", "memory": "1Gi"}, "limits": {}}}}),
])
def test_values_of_hashicorps_chart_do_what_ours_do(theirs, ours, usual):
    assert objects(theirs) == objects(ours) != usual


@pytest.mark.parametrize(("values", "advice"), [
    ({"global": {"image": "hashicorp/consul:1.21", "datacentre": "fra", "secretsBackend": {"vault": {"enabled": True}}},
      "connectInject": {"cni": {"enabled": True}}, "server": {"replica": 5, "image": "consul"}, "federation": {"enabled": True},
      "meshGateway": {"enabeld": True}, "partition": "p", "backups": {"enabled": True}},
     {"global.image": "Proconsul's image", "global.datacentre": "global.datacenter?", "global.secretsBackend.vault.enabled": "Copy them",
      "connectInject.cni.enabled": "NET_ADMIN", "server.replica": "server.replicas?", "server.image": "Proconsul's image",
      "federation": "global.federation?", "meshGateway.enabeld": "meshGateway.enabled?", "partition": "externalServers",
      "backups.enabled": "backups.config"}),
    ({"tls": "on", "dns": False, "ui": {"service": {"type": "Public", "port": {"https": 70000}}}, "client": {"enabled": "maybe"},
      "server": {"replicas": 0, "affinity": "a: [", "extraVolumes": [{"type": "secret"}]}},
     {"tls": "true or false", "dns": "a map", "ui.service.type": "NodePort", "ui.service.port.https": "65535", "client.enabled": "true",
      "server.replicas": "at least 1", "server.affinity": "cannot be read", "server.extraVolumes[0].name": "missing"}),
    ({"server": {"enabled": False, "connect": False, "bootstrapExpect": 1}, "global": {"federation": {"enabled": True}}},
     {"server.enabled": "externalServers.enabled", "server.connect": "connectInject.enabled", "server.bootstrapExpect": "server.replicas",
      "global.federation.enabled": "meshGateway.enabled"}),
    ({"meshGateway": {"enabled": "enabled", "log_level": "debug"},
      "server": {"annotations": "a: {{ .Values.ui.service.type }}", "extraLabels": 'a: {{ template "consul.chart" . }}'}},
     {"meshGateway.enabled": "true", "meshGateway.log_level": "logLevel", "server.annotations": ".Values.ui.service.type",
      "server.extraLabels": "consul.chart"}),
    ({"global": {"datacenter": "eu.west", "tls": {"caCert": {"secretName": "ca"}}, "acls": {"manageSystemACLs": False}},
      "server": {"storage": "10GB", "bootstrapExpect": 5, "extraConfig": '{"acl": {"enabled": true, "default_policy": "deny"}}'},
      "connectInject": {"logLevel": "warning"}, "ingressGateways": {"enabled": True, "gateways": [{"name": "api"}]}},
     {"global.datacenter": "letters", "global.tls.caKey": "create secret generic", "global.acls.manageSystemACLs": "Set this to true",
      "server.storage": "10Gi", "server.bootstrapExpect": "never elect", "connectInject.logLevel": "warn and error",
      "ingressGateways.gateways[api].name": "consul-api"}),
    ({"ui": {"ingress": {"enabled": True, "hosts": "UI.test", "annotations": {NGINX + "backend-protocol": "HTTP"}}}},
     {"ui.ingress.enabled": "httpsOnly", "ui.ingress.hosts[0].host": "lower case"}),
    ({"externalServers": {"enabled": True}, "client": {"enabled": True}},
     {"clusterName": "Choose", "externalServers.hosts": "List", "externalServers.k8sAuthMethodHost": "URL", "client.enabled": "agents"}),
])
def test_all_refusals_come_at_once_with_their_paths_and_advice(values, advice):
    done = render(values)
    refusals = messages(done.stderr)
    assert done.returncode != 0 and refusals.keys() == advice.keys(), done.stderr
    for path, words in advice.items():
        assert words in refusals[path]


def test_every_rule_answers_a_wrong_value_with_a_sentence():
    def wrong(rules):
        return {key: wrong(rule) for key, rule in rules.items() if key != "*"} if isinstance(rules, dict) else [[1]]

    table = yaml.safe_load((CHART / "rules.yaml").read_text())
    assert set(re.findall(r'"(?:ignored|refused) (\w+)', json.dumps(table["values"]))) == table["reasons"].keys()
    done = render(wrong(table["values"]))
    refusals = messages(done.stderr)
    assert len(refusals) > 100 and all(message.endswith(".") for message in refusals.values()), done.stderr


def test_a_value_without_a_meaning_changes_nothing_and_is_noted(usual):
    values = {"global": {"imageK8S": "example/k8s", "team": "blue", "tls": {"enabled": True}}, "meshGateway": {"colour": "red"}}
    assert objects(values) == usual
    noted = {"global.imageK8S", "global.team", "meshGateway.colour", "global.acls.manageSystemACLs"}
    assert messages(render(values).stdout).keys() == noted


def test_values_that_do_less_than_they_seem_to_are_noted():
    done = render({"global": {"gossipEncryption": {"secretKey": "key"}}, "connectInject": {"aclBindingRuleSelector": ""},
                   "dns": {"enableRedirection": "-"}, "ui": {"service": {"port": {"http": 8500}}}, "server": {"extraLabels": {"app": "a"}},
                   "syncCatalog": {"enabled": True, "k8sDenyNamespaces": []}})
    assert messages(done.stdout).keys() >= {"global.gossipEncryption", "connectInject.aclBindingRuleSelector", "dns.enableRedirection",
                                            "ui.service.port.http", "server.extraLabels", "syncCatalog.k8sDenyNamespaces"}, done.stderr


@pytest.mark.parametrize("more", [{}, {"backups": {"enabled": True, "volumeClaim": "a", "schedule": "@daily"}},
                                  {"clusterName": "a", "externalServers": {**EXTERNAL, "agents": {"enabled": True}}}])
def test_a_key_without_a_value_has_its_default(more):
    def emptied(defaults, given):
        # Without a value, these ask for no resources, no list, or no feature.
        kept = {"image", "resources", "createSecrets", "customResources"}
        return given | {key: emptied(value, given.get(key, {})) if isinstance(value, dict) else given.get(key)
                        for key, value in defaults.items() if key not in kept and not isinstance(value, list)}

    given = more and more | {name: {"enabled": True} for name in ("syncCatalog", "meshGateway", "terminatingGateways", "gatewayAPI")}
    assert objects(emptied(yaml.safe_load((CHART / "values.yaml").read_text()), given)) == objects(given)


def test_a_block_without_keys_leaves_no_flag_empty(usual):
    blocks = {key: None for key, value in yaml.safe_load((CHART / "values.yaml").read_text()).items() if isinstance(value, dict)}
    found = objects(blocks)
    assert controller_flags(found) - controller_flags(usual) == {"-sidecar-resources={}"}
    assert server_config(found) == server_config(usual)


def test_defaults_of_hashicorps_chart_and_settings_of_disabled_features_ask_for_nothing(usual):
    nothing = {"secretName": None, "secretKey": None}
    assert usual == objects({
        "global": {"name": None, "imagePullPolicy": "", "trustedCAs": [], "acls": {"partitionToken": nothing, "replicationToken": nothing,
                                                                                 "authMethod": {"name": "", "create": True}},
                   "secretsBackend": {"vault": {"enabled": False, "connectCA": {"authMethodPath": "kubernetes"}}},
                   "federation": {"enabled": False, "createFederationSecret": True}, "metrics": {"datadog": {"enabled": True}}},
        "server": {"enabled": "-", "extraConfig": "{}\n", "tolerations": "", "serverCert": {"secretName": None}, "updatePartition": 0,
                   "exposeService": {"enabled": "-"}, "limits": {"requestLimits": {"mode": "disabled", "readRate": -1}}},
        "connectInject": {"aclBindingRuleSelector": "serviceaccount.name!=default", "cni": {"enabled": False, "cniBinDir": "/opt/cni/bin"},
                          "dataplaneAsSidecarInitContainer": {"defaultEnabled": False, "probeCheckPeriodSeconds": 1},
                          "multiportServiceRegistration": {"enabled": False, "conversionStrategy": "NONE"}, "globalConfigACLToken": nothing},
        "ai": {"enabled": False, "agent": {"image": "agent"}},
        "client": {"hostNetwork": True}, "meshGateway": {"wanAddress": {"source": "NodeName"}}, "controller": {"enabled": True}})


def test_the_servers_pods_get_what_a_production_file_asks_for():
    affinity = """
podAntiAffinity:
  requiredDuringSchedulingIgnoredDuringExecution:
    - topologyKey: rack
      labelSelector: {matchLabels: {app: {{ template "consul.name" . }}, release: "{{ .Release.Name }}", component: server}}"""
    found = objects({"server": {
        "affinity": affinity, "annotations": "backup: true", "priorityClassName": "high", "extraEnvironmentVars": {"LIMIT": 10000000},
        "topologySpreadConstraints": "- {maxSkew: 2}", "disruptionBudget": {"maxUnavailable": 0},
        "securityContext": {"runAsNonRoot": False, "runAsUser": 0}}})
    template = found["StatefulSet/consul-server"]["spec"]["template"]
    spec = template["spec"]
    [term] = spec["affinity"]["podAntiAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"]
    assert term["labelSelector"]["matchLabels"] == template["metadata"]["labels"]
    assert template["metadata"]["annotations"]["backup"] == "true"
    assert (spec["priorityClassName"], spec["topologySpreadConstraints"]) == ("high", [{"maxSkew": 2}])
    assert {"runAsNonRoot": False, "runAsUser": 0, "fsGroup": 1000}.items() <= spec["securityContext"].items()
    assert {"name": "LIMIT", "value": "10000000"} in spec["containers"][0]["env"]
    assert found["PodDisruptionBudget/consul-server"]["spec"]["maxUnavailable"] == 0


def test_servers_without_a_mesh_need_no_controller_and_give_no_pod_a_token():
    found = objects({"connectInject": {"enabled": False}, "server": {"connect": False}, "dns": {"enabled": False}})
    assert [name for name in found if re.search("controller|CustomResource|dns", name)] == []
    assert server_config(found)["connect"] == {"enabled": False}
    assert "-deny-mesh-namespace=*" in found["StatefulSet/consul-server"]["spec"]["template"]["spec"]["initContainers"][0]["command"]


def test_an_ingress_leads_to_the_port_of_the_uis_service():
    found = objects({"tls": False, "ui": {"service": {"port": {"http": 81}}, "ingress": {"enabled": True, "hosts": "ui.test"}}})
    [rule] = found["Ingress/consul-ui"]["spec"]["rules"]
    assert (rule["host"], rule["http"]["paths"][0]["backend"]["service"]["port"]) == ("ui.test", {"number": 81})
    assert found["Service/consul-ui"]["spec"]["ports"] == [{"name": "http", "port": 81, "targetPort": 8500}]


def test_an_ingress_uses_https_only_where_it_has_to_and_then_tells_its_controller():
    def ingress(https_only, annotations):
        found = objects({"global": {"tls": {"httpsOnly": https_only}},
                         "ui": {"ingress": {"enabled": True, "hosts": "ui.test", "annotations": annotations}}})["Ingress/consul-ui"]
        return found["spec"]["rules"][0]["http"]["paths"][0]["backend"]["service"]["port"]["number"], found["metadata"]["annotations"]

    port, annotations = ingress(True, {})
    assert (port, annotations[NGINX + "backend-protocol"], annotations["haproxy.org/server-ssl"]) == (443, "HTTPS", "true")
    assert ingress(False, {}) == (80, {})
    port, annotations = ingress(False, {"haproxy.org/ssl-passthrough": "true"})
    assert port == 443 and "haproxy.org/server-ssl" not in annotations


def test_the_ui_dns_and_a_dash_follow_the_global_switch():
    values = {"global": {"enabled": False}, "server": {"enabled": True}, "connectInject": {"enabled": "-"},
              "ui": {"service": {"type": "LoadBalancer"}}, "dns": {"enabled": "-", "type": "LoadBalancer"}}
    found = objects(values)
    assert {name for name in found if name.startswith("Service/")} == {"Service/consul-server", "Service/consul-api"}
    assert server_config(found)["ui_config"] == {"enabled": False}
    assert {"Service/consul-ui", "Service/consul-dns"} <= objects(values, "--set=ui.enabled=true,dns.enabled=true").keys()


def test_the_file_with_hashicorps_defaults_yields_to_later_values():
    def summary(values):
        done = subprocess.run([conda_program("helm"), "template", "consul", CHART, f"--values={CHART}/hashicorp-defaults.yaml", "--values=-"],
                              input=json.dumps(values), capture_output=True, text=True, check=True)
        return re.findall(r"- -(?:acls|tls|gossip-encryption)=(\w+)", done.stdout), "name: consul-ui" in done.stdout

    assert summary({}) == (["false"] * 3, True)
    theirs = {"tls": {"enabled": True}, "bootstrapACLs": True, "gossipEncryption": {"autoGenerate": True}}
    assert summary({"global": theirs, "ui": {"enabled": False}}) == (["true"] * 3, False)
    assert summary({"acls": True}) == (["true", "false", "false"], True)


def test_the_api_gateway_runs_only_where_its_definitions_are():
    values = {"apiGateway": {"enabled": True}}
    without = render(values).stdout
    assert "apiGateway.enabled" in messages(without) and "GatewayClass" not in without
    assert "-gateway-api" in controller_flags(objects(values, "--api-versions=gateway.networking.k8s.io/v1"))
