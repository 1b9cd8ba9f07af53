"""In a random mesh with gateways of all kinds, `consul config diff` names every call that a change stops.

The test has no model of the mesh: it makes the calls before and after each change. PREVIEW_CHANGES sets their number.
"""
import concurrent.futures
import http.client
import json
import os
import random
import socket
import ssl
from typing import NamedTuple

import pytest
from harness import wait_until, wait_until_passes, wait_until_steady

from .calls import ask
from .certificates import self_signed
from .services import Answering, Service

CHANGES = int(os.environ.get("PREVIEW_CHANGES", "6"))
INSIDE, OUTSIDE = ["api", "db"], ["billing", "mail"]
SERVICES = INSIDE + OUTSIDE
SUBSETS = {version: {"Filter": f"Service.Meta.version == {version}"} for version in ("v1", "v2")}
# Seconds for which the answers have to stay the same.
SETTLED = 2


class Call(NamedTuple):
    caller: str
    port: int
    host: str = ""
    path: str = "/"
    uses_tls: bool = False
    upstream: str = ""


CALLS = [
    *(Call("web", port, path=path, upstream=name) for port, name in enumerate(SERVICES, 9191) for path in ("/", "/admin")),
    *(Call("edge", port, host) for port in (9080, 9081) for host in ["shop.example.com", *(f"{name}.ingress.consul" for name in SERVICES)]),
    *(Call("gate", port, host, path, uses_tls) for port in (9443, 9444) for host in ("shop.example.com", "blog.example.com")
      for path in ("/", "/admin") for uses_tls in (False, True)),
]


class RandomEntries:
    """The entries in groups that are valid by themselves. A change replaces one or two groups."""

    def __init__(self, chooser, certificate):
        self.chooser = chooser
        self.certificate = certificate
        self.makers = {"terminating": self.terminating, "ingress": self.ingress, "gateway": self.gateway, "certificate": self.certificates,
                       "routes": self.routes, "chains": self.chains, "intentions": self.intentions}
        self.groups = {name: make(True) for name, make in self.makers.items()}

    def change(self):
        for name in self.chooser.sample(sorted(self.makers), self.chooser.choice([1, 1, 2])):
            # Half of the changes repair a group, so that most calls keep working.
            self.groups[name] = self.makers[name](self.chooser.random() < 0.4)

    def all(self):
        return [{"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": "http"}}, *(it for group in self.groups.values() for it in group)]

    def pick(self, is_sound, sound, *others):
        return sound if is_sound else self.chooser.choice([sound, *others])

    def spelt(self, is_sound, name):
        return self.pick(is_sound, name, name, name, name.upper())

    def terminating(self, is_sound):
        linked = self.pick(is_sound, ["*"], OUTSIDE, ["billing"], ["MAIL"], [])
        entry = {"Kind": "terminating-gateway", "Name": self.pick(is_sound, "out", "out", "OUT", "other"), "Services": [{"Name": it} for it in linked]}
        return [entry] if linked else []

    def ingress(self, is_sound):
        shop = {"Name": self.spelt(is_sound, "api"), "Hosts": [self.pick(is_sound, "shop.example.com", "*.example.com", "other.example.com")]}
        services = self.pick(is_sound, [{"Name": "*"}], [shop], [shop, {"Name": "db"}], [])
        listener = {"Port": self.pick(is_sound, 9080, 9080, 9081), "Protocol": "http", "Services": services}
        return [{"Kind": "ingress-gateway", "Name": "edge", "Listeners": [listener]}] if services else []

    def gateway(self, is_sound):
        tls = self.pick(is_sound, {"Certificates": [{"Kind": "inline-certificate", "Name": "shop"}]}, {})
        listener = {"Name": "h", "Port": self.pick(is_sound, 9443, 9443, 9444), "Protocol": "http", "TLS": tls,
                    "Hostname": self.pick(is_sound, "*.example.com", "blog.example.com")}
        return self.pick(is_sound, *[[{"Kind": "api-gateway", "Name": "gate", "Listeners": [listener]}]] * 3, [])

    def certificates(self, is_sound):
        return self.pick(is_sound, [self.certificate], [], [self.certificate | {"Name": "renamed"}])

    def routes(self, is_sound):
        admin = {"Matches": [{"Path": {"Match": "prefix", "Value": "/admin"}}], "Services": [{"Name": self.spelt(is_sound, "billing")}]}
        rest = {"Services": [{"Name": self.spelt(is_sound, "api")}]}
        return [{"Kind": "http-route", "Name": "shop", "Parents": [{"Kind": "api-gateway", "Name": self.spelt(is_sound, "gate")}],
                 "Hostnames": self.pick(is_sound, [], ["shop.example.com"], ["blog.example.com"]),
                 "Rules": self.pick(is_sound, [admin, rest], [admin], [rest])}]

    def chains(self, is_sound):
        name = self.chooser.choice(["api", "billing"])
        resolver = {"Kind": "service-resolver", "Name": self.spelt(is_sound, name)}
        other = self.spelt(is_sound, self.chooser.choice(["db", "mail"]))
        admin = {"Match": {"HTTP": {"PathPrefix": "/admin"}}, "Destination": {"Service": other}}
        empty = resolver | {"Subsets": SUBSETS, "DefaultSubset": "v2"}
        return self.pick(is_sound, [], [resolver | {"Redirect": {"Service": other}}], [empty], [empty | {"Failover": {"*": {"Service": other}}}],
                         [{"Kind": "service-router", "Name": name, "Routes": [admin]}])

    def intentions(self, is_sound):
        everybody = [{"Kind": "service-intentions", "Name": "*", "Sources": [{"Name": "*", "Action": "allow"}]}]
        if is_sound:
            return everybody
        sources = [{"Name": self.spelt(False, name), "Action": self.chooser.choice(["allow", "allow", "deny"])}
                   for name in ("web", "edge", "gate", "*") if self.chooser.random() < 0.7] or everybody[0]["Sources"]
        entry = {"Kind": "service-intentions", "Name": self.spelt(False, self.chooser.choice(SERVICES)), "Sources": sources}
        return [entry, *self.pick(False, everybody, everybody, [])]


