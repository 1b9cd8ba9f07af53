"""Commands say what was hidden from them or mistyped, in plain words."""
import re
import subprocess

import pytest
from harness import Agent

ROOT = "e8a1c0de-5eed-4a11-9b00-0000000000a2"
ACL = {"acl": {"enabled": True, "default_policy": "deny", "tokens": {"initial_management": ROOT, "agent": ROOT}}}
INTERNALS = re.compile(r"NIO|ChannelError|ParserError|BoringSSL|OPENSSL|errno|Optional\(|Swift|ASN1|invalid constant|\w+Error\(|0x[0-9a-f]{6}")


@pytest.fixture
def agent(binary):
    with Agent(binary, "127.0.0.1", ACL, token=ROOT) as agent:
        for key in "app/db/host", "app/db/port", "other/a", "odd;name":
            agent.put(f"/v1/kv/{key}", b"1")
        for name in "web", "worker":
            agent.register(name, name, agent.ip, 80)
        yield agent


def token_with(agent, rules):
    agent.put("/v1/acl/policy", {"Name": "limited", "Rules": rules})
    return agent.put("/v1/acl/token", {"Policies": [{"Name": "limited"}]})["SecretID"]


def test_what_acls_hide_is_said_and_an_empty_backup_fails(agent):
    limited = token_with(agent, 'key_prefix "app/" { policy = "read" }\nservice "web" { policy = "read" }')
    for command in "kv export", "kv get -recurse", "kv get -keys", "catalog services", "catalog nodes", "members":
        assert "ACLs" not in agent.cli(*command.split()).stderr, command
        assert "ACLs have hidden" in agent.cli(*command.split(), token=limited, check=False).stderr, command
        assert "No token was given" in agent.cli(*command.split(), token="", check=False).stderr, command
    for token, prefix in ("", ""), (limited, "other/"):
        refused = agent.cli("kv", "export", prefix, token=token, check=False)
        assert (refused.returncode, refused.stdout) == (1, "")
    assert agent.cli("kv", "export", "app/", token=limited).stderr == ""
    assert agent.cli("kv", "export", "absent/").stdout == "[]\n"
    agent.put("/v1/acl/token/00000000-0000-0000-0000-000000000002", {"Policies": [{"Name": "limited"}]})
    assert agent.cli("kv", "export", "app/", token="").stderr == ""


def test_a_mistake_is_named_with_the_nearest_right_word(agent):
    for command, meant in {
        "memebrs": '"consul members"', "kv gte a": '"consul kv get"', "kv get -recurs a": "-recurse", "acl token list -format=jsn": '"json"',
        "config list -kind=service-default": '"service-defaults"', "watch -type=keyprefx": '"keyprefix"',
        f"validate {agent.write('a.hcl', 'ports { htpp = 1 }')}": '"http"',
    }.items():
        result = agent.cli(*command.split(), check=False)
        assert result.returncode and f"id you mean {meant}?" in result.stderr and len(result.stderr.splitlines()) <= 5, result.stderr


def test_no_failure_shows_the_internals_of_a_library(agent):
    junk = agent.write("junk.pem", "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n")
    addresses = [f"{scheme}://127.0.0.1:{port}" for scheme in ("http", "https") for port in (8300, 8301, 8502, 1)] + ["https://127.0.0.1:8500"]
    agent.put("/v1/agent/service/register", {"Name": "api", "Port": 80, "Connect": {"SidecarService": {"Port": 1}}})
    for command in [f"members -http-addr={address}" for address in addresses] + [
        "connect tap api", "troubleshoot upstreams -envoy-admin-endpoint=127.0.0.1:8502", "join 127.0.0.1:1", f"snapshot restore {junk}",
        f"members -http-addr=https://127.0.0.1:1 -ca-file={junk}", f"members -http-addr=https://127.0.0.1:1 -client-cert={junk} -client-key={junk}",
        f"tls cert create -server -ca={junk} -key={junk}", "agent -dev", f"agent -server -bind=127.0.0.1 -data-dir={junk}",
    ]:
        result = agent.cli(*command.split(), check=False)
        assert result.returncode and not INTERNALS.search(result.stderr + result.stdout), (command, result.stderr, result.stdout)


def test_explain_takes_the_spelling_of_its_own_output(agent):
    first = agent.cli("acl", "explain", "key", "write", "a b").stdout
    right = re.search(r"Right: +(.*)", first)[1]
    assert agent.cli("acl", "explain", right).stdout == first
    assert agent.cli("acl", "explain", "key:write", "on", "a b").stdout == first


def test_completion_knows_services_and_keys(agent):
    def complete(line, *arguments):
        variables = {**agent.cli_environment(), "COMP_LINE": line}
        return subprocess.run([agent.binary, *arguments], env=variables, capture_output=True, text=True, check=True).stdout.split()

    assert complete("consul kv get ") == ["app/", "other/"]
    assert complete("consul kv get app/d") == ["app/db/", "app/db/host", "app/db/port"]
    assert complete("consul intention check web wo") == ["worker"]
    assert complete("consul catalog nodes -service=we") == ["-service=web"]
    assert complete("consul catalog nodes -service=we", "consul", "we", "=") == ["web"]
    assert complete("consul kv get -http-addr=127.0.0.1:1 a") == []
