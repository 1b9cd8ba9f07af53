"""Whatever the chart renders is accepted by the API server, and starts."""
import json
import random
import re
import shutil
import urllib.request

import pytest
import yaml
from harness import Process, conda_program, wait_until_passes
from package.release import read_member

from .cluster import Servers
from .test_values import EXTERNAL
from .workloads import loose_definition

pytestmark = pytest.mark.kubernetes_chart

FEATURES = {
    **{f"{name}.enabled": True for name in ("client", "syncCatalog", "meshGateway", "ingressGateways", "terminatingGateways", "backups",
                                            "ui.ingress", "server.exposeService", "global.metrics")},
    "global.metrics.enableAgentMetrics": True, "ui.ingress.hosts": "ui.test", "backups.volumeClaim": "backups"}
# For each type, values that fit it and little else.
AWKWARD = {
    "text": ["Not valid!", "1d", "-a"],
    "name": ["dash-", "api", "x" * 60],
    "number": [0, 2, -1],
    "count": [1, 2, 1000000],
    "share": [0, "50%", "150%"],
    "texts": [["Not valid!"], [], "*"],
    "labels": [{"team": "Not valid!"}, {"team": 1}, {"example.com/team": True}],
    "resources": [{"limits": {"cpu": "5m", "memory": "20Mi"}}, {"requests": {"memory": "1GB"}}, {"memory": "1Gi"}],
}
KNOWN = [
    {"global.imagePullSecrets": ["registry"]},
    {"server.containerSecurityContext.server": {"capabilities": {"add": ["CAP_SYS_ADMIN"]}}},
    {"ingressGateways.enabled": True, "ingressGateways.defaults.terminationGracePeriodSeconds": 2,
     "ingressGateways.gateways": [{"name": "small", "resources": {"limits": {"memory": "32Mi"}}}]},
    {"server.securityContext": {"fsGroup": 1}, "server.extraEnvironmentVars": {"CONSUL_DISABLE_PERM_MGMT": "1"}},
    {"server.limits.requestLimits": {"mode": "enforce", "readRate": 10000000}},
]


def nested(paths):
    values = {}
    for path, value in paths.items():
        *blocks, key = path.split(".")
        block = values
        for name in blocks:
            block = block.setdefault(name, {})
        block[key] = value
    return values


@pytest.fixture(scope="module")
def types(release):
    """The type of each value that the chart honours, by its path."""
    def walk(rules, prefix):
        for key, rule in rules.items():
            if isinstance(rule, dict):
                yield from walk(rule, f"{prefix}{key}.")
            elif isinstance(rule, str):
                yield prefix + key, rule.split()[0]

    return dict(walk(read_member(release.chart, "proconsul/rules.yaml")["values"], ""))


def render(kubernetes, paths):
    return kubernetes.attempt("helm template consul $CHART --namespace=default --values=-", json.dumps(nested(paths)))


def without_refused(kubernetes, base, paths):
    """Renders the values, after taking out those that the chart refuses. Returns None if that does not satisfy it."""
    while (done := render(kubernetes, base | paths)).returncode != 0:
        assert "These values cannot be installed" in done.stderr, done.stderr
        # A gateway's settings are refused under its own name.
        refused = [re.sub(r"gateways\[[\w-]+\]", "defaults", path) for path in re.findall(r"^- (\S+): ", done.stderr, re.MULTILINE)]
        rest = {path: value for path, value in paths.items() if not any(f"{path}.".startswith(f"{it}.") for it in refused)}
        if rest == paths:
            print(done.stderr)
            return None
        paths = rest
    return done.stdout


def check(kubernetes, binary, manifests):
    kubernetes.run("kubectl apply --server-side --dry-run=server -f - > /dev/null", manifests)
    for it in yaml.load_all(manifests, yaml.CSafeLoader):
        if it and it["kind"] == "ConfigMap":
            # The companion adds the certificates, which the configuration would otherwise lack.
            config = {key: value for key, value in json.loads(it["data"]["server.json"]).items() if key not in ("tls", "auto_encrypt")}
            config["connect"].pop("enable_mesh_gateway_wan_federation", None)
            config["ports"] |= {"https": -1, "grpc_tls": -1}
            (kubernetes.folder / "server.json").write_text(json.dumps(config | {"bind_addr": "127.0.0.1"}))
            kubernetes.run(f"{binary} validate server.json")


@pytest.mark.parametrize("choice", range(3))
@pytest.mark.parametrize("kind", AWKWARD)
def test_awkward_values_are_refused_or_valid(kubernetes, binary, types, kind, choice):
    paths = {path: AWKWARD[kind][choice] for path, it in types.items() if it == kind}
    manifests = without_refused(kubernetes, FEATURES, paths)
    assert manifests
    check(kubernetes, binary, manifests)


