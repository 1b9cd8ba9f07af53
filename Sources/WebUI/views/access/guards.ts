// Keeps operators from locking themselves out.

import { read, token } from "../../data/agent";
import { ACLRole, ACLToken } from "../../data/schema";

/** The IDs of the built-in policies, and the anonymous token's accessor. */
export const isBuiltIn = (id: string): boolean => /^00000000-0000-0000-0000-00000000000[12]$/.test(id);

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
