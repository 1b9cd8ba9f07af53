"""Backups in Azure and Google storage, their encryption, and the way back from a destination."""
import http.server
import json
import os
import subprocess
import sys
import time
import urllib.request

import pytest
from azure.storage.blob import ContainerClient
from harness import Agent, Process, get, program, wait_until

from .storage import ACCOUNT, ACCOUNT_KEY, Cloud


@pytest.fixture
def agent(binary):
    with Agent(binary, "127.1.1.1") as running:
        yield running


@pytest.fixture
def cloud(agent):
    return agent.host(Cloud((agent.ip, 10000)))


def snapshot(agent, *arguments, **variables):
    return subprocess.run([agent.binary, "snapshot", *arguments], env={**agent.cli_environment(), **variables}, capture_output=True, text=True,
                          check=False, timeout=120)


def succeeds(done):
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def fails(done):
    assert done.returncode == 1, done.stdout + done.stderr
    return done.stderr


def value(agent, key):
    return agent.request("GET", f"/v1/kv/{key}?raw").body


def three_snapshots_of_which_two_stay_and_the_newest_restores(agent, *destination, **variables):
    for round_number in range(3):
        # The last is too much for one part.
        for number in range(18 if round_number == 2 else 1):
            agent.put(f"/v1/kv/large/{number}", last := os.urandom(500_000))
        log = succeeds(snapshot(agent, "agent", "-interval=0", "-retain=2", *destination, **variables))
        assert ("Deleted snapshot" in log) == (round_number == 2)
    agent.put("/v1/kv/large/17", "spoiled")
    assert "can be restored" in succeeds(snapshot(agent, "drill", *destination, **variables))
    succeeds(snapshot(agent, "restore", "-newest", *destination, **variables))
    assert value(agent, "large/17") == last


@pytest.mark.duration(10)
def test_azure_takes_archives_with_a_key_or_a_workload_identity(agent, cloud):
    container = [f"-azure-blob-account-name={ACCOUNT}", "-azure-blob-container-name=backups", f"-azure-blob-endpoint={cloud.url}/{ACCOUNT}",
                 "-azure-blob-key-prefix=dc 1"]
    assert "AuthenticationFailed" in fails(snapshot(agent, "agent", "-interval=0", *container, "-azure-blob-account-key=AAAA"))
    cloud.is_busy_once = True
    three_snapshots_of_which_two_stay_and_the_newest_restores(agent, *container, f"-azure-blob-account-key={ACCOUNT_KEY}")

    # The stand-in takes the signatures and requests of Microsoft's own client, too.
    client = ContainerClient(f"{cloud.url}/{ACCOUNT}", "backups", {"account_name": ACCOUNT, "account_key": ACCOUNT_KEY}, max_single_put_size=1)
    client.upload_blob("dc 1/theirs", b"in blocks", validate_content=True)
    assert [blob.name for blob in client.list_blobs("dc 1/")] == sorted(cloud.blobs) and len(cloud.blobs) == 3
    assert client.download_blob("dc 1/theirs").readall() == b"in blocks"

    succeeds(snapshot(agent, "agent", "-interval=0", *container, AZURE_AUTHORITY_HOST=cloud.url, AZURE_TENANT_ID="t", AZURE_CLIENT_ID="c",
                      AZURE_FEDERATED_TOKEN_FILE=agent.write("identity", "of the pod")))
    expected = {"path": "/t/oauth2/v2.0/token", "scope": "https://storage.azure.com/.default", "client_assertion": "of the pod"}
    assert cloud.token_requests[0].items() >= expected.items()
    succeeds(snapshot(agent, "agent", "-interval=0", *container, "-azure-blob-tenant-id=own", "-azure-blob-service-principal-id=mine",
                      AZURE_AUTHORITY_HOST=cloud.url, AZURE_TENANT_ID="t", AZURE_CLIENT_ID="c", AZURE_CLIENT_SECRET="secret"))
    assert cloud.token_requests[-1].items() >= {"path": "/own/oauth2/v2.0/token", "client_id": "mine"}.items()


@pytest.mark.extended
@pytest.mark.duration(15)
def test_a_backup_outlasts_a_busy_google(agent):
    address = f"{agent.ip}:10001"
    script = {"GET": [500, 200], "POST": [503, 503, 503, 200], "PUT": [308, 200]}
    times, parts = [], []

    class Google(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            times.extend([time.monotonic()] * (self.command == "POST"))
            parts.extend([body] * (self.command == "PUT"))
            self.send_response((script[self.command] or [200]).pop(0))
            self.send_header("Location", f"http://{address}/session")
            self.end_headers()
            self.wfile.write(b'{"access_token": "granted"}')

        do_POST = do_PUT = do_GET

    agent.host(http.server.HTTPServer((agent.ip, 10001), Google))
    succeeds(snapshot(agent, "agent", "-interval=0", "-retain=0", "-gcs-bucket=b", f"-gcs-endpoint=http://{address}", GCE_METADATA_HOST=address))
    assert not any(script.values()) and times[-1] - times[0] >= 7
    assert len(parts) == 2 and parts[0] == parts[1]


@pytest.mark.duration(10)
def test_google_takes_archives_with_a_workload_identity(agent, cloud, tmp_path):
    url = "http://127.0.0.1:9023"
    Process([sys.executable, "-m", "gcp_storage_emulator", "start", "--host=127.0.0.1", "--port=9023", "--in-memory", "--default-bucket=backups"],
            tmp_path / "emulator.log", tmp_path)
    wait_until("the emulator listens", lambda: get(url)[0], 120)
    config = agent.write("snapshots.json", json.dumps({"snapshot_agent": {"backup_destinations": {
        "google_storage": [{"bucket": "backups", "key_prefix": "dc1", "endpoint": url}], "azure_blob_storage": [{"account_name": ""}],
        "aws_storage": [{"s3_bucket": "", "s3_key_prefix": "consul-snapshot"}, {"s3_key_prefix": ""}]}}}))
    three_snapshots_of_which_two_stay_and_the_newest_restores(
        agent, f"-config-file={config}", HOME=str(tmp_path), GCE_METADATA_HOST=cloud.url.removeprefix("http://"))
    assert cloud.token_requests[0]["path"] == "/computeMetadata/v1/instance/service-accounts/default/token"
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"{url}/storage/v1/b/backups/o") as listed:
        assert [item["name"][:11] for item in json.load(listed)["items"]] == ["dc1/consul-"] * 2


