"""When checks run, when their status changes, and what follows from it."""
import collections
import http.server
import itertools
import re
import time

from harness import let_pass, pace, wait_until

from . import About, Listed, Setting, scenario
from .names import ask, header
from .timing import seconds_until, side_by_side

# Each scenario has a client agent of its own, and all of them would be too many for one datacenter on a small machine.
CHECKS = Setting("checks")
# Consul looks for services to deregister every 30 s.
REAPING = 35


class Application(http.server.ThreadingHTTPServer):
    """Answers each path with the status that `respond` has for it, and notes the times of requests."""

    def __init__(self, agent):
        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(handler):
                name = handler.path[1:]
                self.requests[name].append(time.monotonic())
                handler.send_response(self.respond[name]())
                handler.end_headers()
                handler.wfile.write(b"the reason")

            def log_message(*_):
                pass

        super().__init__((agent.ip, 81), Handler)
        self.requests = collections.defaultdict(list)
        self.respond = {}
        agent.host(self)

    def handle_error(self, *_):
        """A check that has timed out has closed its connection."""

    def url(self, name, respond):
        self.respond[name] = respond
        return f"http://{self.server_address[0]}:81/{name}"


def status(agent, check):
    return agent.get("/v1/agent/checks")[check]["Status"]


def add_check(agent, name, **fields):
    agent.put("/v1/agent/check/register", {"Name": name, **fields})


@scenario(CHECKS)
def test_only_a_service_that_stays_critical_is_deregistered(side):
    agent = side.new_client("reaping")
    application = Application(agent)

    def register(name, **check):
        agent.put("/v1/agent/service/register", {"Name": name, "Check": {"DeregisterCriticalServiceAfter": "1m", **check}})

    def exists(name):
        return name in agent.get("/v1/agent/services")

    def removal(name, earliest=60, **check):
        register(name, **check)
        seconds = seconds_until(lambda: not exists(name), 150, pause=1)
        return {"early": seconds < earliest - 2, "seconds": About(seconds, REAPING)}

    def registers_again(name, **check):
        began = time.monotonic()
        url = application.url(name, lambda: 200 if time.monotonic() - began > 70 else 500)
        register(name, HTTP=url, Interval="2s")
        let_pass(45, "most of the period")
        register(name, HTTP=url, Interval="2s", **check)
        let_pass(65, "the rest of the period, and the time to reap")
        return exists(name)

    def survives(name, **check):
        register(name, **check)
        let_pass(110, "the period, and the time to reap")
        return exists(name)

    def in_maintenance():
        register("maintained", TTL="1h", Status="passing")
        agent.put("/v1/agent/service/maintenance/maintained?enable=true")
        let_pass(110, "the period, and the time to reap")
        return exists("maintained")

    flapping = itertools.cycle([500] * 20 + [429])
    return side_by_side({
        "always failing": lambda: removal("failing", HTTP=application.url("failing", lambda: 500), Interval="2s"),
        "a period below the minimum": lambda: removal("short", TCP=f"{agent.ip}:1", Interval="2s", DeregisterCriticalServiceAfter="1s"),
        "a TTL that is never renewed": lambda: removal("silent", earliest=80, TTL="20s"),
        "registered again": lambda: registers_again("again"),
        "registered again with another timeout": lambda: registers_again("changed", Timeout="1s"),
        "before its first check": lambda: survives("rare", HTTP=application.url("rare", lambda: 200), Interval="1000h"),
        "before its TTL has passed": lambda: survives("patient", TTL="1h"),
        "a warning now and then": lambda: survives("flapping", HTTP=application.url("flapping", lambda: next(flapping)), Interval="2s"),
        "in maintenance": in_maintenance,
    })


@scenario(CHECKS)
def test_checks_run_at_their_interval_and_begin_at_random(side):
    agent = side.new_client("intervals")
    application = Application(agent)

    def after(seconds):
        return lambda: let_pass(seconds, "a slow application") or 200

    delays = {}
    for number in range(40):
        add_check(agent, f"first-{number}", HTTP=application.url(f"first-{number}", lambda: 200), Interval="30s")
        delays[f"first-{number}"] = time.monotonic()
    add_check(agent, "quick", HTTP=application.url("quick", lambda: 200), Interval="3s")
    add_check(agent, "too-quick", HTTP=application.url("too-quick", lambda: 200), Interval="100ms")
    add_check(agent, "slow", HTTP=application.url("slow", after(2)), Interval="3s")
    add_check(agent, "timeout", HTTP=application.url("timeout", after(20)), Interval="3s", Timeout="2s")
    add_check(agent, "default-timeout", HTTP=application.url("default-timeout", after(20)), Interval="3s")
    let_pass(45, "the measurement")

    def period(name):
        times = application.requests[name]
        return About((times[-1] - times[0]) / (len(times) - 1), 0.7)

    firsts = [application.requests[name][0] - registered for name, registered in delays.items()]
    return {name: period(name) for name in ["quick", "too-quick", "slow", "timeout", "default-timeout"]} | {
        "first runs": [About(min(firsts), 9), About(sum(firsts) / len(firsts), 9), About(max(firsts), 9)]}


