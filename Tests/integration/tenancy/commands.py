"""A call of every command that takes a namespace or a partition. The reference, which is made from their table, says which do."""
import re
from typing import NamedTuple

from harness import PROJECT

_SECTIONS = re.findall(r"^#+ consul ([^\n]*)\n(.*?)(?=^#+ consul|\Z)", (PROJECT / "docs/reference/commands.md").read_text(), re.DOTALL | re.MULTILINE)
# By level, the commands that have its flag.
SCOPED = {level: {name for name, text in _SECTIONS if f"[`-{level}`]" in text} for level in ("namespace", "partition")}


class Call(NamedTuple):
    """The arguments may name `{index}`, `{role}`, `{token}` and `{rule}` of the team."""

    command: str
    arguments: str = ""
    stdin: str = ""
    # Whether it concerns the whole partition, whichever namespace is named.
    is_of_partition: bool = False
    # Whether it needs more than the administrator of a namespace may do.
    needs_operator: bool = False


# Each prints something that only its team has.
READS = [
    Call("acl auth-method list"), Call("acl auth-method read", "-name=same"),
    Call("acl binding-rule list"), Call("acl binding-rule read", "-id={rule}"),
    Call("acl explain", "-accessor-id={token} key read app"),
    Call("acl policy list"), Call("acl policy read", "-name=same"), Call("acl role list"), Call("acl role read", "-name=same"),
    Call("acl token list"), Call("acl token read", "-accessor-id={token}"), Call("acl token least-policy", "-accessor-id={token}"),
    Call("catalog history"), Call("catalog service", "web"), Call("catalog services"),
    Call("catalog nodes", "-detailed", is_of_partition=True), Call("members", is_of_partition=True),
    Call("config history"), Call("config diff", "-", 'Kind = "service-defaults"\nName = "web"'), Call("acl policy history", "-diff"),
    Call("config list", "-kind=service-defaults"), Call("config read", "-kind=service-defaults -name=web"),
    Call("intention audit"), Call("intention get", "gate web"), Call("intention list"), Call("intention match", "web"),
    Call("kv diff", "-recurse -from={index} app/"), Call("kv export"), Call("kv get", "app/config"), Call("kv history", "-recurse app/"),
    Call("namespace list", is_of_partition=True), Call("namespace read", "same", is_of_partition=True),
    Call("peering list", "-format=json", is_of_partition=True), Call("peering read", "-name=same", is_of_partition=True),
    Call("services exported-services", is_of_partition=True), Call("watch", "-type=keyprefix -prefix=app"),
]

# Each changes something of its team, in this order.
WRITES = [
    Call("acl auth-method create", "-name=new -type=jwt -config=@method.json"), Call("acl auth-method update", "-name=same -description=new"),
    Call("acl binding-rule create", "-method=same -bind-type=service -bind-name=new"), Call("acl binding-rule update", "-id={rule} -description=new"),
    Call("acl binding-rule delete", "-id={rule}"), Call("acl auth-method delete", "-name=same"),
    Call("acl policy create", "-name=new"), Call("acl policy update", "-name=same -description=new"), Call("acl policy delete", "-name=same"),
    Call("acl policy rollback", "-name=new -to={index}"),
    Call("acl role create", "-name=new -service-identity=web"), Call("acl role update", "-id={role} -description=new"),
    Call("acl role delete", "-name=same"),
    Call("acl token create", "-service-identity=web"),
    *(Call(f"acl token {verb}", f"-accessor-id={{token}} {more}") for verb, more in [
        ("clone", ""), ("update", "-description=new"), ("record", "-stop"), ("disable", ""), ("enable", ""), ("delete", "")]),
    Call("catalog maint", "-enable -node=shared -service=web"), Call("maint", "-enable -service=local"),
    Call("config write", "-", 'Kind = "service-resolver"\nName = "web"'), Call("config delete", "-kind=service-defaults -name=web"),
    Call("config apply", "-", 'Kind = "service-resolver"\nName = "applied"'), Call("config rollback", "-to={index} -kind=service-resolver -name=applied"),
    Call("connect expose", "-service=other -ingress-gateway=gate -port=82", needs_operator=True),
    Call("intention create", "-deny a db"), Call("intention delete", "gate web"),
    Call("kv put", "app/config new"), Call("kv rollback", "-to={index} app/config"), Call("kv import", "-", '[{"key": "app/new"}]'),
    Call("kv delete", "app/config"), Call("kv purge", "app/config"), Call("lock", "app true"),
    Call("services register", "-name=new"), Call("services deregister", "-id=local"),
    Call("services export", "-name=web -consumer-peers=same", needs_operator=True),
    Call("namespace create", "-name=new", is_of_partition=True), Call("namespace update", "-name=same -description=new", is_of_partition=True),
    Call("namespace write", "-", 'Name = "written"', is_of_partition=True), Call("namespace delete", "same", is_of_partition=True),
    Call("namespace restore", "same all.snap", is_of_partition=True),
    Call("peering generate-token", "-name=new", is_of_partition=True), Call("peering delete", "-name=same", is_of_partition=True),
]

# These may run before their namespace exists, after its deletion, or without a token.
UNCHECKED = {"config validate", "connect certificates", "connect envoy", "connect proxy", "connect redirect-traffic", "kubernetes controller",
             "login", "logout", "services deregister"}
# These print nothing of a team, or need proxies, peers or failed agents. Only their refusal of an unknown name is generated.
WITHOUT_CALL = UNCHECKED | {
    "acl bootstrap", "acl templated-policy list", "acl templated-policy preview", "acl templated-policy read", "catalog doctor",
    "connect proxies", "connect tap", "force-leave", "intention check", "join", "peering establish", "peering exported-services",
}
