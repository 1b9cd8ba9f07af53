"""Agents find each other through moto, a real Kubernetes API server, and mocks of the other clouds.

Each test has a namespace with only loopback, and every agent's metadata addresses are those of the test's mock.
"""
import base64
import json
import os
import ssl
import subprocess
import sys
import tarfile
import time
from pathlib import Path

import boto3
import pytest
import yaml
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import rsa
from harness import Agent, Client, Process, conda_program, get, program, wait_until
from harness.secured import ACCESS_CONTROL, ROOT_TOKEN, secured_cluster
from harness.tunnels import tunnel_proxy
from joserfc import jwt
from joserfc.jwk import ECKey, RSAKey

from .clouds import Mock, name_server, serving, signed_forwarder

REGION = "eu-west-1"
# Every secret in these tests contains "hush".
KEYS = {"AccessKeyId": "ASIAEXAMPLE", "SecretAccessKey": "hush/secret+key", "Token": "hush-session"}
LOGGED = {"log_json": True, "log_level": "debug"}


@pytest.fixture
def mock(own_network, monkeypatch, tmp_path):
    """Stands for all metadata services. Programs inherit no credentials or endpoints of the machine that runs the tests."""
    for name in list(os.environ):
        if name.upper().startswith(("AWS_", "ECS_", "GOOGLE_", "ARM_", "AZURE_", "IDENTITY_", "KUBE", "HCLOUD_", "NO_PROXY")):
            monkeypatch.delenv(name)
    with serving(Mock()) as server:
        monkeypatch.setenv("HOME", str(tmp_path))
        monkeypatch.setenv("GCE_METADATA_HOST", server.address)
        for name in "AWS_EC2_METADATA_SERVICE_ENDPOINT", "AWS_ENDPOINT_URL", "AZURE_AUTHORITY_HOST", "AZURE_POD_IDENTITY_AUTHORITY_HOST":
            monkeypatch.setenv(name, server.url)
        yield server


@pytest.fixture
def moto(mock, tmp_path):
    url = "http://127.0.0.1:5555"
    command = [program("moto_server", "moto from PyPI"), "-H", "127.0.0.1", "-p", "5555"]
    Process(command, tmp_path / "moto.log", environment={"MOTO_EC2_LOAD_DEFAULT_AMIS": "false"})
    wait_until("moto listens", lambda: get(f"{url}/moto-api/")[0], 120)
    return url


def aws(service, url):
    return boto3.client(service, REGION, endpoint_url=url, aws_access_key_id="test", aws_secret_access_key="test")


def add_address(ip):
    subprocess.run([program("ip", "iproute2"), "address", "add", f"{ip}/32", "dev", "lo"], check=True)


def logged(agent, message):
    lines = [json.loads(line) for line in agent.log.read_text().splitlines(keepends=True) if line.endswith("}\n")]
    return [line for line in lines if line["@message"] == message]


def discovered(agent):
    """The addresses that each query last returned."""
    return {line["query"]: set(line["servers"].split()) for line in logged(agent, "Discovered servers")}


def findings(agent):
    return [(it["Status"], it["Finding"]) for it in agent.get("/v1/operator/diagnose")["Findings"] if it["Check"] == "discovery"]


def assert_no_secrets(*agents):
    for agent in agents:
        for text in agent.log.read_text(), json.dumps(agent.get("/v1/agent/self"), indent=0):
            assert not [line[:400] for line in text.splitlines() if "hush" in line]


def without_certificate(config):
    return {name: value for name, value in config.items() if name not in ("cert_file", "key_file", "verify_incoming")}


def serve_instance_metadata(mock):
    @mock.route("PUT /latest/api/token")
    def _(request):
        assert request.headers["x-aws-ec2-metadata-token-ttl-seconds"]
        return "metadata-token"

    for path, answer in {
        "dynamic/instance-identity/document": {"region": REGION},
        "meta-data/iam/security-credentials/": "consul",
        "meta-data/iam/security-credentials/consul": KEYS,
    }.items():
        @mock.route(f"GET /latest/{path}")
        def _(request, answer=answer):
            assert request.headers.get("x-aws-ec2-metadata-token") == "metadata-token"
            return answer


