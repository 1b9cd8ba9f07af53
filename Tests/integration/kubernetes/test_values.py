"""What the chart makes of values. This needs no cluster."""
import json
import subprocess

import pytest
from harness import conda_program

from .cluster import CHART

EXTERNAL = {"enabled": True, "hosts": ["10.0.0.1"], "k8sAuthMethodHost": "https://10.0.0.2"}


def render(values):
    return subprocess.run([conda_program("helm"), "template", "consul", CHART, "--values=-"], input=json.dumps(values),
                          capture_output=True, text=True, check=False)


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
])
def test_values_of_hashicorps_chart_do_what_ours_do(theirs, ours):
    assert render(theirs).stdout == render(ours).stdout not in ("", render({}).stdout)


@pytest.mark.parametrize(("values", "named"), [
    ({"global": {"secretsBackend": {"vault": {"enabled": True}}}}, "secretsBackend"),
    ({"connectInject": {"cni": {"enabled": True}}}, "cni"),
    ({"client": {"enabled": True}}, "client"),
    ({"server": {"replica": 5}}, "replica"),
    ({"server": {"enabled": False}}, "externalServers.enabled"),
    ({"externalServers": EXTERNAL}, "clusterName"),
    ({"partition": "p"}, "externalServers"),
    ({"backups": {"enabled": True}}, "backups.config"),
])
def test_a_value_that_would_have_no_effect_is_refused_by_name(values, named):
    done = render(values)
    assert done.returncode != 0 and named in done.stderr
