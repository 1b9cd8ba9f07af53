"""`consul snapshot agent` saves to folders and to moto's S3, and its newest archive restores."""
import base64
import hashlib
import http.server
import json
import os
import shutil
import signal
import ssl
import time
import urllib.request

import boto3
import pytest
from harness import Agent, Process, get, program, server_certificate, wait_until
from harness.secured import create_token, https_cluster
from harness.tunnels import tunnel_proxy

RULES = """
acl = "write"
key "consul-snapshot/lock" { policy = "write" }
session_prefix "" { policy = "write" }
service "consul-snapshot" { policy = "write" }
"""
MOTO = "http://127.0.0.1:5555"


def archives(folder):
    return sorted(folder.glob("consul-*.snap"))


def saving_checks(agent):
    return [it for it in agent.get("/v1/agent/checks").values() if it["Name"].endswith("Saving Snapshots")]


def metrics(port):
    lines = get(f"http://127.0.0.1:{port}/metrics")[1].splitlines()
    return {name.removeprefix("consul_snapshot_agent_"): int(number) for name, number in (it.split() for it in lines if it[0] != "#")}


def restored_value(binary, archive, key):
    with Agent(binary, "127.1.9.1", mode="server") as new:
        new.cli("snapshot", "restore", str(archive))
        return new.request("GET", f"/v1/kv/{key}?raw").body


@pytest.mark.duration(15)
def test_one_of_two_instances_saves_and_says_so_and_the_other_takes_over(binary, tmp_path):
    folder = tmp_path / "backups"
    folder.mkdir()
    (folder / "mine.snap").write_text("not the agent's")
    with https_cluster(binary, tmp_path, "127.1") as cluster:
        agent = cluster.clients[0]
        agent.put("/v1/agent/token/agent", {"Token": agent.token})
        token = create_token(agent, RULES)
        config = agent.write("snapshots.hcl", f'snapshot_agent {{ token = "{token}" snapshot {{ interval = "1s" retain = 9 }} }}')

        def start(port):
            command = [binary, "snapshot", "agent", f"-config-file={config}", "-retain=2", f"-local-path={folder}", f"-metrics-addr=127.0.0.1:{port}"]
            return agent.spawn(command, agent.cli_environment(""))

        first = start(9201)
        wait_until("three snapshots", lambda: first.output().count("Saved snapshot") >= 3)
        second = start(9202)
        wait_until("the second stands by", lambda: len(agent.get("/v1/agent/services")) == 2 and len(archives(folder)) == 2)
        [check] = saving_checks(agent)
        assert check["Status"] == "passing" and "Last good snapshot: consul-" in check["Output"]
        assert metrics(9201)["last_success_timestamp_seconds"] > 0 and metrics(9202)["leader"] == 0
        assert first.stop() == 0
        agent.put("/v1/kv/marker", "after the first")
        index = agent.get("/v1/kv/marker")[0]["ModifyIndex"]
        wait_until("the second saves", lambda: metrics(9202)["last_index"] >= index)
        assert (folder / "mine.snap").exists() and len(agent.get("/v1/agent/services")) == 1
        moved = folder.rename(tmp_path / "moved")
        wait_until("the check fails", lambda: [it["Status"] for it in saving_checks(agent)] == ["critical"])
        assert metrics(9202)["failures_total"] > 0
        second.kill()
    assert restored_value(binary, archives(moved)[-1], "marker") == b"after the first"


