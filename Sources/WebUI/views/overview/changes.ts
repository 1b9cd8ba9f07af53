import { useEffect, useRef, useState } from "react";
import { Health } from "../../data/records";
import { count, dotted } from "../../data/text";
import { healthWords } from "../../parts/Status";

interface Change {
  name: string;
  what: string;
  time: Date;
}
interface Observation {
  health: Health;
  instances: number;
}

function difference(before?: Observation, after?: Observation): string {
  if (!before || !after) return after ? "registered" : "deregistered";
  return dotted(
    before.health !== after.health && `${healthWords[before.health]} → ${healthWords[after.health]}`,
    before.instances !== after.instances && `${before.instances} → ${count(after.instances, "instance")}`,
  );
}

/** The catalog keeps no history, so these are the changes of services that the page has seen, newest first. */
export function useChanges(after: Map<string, Observation>): Change[] {
  const known = useRef<Map<string, Observation>>();
  const [changes, setChanges] = useState<Change[]>([]);
  useEffect(() => {
    const before = known.current;
    known.current = after;
    if (!before?.size || !after.size) return;
    const news = [...new Set([...before.keys(), ...after.keys()])].flatMap((name): Change[] => {
      const what = difference(before.get(name), after.get(name));
      return what ? [{ name, what, time: new Date() }] : [];
    });
    if (news.length) setChanges((older) => [...news, ...older].slice(0, 100));
  }, [after]);
  return changes;
}