@pytest.mark.duration(20)
@pytest.mark.extended
def test_ec2_instances_form_a_cluster_with_their_role(binary, tmp_path, mock, moto):
    """Region and credentials come from the metadata service. The client also finds the servers for its first certificate."""
    serve_instance_metadata(mock)
    mock.routes["POST /"] = signed_forwarder(moto, "ec2", REGION, KEYS)
    ec2 = aws("ec2", moto)

    def launch(ip, role):
        tags = [{"ResourceType": "instance", "Tags": [{"Key": "consul role", "Value": role}]}]
        launched = ec2.run_instances(ImageId="ami-12345678", MinCount=1, MaxCount=1, PrivateIpAddress=ip, TagSpecifications=tags)
        return launched["Instances"][0]["InstanceId"]

    launch("127.28.8.1", "web")
    ec2.stop_instances(InstanceIds=[launch("127.28.9.1", "server=yes")])
    # The first page has only machines without an agent.
    tagged = [f"127.28.7.{number}" for number in range(1, 6)] + [f"127.28.{number}.1" for number in range(1, 4)]
    for ip in tagged:
        launch(ip, "server=yes")
    query = f'provider=aws tag_key="consul role" tag_value="server=yes" endpoint={mock.url}'
    cluster = secured_cluster(binary, tmp_path, "127.28", {**LOGGED, "retry_join": [query], "connect": {"enabled": True}})
    for server in cluster.servers:
        server.config["auto_encrypt"] = {"allow_tls": True}
    client = cluster.clients[0]
    client.config = without_certificate(client.config) | {"auto_encrypt": {"tls": True}}
    # Nothing answers gossip at this port, so the certificate can only come from the addresses that EC2 returned.
    lonely = Agent(binary, "127.28.5.1", client.config | {"ports": {"serf_lan": 8311}}, mode="client", token=ROOT_TOKEN)
    with cluster, lonely:
        client.put("/v1/kv/joined", "yes")
        assert discovered(client) == {query: set(tagged)}
        assert any("NextToken" in request.form for request in mock.requests)
        assert [status for status, _ in findings(client)] == ["passing"]
        wait_until("a certificate without gossip", lambda: logged(lonely, "auto_encrypt: received a certificate"))
        assert not logged(lonely, "(LAN) joined")
        assert_no_secrets(*cluster.agents)


@pytest.mark.duration(15)
def test_an_ecs_task_gets_its_configuration_from_a_discovered_server(binary, tmp_path, mock, moto):
    mock.routes["POST /"] = signed_forwarder(moto, "ecs", REGION, KEYS)
    mock.routes["GET /v4/id/task"] = lambda _: {"TaskARN": f"arn:aws:ecs:{REGION}:123456789012:task/apps/1"}
    mock.routes["GET /credentials"] = lambda _: KEYS
    ec2, ecs = aws("ec2", moto), aws("ecs", moto)
    network = ec2.create_vpc(CidrBlock="10.0.0.0/16")["Vpc"]["VpcId"]
    ec2.modify_vpc_attribute(VpcId=network, EnableDnsHostnames={"Value": True})
    subnet = ec2.create_subnet(VpcId=network, CidrBlock="10.0.0.0/18")["Subnet"]["SubnetId"]
    group = ec2.create_security_group(VpcId=network, GroupName="consul", Description="consul")["GroupId"]
    for name in "apps", "servers":
        ecs.create_cluster(clusterName=name)
        ecs.register_task_definition(family=name, networkMode="awsvpc", containerDefinitions=[{"name": name, "image": name, "memory": 64}])

    def run_task(cluster, family, role):
        task = ecs.run_task(cluster=cluster, taskDefinition=family, launchType="FARGATE", tags=[{"key": "role", "value": role}],
                            networkConfiguration={"awsvpcConfiguration": {"subnets": [subnet], "securityGroups": [group]}})["tasks"][0]
        return next(it["value"] for it in task["attachments"][0]["details"] if it["name"] == "privateIPv4Address")

    run_task("apps", "servers", "web")
    run_task("servers", "apps", "server")
    ip = run_task("servers", "servers", "server")
    add_address(ip)
    key = ECKey.generate_key("P-256")
    cluster = secured_cluster(binary, tmp_path, "127.28", {**LOGGED, "connect": {"enabled": True}}, servers=1)
    server, client = cluster.agents
    server.ip, server.join, client.join = ip, [], []
    static = {"jwt_validation_pub_keys": [key.as_pem(private=False).decode()], "jwt_supported_algs": ["ES256"], "bound_audiences": ["dc1"]}
    server.config["auto_config"] = {"authorization": {"enabled": True, "static": static}}
    query = f"provider=aws service=ecs ecs_family=servers tag_key=role tag_value=server endpoint={mock.url}"
    token = jwt.encode({"alg": "ES256"}, {"aud": "dc1", "iat": int(time.time()), "exp": int(time.time()) + 3600}, key)
    client.config = {
        **LOGGED, "ca_file": server.config["ca_file"], "verify_outgoing": True, "verify_server_hostname": True,
        "acl": {"tokens": {"agent": ROOT_TOKEN}}, "auto_config": {"enabled": True, "intro_token": token, "server_addresses": [query]},
    }
    client.environment = {"ECS_CONTAINER_METADATA_URI_V4": f"{mock.url}/v4/id", "AWS_CONTAINER_CREDENTIALS_FULL_URI": f"{mock.url}/credentials"}
    with cluster:
        client.put("/v1/kv/joined", "yes")
        assert discovered(client) == {query: {ip}}
        assert_no_secrets(client)

        # What the servers sent is kept in a file. A query in it is not the operator's, and does not run.
        client.stop()
        kept = client.data_dir / "auto-config.json"
        assert f'"{ip}:8301"' in kept.read_text()
        kept.write_text(kept.read_text().replace(f'"{ip}:8301"', f'"exec=touch {tmp_path}/ran", "{ip}:8301"'))
        client.log.unlink()
        client.start()
        wait_until("the client joins again", lambda: logged(client, "(LAN) joined"))
        assert "ignoring entries of retry_join" in client.log.read_text()
        assert not (tmp_path / "ran").exists()


