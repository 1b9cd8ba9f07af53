import { hasNamespaces, namespace, partition, url, withQuery } from "../data/agent";
import { grouped } from "../data/causes";
import { useEach, useLive } from "../data/live";
import { Partition } from "../data/schema";
import { count, listed } from "../data/text";
import { pageIn } from "../shell/route";
import { List } from "./List";
import { Section } from "./Page";

/** Each is a request of its own, every few seconds. */
const partitionsMax = 20;

/** What a summary has found in one namespace other than that of the address. */
interface Found {
  partition: string;
  namespace: string;
  label: string;
  texts: string[];
}

export interface Elsewhere {
  found: Found[];
  isKnown: boolean;
  /** What was not examined. */
  gaps: string[];
}

/** Reads a path in all namespaces and partitions that the token can see. `pick` takes what matters from an answer. */
export function useElsewhere<Value>(
  path: string,
  pick: (value: Value) => { namespace?: string; text: string }[],
): Elsewhere {
  const partitions = useLive<Partition[]>(hasNamespaces ? "/v1/partitions?stale" : undefined, "seldom");
  const names = hasNamespaces
    ? [...new Set([partition.value, ...(partitions.value ?? []).map(({ Name }) => Name)])]
    : [];
  const pathIn = (name: string) => withQuery(path, url`ns=*&partition=${name}`);
  const asked = names.slice(0, partitionsMax);
  const { value: answers, failure, isFiltered } = useEach<Value>(asked.map(pathIn));
  const found = asked.flatMap((home) => {
    const answer = answers?.get(pathIn(home));
    return [...grouped(answer ? pick(answer) : [], (item) => item.namespace || "default")]
      .filter(([name]) => home !== partition.value || name !== namespace.value)
      .map(([name, items]) => ({
        partition: home,
        namespace: name,
        label: home === partition.value ? name : `${home}/${name}`,
        texts: [...new Set(items.map(({ text }) => text))],
      }));
  });
  const hasFailed = !!(failure || partitions.failure || isFiltered);
  const gaps = [
    ...(hasFailed ? ["Some other namespaces could not be examined."] : []),
    ...(names.length > asked.length
      ? [`${count(names.length - asked.length, "partition is", "partitions are")} not examined.`]
      : []),
  ];
  return {
    found,
    gaps,
    isKnown: !hasNamespaces || hasFailed || (!!partitions.value && answers?.size === asked.length),
  };
}

/** Links to the same page in each namespace that has something to show. */
export function OtherNamespaces({ of, path }: { of: Elsewhere; path: string[] }): JSX.Element | null {
  if (!of.found.length) return null;
  return (
    <Section title="In other namespaces">
      <List
        label="other namespaces"
        items={of.found}
        id={({ label }) => label}
        empty={null}
        row={(one) => ({ to: pageIn(one, ...path), name: one.label, detail: listed(one.texts) })}
      />
    </Section>
  );
}