@pytest.mark.extended
@pytest.mark.duration(20)
def test_archives_go_to_a_bucket_that_checks_signatures(binary, tmp_path):
    Process([program("moto_server", "moto from PyPI"), "-H", "127.0.0.1", "-p", "5555"], tmp_path / "moto.log")
    wait_until("moto listens", lambda: get(f"{MOTO}/moto-api/")[0], 120)
    s3, iam = (boto3.client(it, "us-east-1", endpoint_url=MOTO, aws_access_key_id="a", aws_secret_access_key="b") for it in ("s3", "iam"))
    s3.create_bucket(Bucket="backups")
    iam.create_user(UserName="saver")
    policy = {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "s3:*", "Resource": "*"}]}
    iam.put_user_policy(UserName="saver", PolicyName="all", PolicyDocument=json.dumps(policy))
    key = iam.create_access_key(UserName="saver")["AccessKey"]

    def check_signatures(after):
        request = urllib.request.Request(f"{MOTO}/moto-api/reset-auth", after.encode(), {"Content-Type": "text/plain"})
        urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request).close()

    with Agent(binary, "127.1.1.1") as agent:
        def save(*more, secret=key["SecretAccessKey"]):
            return agent.cli("snapshot", "agent", "-interval=0", "-aws-s3-bucket=backups", "-aws-s3-region=us-east-1", f"-aws-s3-endpoint={MOTO}",
                             f"-aws-access-key-id={key['AccessKeyId']}", f"-aws-secret-access-key={secret}", *more, check=False)

        check_signatures(after="0")
        refused = save(secret="wrong")
        assert refused.returncode == 1 and "SignatureDoesNotMatch" in refused.stderr
        assert save("-retain=0").returncode == 0
        # Too much for one part.
        for number in range(18):
            agent.put(f"/v1/kv/large/{number}", last := os.urandom(500_000))
        assert save("-retain=0", "-aws-s3-server-side-encryption").returncode == 0
        check_signatures(after="inf")
        assert save("-retain=2").returncode == 0
        warned = save("-aws-s3-static-snapshot-name=latest.snap", "-aws-s3-key-prefix=dc2")
        assert warned.returncode == 0 and '"dc2/latest.snap"' in warned.stderr
        assert "s3://backups/dc2/latest.snap" in save("-aws-s3-static-snapshot-name=dc2/latest.snap").stdout
        assert s3.head_object(Bucket="backups", Key="dc2/latest.snap")["ContentLength"] > 0
        for where in [], ["-aws-s3-static-snapshot-name=dc2/latest.snap"]:
            agent.put("/v1/kv/large/17", "spoiled")
            agent.cli("snapshot", "restore", "-newest", "-aws-s3-bucket=backups", "-aws-s3-region=us-east-1", f"-aws-s3-endpoint={MOTO}",
                      "-aws-access-key-id=a", "-aws-secret-access-key=b", *where)
            assert agent.request("GET", "/v1/kv/large/17?raw").body == last
    stored = sorted(it["Key"] for it in s3.list_objects_v2(Bucket="backups", Prefix="consul-")["Contents"])
    assert len(stored) == 2 and stored[0].startswith("consul-snapshot/consul-")
    assert s3.head_object(Bucket="backups", Key=stored[0])["ServerSideEncryption"] == "AES256"
    with (tmp_path / "newest.snap").open("wb") as file:
        shutil.copyfileobj(s3.get_object(Bucket="backups", Key=stored[-1])["Body"], file)
    assert restored_value(binary, tmp_path / "newest.snap", "large/17") == last


def test_retention_deletes_only_its_own_archives_and_counts_only_good_ones(binary, tmp_path):
    with Agent(binary, "127.1.1.1") as agent:
        def save():
            return agent.cli("snapshot", "agent", "-interval=0", "-retain=2", f"-local-path={tmp_path}").stdout

        save()
        [oldest] = archives(tmp_path)
        others = ["consul-20261228.snap", "consul-1798416000.snap", f"consul-{time.time_ns() + 10**17}.snap"]
        for name in others:
            shutil.copy(oldest, tmp_path / name)
        (tmp_path / f"consul-{time.time_ns()}.snap").touch()
        (tmp_path / f"consul-{time.time_ns()}.snap").write_bytes(oldest.read_bytes()[:-20])
        log = save()
        assert oldest.exists() and log.count("cannot be read") == 2 and "dated in the future" in log and "Deleted" not in log
        assert f"Deleted snapshot: file={oldest}" in save()
        assert len(archives(tmp_path)) == 5 and all((tmp_path / name).exists() for name in others)


