"""On every route, two namespaces or two partitions with equal contents never meet, and the token of one learns nothing of the other."""
import concurrent.futures
import functools
import re

import pytest
from harness import wait_until, wait_until_passes

from .routes import ROUTES
from .teams import Team

# Their responses have no end. test_mesh.py has the tap.
STREAMS = {"/v1/agent/monitor", "/v1/agent/metrics/stream", "/v1/internal/ui/tap/:service"}
ALL_READS = [route for route in ROUTES if route.method == "GET" and route.pattern not in STREAMS]
# They show nothing of what a team has stored. test_mesh.py lists running proxies.
WITHOUT_DATA = {
    "/v1/acl/templated-policies", "/v1/acl/templated-policy/name/:name", "/v1/connect/intentions/check", "/v1/connect/intentions/:id",
    "/v1/agent/connect/proxies", "/v1/internal/ui/catalog-doctor", "/v1/internal/ui/catalog-overview",
}
# A certificate outlives its namespace.
LEAF = "/v1/agent/connect/ca/leaf/:service"
# Looking at it changes it, seconds later.
TOKEN_USES = "/v1/acl/token-uses"
# Their index is a position in the log, which all namespaces share: docs/reference/limits.md.
FEEDS = {"/v1/kv-changes/:prefix", "/v1/kv-list/:prefix", "/v1/kv-history/:key", "/v1/catalog/changes", "/v1/catalog/contents", "/v1/catalog/history",
         "/v1/config-history", "/v1/acl/policy-history"}


@pytest.fixture(params=["namespace", "partition"])
def teams(request, agent, join):
    both = Team("crimson", request.param), Team("turquoise", request.param)
    for team in both:
        if team.level == "partition":
            agent.put("/v1/partition", {"Name": team.name})
            # Its own coordinate would change what the team sees.
            team.agent = join(team.name, sync_coordinate_interval_min="1h")
        team.fill(team.agent or agent)
    if request.param == "partition":
        wait_until("the leader has written the coordinates", lambda: all(agent.ask(f"/v1/coordinate/nodes?{team.scope}") for team in both))
    wait_until("the agents have reported", lambda: all(agent.get(f"/v1/connect/intentions/audit?{team.scope}")["Calls"] for team in both))
    yield both
    connection.cache_clear()


def reads(team):
    return [route for route in ALL_READS if route.is_scoped_for(team)]


def writes(team):
    """What removes comes last, and parts go before the whole."""
    return sorted((route for route in reversed(ROUTES) if route.method != "GET" and route.is_scoped_for(team)), key=lambda route: route.removes)


def asked(agent, route, team):
    """Teams share the caches of one agent. Only routes about the agent itself need one in the team's partition."""
    return team.agent if team.agent and route.pattern.startswith("/v1/agent/") else agent


@functools.cache
def connection(agent, token):
    """A handshake for each of the thousands of requests would take most of the time."""
    return agent.client(token=token)


def ask(agent, route, team, *options, token=None, ids=None, beside=None):
    return connection(asked(agent, route, beside or team), token).call(route.method, route.path(ids or team, *options), route.body(team))


def observation(route, response):
    """All that a caller can tell answers apart by."""
    index = None if route.pattern in FEEDS else response.consul_index
    # The caveats of a report change as it gets older.
    text = re.sub(r',"Caveats":\[[^]]*]', "", response.text)
    return response.status, index, response.headers.get("X-Consul-Results-Filtered-By-ACLs"), text


def view(agent, team, *options, token=None, routes=None):
    return {str(route): observation(route, ask(agent, route, team, *options, token=token)) for route in routes or reads(team)
            if route.pattern != TOKEN_USES}


def differences(first, second):
    return {route: (first[route], second[route]) for route in first if first[route] != second[route]}


def settled_view(agent, team, *options, **more):
    """Agents and the leader follow a write with writes of their own."""
    def twice():
        first = view(agent, team, *options, **more)
        assert not differences(first, view(agent, team, *options, **more))
        return first

    return wait_until_passes("two views agree", twice)


def mistakes(agent, teams):
    """The second team asks whatever the first has just put into a cache or a stream."""
    found = []
    for route in reads(teams[0]):
        modes = ["", "stale", "consistent"] + ["cached"] * ("cached" in route.parameters) + ["index=1&wait=1ms"] * (route.pattern not in FEEDS)
        for mode in modes:
            for own, other in teams, reversed(teams):
                for way, options, token in ("parameter", [own.scope], None), ("token", [], own.token):
                    response = ask(agent, route, own, mode, *options, token=token)
                    has_own = route.pattern in WITHOUT_DATA or (response.status == 200 and own.is_in(response.text))
                    if other.is_in(response.text) or not has_own:
                        found.append(f"{route} {mode} by {way}: {response.status} {response.text[:300]}")
        if any(team.is_in(ask(agent, route, Team("default")).text) for team in teams):
            found.append(f"{route}: in the default {teams[0].level}")
    return found