@scenario(CHECKS)
def test_a_status_changes_after_enough_results_in_a_row(side):
    agent = side.new_client("thresholds")
    application = Application(agent)

    def statuses(name, results, **fields):
        """Each run shows the status that the runs before it have left."""
        codes, seen = iter(results), []

        def respond():
            seen.append(status(agent, name)[0])
            return {"p": 200, "w": 429, "c": 500}[next(codes, "p")]

        add_check(agent, name, HTTP=application.url(name, respond), Interval="1s", **fields)
        wait_until("all runs", lambda: len(seen) > len(results), 120)
        return "".join(seen[:len(results) + 1])

    both = {"SuccessBeforePassing": 2, "FailuresBeforeCritical": 3}
    return side_by_side({
        "no thresholds": lambda: statuses("none", "pcwpwc"),
        "from critical": lambda: statuses("critical", "ppccpcccpcpp", **both),
        "from passing": lambda: statuses("passing", "ccccppp", Status="passing", **both),
        "warnings": lambda: statuses("warnings", "ppwpccwcccwwp", **both),
    })


@scenario(CHECKS)
def test_a_ttl_expires_and_the_catalog_follows(side):
    agent = side.new_client("ttl")
    agent.put("/v1/agent/service/register", {"Name": "ttl", "Check": {"TTL": "8s"}})
    side.clients[0].put("/v1/agent/service/register", {"Name": "alias", "Check": {"AliasService": "ttl", "AliasNode": "ttl"}})

    def listed():
        return bool(side.servers[0].get("/v1/health/service/ttl?passing"))

    def output():
        return side.servers[0].get("/v1/health/checks/ttl")[0]["Output"]

    observed = {}
    agent.put("/v1/agent/check/pass/service:ttl?note=one")
    observed["passing in the catalog"] = About(seconds_until(listed), 3)
    observed["an alias follows"] = About(seconds_until(lambda: status(side.clients[0], "service:alias") == "passing"), 3)
    agent.put("/v1/agent/check/pass/service:ttl?note=two")
    let_pass(4, "half of the TTL")
    observed["a new output alone"] = output()
    agent.put("/v1/agent/check/pass/service:ttl?note=three")
    observed["critical in the catalog"] = About(seconds_until(lambda: not listed()), 3)
    wait_until("the check itself is critical", lambda: side.servers[0].get("/v1/health/checks/ttl")[0]["Status"] == "critical")
    observed["the last output is kept"] = "three" in output()
    return observed


@scenario(CHECKS)
def test_what_a_new_registration_does_to_the_status(side):
    agent = side.new_client("again")

    def after(name, check, path=""):
        agent.put("/v1/agent/service/register", {"Name": name, "Checks": [{"CheckID": name, "TTL": "1h"}, {"CheckID": f"{name}-2", "TTL": "1h"}]})
        agent.put(f"/v1/agent/check/pass/{name}?note=well")
        agent.put(f"/v1/agent/service/register{path}", {"Name": name, "Checks": [{"CheckID": name, **check}] if check else []})
        return {key: (it["Status"], it["Output"]) for key, it in sorted(agent.get("/v1/agent/checks").items()) if it["ServiceID"] == name}

    add_check(agent, "node", TTL="1h")
    agent.put("/v1/agent/check/pass/node?note=well")
    add_check(agent, "node", TTL="1h")
    return {
        "the same": after("same", {"TTL": "1h"}), "another TTL": after("longer", {"TTL": "2h"}),
        "with a status": after("status", {"TTL": "1h", "Status": "warning"}), "another kind": after("kind", {"TCP": "127.0.0.1:1", "Interval": "1000h"}),
        "without checks": after("bare", None), "replacing": after("replacing", {"TTL": "1h"}, "?replace-existing-checks"),
        "a check of the node": status(agent, "node"),
    }


@scenario(CHECKS)
def test_maintenance_and_statuses_across_a_reload_and_a_restart(side):
    agent = side.new_client("maintenance", {"leave_on_terminate": False})
    for name in "kept", "expiring", "paused":
        agent.put("/v1/agent/service/register", {"Name": name, "Check": {"TTL": "30s" if name == "expiring" else "1h"}})
        agent.put(f"/v1/agent/check/pass/service:{name}?note=well")
    renewed = time.monotonic()
    agent.put("/v1/agent/service/maintenance/paused?enable=true&reason=release")

    def state():
        let_pass(4, "each side gets the same time to sync")
        checks = {it["CheckID"]: (it["Status"], it["Notes"]) for it in side.servers[0].get("/v1/health/node/maintenance")}
        return checks, [header(ask(agent, f"{name}.service.consul")) for name in ("kept", "paused")]

    observed = {"at first": state()}
    agent.put("/v1/agent/reload")
    observed["after a reload"] = state()
    agent.restart()
    observed["after a restart"] = state()
    seconds_until(lambda: status(agent, "service:expiring") == "critical")
    observed["the TTL ends"] = About(time.monotonic() - renewed, 4)
    agent.put("/v1/agent/service/maintenance/paused?enable=false")
    agent.put("/v1/agent/maintenance?enable=true&reason=disk")
    observed["the node in maintenance"] = state()
    agent.put("/v1/agent/maintenance?enable=false")
    observed["in the end"] = state()
    return observed