class Kubernetes:
    """An API server with etcd. There is no kubelet, so the test sets the status of pods."""

    def __init__(self, folder):
        self.folder = folder
        for name, subject in ("server", "/CN=kubernetes"), ("user", "/CN=consul"):
            subprocess.run([program("openssl", "openssl"), "req", "-x509", "-newkey", "rsa:2048", "-nodes",
                            "-days", "2", "-subj", subject, "-keyout", f"{name}.key", "-out", f"{name}.crt",
                            "-addext", "subjectAltName=IP:127.0.0.1,DNS:kubernetes.test"], cwd=folder, check=True, capture_output=True)
        (folder / "tokens.csv").write_text("admin,admin,1,system:masters\nhush-consul,consul,2\nhush-nobody,nobody,3\n")
        etcd = "http://127.0.0.1:2379"
        Process([conda_program("etcd"), "--data-dir=etcd", "--unsafe-no-fsync", f"--listen-client-urls={etcd}",
                 f"--advertise-client-urls={etcd}", "--listen-peer-urls=http://127.0.0.1:2380"], folder / "etcd.log", folder)
        server = Process([conda_program("kube-apiserver"), f"--etcd-servers={etcd}", "--bind-address=0.0.0.0", "--advertise-address=192.0.2.1",
                          "--endpoint-reconciler-type=none", "--tls-cert-file=server.crt", "--tls-private-key-file=server.key",
                          "--client-ca-file=user.crt", "--token-auth-file=tokens.csv", "--authorization-mode=RBAC",
                          "--service-cluster-ip-range=10.96.0.0/24", "--service-account-key-file=server.key",
                          "--service-account-signing-key-file=server.key", "--service-account-issuer=https://kubernetes.test"],
                         folder / "kube-apiserver.log", folder)
        self.tls = ssl.create_default_context(cafile=folder / "server.crt")
        wait_until("the API server is ready", lambda: not server.is_running or self.request("GET", "/readyz").status == 200, 240)
        assert server.is_running, server.output()

    def request(self, method, path, body=None):
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        with Client("127.0.0.1", port=6443, tls=self.tls) as client:
            return client.call(method, path, body, headers={"Authorization": "Bearer admin", "Content-Type": kind})

    def call(self, method, path, body):
        response = self.request(method, path, body)
        assert response.status in (200, 201), response.text
        return response.json()

    def add_pod(self, name, ip, *, role="server", phase="Running", ready="True", port=None):
        annotations = {"consul.hashicorp.com/auto-join-port": port} if port else {}
        container = {"name": "consul", "image": "consul", "ports": [{"name": "serf", "containerPort": 8301}]}
        pods = "/api/v1/namespaces/consul/pods"
        self.call("POST", pods, {"metadata": {"name": name, "labels": {"app": "consul", "role": role}, "annotations": annotations},
                                 "spec": {"containers": [container]}})
        self.call("PATCH", f"{pods}/{name}/status", {"status": {"phase": phase, "podIP": ip, "conditions": [{"type": "Ready", "status": ready}]}})

    def kubeconfig(self, name, user, cluster=None):
        authority = base64.b64encode((self.folder / "server.crt").read_bytes()).decode()
        cluster = {"server": "https://127.0.0.1:6443"} | (cluster or {"certificate-authority-data": authority})
        (self.folder / name).write_text(yaml.safe_dump({
            "apiVersion": "v1", "kind": "Config", "current-context": "here", "preferences": {},
            "contexts": [{"name": "here", "context": {"cluster": "c", "user": "u"}}],
            "clusters": [{"name": "c", "cluster": cluster}], "users": [{"name": "u", "user": user}],
        }))
        return f"kubeconfig={self.folder / name}"


