// Keeps operators from locking themselves, or everybody, out.

import { read, token } from "../../data/agent";
import { Grants } from "../../data/records";
import { ACLLink, ACLRole, ACLToken } from "../../data/schema";

export const managementPolicy = { ID: "00000000-0000-0000-0000-000000000001", Name: "global-management" };
/** The IDs of the built-in policies, and the anonymous token's accessor. */
export const isBuiltIn = (id: string): boolean => /^00000000-0000-0000-0000-00000000000[12]$/.test(id);

/** A link that was just typed has only a name. */
const links = (all: Partial<ACLLink>[] | undefined, target: { ID: string; Name: string }) =>
  !!all?.some(({ ID, Name }) => (ID ? ID === target.ID : Name === target.Name));

function managers(tokens: ACLToken[], roles: ACLRole[]): ACLToken[] {
  const managing = roles.filter((role) => links(role.Policies, managementPolicy));
  return tokens.filter(
    (one) => links(one.Policies, managementPolicy) || managing.some((role) => links(one.Roles, role)),
  );
}

/** Throws if the token or role with this ID is the last way to manage the datacenter, and loses that. Null deletes it. */
export async function requireManager(id: string, grants: Grants | null): Promise<void> {
  const [tokens, roles] = await Promise.all([read<ACLToken[]>("/v1/acl/tokens"), read<ACLRole[]>("/v1/acl/roles")]);
  const changed = <Item extends Grants>(items: Item[] | null, idOf: (item: Item) => string) =>
    (items ?? []).map((item) =>
      idOf(item) === id ? { ...item, Policies: grants?.Policies, Roles: grants?.Roles } : item,
    );
  const before = managers(tokens ?? [], roles ?? []);
  const after = managers(
    changed(tokens, (one) => one.AccessorID),
    changed(roles, (one) => one.ID),
  );
  const lasts = ({ ExpirationTime }: ACLToken) => !ExpirationTime;
  if ((before.length && !after.length) || (before.some(lasts) && !after.some(lasts))) {
    throw new Error(
      "No lasting management token would be left, and only a reset of the ACL bootstrap could make one. Create another one first.",
    );
  }
}

/** A warning if the token of this page is, or gets its rights from, the record with this ID. */
export async function ownAccessWarnings(noun: string, id: string, isDeleted: boolean): Promise<string[]> {
  const own = token.value ? await read<ACLToken>("/v1/acl/token/self") : null;
  if (own?.AccessorID === id) {
    return [
      isDeleted
        ? "This is the token that you are logged in with. You will have to log in with another one."
        : "This is the token that you are logged in with. You may lose access.",
    ];
  }
  const held = new Set(own?.Roles?.map(({ ID }) => ID));
  const roles = held.size ? ((await read<ACLRole[]>("/v1/acl/roles"))?.filter(({ ID }) => held.has(ID)) ?? []) : [];
  const isUsed = held.has(id) || [own, ...roles].some((holder) => holder?.Policies?.some(({ ID }) => ID === id));
  return isUsed ? [`The token that you are logged in with has this ${noun}. You may lose access.`] : [];
}
