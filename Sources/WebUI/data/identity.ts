import { ACLToken } from "./schema";

/** The beginning of an accessor ID, which commands accept in place of the whole ID. */
export const shortAccessor = (accessor: string): string => accessor.slice(0, 8);

/** Who a token stands for: its name, description, identities or grants, and only without any of these its ID. */
export function tokenTitle(token: ACLToken): string {
  const identities = [
    ...(token.ServiceIdentities ?? []).map(({ ServiceName }) => `service ${ServiceName}`),
    ...(token.NodeIdentities ?? []).map(({ NodeName }) => `node ${NodeName}`),
  ].join(", ");
  const grants = [
    ...(token.Roles ?? []).map(({ Name }) => `role ${Name}`),
    ...(token.Policies ?? []).map(({ Name }) => `policy ${Name}`),
  ].join(", ");
  // All tokens that come from logins have nearly the same description.
  const candidates = token.AuthMethod
    ? [identities, grants, token.Description]
    : [token.Description, identities, grants];
  return token.Name || candidates.find(Boolean) || `token ${shortAccessor(token.AccessorID)}`;
}