@pytest.mark.duration(35)
@pytest.mark.extended
def test_pods_form_a_cluster_with_each_kind_of_credentials(binary, tmp_path, mock):
    folder = tmp_path / "kubernetes"
    folder.mkdir()
    kubernetes = Kubernetes(folder)
    kubernetes.call("POST", "/api/v1/namespaces", {"metadata": {"name": "consul"}})
    accounts, roles = "/api/v1/namespaces/consul/serviceaccounts", "/apis/rbac.authorization.k8s.io/v1/namespaces/consul"
    kubernetes.call("POST", accounts, {"metadata": {"name": "default"}})
    kubernetes.call("POST", f"{roles}/roles", {"metadata": {"name": "join"}, "rules": [{"apiGroups": [""], "resources": ["pods"], "verbs": ["list"]}]})
    kubernetes.call("POST", f"{roles}/rolebindings", {
        "metadata": {"name": "join"}, "roleRef": {"kind": "Role", "name": "join"},
        "subjects": [{"kind": "User", "name": "consul"}, {"kind": "ServiceAccount", "name": "default", "namespace": "consul"}]})
    kubernetes.add_pod("server-1", "127.28.1.1")
    kubernetes.add_pod("server-2", "127.28.2.1", port="serf")
    kubernetes.add_pod("starting", "127.28.7.1", phase="Pending")
    kubernetes.add_pod("unready", "127.28.8.1", ready="False")
    kubernetes.add_pod("web", "127.28.9.1", role="web")
    (folder / "token").write_text(kubernetes.call("POST", f"{accounts}/default/token", {"spec": {}})["status"]["token"])
    plugin = folder / "plugin"
    plugin.write_text(f"#!{sys.executable}\nimport json, os, sys\nrequest = json.loads(os.environ['KUBERNETES_EXEC_INFO'])\n"
                      "print(json.dumps(request | {'status': {'token': os.environ['PREFIX'] + sys.argv[1]}}))\n")
    plugin.chmod(0o755)
    command = {"apiVersion": "client.authentication.k8s.io/v1", "command": "./plugin", "args": ["consul"], "env": [{"name": "PREFIX", "value": "hush-"}]}
    token = {"token": "hush-consul"}
    pods = 'provider=k8s namespace=consul label_selector="app=consul,role=server"'
    working = [f"{pods} {it}" for it in (
        kubernetes.kubeconfig("by-token", token),
        kubernetes.kubeconfig("by-file", {"tokenFile": "token"}, {"certificate-authority": "server.crt"}),
        kubernetes.kubeconfig("by-certificate", {"client-certificate": "user.crt", "client-key-data": base64.b64encode((folder / "user.key").read_bytes()).decode()}),
        kubernetes.kubeconfig("by-plugin", {"exec": command}),
        kubernetes.kubeconfig("by-name", token, {"server": "https://127.0.0.2:6443", "tls-server-name": "kubernetes.test", "certificate-authority": "server.crt"}),
        kubernetes.kubeconfig("unverified", token, {"insecure-skip-tls-verify": True}),
    )]
    failing = {f"{pods} {it}": reason for it, reason in (
        (kubernetes.kubeconfig("forbidden", {"token": "hush-nobody"}), 'status 403: pods is forbidden: User "nobody"'),
        (kubernetes.kubeconfig("other-ca", token, {"certificate-authority": "user.crt"}), "unknown authority"),
        (kubernetes.kubeconfig("other-name", token, {"server": "https://127.0.0.2:6443", "certificate-authority": "server.crt"}), "tls: "),
    )}
    cluster = secured_cluster(binary, tmp_path, "127.28", {**LOGGED, "retry_join": [pods]}, servers=2)
    # The servers see the files of a pod's service account, in a mount namespace of their own.
    account = "/var/run/secrets/kubernetes.io/serviceaccount"
    mount = f'mount -t tmpfs tmpfs /var/run && mkdir -p {account} && cp {folder}/token {account} && cp {folder}/server.crt {account}/ca.crt && exec "$@"'
    for server in cluster.servers:
        server.wrapper = [program("unshare", "util-linux"), "--mount", "sh", "-c", mount, "sh"]
        server.environment = {"KUBERNETES_SERVICE_HOST": "127.0.0.1", "KUBERNETES_SERVICE_PORT": "6443"}
    client = cluster.clients[0]
    client.config["retry_join"] = working + list(failing)
    with cluster:
        client.put("/v1/kv/joined", "yes")
        expected = {"127.28.1.1", "127.28.2.1:8301"}
        assert wait_until("a server's query", lambda: discovered(cluster.servers[0])) == {pods: expected}
        errors = {line["query"]: line["error"] for line in logged(client, "Cannot discover address")}
        assert discovered(client) == dict.fromkeys(working, expected), errors
        for query, reason in failing.items():
            assert reason in errors[query]
        assert_no_secrets(*cluster.agents)