def test_a_hangup_reloads_the_files_and_a_mistake_in_them_ends_nothing(binary, tmp_path):
    with Agent(binary, "127.1.1.1") as agent:
        def configure(folder):
            return agent.write("snapshots.hcl", f'snapshot_agent {{ local_storage {{ path = "{folder}" }} }}')

        # It is no reason to put off the first snapshot.
        (agent.folder / f"consul-{time.time_ns()}.snap").touch()
        saver = agent.spawn([binary, "snapshot", "agent", f"-config-file={configure(agent.folder)}"], agent.cli_environment())
        wait_until("a snapshot", lambda: "Saved snapshot" in saver.output())
        for folder, line in (agent.folder, "has not changed"), (tmp_path / "missing", "stays in force"), (tmp_path, f"to={tmp_path}/consul-"):
            configure(folder)
            saver.send_signal(signal.SIGHUP)
            wait_until(line, lambda line=line: line in saver.output())
        assert saver.stop() == 0 and agent.get("/v1/agent/services") == {}


class Bucket(http.server.BaseHTTPRequestHandler):
    """Demands a checksum as a bucket with Object Lock does, and fails as the server's `faults` say. moto does neither."""

    def answer(self, status, text="", **headers):
        self.send_response(status)
        for name, value in {"Content-Length": len(text), "ETag": "tag", **headers}.items():
            self.send_header(name.replace("_", "-"), value)
        self.end_headers()
        self.wfile.write(text.encode())

    def respond(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", "0")))
        step = "complete" if self.command == "POST" and "uploadId" in self.path else self.command
        self.server.requests.append((step, time.monotonic()))
        if faults := self.server.faults.get(step):
            status, code, headers = faults.pop(0)
            return self.answer(status, f"<Error><Code>{code}</Code></Error>", **headers)
        if step == "PUT" and self.headers["Content-MD5"] != base64.b64encode(hashlib.md5(body).digest()).decode():
            return self.answer(400, "<Error><Code>InvalidRequest</Code></Error>")
        old = "<Contents><Key>consul-snapshot/consul-{}.snap</Key><Size>9</Size></Contents>"
        return self.answer(200, f"<Result><UploadId>u</UploadId>{old.format(10**18)}{old.format(10**18 + 1)}</Result>")

    do_GET = do_PUT = do_POST = do_DELETE = respond

    def log_message(self, *_):
        pass


@pytest.mark.duration(8)
def test_a_locked_bucket_behind_a_proxy_gets_its_archive_in_spite_of_passing_errors(binary, tmp_path):
    files = server_certificate(binary, tmp_path, "-additional-dnsname=store.test")
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(files["cert_file"], files["key_file"])
    store = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Bucket)
    store.socket = tls.wrap_socket(store.socket, server_side=True)
    store.requests = []
    store.faults = {"PUT": [(400, "RequestTimeout", {}), (503, "SlowDown", {"Retry_After": 1})], "complete": [(200, "InternalError", {})],
                    "DELETE": [(403, "AccessDenied", {})]}
    with Agent(binary, "127.1.1.1") as agent, tunnel_proxy(agent.host(store).server_address) as (proxy, tunnels):
        for number in range(18):
            agent.put(f"/v1/kv/large/{number}", os.urandom(500_000))
        variables = {"HTTPS_PROXY": proxy, "AWS_ENDPOINT_URL": "https://store.test", "AWS_CA_BUNDLE": files["ca_file"],
                     "AWS_ACCESS_KEY_ID": "a", "AWS_SECRET_ACCESS_KEY": "b"}
        agent.spawn([binary, "snapshot", "agent", "-aws-s3-bucket=locked", "-aws-s3-force-path-style", "-retain=1"], agent.cli_environment() | variables)
        [check] = wait_until("the deletion fails", lambda: [it for it in saving_checks(agent) if "AccessDenied" in it["Output"]])
        assert check["Status"] == "warning" and "Last good snapshot" in check["Output"]
        assert {lines[0] for lines in tunnels} == {"CONNECT store.test:443 HTTP/1.1"}
        assert store.faults == {"PUT": [], "complete": [], "DELETE": []}
        puts = [moment for step, moment in store.requests if step == "PUT"]
        assert len(puts) == 4 and puts[2] - puts[1] >= 1
