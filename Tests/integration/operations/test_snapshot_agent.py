"""`consul snapshot agent` saves to folders and to moto's S3, and its newest archive restores."""
import json
import os
import shutil
import urllib.request

import boto3
import pytest
from harness import Agent, Process, get, program, wait_until
from harness.secured import create_token, https_cluster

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


@pytest.mark.duration(20)
def test_archives_go_to_a_bucket_that_checks_signatures(binary, tmp_path):
    Process([program("moto_server", "moto[server] from PyPI"), "-H", "127.0.0.1", "-p", "5555"], tmp_path / "moto.log")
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
    stored = sorted(it["Key"] for it in s3.list_objects_v2(Bucket="backups")["Contents"])
    assert len(stored) == 2 and stored[0].startswith("consul-snapshot/consul-")
    assert s3.head_object(Bucket="backups", Key=stored[0])["ServerSideEncryption"] == "AES256"
    with (tmp_path / "newest.snap").open("wb") as file:
        shutil.copyfileobj(s3.get_object(Bucket="backups", Key=stored[-1])["Body"], file)
    assert restored_value(binary, tmp_path / "newest.snap", "large/17") == last
