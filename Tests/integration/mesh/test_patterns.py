"""Regular expressions mean what they mean to RE2: in filters, in config entries, and to both proxies."""
import contextlib
import random
import urllib.parse

import pytest
import re2
from harness import Agent, get, wait_until

from . import patterns
from .calls import ask, who
from .marks import envoy_only


def compiled(pattern, encoding=re2.Options.Encoding.UTF8):
    options = re2.Options()
    options.encoding = encoding
    options.log_errors = False
    try:
        return re2.compile(pattern.encode(), options)
    except re2.error:
        return None


def router(*matches):
    routes = [{"Match": {"HTTP": match}, "Destination": {"Service": "other"}} for match in matches]
    return {"Kind": "service-router", "Name": "api", "Routes": routes}


def differences(agent, seed, count, reference=compiled):
    """The random patterns that a filter accepts or matches in another way than the reference."""
    rng = random.Random(seed)
    texts = {f"s{number}": patterns.text(rng) for number in range(20)}
    for name, text in texts.items():
        agent.register(name, name, agent.ip, 80, Meta={"text": text})
    found = []
    outcomes = set()
    with contextlib.closing(agent.client()) as client:
        for pattern in (patterns.pattern(rng) for _ in range(count)):
            query = urllib.parse.urlencode({"filter": f"Meta.text matches `{pattern}`"})
            response = client.call("GET", f"/v1/agent/services?{query}")
            ours = set(response.json()) if response.status == 200 else None
            program = reference(pattern)
            theirs = program and {name for name, text in texts.items() if program.search(text.encode())}
            outcomes.add("refused" if ours is None else len(ours))
            if ours != theirs:
                found.append((pattern, ours, theirs, texts))
    assert outcomes > {"refused", 0, len(texts)}, "some patterns are refused, and others match no, some or all texts"
    return found


@pytest.mark.extended
@pytest.mark.duration(15)
def test_filters_accept_and_match_what_re2_does(binary, seed):
    with Agent(binary) as agent:
        assert not differences(agent, seed, 4000)[:3]


@pytest.mark.parametrize("liar", [
    pytest.param(lambda pattern: compiled(f"(?s){pattern}") if compiled(pattern) else None, id="a dot matches a line break"),
    pytest.param(lambda pattern: compiled(pattern) or compiled("$^a"), id="accepts every pattern"),
])
@pytest.mark.extended
def test_the_comparison_with_re2_notices_a_wrong_engine(binary, liar):
    with Agent(binary) as agent:
        assert differences(agent, 0, 1000, liar)


def test_routes_and_intentions_know_unicode_classes(mesh, api):
    mesh.speak("other")
    mesh.service("other", 9091)
    mesh.sidecars("other")
    mesh.configure(router({"PathRegex": r"/\pL+"}, {"Header": [{"Name": "x-name", "Regex": r"\p{Latin}..ж"}]},
                          {"QueryParam": [{"Name": "q", "Regex": r"\Q1+1"}]}))
    permissions = [{"Action": "deny", "HTTP": {"PathRegex": r"/\p{Lu}\PL"}}, {"Action": "allow", "HTTP": {"PathPrefix": "/"}}]
    mesh.configure({"Kind": "service-intentions", "Name": "api", "Sources": [{"Name": "web", "Permissions": permissions}]})
    wait_until("both entries apply", lambda: who(api, "/abc") == "other" and ask(api, "/A1")[0] == 403)
    assert [who(api, path) for path in ("/a1", "/1?q=1+1", "/1?q=11")] == ["api", "other", "api"]
    # Proxies match bytes.
    assert [who(api, "/1", {"x-name": name.encode()}) for name in ("aβж", "abcж", "aββж")] == ["other", "other", "api"]


@envoy_only
def test_envoy_takes_every_pattern_that_an_entry_may_have(mesh):
    mesh.speak("api")
    mesh.speak("other")
    mesh.service("web", 8080, upstreams={"api": 9191})
    proxy, = mesh.sidecars("web")
    refusal = mesh.agent.request("PUT", "/v1/config", router({"PathRegex": "/(?!admin)"}))
    assert refusal.status != 200 and "Route[0] PathRegex is not a valid regular expression" in refusal.text
    for pattern in r"\pL{450}", r"\x{4e16}", "(?P<é>a)":
        assert mesh.agent.request("PUT", "/v1/config", router({"PathRegex": pattern})).status != 200, pattern

    rng = random.Random(2)
    valid = [pattern for pattern in (patterns.pattern(rng) for _ in range(300))
             if compiled(pattern) and compiled(pattern, re2.Options.Encoding.LATIN1)]
    largest = [r"\pL{400}", ".{1000}" * 20, "(?P<twice>a)(?P<twice>b)"]
    mesh.configure(router(*({"PathRegex": pattern} for pattern in valid + largest)))
    wait_until("Envoy has the routes", lambda: "twice" in get(f"http://{proxy.admin}/config_dump?resource=dynamic_route_configs")[1])
    assert "refused" not in mesh.consul("connect", "proxies")
