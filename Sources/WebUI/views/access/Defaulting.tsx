import { hasNamespaces, url } from "../../data/agent";
import { useLive } from "../../data/live";
import { ACLRole, Namespace } from "../../data/schema";
import { count, listed } from "../../data/text";

/** Names the namespaces whose tokens have a policy or a role by default, without a link of their own. */
export function Defaulting({ kind, id }: { kind: "policy" | "role"; id: string }): JSX.Element | null {
  const all = useLive<Namespace[]>(hasNamespaces ? "/v1/namespaces" : undefined, "seldom");
  const roles = useLive<ACLRole[]>(
    hasNamespaces && kind === "policy" ? url`/v1/acl/roles?policy=${id}` : undefined,
    "seldom",
  );
  if (all.failure || roles.failure) return <p>The namespaces that use it as a default could not be read.</p>;
  const ids = [id, ...(roles.value ?? []).map(({ ID }) => ID)];
  const names = (all.value ?? [])
    .filter(({ ACLs }) =>
      [...(ACLs?.PolicyDefaults ?? []), ...(ACLs?.RoleDefaults ?? [])].some(({ ID }) => ids.includes(ID)),
    )
    .map(({ Name }) => Name);
  if (!names.length) return null;
  return (
    <p>
      All tokens of {count(names.length, "namespace")} have it by default, and will lose it: {listed(names)}.
    </p>
  );
}

export const linkedFate = hasNamespaces ? "linked to it will lose it" : "will lose it";