@scenario(CHECKS, listed={"*-status: the reason": Listed("with the reason", ours=True)})
def test_the_log_warns_of_checks_that_fail_from_the_start(side):
    agent = side.new_client("logged", {"enable_script_checks": True})
    application = Application(agent)
    # Each with words that say why it fails.
    checks = {
        "tcp-refused": ({"TCP": f"{agent.ip}:1"}, "refused"), "http-refused": ({"HTTP": f"http://{agent.ip}:1"}, "refused"),
        "http-status": ({"HTTP": application.url("status", lambda: 503)}, "503 Service"),
        "script-status": ({"Args": ["sh", "-c", "echo no quorum; exit 2"]}, "no quorum"),
        "script-missing": ({"Args": ["/nonexistent"]}, "no such file"), "script-slow": ({"Args": ["sleep", "9"], "Timeout": "1s"}, "timed out"),
    }
    for name, (fields, _) in checks.items():
        add_check(agent, name, Interval="2s", **fields)
    add_check(agent, "ttl-missed", TTL="2s")
    add_check(agent, "http-passing", HTTP=application.url("passing", lambda: 200), Interval="2s")
    let_pass(12, "every check fails several times")
    warnings = [line.lower() for line in agent.log.read_text().splitlines() if re.search(r"\[(WARN|ERROR)\]", line)]
    return {f"{name}: a warning": any(name in line for line in warnings) for name in [*checks, "ttl-missed", "http-passing"]} | {
        f"{name}: the reason": any(name in line and reason.lower() in line for line in warnings) for name, (_, reason) in checks.items()}


@scenario(CHECKS)
def test_the_agent_repairs_what_others_change_in_the_catalog(side):
    agent = side.new_client("repairing")
    server = side.servers[0]
    for name in "removed", "retagged", "overridden":
        agent.put("/v1/agent/service/register", {"Name": name, "Tags": ["own"], "EnableTagOverride": name == "overridden"})

    def catalog():
        return {name: it["Tags"] for name, it in server.get("/v1/catalog/node/repairing")["Services"].items()}

    wait_until("all are in the catalog", lambda: len(catalog()) == 3)
    let_pass(5, "the syncs after the start, which would repair it early")
    server.put("/v1/catalog/deregister", {"Node": "repairing", "ServiceID": "removed"})
    for name in "retagged", "overridden", "foreign":
        service = {"Service": name, "Tags": ["foreign"], "EnableTagOverride": name == "overridden"}
        server.put("/v1/catalog/register", {"Node": "repairing", "Address": agent.ip, "SkipNodeUpdate": True, "Service": service})
    wait_until("a full sync", lambda: "removed" in catalog(), 150)
    let_pass(3, "each side gets the same time to end its sync")
    return {"the catalog": catalog(), "the agent": {name: it["Tags"] for name, it in agent.get("/v1/agent/services").items()}}


@scenario(CHECKS)
def test_new_outputs_reach_the_catalog_after_the_update_interval(side):
    agent = side.new_client("outputs", {"check_update_interval": "20s", "enable_script_checks": True})
    agent.put("/v1/agent/service/register", {"Name": "outputs", "Checks": [
        {"CheckID": f"changing-{number}", "Args": ["date", "+%s"], "Interval": "2s"} for number in range(4)]})
    let_pass(10, "the first results, which are synced at once")
    outputs = set()
    for _ in range(90):
        outputs |= {(it["CheckID"], it["Output"]) for it in side.servers[0].get("/v1/health/checks/outputs?stale")}
        pace(1)
    return {"outputs of a check in 90 s": About(len(outputs) / 4, 2)}


@scenario(CHECKS, listed={"maintenance[?]enable=true": Listed("turns critical together with the node", ours="critical")})
def test_a_sidecar_follows_its_service(side):
    agent = side.new_client("sidecars")
    agent.put("/v1/agent/service/register", {"Name": "meshed", "Port": 80, "Connect": {"SidecarService": {}},
                                             "Check": {"TTL": "1h", "Status": "passing", "DeregisterCriticalServiceAfter": "1m"}})

    def alias():
        let_pass(3, "each side gets the same time to update the alias")
        return status(agent, "service:meshed-sidecar-proxy:2")

    agent.put("/v1/agent/check/warn/service:meshed")
    wait_until("the alias has a result", lambda: alias() == "warning", 90)
    observed = {}
    for step in ["check/pass/service:meshed", "service/maintenance/meshed?enable=true", "service/maintenance/meshed?enable=false",
                 "maintenance?enable=true", "maintenance?enable=false", "check/fail/service:meshed"]:
        agent.put(f"/v1/agent/{step}")
        observed[step] = alias()
    wait_until("the service is deregistered", lambda: "meshed" not in agent.get("/v1/agent/services"), 120)
    let_pass(3, "each side gets the same time to sync")
    return observed | {"what remains": (list(agent.get("/v1/agent/services")), list(agent.get("/v1/catalog/node/sidecars")["Services"]))}