def bearer(request, token):
    assert request.headers.get("authorization") == f"Bearer {token}", request.headers.get("authorization")


def serve_gce(mock, ip, folder):
    """Returns the file of a service account."""
    key = rsa.generate_private_key(65537, 2048).private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    account = {"type": "service_account", "client_email": "consul@shop.test", "private_key": key.decode(), "token_uri": f"{mock.url}/token"}
    (folder / "account.json").write_text(json.dumps(account))

    @mock.route("POST /token")
    def _(request):
        assert request.form["grant_type"] == "urn:ietf:params:oauth:grant-type:jwt-bearer"
        claims = jwt.decode(request.form["assertion"], RSAKey.import_key(key), ["RS256"]).claims
        assert (claims["iss"], claims["aud"]) == (account["client_email"], account["token_uri"])
        assert claims["iat"] <= time.time() < claims["exp"] <= claims["iat"] + 3600
        return {"access_token": "hush-google"}

    for path, answer in ("project/project-id", "shop"), ("instance/service-accounts/default/token", {"access_token": "hush-google"}):
        @mock.route(f"GET /computeMetadata/v1/{path}")
        def _(request, answer=answer):
            assert request.headers.get("metadata-flavor") == "Google"
            return answer

    @mock.route("GET /compute/v1/projects/shop/zones")
    def _(request):
        bearer(request, "hush-google")
        return {"items": [{"name": "b"}]} if request.query.get("pageToken") == "2" else {"items": [{"name": "a"}], "nextPageToken": "2"}

    for zone, tag, address in ("a", "web", "127.28.9.1"), ("b", "consul", ip):
        @mock.route(f"GET /compute/v1/projects/shop/zones/{zone}/instances")
        def _(request, tag=tag, address=address):
            bearer(request, "hush-google")
            return {"items": [{"tags": {"items": [tag]}, "networkInterfaces": [{"networkIP": address}]}]}

    return folder / "account.json"


def serve_azure(mock, ip):
    @mock.route("POST /tenant/oauth2/v2.0/token")
    def _(request):
        assert request.form == {"grant_type": "client_credentials", "client_id": "app", "client_secret": "hush+secret=", "scope": f"{mock.url}/.default"}
        return {"access_token": "hush-azure"}

    @mock.route("GET /metadata/identity/oauth2/token")
    def _(request):
        assert request.headers.get("metadata") == "true"
        return {"access_token": "hush-azure"}

    def interface(role, address):
        return {"tags": {"role": role}, "properties": {"ipConfigurations": [{"properties": {"privateIPAddress": address}}]}}

    for path, page in {
        "/subscriptions/s/providers/Microsoft.Network/networkInterfaces": {"value": [interface("web", "127.28.9.1")], "nextLink": f"{mock.url}/more?skip=1"},
        "/more": {"value": [interface("consul", ip)]},
        "/subscriptions/s/resourceGroups/g/providers/microsoft.Compute/virtualMachineScaleSets/n/networkInterfaces": {"value": [interface("any", ip)]},
    }.items():
        @mock.route(f"GET {path}")
        def _(request, page=page):
            bearer(request, "hush-azure")
            return page