def age_key(path):
    keygen = program("age-keygen", "age")
    subprocess.run([keygen, "-o", path], check=True, capture_output=True)
    return subprocess.check_output([keygen, "-y", path], text=True).strip()


def test_age_opens_a_backup_and_a_restore_opens_what_age_has_encrypted(agent, tmp_path):
    first, second, stranger = (age_key(tmp_path / name) for name in ("first", "second", "stranger"))
    agent.put("/v1/kv/secret", secret := os.urandom(200_000))
    succeeds(snapshot(agent, "agent", "-interval=0", f"-local-path={tmp_path}", f"-age-recipient={first}",
                      f"-age-recipients-file={agent.write('recipients', f'# the second{os.linesep}{second}')}"))
    [archive] = tmp_path.glob("consul-*")
    assert archive.name.endswith(".snap.age")
    for name in "first", "second":
        subprocess.run(["age", "-d", "-i", tmp_path / name, "-o", tmp_path / "plain.snap", archive], check=True)
    assert "KVS" in succeeds(snapshot(agent, "inspect", str(tmp_path / "plain.snap")))
    assert "add -age-identity-file" in fails(snapshot(agent, "inspect", str(archive)))
    assert "not encrypted to any" in fails(snapshot(agent, "restore", f"-age-identity-file={tmp_path}/stranger", str(archive)))

    subprocess.run(["age", "-r", stranger, "-r", first, "-o", tmp_path / "theirs.age", tmp_path / "plain.snap"], check=True)
    agent.put("/v1/kv/secret", "spoiled")
    succeeds(snapshot(agent, "restore", f"-age-identity-file={tmp_path}/first", str(tmp_path / "theirs.age")))
    assert value(agent, "secret") == secret
    succeeds(snapshot(agent, "save", f"-age-recipient={second}", str(tmp_path / "once.age")))
    assert '"Key":"secret"' in succeeds(snapshot(agent, "decode", f"-age-identity-file={tmp_path}/second", str(tmp_path / "once.age")))


def test_a_restore_takes_a_good_copy_of_the_newest_and_never_an_older_one_by_itself(agent, tmp_path):
    folders = [tmp_path / name for name in "ab"]
    listed = {"local_storage": [{"path": str(folder)} for folder in folders]}
    config = "-config-file=" + agent.write("snapshots.json", json.dumps({"snapshot_agent": {"backup_destinations": listed}}))
    for folder in folders:
        folder.mkdir()
    assert "No snapshot found" in fails(snapshot(agent, "restore", "-newest", config))
    for text in "older", "newer":
        agent.put("/v1/kv/marker", text)
        succeeds(snapshot(agent, "agent", "-interval=0", config))
        if text == "older":
            for archive in tmp_path.glob("?/consul-*"):
                archive.rename(archive.with_name(f"consul-{time.time_ns() // 10**12 * 10**12 - 10**13}.snap"))
    assert "is older than 1ms" in fails(snapshot(agent, "drill", config, "-max-age=1ms"))

    def damage(folder):
        newest = max(folder.iterdir())
        content = newest.read_bytes()
        newest.unlink()
        newest.write_bytes(content[:-20])

    damage(folders[0])
    assert f"Error reading {folders[0]}" in fails(snapshot(agent, "drill", config))
    assert f"Restoring {folders[1]}" in succeeds(snapshot(agent, "restore", "-newest", config))
    damage(folders[1])
    advice = fails(snapshot(agent, "restore", "-newest", config)).split()[-1]
    assert value(agent, "marker") == b"newer"
    succeeds(snapshot(agent, "restore", "-newest", advice, config))
    assert value(agent, "marker") == b"older"


def test_drills_follow_the_snapshots_and_their_check_tells_of_a_lost_key(agent, tmp_path):
    flags = ["agent", "-interval=1s", "-drill-interval=1s", f"-local-path={tmp_path}", f"-age-recipient={age_key(tmp_path / 'key')}"]
    assert "a drill needs the private key" in fails(snapshot(agent, *flags))
    agent.spawn([agent.binary, "snapshot", *flags, f"-age-identity-file={tmp_path}/key", "-metrics-addr=127.0.0.1:9203"], agent.cli_environment())

    def drill_says(status, text):
        return any(it["Name"].endswith("Restore Drill") and it["Status"] == status and text in it["Output"]
                   for it in agent.get("/v1/agent/checks").values())

    wait_until("a drill passes", lambda: drill_says("passing", ".snap.age can be restored"))
    age_key(tmp_path / "other")
    (tmp_path / "other").replace(tmp_path / "key")
    wait_until("a drill fails", lambda: drill_says("critical", "not encrypted to any"))
    assert "drill_failures_total 0" not in get("http://127.0.0.1:9203/metrics")[1]
