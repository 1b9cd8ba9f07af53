import { useEffect, useState } from "react";
import { hasNamespaces, located, read, token, url, writes } from "../data/agent";
import { shortAccessor, tokenTitle } from "../data/identity";
import { ACLToken } from "../data/schema";
import { useStore } from "../data/store";
import { pageIn } from "../shell/route";

/** A list of changes names the same few tokens many times, so each token is read once. */
const lookups = new Map<string, Promise<ACLToken | null>>();

/** Operators and pipelines often use a token of the default namespace to change another namespace. */
async function find(path: string): Promise<ACLToken | null> {
  const scopes = hasNamespaces ? ["", "&ns=default", "&ns=default&partition=default"] : [""];
  for (const scope of scopes) {
    const found = await read<ACLToken>(path + scope).catch(() => null);
    if (found) return found;
  }
  return null;
}

function lookUp(accessor: string): Promise<ACLToken | null> {
  const path = url`/v1/acl/token/${accessor}?stale`;
  const key = JSON.stringify([located(path), token.value, writes.value]);
  const lookup = lookups.get(key) ?? find(path);
  lookups.set(key, lookup);
  return lookup;
}

/** The token that made a change. It has only an ID if it was deleted, or if the user may not read it. */
export function Author({ accessor }: { accessor: string }): JSX.Element {
  const [found, setFound] = useState<ACLToken | null>(null);
  const secret = useStore(token);
  useEffect(() => {
    let isWanted = true;
    void lookUp(accessor).then((stored) => isWanted && setFound(stored));
    return () => {
      isWanted = false;
    };
  }, [accessor, secret]);
  return (
    <span title={accessor}>
      by{" "}
      {found?.AccessorID === accessor ? (
        <a href={pageIn({ namespace: found.Namespace, partition: found.Partition }, "acls", "tokens", accessor)}>
          {tokenTitle(found)}
        </a>
      ) : (
        `token ${shortAccessor(accessor)}`
      )}
    </span>
  );
}