def serve_droplets(mock, ips):
    @mock.route("GET /v2/droplets")
    def _(request):
        bearer(request, "hush-ocean")
        if request.query["page"] == "1":
            return {"droplets": [], "links": {"pages": {"next": f"{mock.url}/v2/droplets?page=2"}}}
        return {"droplets": [{"region": {"slug": "fra1"}, "networks": {"v4": [{"type": "private", "ip_address": ip}]}} for ip in ips], "links": {}}


@pytest.mark.duration(8)
def test_the_other_providers_find_the_server(binary, tmp_path, mock):
    ip = "127.28.1.1"
    account = serve_gce(mock, ip, tmp_path)
    serve_azure(mock, ip)
    serve_droplets(mock, [ip])

    @mock.route("GET /v1/servers")
    def _(request):
        bearer(request, "hush-hetzner")
        assert (request.query["label_selector"], request.query["status"]) == ("role=consul", "running")
        is_first = request.query["page"] == "1"
        return {"servers": [] if is_first else [{"private_net": [{"ip": ip}]}], "meta": {"pagination": {"next_page": 2 if is_first else None}}}

    queries = [f"{query} endpoint={mock.url}" for query in (
        "provider=gce tag_value=consul",
        f"provider=gce tag_value=consul project_name=shop credentials_file={account}",
        'provider=azure subscription_id=s tag_name=role tag_value=consul tenant_id=tenant client_id=app secret_access_key="hush+secret="',
        "provider=azure subscription_id=s resource_group=g vm_scale_set=n",
        "provider=digitalocean region=fra1 tag_name=consul api_token=hush-ocean",
        'provider=hcloud label_selector="role=consul"',
    )] + [f"exec=echo {ip}"]
    srv = "provider=srv service=consul domain=dc1.test nameserver=127.0.0.53"
    cluster = secured_cluster(binary, tmp_path, "127.28", LOGGED, servers=1)
    client = cluster.clients[0]
    client.config["retry_join"] = queries
    client.arguments = [f"-retry-join={srv}"]
    client.environment = {"HCLOUD_TOKEN": "hush-hetzner"}
    with name_server("127.0.0.53", "_consul._tcp.dc1.test.", 8301, ip) as asked, cluster:
        client.put("/v1/kv/joined", "yes")
        found = discovered(client)
        assert found.pop(srv) == {f"{ip}:8301"}
        assert list(found.values()) == [{ip}] * len(queries), logged(client, "Cannot discover address")
        assert set(asked) == {"_consul._tcp.dc1.test."}
        assert_no_secrets(client)


@pytest.mark.duration(12)
def test_a_failing_query_is_reported_without_secrets_until_it_works(binary, tmp_path, mock):
    """The cloud repeats the token in its error. Once it answers, the server at first finds only itself in the WAN pool."""
    mock.routes["GET /v2/droplets"] = lambda request: (401, {"message": f"{request.headers['authorization']} has expired"})
    query = f"provider=digitalocean tag_name=it's api_token=hush-ocean api_tokn=hush endpoint={mock.url}"
    config = {**LOGGED, **ACCESS_CONTROL, "log_level": "trace", "retry_join_wan": [query], "retry_interval_wan": "200ms"}
    with Agent(binary, "127.28.1.1", config, mode="server", token=ROOT_TOKEN) as first:
        wait_until("a failed attempt", lambda: logged(first, "Join cluster failed, will retry"))
        assert logged(first, "Join cluster failed, will retry")[0]["error"] == "No servers to join"
        assert "retry_join_wan[0]: the key api_tokn is unknown" in first.log.read_text()
        assert "status 401: Bearer hidden has expired" in " ".join(first.cli("operator", "diagnose", check=False).stdout.split())
        first.cli("debug", "-duration=10s", "-interval=5s", "-output=capture")
        with tarfile.open(first.folder / "capture.tar.gz") as archive:
            captured = b"".join(archive.extractfile(member).read() for member in archive if member.isfile())
        assert b"has expired" in captured and b"hush" not in captured
        assert_no_secrets(first)

        listed = [first.ip]
        serve_droplets(mock, listed)
        wait_until("the server finds itself", lambda: logged(first, "(WAN) joined"))
        assert findings(first) == [("passing", f"The queries last found {first.ip}.")]
        listed.append("127.28.2.1")
        with Agent(binary, "127.28.2.1", {"datacenter": "dc2", "primary_datacenter": "dc1"}, mode="server"):
            wait_until("the datacenters are joined", lambda: first.get("/v1/catalog/datacenters") == ["dc1", "dc2"])


