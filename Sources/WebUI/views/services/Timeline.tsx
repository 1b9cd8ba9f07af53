import { useState } from "react";
import { url } from "../../data/agent";
import { useLive } from "../../data/live";
import { Instance } from "../../data/records";
import { CatalogChange } from "../../data/schema";
import { clock, count, dotted } from "../../data/text";
import { Loaded, Notice } from "../../parts/Loaded";
import { Section } from "../../parts/Page";
import { Period, Strip, stripsOf, timeOf } from "./strips";

const changesMax = 1000;
const stripsMax = 50;
/** Of each kind, among what changed just before. */
const precedingMax = 5;

const causes: Record<string, string> = {
  agent: "from its agent",
  gossip: "seen by gossip",
  replication: "from the primary datacenter",
  maintenance: "central maintenance",
  session: "a session ended",
};

function summary({ Operation, Service, Check, PreviousStatus, EntryKind, EntryName, NodeName }: CatalogChange): string {
  const done = Operation === "update" ? "changed" : `${Operation}ed`;
  if (EntryKind) return `${EntryKind} ${EntryName} ${Operation === "deregister" ? "deleted" : "written"}`;
  if (Service) return `${Service.ID} on ${NodeName} ${done}`;
  if (!Check) return `node ${NodeName} ${done}`;
  return `${Check.Name || Check.CheckID} on ${NodeName}: ${PreviousStatus ? `${PreviousStatus} → ${Check.Status}` : done}`;
}

interface KeyChange {
  Index: number;
  Key: string;
  Operation: "set" | "delete";
  Time?: string;
  AccessorID?: string;
}

/** One change, with the last writes of keys, config entries and intentions before it. */
function Circumstances({ change, entries }: { change: CatalogChange; entries: CatalogChange[] }): JSX.Element {
  const keys = useLive<KeyChange[]>(`/v1/kv-history/?recurse&before=${change.Index}&limit=${precedingMax}`, "rarely");
  const preceding = [
    ...entries
      .filter(({ Index }) => Index < change.Index)
      .slice(0, precedingMax)
      .map((entry) => ({ ...entry, text: summary(entry) })),
    ...(keys.value ?? [])
      .slice(0, precedingMax)
      .map((key) => ({ ...key, text: `key ${key.Key} ${key.Operation === "set" ? "written" : "deleted"}` })),
  ].sort((a, b) => b.Index - a.Index);
  return (
    <Section title={summary(change)}>
      <p className="muted">
        {dotted(
          change.Time && clock(change.Time),
          causes[change.Cause ?? ""],
          change.AccessorID && `token ${change.AccessorID}`,
        )}
      </p>
      {change.Check?.Output && <pre tabIndex={0}>{change.Check.Output}</pre>}
      <p>
        {preceding.length ? "Changed just before:" : "The history has no earlier change of a key or a config entry."}
      </p>
      <ul>
        {preceding.map(({ Index, Time, AccessorID, text }) => (
          <li key={`${Index} ${text}`}>
            {text} <span className="muted">{dotted(Time && clock(Time), AccessorID && `token ${AccessorID}`)}</span>
          </li>
        ))}
      </ul>
    </Section>
  );
}

function StripRow({ strip, choose }: { strip: Strip; choose(change: CatalogChange): void }): JSX.Element {
  const part = ({ from, to, health, change }: Period) => {
    const shape = { className: `period ${health}`, style: { flexGrow: Math.max(to - from, 1) } };
    if (!change) return <span key="first" {...shape} title={health} />;
    const label = `${health} at ${clock(new Date(from))}`;
    return (
      <button
        key={change.Index}
        type="button"
        {...shape}
        title={label}
        aria-label={label}
        onClick={() => choose(change)}
      />
    );
  };
  return (
    <li>
      <span>
        {strip.id} <span className="muted">{dotted(strip.node, count(strip.periods.length - 1, "change"))}</span>
      </span>
      <div className="strip">{strip.periods.map(part)}</div>
    </li>
  );
}

/** A strip for each instance, which shows at a glance what has flapped. */
export function Timeline({ name, instances }: { name: string; instances: Instance[] }): JSX.Element {
  const live = useLive<CatalogChange[]>(
    url`/v1/catalog/history?service=${name}&config-entries&limit=${changesMax}&stale`,
  );
  const [chosen, choose] = useState<CatalogChange>();
  const content = (all: CatalogChange[] | null) => {
    const changes = (all ?? []).filter(({ EntryKind }) => !EntryKind);
    if (!changes.length)
      return <Notice title="No changes">Nothing has happened to it as far as the history reaches.</Notice>;
    // The browser's clock may be behind that of the servers.
    const end = Math.max(Date.now(), timeOf(changes[0]));
    const start = timeOf(changes[changes.length - 1]);
    const strips = stripsOf(instances, changes, start, end);
    return (
      <>
        <p className="muted">From {clock(new Date(start))} until now. Choose a part of a strip to see how it began.</p>
        <ul className="strips">
          {strips.slice(0, stripsMax).map((strip) => (
            <StripRow key={`${strip.node}/${strip.id}`} strip={strip} choose={choose} />
          ))}
        </ul>
        {strips.length > stripsMax && (
          <p className="muted">{count(strips.length - stripsMax, "instance")} with fewer changes are not shown.</p>
        )}
        <Circumstances change={chosen ?? changes[0]} entries={(all ?? []).filter(({ EntryKind }) => EntryKind)} />
      </>
    );
  };
  return <Loaded live={live}>{content}</Loaded>;
}
