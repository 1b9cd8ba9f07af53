import { ACLToken } from "./schema";

/** The beginning of an accessor ID, which commands accept in place of the whole ID. */
export const shortAccessor = (accessor: string): string => accessor.slice(0, 8);

/** The node and the purpose of a token that the servers have made for an enrolled machine. */
export function machineOf({ Description }: ACLToken): { node: string; purpose: string } | undefined {
  const [, purpose, node] = /^(Agent|DNS) token of the enrolled node ([^,]+)/.exec(Description ?? "") ?? [];
  return node ? { node, purpose: purpose === "DNS" ? purpose : "agent" } : undefined;
}

/** Who a token stands for: its name, description, identities or grants, and only without any of these its ID. */
export function tokenTitle(token: ACLToken): string {
  const machine = machineOf(token);
  if (machine) return `${machine.node} (${machine.purpose} token)`;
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