def test_only_requests_to_the_api_use_the_proxy(binary, mock):
    """Loopback addresses are never proxied, so the metadata service has another address here."""
    add_address("192.0.2.1")
    mock.routes["POST /"] = lambda _: "<DescribeInstancesResponse/>"
    with serving(Mock("192.0.2.1")) as metadata, tunnel_proxy(("127.0.0.1", mock.server_port)) as (proxy, seen):
        serve_instance_metadata(metadata)
        environment = {"HTTP_PROXY": f"http://ada:hush@{proxy}", "AWS_EC2_METADATA_SERVICE_ENDPOINT": metadata.url}
        query = "provider=aws tag_key=role tag_value=server endpoint=http://ec2.test"
        with Agent(binary, "127.28.1.1", {**LOGGED, "retry_join": [query]}, environment=environment) as agent:
            assert wait_until("an answer", lambda: discovered(agent)) == {query: set()}
            assert {lines[0] for lines in seen} == {"CONNECT ec2.test:80 HTTP/1.1"}
            assert any(line.endswith(f"Basic {base64.b64encode(b'ada:hush').decode()}") for line in seen[0])
            assert "found no address" in findings(agent)[0][1]
            assert_no_secrets(agent)


def test_programs_that_misbehave_do_not_hold_up_the_agent(binary, tmp_path, mock):
    def script(name, text):
        (tmp_path / name).write_text(f"#!/bin/sh\n{text}\n")
        (tmp_path / name).chmod(0o755)
        return f"exec={tmp_path / name}"

    reasons = {
        script("fails", 'echo "no access with $2" >&2; exit 3') + " --token hush-argument": "exit status 3: no access with hidden",
        script("chats", "echo 127.28.2.1 hush"): "word 2 of the output is not an IP address",
        script("floods", "yes 127.28.2.1"): "printed more than 1048576 bytes",
        f"exec={tmp_path}/missing": f"{tmp_path}/missing",
    }
    hangs = script("hangs", f"sleep 600 & echo $! > {tmp_path}/child; wait")
    with Agent(binary, "127.28.1.1", {**LOGGED, "retry_join": list(reasons), "retry_join_wan": [hangs]}) as agent:
        wait_until("a failed attempt", lambda: logged(agent, "Join cluster failed, will retry"))
        errors = {line["query"].split()[0]: line["error"] for line in logged(agent, "Cannot discover address")}
        for query, reason in reasons.items():
            assert reason in errors[query.split()[0]]
        assert_no_secrets(agent)
        child = wait_until("the program hangs", lambda: (tmp_path / "child").exists() and (tmp_path / "child").read_text().strip())
        agent.stop()

        def has_ended():
            try:
                return "(zombie)" in Path(f"/proc/{child}/status").read_text()
            except OSError:
                return True

        wait_until("its child has ended", has_ended)


@pytest.mark.parametrize(("entries", "reason"), [
    (["provider=linode api_token=hush"], 'the provider linode is not supported: choose aws, azure, digitalocean, gce, hcloud, k8s or srv, or write "exec='),
    (["127.28.2.1", "provider=azure secret_access_key='hush=='"], "retry_join[1]: the value of pair 2"),
    ([["provider=aws secret_access_key=hush"]], "'retry_join[0]' (line 1) must be text"),
])
def test_invalid_queries_are_refused(binary, tmp_path, mock, entries, reason):
    file = tmp_path / "agent.json"
    file.write_text(json.dumps({"data_dir": str(tmp_path / "data"), "bind_addr": "127.28.1.1", "retry_join": entries}))
    for command in ["validate", file], ["agent", f"-config-file={file}"]:
        result = subprocess.run([binary, *command], capture_output=True, text=True, check=False, timeout=60)
        output = result.stdout + result.stderr
        assert result.returncode == 1 and reason in output and "hush" not in output, output


def test_a_query_without_its_quotes_is_refused_without_its_secret(binary, mock):
    result = subprocess.run([binary, "agent", "-retry-join", "provider=hcloud", "api_token=hush"], capture_output=True, text=True, check=False, timeout=60)
    assert result.returncode == 1 and "Unexpected extra arguments: [api_token=hidden]" in result.stderr