@pytest.mark.duration(30)
def test_reads_stay_with_their_team_also_after_a_restart_and_a_restore(cluster, agent, teams):
    def none():
        assert not (found := mistakes(agent, teams)), "\n".join(found)

    wait_until_passes("the agent has every proxy's configuration", none)
    archive = agent.request("GET", "/v1/snapshot").body
    for member in [*cluster.agents, *filter(None, (team.agent for team in teams))]:
        member.restart()
    connection.cache_clear()
    cluster.wait_until_whole()
    wait_until_passes("all is back after the restart", none)
    stored = [route for route in reads(teams[0]) if not route.pattern.startswith("/v1/agent/") and route.pattern not in FEEDS]
    agent.call("DELETE", f"/v1/{teams[0].level}/{teams[0].name}")
    host = teams[0].agent or agent
    wait_until("its agent has noticed", lambda: "its namespace was deleted" in host.log.read_text())
    agent.put("/v1/snapshot", archive)
    wait_until_passes("its service registers again", lambda: host.put(f"/v1/agent/service/register?{teams[0].scope}", teams[0].local_service()))
    for route in stored:
        for own, other in teams, reversed(teams):
            text = ask(agent, route, own, token=own.token).text
            assert not other.is_in(text) and (own.is_in(text) or route.pattern in WITHOUT_DATA), f"{route}: {text}"


@pytest.mark.duration(15)
@pytest.mark.parametrize("ids", ["own", "of the other"])
def test_no_write_changes_what_another_team_sees(agent, teams, ids):
    writer, other = teams
    everywhere = [route for route in reads(other) if "ns=*" in route.parameters]

    def views():
        return view(agent, other, token=other.token) | {
            f"{route} in all": seen for route, seen in view(agent, other, "ns=*", token=other.token, routes=everywhere).items()}

    settled_view(agent, other, token=other.token)
    before = views()
    assert not [route for route, seen in before.items() if writer.is_in(seen[-1])]
    refused = []
    for route in writes(writer):
        response = ask(agent, route, writer, writer.scope, token=writer.token, ids=writer if ids == "own" else other)
        assert other.name not in response.text, route
        if response.status != 200:
            refused.append(f"{route}: {response.status} {response.text}")
    settled_view(agent, writer, token=writer.token)
    assert not differences(before, views())
    # Intentions with ids, prepared queries, virtual IPs and the members of a pool are not a team's to write. The auth method is not
    # one of OIDC, and the token of the peering is invalid.
    unexpected = [text for text in refused if not re.search(r"intentions(/:id)?:|/query|virtual-ip|force-leave|oidc|establish", text)]
    assert ids != "own" or not unexpected, "\n".join(unexpected)


@pytest.mark.extended
@pytest.mark.duration(15)
def test_to_another_team_a_namespace_or_partition_looks_like_one_that_does_not_exist(agent, teams):
    own, other = teams
    absent = Team("vermilion", own.level)
    settled_view(agent, other, token=other.token)
    before = view(agent, other, token=other.token)

    def answer(route, team, *options):
        text = repr(observation(route, ask(agent, route, team, *options, token=own.token, beside=own)))
        for trace in team.name, *team.ids.values():
            text = text.replace(trace, "?")
        return text

    # Whoever has a bearer token may try to log in anywhere.
    routes = [route for route in reads(own) + writes(own) if not re.search("login|oidc", route.pattern)]
    named = [{str(route): answer(route, team, team.scope) for route in routes} for team in (other, absent)]
    assert not differences(*named)
    by_id = [route for route in reads(own) if re.search(":id|:accessor", route.pattern)]
    assert not differences(*[{str(route): answer(route, team) for route in by_id} for team in (other, absent)])
    assert not differences(before, view(agent, other, token=other.token))


def test_the_routes_of_the_datacenter_neither_tell_nor_obey_a_team(agent, teams):
    own, other = teams
    # These change nothing but the caller's own login.
    harmless = {"/v1/internal/ui/parse/:syntax", "/v1/internal/ui/match-permissions", "/v1/acl/logout"}
    found = []
    for route in ROUTES:
        if route.is_scoped_for(own) or route.pattern in harmless:
            continue
        response = ask(agent, route, own, token=own.token, beside=other)
        is_obeyed = route.method != "GET" and response.status == 200 and route.pattern != "/v1/query/:id"
        # A refusal by an agent names its partition, which whoever reaches the agent knows.
        if other.is_in(response.text.replace(f"in namespace {other.name}/default", "")) or is_obeyed:
            found.append(f"{route}: {response.status} {response.text[:300]}")
    assert not found


@pytest.mark.extended
@pytest.mark.duration(15)
def test_blocking_queries_wait_through_the_writes_of_another_team_and_end_with_their_own(agent, teams):
    writer, watcher = teams
    settled = settled_view(agent, watcher, watcher.scope)
    indexes = {route: settled[str(route)][1] for route in reads(watcher) if route.pattern not in {*WITHOUT_DATA, LEAF, TOKEN_USES} and settled[str(route)][1]}
    assert len(indexes) > 30
    with concurrent.futures.ThreadPoolExecutor(len(indexes)) as pool:
        waiting = {route: pool.submit(asked(agent, route, watcher).request, "GET", route.path(watcher, f"{watcher.scope}&index={index}&wait=5m"), timeout=120)
                   for route, index in indexes.items()}
        try:
            for route in writes(writer):
                ask(agent, route, writer, token=writer.token)
            settled_view(agent, writer, token=writer.token)
            assert not [str(route) for route, answer in waiting.items() if answer.done()]
            agent.call("DELETE", f"/v1/{watcher.level}/{watcher.name}")

            def all_have_ended():
                assert not [str(route) for route, answer in waiting.items() if not answer.done()]

            wait_until_passes("the deletion wakes all", all_have_ended)
            assert not [str(route) for route, answer in waiting.items() if writer.is_in(answer.result().text)]
        finally:
            for waited_at in filter(None, (agent, watcher.agent)):
                waited_at.kill()
