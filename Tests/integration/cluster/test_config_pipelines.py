"""What a pipeline that applies config entries can rely on."""
import concurrent.futures
import json

import pytest
from harness import Agent
from harness.secured import ACCESS_CONTROL, ROOT_TOKEN, create_token
from mesh.certificates import self_signed

from .test_config_history import apply, config, defaults, protocols


@pytest.fixture
def agent(binary):
    with Agent(binary, "127.1.35.1", ACCESS_CONTROL, token=ROOT_TOKEN) as agent:
        yield agent


def intentions(destination, source, action):
    return {"Kind": "service-intentions", "Name": destination, "Sources": [{"Name": source, "Action": action}]}


def test_two_diverging_commits_never_leave_a_blend(agent, tmp_path):
    commits = [{"a": "grpc", "b": "http"}, {"a": "http", "b": "grpc"}]
    for number, commit in enumerate(commits):
        (tmp_path / str(number)).mkdir()
        for name, protocol in commit.items():
            (tmp_path / str(number) / f"{name}.json").write_text(json.dumps(defaults(name, protocol)))

    def by_command(number):
        return agent.cli("config", "apply", "-set=mesh", str(tmp_path / str(number)), check=False).returncode == 0

    def by_request(number):
        return bool(agent.put("/v1/config-apply?set=mesh", {"Entries": [defaults(*it) for it in commits[number].items()]}))

    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        for pipeline in [by_command, by_request] * 15:
            apply(agent, [defaults("a"), defaults("b")], "-set=mesh")
            succeeded = list(pool.map(pipeline, range(2)))
            assert protocols(agent) in [commit for commit, is_done in zip(commits, succeeded, strict=True) if is_done]


def test_harm_stops_a_pipeline_and_an_apply_promises_no_undo_that_would_fail(agent):
    upstreams = [{"DestinationName": "db", "LocalBindPort": 9191}]
    agent.register("web", "web", agent.ip, 80, Connect={"SidecarService": {"Proxy": {"Upstreams": upstreams}}})
    agent.register("db", "db", agent.ip, 81, Connect={"Native": True})
    certificate, key = self_signed(agent.folder)
    allowed = intentions("db", "web", "allow")
    entries = [allowed, {"Kind": "inline-certificate", "Name": "shop", "Certificate": certificate.read_text(), "PrivateKey": key.read_text()}]
    apply(agent, entries, "-set=mesh -fail-on-harm")
    for changed, reason in [([intentions("db", "web", "deny"), entries[1]], "web -> db: becomes denied"), ([allowed], "keeps no private keys")]:
        for command in "diff", "apply":
            stopped = config(agent, f"{command} -set=mesh -prune -fail-on-harm", changed)
            assert stopped.returncode == 3 and reason in stopped.stderr
    assert config(agent, "diff -set=mesh -prune -fail-on-harm", entries).returncode == 0
    pruned = config(agent, "apply -set=mesh -prune", [allowed], check=True).stdout
    assert "A rollback cannot undo it." in pruned and "-undo" not in pruned


def test_the_history_of_a_public_entry_needs_a_permission(agent):
    for secret in "former", "current":
        index = apply(agent, [{"Kind": "proxy-defaults", "Name": "global", "Config": {"password": secret}}])
    agent.token = ""
    assert "current" in config(agent, "read -kind=proxy-defaults -name=global", check=True).stdout
    for words in ["history -diff", "history -format=json", "history -diff -kind=proxy-defaults -name=global", f"rollback -dry-run -undo={index}"]:
        refused = config(agent, words)
        assert refused.returncode == 1 and "former" not in refused.stdout + refused.stderr and "no changes" not in refused.stderr
    agent.token = ROOT_TOKEN
    agent.token = create_token(agent, 'mesh = "read"')
    assert "former" in config(agent, "history -diff", check=True).stdout


def test_an_apply_gives_and_keeps_virtual_ips_as_single_writes_do(agent):
    def gateway(service):
        return {"Kind": "terminating-gateway", "Name": "out", "Services": [{"Name": service}]}

    def addresses():
        return [agent.get(f"/v1/discovery-chain/{name}")["Chain"]["AutoVirtualIPs"] for name in ("mail", "db")]

    agent.put("/v1/catalog/register", {"Node": "legacy", "Address": "192.0.2.1", "Service": {"Service": "mail"}})
    apply(agent, [gateway("mail"), intentions("db", "web", "allow")])
    before = addresses()
    apply(agent, [gateway("*")])
    assert all(before) and addresses() == before
