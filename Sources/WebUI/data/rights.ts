import { useEffect, useState } from "react";
import { hasACLs, outage, send, token } from "./agent";
import { useStore } from "./store";

/** A resource of ACL rules, and a name where it has names. */
export type Right = [
  resource: "key" | "service" | "node" | "intention" | "session" | "acl" | "mesh" | "peering" | "operator",
  name?: string,
];

/** Those of the rights that the token lacks; undefined until the agent has answered. */
export function useMissing(access: "read" | "write", rights: Right[]): Right[] | undefined {
  const [allowed, setAllowed] = useState<boolean[]>();
  const [secret, isGone] = [useStore(token), !!useStore(outage)];
  const body = JSON.stringify(rights.map(([Resource, Segment]) => ({ Resource, Segment, Access: access })));
  useEffect(() => {
    if (!hasACLs || isGone) return;
    const end = new AbortController();
    send<{ Allow: boolean }[]>({ method: "POST", path: "/v1/internal/acl/authorize", body }, end.signal).then(
      ({ value }) => setAllowed(value?.map(({ Allow }) => Allow)),
      () => end.signal.aborted || setAllowed(undefined),
    );
    return () => end.abort();
  }, [body, secret, isGone]);
  return hasACLs ? allowed && rights.filter((_, place) => allowed[place] === false) : [];
}

/** Undefined until the agent has answered. */
export function useMayWrite(right: Right): boolean | undefined {
  const missing = useMissing("write", [right]);
  return missing && !missing.length;
}