def answerer(ip, call):
    """The service that answers a call; None if the call fails."""
    if not call.uses_tls:
        status, answer = ask(f"{ip}:{call.port}", call.path, {"Host": call.host} if call.host else None, timeout=5)
        return answer["who"] if status == 200 else None
    context = ssl.create_default_context()
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    try:
        with context.wrap_socket(socket.create_connection((ip, call.port), 5), server_hostname=call.host) as stream:
            connection = http.client.HTTPConnection(call.host)
            connection.sock = stream
            connection.request("GET", call.path)
            response = connection.getresponse()
            return json.loads(response.read())["who"] if response.status == 200 else None
    except (OSError, http.client.HTTPException):
        return None


def answers(ip):
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        return dict(zip(CALLS, pool.map(lambda call: answerer(ip, call), CALLS), strict=True))


def settled_answers(ip):
    return wait_until_steady("the answers of the gateways", lambda: answers(ip), SETTLED)


def is_named(call, service, preview):
    """Whether a harm is about this call, which `service` has answered so far."""
    harms = [harm["Text"].lower() for harm in preview["Harms"] if harm["Kind"] in ("denied", "lost")]
    asked = {service, call.upstream, call.host.removesuffix(".ingress.consul"), call.caller}
    denied = any(it["Registered"] and it["Source"]["Name"] == call.caller and it["After"] == "deny"
                 and (it.get("Upstream", it["Destination"])["Name"].lower() in asked or call.caller == "gate") for it in preview["Calls"])
    stranded = any(it["Service"]["Name"].lower() in asked and it["Text"].lower() in harms for it in preview["Traffic"])
    lost = any(f"gateway {call.caller} would" in text and f"port {call.port}" in text and (service in text or "tls" in text) for text in harms)
    return denied or stranded or lost


@pytest.mark.extended
@pytest.mark.duration(30)
def test_every_call_that_a_change_stops_is_named_by_its_preview(start_mesh, tmp_path, seed):
    mesh = start_mesh({"default_intention_policy": "deny"})
    agent = mesh.agent
    certificate, key = self_signed(agent.folder)
    entries = RandomEntries(random.Random(seed), {
        "Kind": "inline-certificate", "Name": "shop", "Certificate": certificate.read_text(), "PrivateKey": key.read_text()})
    for port, name in enumerate(INSIDE, 7060):
        mesh.service(name, port, Meta={"version": "v1"})
    for port, name in enumerate(OUTSIDE, 7070):
        agent.host(Service((mesh.ip, port), Answering, name))
        agent.put("/v1/catalog/register", {"Node": "legacy", "Address": mesh.ip, "Service": {"Service": name, "Port": port, "Meta": {"version": "v1"}}})
    mesh.service("web", 8080, upstreams={call.upstream: call.port for call in CALLS if call.upstream})

    def files(number):
        folder = tmp_path / f"mesh-{number}"
        folder.mkdir()
        for place, entry in enumerate(entries.all()):
            (folder / f"{place}.json").write_text(json.dumps(entry))
        return ["-set=mesh", "-prune", "-format=json", str(folder)]

    mesh.consul("config", "apply", *files(0))
    gateways = [("ingress", "edge", 8881), ("api", "gate", 8882), ("terminating", "out", 8883), ("mesh", "bridge", 8884)]
    mesh.proxies(*(["-sidecar-for", name] for name in ["web", *INSIDE]),
                 *([f"-gateway={kind}", "-register", f"-service={name}", f"-address={mesh.ip}:{port}"] for kind, name, port in gateways))
    wait_until("all kinds of caller get answers", lambda: {(call.caller, who) for call, who in answers(mesh.ip).items()}
               >= {("web", "api"), ("web", "mail"), ("edge", "db"), ("gate", "billing")})

    before, stopped = settled_answers(mesh.ip), 0
    for number in range(1, CHANGES + 1):
        former = dict(entries.groups)
        entries.change()
        arguments = files(number)
        diff = agent.cli("config", "diff", "-fail-on-harm", *arguments, check=False)
        if diff.returncode == 1:
            entries.groups = former
            continue
        preview = json.loads(diff.stdout)
        assert (diff.returncode == 3) == bool(preview["Harms"])
        mesh.consul("config", "apply", *arguments)
        settled_answers(mesh.ip)

        def check(before=before, preview=preview):
            failing = [call for call, who in answers(mesh.ip).items() if before[call] and not who]
            assert [call for call in failing if not is_named(call, before[call], preview)] == [], (preview["Changes"], preview["Harms"])

        wait_until_passes("the preview has named the calls that fail", check)
        after = answers(mesh.ip)
        count = sum(bool(before[call]) and not after[call] for call in CALLS)
        stopped += count
        if preview["Harms"] and not count:
            print("No call has stopped despite", [harm["Text"] for harm in preview["Harms"]])
        before = after
    print(f"{CHANGES} changes have stopped {stopped} calls")