def test_any_combination_of_switches_is_refused_or_valid(kubernetes, binary, types, seed):
    chance = random.Random(seed)
    switches = [path for path, it in types.items() if it in ("bool", "switch") and not re.match("gatewayAPI|externalServers.enabled", path)]
    needed = {path: value for path, value in FEATURES.items() if value is not True}
    rendered = 0
    for _ in range(16):
        external = chance.random() < 0.3
        base = needed | {"server.enabled": not external} | {f"externalServers.{key}": value for key, value in EXTERNAL.items() if external}
        if manifests := without_refused(kubernetes, base, {path: chance.random() < 0.6 for path in switches if chance.random() < 0.6}):
            check(kubernetes, binary, manifests)
            rendered += 1
    assert rendered >= 8


@pytest.mark.parametrize("paths", KNOWN)
def test_values_that_the_chart_has_to_adapt_are_valid(kubernetes, binary, paths):
    done = render(kubernetes, paths)
    assert done.returncode == 0, done.stderr
    check(kubernetes, binary, done.stdout)


def fetch(url, data=None, host=None):
    request = urllib.request.Request(url, data, {"Host": host} if host else {}, method="PUT" if data else "GET")
    with urllib.request.urlopen(request, timeout=10) as response:
        return response.read().decode()


def test_the_note_leads_to_defaults_with_which_a_program_needs_neither_tls_nor_a_token(kubernetes):
    (kubernetes.folder / "yours.yaml").write_text("""
        connectInject: {enabled: false}
        server:
          resources: {limits: {memory: 200Mi}}
          securityContext: {runAsUser: 0}
          auditLogs: {enabled: true, sinks: [{name: log, type: file, path: /consul/data/audit/log.json, mode: "0600"}]}""")
    shutil.copy(kubernetes.environment["CHART"], kubernetes.folder)
    notes = kubernetes.run("helm install consul $CHART --dry-run=server --set server.replicas=1").partition("\nNOTES:")[2]
    assert "uses TLS and ACLs" in notes
    kubernetes.run(re.search(r"tar -xzf .*", notes).group())
    notes = kubernetes.run("helm install consul $CHART --namespace=plain --create-namespace -f hashicorp-defaults.yaml -f yours.yaml")
    assert "hashicorp-defaults" not in notes
    kubernetes.await_rollout("statefulset/consul-server", "plain")
    address = kubernetes.get("--namespace=plain service/consul-ui")["spec"]["clusterIP"]
    assert wait_until_passes("a write", lambda: fetch(f"http://{address}/v1/kv/a", b"b")).strip() == "true"
    kubernetes.run("helm uninstall consul --namespace=plain")


def test_half_a_ca_is_refused_with_steps_that_make_the_servers_start(kubernetes, binary):
    def refusal(settings):
        return kubernetes.attempt(f"helm install consul $CHART --namespace=consul --dry-run=server {settings}").stderr

    kubernetes.run(f"""
        {binary} tls ca create
        kubectl create namespace consul
        kubectl --namespace=consul create secret generic ours --from-file=ca.crt=consul-agent-ca.pem""")
    certificate = "--set global.tls.caCert.secretName=ours,global.tls.caCert.secretKey=ca.crt"
    step = re.search("run `(.*?)`", refusal(certificate)).group(1).replace("KEY_FILE", "consul-agent-ca-key.pem")
    kubernetes.run(step.replace("NAME", "consul-ca-key"))
    assert "its certificate is missing" in refusal("")
    # Under its usual name, the key needs no value.
    kubernetes.run(f"helm install consul $CHART --namespace=consul {certificate} --set server.replicas=1,connectInject.enabled=false")
    kubernetes.await_rollout("statefulset/consul-server", "consul")


def test_traefik_reaches_the_ui_through_the_ingress(kubernetes):
    kinds = ["IngressRoute", "IngressRouteTCP", "IngressRouteUDP", "Middleware", "MiddlewareTCP", "ServersTransport", "ServersTransportTCP",
             "TLSOption", "TLSStore", "TraefikService"]
    definitions = json.dumps([loose_definition(kind, kind.lower() + "s") for kind in kinds])
    kubernetes.apply(*json.loads(definitions.replace("consul.hashicorp.com", "traefik.io")))
    kubernetes.run("""
        kubectl wait --for=condition=Established customresourcedefinitions --all
        helm install consul $CHART --namespace=web --create-namespace --set prefix=web,server.replicas=1,connectInject.enabled=false \\
          --set ui.ingress.enabled=true,ui.ingress.hosts=ui.test""")
    kubernetes.await_rollout("statefulset/consul-server", "web")
    assert Servers(kubernetes, "web").url.startswith("https:")
    command = ["env", f"KUBECONFIG={kubernetes.environment['KUBECONFIG']}", conda_program("traefik"), "--entrypoints.web.address=127.0.0.1:8000",
               "--providers.kubernetesingress", "--providers.kubernetescrd", "--global.checknewversion=false"]
    traefik = Process(command, kubernetes.folder / "traefik.log")
    try:
        assert "<html" in wait_until_passes("the UI", lambda: fetch("http://127.0.0.1:8000/ui/", host="ui.test"))
    finally:
        traefik.kill()
        traefik.wait()
        print(traefik.output())
