"""curl uses HTTP/2 at the HTTPS port of a client agent, with a client certificate and a token."""
import json
import os
import subprocess

import pytest
from harness import DEADLINE, program, wait_until
from harness.secured import ROOT_TOKEN, client_files, https_cluster


class Curl:
    def __init__(self, agent, folder):
        self.agent = agent
        self.folder = folder
        files = client_files(folder)
        self.anonymous = [program("curl", "Debian: curl"), "-q", "-sS", "--noproxy", "*", "--http2", "--cacert", files.ca]
        self.words = [*self.anonymous, "--cert", files.certificate, "--key", files.key, "-H", f"X-Consul-Token: {ROOT_TOKEN}"]

    def __call__(self, path, *arguments, status=200):
        """The body of a response that has to come over HTTP/2."""
        command = [*self.words, "-w", "%{stderr}%{http_version} %{http_code}", *arguments, self.agent.url + path]
        done = subprocess.run(command, capture_output=True, check=False, timeout=2 * DEADLINE, cwd=self.folder)
        assert (done.returncode, done.stderr.decode()) == (0, f"2 {status}"), done.stdout[:300]
        return done.stdout

    def start(self, *arguments):
        return self.agent.spawn([*self.words, "--no-buffer", *arguments])


@pytest.fixture(scope="module")
def curl(binary, tmp_path_factory):
    folder = tmp_path_factory.mktemp("http2")
    cluster = https_cluster(binary, folder, "127.142")
    client, = cluster.clients
    client.config["limits"] = {"overload": {"max_watches": 2}}
    with cluster:
        yield Curl(client, folder)


@pytest.mark.extended
@pytest.mark.duration(15)
def test_a_snapshot_of_several_windows_is_saved_and_restored(curl):
    for number in range(12):
        value = os.urandom(500_000)
        (curl.folder / "value").write_bytes(value)
        assert curl(f"/v1/kv/large/{number}", "-T", "value").strip() == b"true"
    curl("/v1/snapshot", "-o", "backup.snap")
    assert (curl.folder / "backup.snap").stat().st_size > 5_000_000
    curl("/v1/kv/large?recurse", "-X", "DELETE")
    curl("/v1/snapshot", "-T", "backup.snap")
    assert curl("/v1/kv/large/11?raw") == value
    assert len(json.loads(curl("/v1/kv/large?recurse", "--compressed"))) == 12


def test_responses_and_limits_are_those_of_http1(curl):
    assert b"content-encoding: gzip" in curl("/v1/agent/self", "--compressed", "-i")
    assert b"content-length: " in curl("/v1/agent/self", "--head", status=405)
    # The first request of a connection leaves before the server's settings have arrived.
    assert curl("/v1/catalog/nodes?filter=Node==" + "a" * 40_000).strip() == b"[]"
    (curl.folder / "value").write_bytes(b"x" * 3_000_000)
    assert b"too large" in curl("/v1/kv/a", "-T", "value", status=413)
    assert b"too large" in curl("/v1/kv/a", "-T", "value", "-H", "Content-Length:", status=413)


def test_a_client_without_a_certificate_is_refused_and_logged(curl):
    assert subprocess.run([*curl.anonymous, f"{curl.agent.url}/v1/status/leader"], capture_output=True, check=False).returncode != 0
    wait_until("the reason is logged", lambda: "peer did not return a certificate" in curl.agent.log.read_text())


def test_the_log_is_streamed(curl):
    monitor = curl.start("-i", f"{curl.agent.url}/v1/agent/monitor?loglevel=debug")
    wait_until("a request shows in the stream", lambda: curl("/v1/status/peers") and "/v1/status/peers" in monitor.output())
    assert monitor.output().startswith("HTTP/2 200")
    monitor.stop()


def test_blocking_queries_count_as_watches_until_their_client_is_gone(curl):
    path = "/v1/kv/watched?index=999999&wait="
    waiting = curl.start("--parallel", "-i", *[f"{curl.agent.url}{path}10m"] * 3)
    wait_until("two wait, and the third is refused", lambda: "HTTP/2 429" in waiting.output())
    curl(f"{path}1ms", status=429)
    waiting.stop()
    wait_until("they have ended", lambda: curl.agent.request("GET", f"{path}1ms").status == 404)
