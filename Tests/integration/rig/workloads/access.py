"""Tokens that lose their permissions, and are tried on every path before and after."""
import functools
import uuid
from collections.abc import Iterator
from typing import NamedTuple

from harness import Response, let_pass

from ..actor import Actor
from ..history import History, any_overlaps
from ..machines.configuration import TOKEN_TTL
from ..machines.datacenter import EXTERNAL_NODE
from ..machines.machine import Machine
from ..plan import Members
from ..record import RIG, Finding, Operation
from ..workload import PROMPTLY, Workload, grouped

RULES = """
    key_prefix "access/" { policy = "write" }
    service "guarded" { policy = "read" }
    node_prefix "" { policy = "read" }
    agent_prefix "" { policy = "read" }
"""
NARROWED = 'key "nothing" { policy = "read" }'
PATHS = {
    "read": "GET /v1/kv/access/key",
    "stale read": "GET /v1/kv/access/key?stale",
    "write": "PUT /v1/kv/access/key",
    "changes": "GET /v1/kv-history/access/key?stale",
    "stream": "GET /v1/health/service/guarded?index=1&wait=1s",
    "cached health": "GET /v1/health/service/guarded?cached",
    "cached catalog": "GET /v1/catalog/service/guarded?cached",
    "agent": "GET /v1/agent/members",
}
# Seconds of calm.
REVOCATION_TIME = TOKEN_TTL + PROMPTLY
GUARANTEE = "revoked access ends"


class Token(NamedTuple):
    name: str
    secret: str
    # The agents and paths on which it is tried. They are few, so that each is tried before and after.
    uses: list[tuple[Machine, str]]


def is_granted(response: Response) -> bool:
    """Lists leave out what a token may not read."""
    return response.status == 200 and bool(response.json())


class Access(Workload):
    members = frozenset({Members.CURRENT, Members.UPGRADE, Members.ENROLLED})

    def start(self) -> None:
        self.tokens: list[Token] = []
        self.datacenter.insist("PUT", "/v1/kv/access/key")
        self.datacenter.insist("PUT", "/v1/catalog/register", {**EXTERNAL_NODE, "Service": {"Service": "guarded"}})
        self.repeat("access-administrator", self.grant_and_revoke, pause=0.5)
        for number in range(3):
            self.repeat(f"access-user-{number}", self.try_any, pause=0.08, is_observer=True)

    def grant_and_revoke(self, actor: Actor) -> None:
        name = actor.unique().replace(".", "-")
        secret, accessor = (str(uuid.UUID(int=actor.random.getrandbits(128))) for _ in range(2))

        def send(kind: str, request: str, body: object = None) -> Operation:
            return actor.send(actor.random.choice(self.datacenter.machines), kind, {"token": name, "request": request}, request, body,
                              result=lambda response: response.json()["ID"] if kind == "prepare" else None)

        policy = send("prepare", "PUT /v1/acl/policy", {"Name": name, "Rules": RULES}).result
        role = policy and send("prepare", "PUT /v1/acl/role", {"Name": name, "Policies": [{"ID": policy}]}).result
        body = {"AccessorID": accessor, "SecretID": secret, "Roles": [{"ID": role}]}
        if not role or not send("grant", "PUT /v1/acl/token", body).is_answered:
            return
        token = Token(name, secret, [(actor.random.choice(self.datacenter.machines), path) for path in PATHS])
        for use in token.uses:
            self.try_one(actor, token, *use)
        self.tokens.append(token)
        send("revoke", *actor.random.choice([
            (f"DELETE /v1/acl/token/{accessor}", None), (f"DELETE /v1/acl/policy/{policy}", None), (f"DELETE /v1/acl/role/{role}", None),
            (f"PUT /v1/acl/policy/{policy}", {"Name": name, "Rules": NARROWED}), (f"PUT /v1/acl/role/{role}", {"Name": name}),
            (f"PUT /v1/acl/token/{accessor}", body | {"Disabled": True}),
        ]))

    def try_any(self, actor: Actor) -> None:
        if self.tokens:
            token = actor.random.choice(self.tokens[-actor.random.choice([3, 10, 1000]):])
            self.try_one(actor, token, *actor.random.choice(token.uses))

    def try_one(self, actor: Actor, token: Token, machine: Machine, path: str) -> None:
        actor.send(machine, "try", {"token": token.name, "path": path}, PATHS[path], token=token.secret, result=is_granted,
                   statuses=(200, 403, 404), patience=1.5)

    def finish(self, actor: Actor) -> None:
        let_pass(REVOCATION_TIME, "the time within which a revocation has to hold")
        for token in self.tokens[-10:]:
            for use in token.uses:
                self.try_one(actor, token, *use)

    @classmethod
    def check(cls, history: History) -> Iterator[Finding]:
        tries = grouped(history.answered(cls.name, "try"), lambda it: it["token"])
        is_disturbed = functools.partial(any_overlaps, history.disturbances)
        # A lost write can leave a server with an older commit index, and so with an older state.
        is_damaged = functools.partial(any_overlaps, history.during("damaged-file"))
        for revocation in history.answered(cls.name, "revoke"):
            if is_undone(revocation, history):
                continue
            everywhere = history.settles_after(revocation.returned)
            for own in grouped(tries.get(revocation["token"], []), lambda it: (it.agent, it["path"])).values():
                denied = None
                for attempt in own:
                    since = attempt.invoked - REVOCATION_TIME
                    if not attempt.result:
                        if attempt.invoked > everywhere and not is_disturbed(attempt.invoked, attempt.returned):
                            denied = denied or attempt
                    elif since > revocation.returned and not is_disturbed(since, attempt.returned):
                        yield Finding(GUARANTEE, f"the token still works after {REVOCATION_TIME:g} s of calm", [revocation, attempt])
                    elif denied and attempt.invoked > denied.returned and not is_damaged(attempt.invoked, attempt.returned) \
                            and not may_be_from_disk(attempt, denied, history):
                        yield Finding("revoked access never returns", "the token works again", [revocation, denied, attempt])


def may_be_from_disk(attempt: Operation, denied: Operation, history: History) -> bool:
    """An agent writes a lost permission to its file at once, but a fault may come first."""
    if not any_overlaps(history.disturbances, denied.returned, denied.returned + PROMPTLY):
        return False
    has_restarted = any(it.agent == attempt.agent and denied.invoked < it.invoked < attempt.returned for it in history.of(RIG, "start"))
    return has_restarted and "cached" in attempt["path"] and any_overlaps(history.disturbances, attempt.invoked, attempt.returned)


def is_undone(revocation: Operation, history: History) -> bool:
    """Whether a snapshot from before the revocation was restored after it."""
    saves = history.answered(RIG, "save")
    for restore in history.restores:
        save = max((it for it in saves if it.returned < restore.invoked), key=lambda it: it.returned)
        if save.invoked < revocation.returned and revocation.invoked < restore.returned:
            return True
    return False
