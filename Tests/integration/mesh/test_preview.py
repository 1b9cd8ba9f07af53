"""For random meshes, `consul config diff` says what real proxies then do, and a rollback takes it back."""
import itertools
import json
import random

import pytest
from harness import wait_until, wait_until_passes
from harness.secured import https_cluster

from .calls import ask
from .mesh import Mesh

CALLERS = ["web", "batch"]
# Each has one instance, of version v1.
BACKENDS = ["api", "db"]
SUBSETS = {version: {"Filter": f"Service.Meta.version == {version}"} for version in ("v1", "v2")}


def random_entries(chooser):
    """Each upstream leads to a single target, so one request shows what becomes of all."""
    entries = [{"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": "http"}}]
    for name in BACKENDS:
        resolver = {"Kind": "service-resolver", "Name": name}
        chosen, other = chooser.choice([("v1", "v2"), ("v1", "v2"), ("v2", "v1")])
        splits = [{"Weight": 100, "ServiceSubset": chosen}, {"Weight": 0, "ServiceSubset": other}]
        entries += chooser.choice([
            [],
            [resolver | {"Subsets": SUBSETS, "DefaultSubset": chosen}],
            [resolver | {"Subsets": SUBSETS}, {"Kind": "service-splitter", "Name": name, "Splits": splits}],
            [resolver | {"Redirect": {"Service": "db"}}] if name == "api" else [],
        ])
    for name in [*BACKENDS, "*"]:
        sources = [{"Name": source, "Action": chooser.choice(["allow", "allow", "deny"])} for source in [*CALLERS, "*"] if chooser.random() < 0.5]
        entries += [{"Kind": "service-intentions", "Name": name, "Sources": sources}] if sources else []
    return entries


@pytest.mark.duration(30)
@pytest.mark.extended
def test_proxies_do_what_the_preview_says_and_again_what_they_did_after_a_rollback(binary, tmp_path, kind, seed):
    chooser = random.Random(seed)
    calls = list(itertools.product(CALLERS, BACKENDS))
    ports = dict(zip(calls, itertools.count(9191)))
    with https_cluster(binary, tmp_path, "127.77") as cluster:
        [agent] = cluster.clients
        wait_until("the CA has a root", lambda: (agent.ask("/v1/connect/ca/roots") or {}).get("ActiveRootID"))
        mesh = Mesh(agent, kind)
        for port, name in enumerate(BACKENDS, 9090):
            mesh.service(name, port, Meta={"version": "v1"})
        for port, name in enumerate(CALLERS, 8080):
            mesh.service(name, port, upstreams={to: ports[name, to] for to in BACKENDS})
        mesh.configure(random_entries(chooser)[0])
        mesh.sidecars(*CALLERS, *BACKENDS)

        def expect(statuses):
            def check():
                assert {call: ask(mesh.at(port), timeout=2)[0] for call, port in ports.items()} == statuses
            wait_until_passes("the proxies agree", check)

        # What is expected follows from default deny and the previews alone.
        allowed = dict.fromkeys(calls, False)
        versions = []
        for number in range(6):
            folder = tmp_path / f"mesh-{number}"
            folder.mkdir()
            for place, entry in enumerate(random_entries(chooser)):
                (folder / f"{place}.json").write_text(json.dumps(entry))
            arguments = ["-set=mesh", "-prune", "-format=json", str(folder)]
            preview = json.loads(agent.cli("config", "diff", *arguments, check=False).stdout)
            for call in filter(lambda it: it["Registered"], preview["Calls"]):
                allowed[call["Source"]["Name"], call.get("Upstream", call["Destination"])["Name"]] = call["After"] == "allow"
            index = json.loads(mesh.consul("config", "apply", f"-unchanged-since={preview['Index']}", *arguments))["Index"]
            stranded = {name for name in BACKENDS if leads_to_v2(agent, name)}
            known = versions[-1][3] if versions else set()
            assert stranded - known <= {it["Service"]["Name"] for it in preview["Traffic"]} <= stranded
            statuses = {call: 503 if call[1] in stranded else 200 if allowed[call] else 403 for call in calls}
            expect(statuses)
            assert agent.cli("config", "diff", *arguments, check=False).returncode == 0
            versions.append((index, arguments, statuses, stranded))
        assert {200, 403} <= {status for version in versions for status in version[2].values()}

        for index, arguments, statuses, _ in chooser.sample(versions, 3):
            mesh.consul("config", "rollback", f"-to={index}")
            assert agent.cli("config", "diff", *arguments, check=False).returncode == 0
            expect(statuses)


def leads_to_v2(agent, name):
    chain = agent.get(f"/v1/discovery-chain/{name}")["Chain"]
    node = chain["Nodes"][chain["StartNode"]]
    if "Splits" in node:
        node = chain["Nodes"][max(node["Splits"], key=lambda split: split.get("Weight", 0))["NextNode"]]
    return node["Resolver"]["Target"].startswith("v2.")
