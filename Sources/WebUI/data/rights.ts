import { useEffect, useState } from "react";
import { goneSince, hasACLs, send, token } from "./agent";
import { useStore } from "./store";

/** What a token has to be allowed to write. */
export type Right = [
  resource: "key" | "service" | "node" | "intention" | "session" | "acl" | "mesh" | "peering",
  name?: string,
];

/** Undefined until the agent has answered. */
export function useMayWrite([resource, name]: Right): boolean | undefined {
  const [isAllowed, setAllowed] = useState<boolean>();
  const [secret, gone] = [useStore(token), useStore(goneSince)];
  useEffect(() => {
    if (!hasACLs || gone) return;
    const end = new AbortController();
    const body = [{ Resource: resource, Segment: name, Access: "write" }];
    send<{ Allow: boolean }[]>({ method: "POST", path: "/v1/internal/acl/authorize", body }, end.signal).then(
      ({ value }) => setAllowed(value?.[0].Allow),
      () => end.signal.aborted || setAllowed(undefined),
    );
    return () => end.abort();
  }, [resource, name, secret, gone]);
  return !hasACLs || isAllowed;
}
