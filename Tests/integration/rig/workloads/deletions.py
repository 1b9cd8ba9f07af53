"""An agent in a partition has a service in a namespace, and watches its health and both feeds while the namespace is deleted."""
import dataclasses
import functools
import math
from collections.abc import Iterator

from harness import Response

from ..actor import Actor
from ..history import History, any_overlaps
from ..plan import Members
from ..record import Finding
from ..workload import PROMPTLY, Workload

PARTITION = "deletions"
PATHS = {"health": "/v1/health/service/web", "keys": "/v1/kv-changes/", "catalog": "/v1/catalog/changes", "agent": "/v1/agent/services"}
# Seconds of calm. The rig does not wait for this agent to find its servers again, which takes up to one attempt to reconnect.
DEADLINE = 30 + PROMPTLY
REACHES = "a deletion reaches agents, watchers and feeds"


@dataclasses.dataclass
class Watched:
    namespace: str
    # The number of restores before it. A later one may bring it back.
    restores: int
    # For each view that still shows it, the index to wait from.
    indexes: dict[str, int]


def scope_of(namespace: str) -> str:
    return f"ns={namespace}&partition={PARTITION}"


class Deletions(Workload):
    members = frozenset({Members.CURRENT})

    def start(self) -> None:
        self.datacenter.insist("PUT", f"/v1/partition/{PARTITION}", {})
        self.guest = self.datacenter.join(PARTITION)
        self.datacenter.insist("GET", "/v1/namespaces", at=self.guest)
        self.watched = Watched("", 0, {})
        self.repeat("deletions-operator", self.fill_and_delete, pause=1)
        for view in PATHS:
            self.repeat(f"deletions-{view}", functools.partial(self.watch, view), pause=0.2, is_observer=True)

    @property
    def is_watching(self) -> bool:
        return bool(self.watched.indexes) and self.watched.restores == self.datacenter.restores

    def fill_and_delete(self, actor: Actor) -> None:
        if self.is_watching:
            return
        watched = Watched(actor.unique().replace(".", "-"), self.datacenter.restores, {})
        scope, named = scope_of(watched.namespace), {"namespace": watched.namespace}
        record = f"/v1/namespace/{watched.namespace}?{scope}"
        steps = [("create", record, {}), ("register", f"/v1/agent/service/register?{scope}", {"Name": "web"}), ("write", f"/v1/kv/k?{scope}", {})]
        if not all(actor.send(self.guest, kind, named, f"PUT {path}", body).is_answered for kind, path, body in steps):
            return
        for view, path in PATHS.items():
            read = actor.send(self.guest, "read", named, f"GET {path}?{scope}", result=lambda it: (it.consul_index or 1) if it.json() else 0)
            if not read.result:
                return
            watched.indexes[view] = read.result
        self.watched = watched
        # The watchers block before the deletion.
        self.wait_for(lambda: False, 0.5)
        if actor.random.random() < 0.2:
            self.guest.kill()
        self.insist(lambda: actor.send(actor.random.choice(self.datacenter.machines), "delete", named, f"DELETE {record}"))
        self.guest.start()

    def watch(self, view: str, actor: Actor) -> None:
        def is_gone(response: Response) -> bool:
            return response.status == 410 if view in ("keys", "catalog") else not response.json()

        watched = self.watched
        if view not in watched.indexes:
            return
        # Without its servers, an agent shows nothing of its own to a token that it does not know.
        if view == "agent" and not actor.send(self.guest, "token", {}, "GET /v1/agent/self").is_answered:
            return
        request = f"GET {PATHS[view]}?{scope_of(watched.namespace)}&index={watched.indexes[view]}&wait=2s"
        if actor.send(self.guest, "watch", {"namespace": watched.namespace, "view": view}, request, statuses=(200, 410), result=is_gone).result:
            del watched.indexes[view]

    def finish(self, actor: Actor) -> None:
        self.wait_for(lambda: not self.is_watching, DEADLINE + 5)

    @classmethod
    def check(cls, history: History) -> Iterator[Finding]:
        registrations = {it["namespace"]: it for it in history.answered(cls.name, "register")}
        deletions = {it["namespace"]: it for it in history.answered(cls.name, "delete")}
        for watch in history.of(cls.name, "watch"):
            registration, deletion = registrations[watch["namespace"]], deletions.get(watch["namespace"])
            if not deletion or watch.result or any_overlaps(history.after_restores(0), registration.invoked, math.inf):
                continue
            # A disturbed agent may learn only at its next full sync which namespace its service is in.
            if watch["view"] == "agent" and any_overlaps(history.disturbances, registration.invoked, registration.returned):
                continue
            if watch.invoked > history.after_calm(deletion.returned, DEADLINE):
                yield Finding(REACHES, f"the view `{watch['view']}` still has the namespace", [registration, deletion, watch])
