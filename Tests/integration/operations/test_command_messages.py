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


def test_a_slip_that_succeeds_gets_a_warning(agent):
    check = agent.write("check.hcl", 'service { name = "a" check { http = "127.0.0.1:80/health" interval = "1s" } }')
    entry = agent.write("entry.hcl", 'Kind = "service-intentions" Name = "worker" Sources = [{ Name = "wbe", Action = "allow" }]')
    base = agent.write("base.hcl", 'data_dir = "/tmp/unused" bind_addr = "127.0.0.1"')
    for command, warning in {
        "kv put app/y -token=secret": "-token is taken as an argument", "members -wan x -detailed": "-detailed is taken as an argument",
        "kv delete app/": "add -recurse", "kv delete app/db": "keys below app/db/ are still there",
        "services export -name=web -consumer-peers=nope": 'no peering "nope"', "intention create worker wbe": 'did you mean "web"?',
        f"config write {entry}": 'did you mean "web"?',
        f"services register {check}": "begin its URL with http://", f"validate {base} {check}": "begin its URL with http://",
    }.items():
        errors = agent.cli(*command.split()).stderr
        assert warning in errors and "secret" not in errors, (command, errors)
    for command in "kv put -- app/y -token=secret", "kv put app/y -5", "kv delete app/y", "intention create * web":
        assert agent.cli(*command.split()).stderr == "", command


def test_an_error_says_what_to_type(agent):
    wrong = agent.write("wrong.hcl", 'retry_join = "x"\nchecks = [\n{ ttl = "1s" },\n{ name = "a"\ninterval = 10 }]')
    entry = agent.write("entry.hcl", 'Kind = "service-resolver"\nName = "a"\nconnect_timeout = "x"')
    for command, token, advice in [
        ("members -http-addr=127.0.0.1:1", ROOT, "No agent answers at the address from -http-addr"),
        ("kv get a", "unknown", "comes from CONSUL_HTTP_TOKEN"), ("kv get a", ROOT + "\r", "CONSUL_HTTP_TOKEN ends in a carriage return"),
        ("kv put a b", "", "No token was given"), ("kv get a -detailed", ROOT, "Put flags before the arguments"),
        ("acl policy create -name=p -rules acl.hcl", ROOT, "write @acl.hcl"), ("kv import kv.json", ROOT, "write @kv.json"),
        ("kv get -datacenter=dc9 a", ROOT, "consul catalog datacenters"),
        (f"validate {wrong}", ROOT, """'retry_join' (line 1) must be a list, not "x": write ["x"]"""),
        (f"validate {wrong}", ROOT, """(line 5) must be a duration, not 10: write it with a unit, such as "10s\""""),
        (f"config write {entry}", ROOT, "(line 3)"), (f"snapshot restore {entry}", ROOT, "not an archive"),
        (f"config write {entry}", ROOT, "A duration has a unit"), (f"snapshot inspect {entry}", ROOT, "not an archive"),
        ("acl token update -accessor-id=0 -policy-name=a -append-policy-name=b", ROOT, "pass only one of them"),
    ]:
        result = agent.cli(*command.split(), token=token, check=False)
        assert result.returncode and advice in result.stderr, (command, result.stderr)


@pytest.mark.parametrize("key", ["No cluster leader", "a: ACL not found", "No path to datacenter"])
def test_a_key_that_reads_like_an_error_gets_no_advice(agent, key):
    assert agent.cli("kv", "get", key, check=False).stderr == f"Error! No key exists at: {key}\n"


def test_what_consul_refuses_or_stores_once(agent):
    for path in "/v1/internal/ui/catalog-overview", f"/v1/coordinate/node/{agent.name}":
        assert agent.request("GET", path, token="").status == 403, path
    twice = [{"TemplateName": "builtin/dns", "Datacenters": [name]} for name in ("dc1", "dc2", "dc1")]
    stored = agent.put("/v1/acl/token", {"TemplatedPolicies": twice})["TemplatedPolicies"]
    assert [policy["Datacenters"] for policy in stored] == [["dc1", "dc2"]]
    for path, knows_leader in ("service/web?cached", "false"), ("connect/web?cached", "false"), ("service/web?cached&near=_agent", "true"):
        assert agent.request("GET", f"/v1/health/{path}").headers["X-Consul-KnownLeader"] == knows_leader, path
