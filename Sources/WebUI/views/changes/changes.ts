// Describes the changes from the histories of the catalog, of keys and of policies in one form.

import { isInTeamNamespace } from "../../data/agent";
import { grouped } from "../../data/causes";
import { checkHealth, isAlias, isMaintenance } from "../../data/health";
import { Health } from "../../data/records";
import { CatalogChange, ConfigChange } from "../../data/schema";
import { dotted } from "../../data/text";
import { healthWords } from "../../parts/Status";
import { page, pageIn } from "../../shell/route";
import { selectionPage } from "../keys/paths";
import { checkPage } from "../services/links";

export interface Change {
  index: number;
  /** In milliseconds since 1970. */
  time: number;
  /** What was changed. Changes with the same subject are listed once. */
  subject: string;
  /** The page that shows the subject, or its history. */
  link: string;
  action: string;
  /** The new state, if a check has changed. */
  health?: Health;
  accessor?: string;
  /** How the change came about, if no user made it. */
  origin?: string;
  /** For a key, a config entry or a policy: the text in which it may name a service or a node. */
  mentions?: string;
}

export interface KeyChange {
  Index: number;
  Key: string;
  Operation: "set" | "delete";
  Time?: string;
  AccessorID?: string;
  /** The session that holds the key's lock. */
  Session?: string;
  Cause?: string;
}

export const timeOf = ({ Time }: { Time?: string }): number => new Date(Time ?? 0).getTime();

const origins: Record<string, string> = {
  agent: "reported by its agent",
  gossip: "detected by gossip",
  replication: "replicated from the primary datacenter",
  maintenance: "central maintenance",
  session: "a session ended",
};

const entryTitle = (kind: string, name: string) => (kind === "mesh" ? "mesh config entry" : `${kind} ${name}`);

function describe(change: CatalogChange): Pick<Change, "subject" | "link" | "action" | "health" | "mentions"> {
  const { Operation, Service, Check, PreviousStatus, EntryKind, EntryName = "", NodeName = "" } = change;
  const isRemoval = Operation === "deregister";
  const action = Operation === "update" ? "updated" : `${Operation}ed`;
  if (EntryKind) {
    const link = page("config", "history", EntryKind, EntryName);
    return {
      subject: entryTitle(EntryKind, EntryName),
      link,
      action: isRemoval ? "deleted" : "written",
      mentions: EntryName,
    };
  }
  if (Service)
    return { subject: `${Service.ID} on ${NodeName}`, link: page("services", Service.Service, "history"), action };
  if (!Check) return { subject: `node ${NodeName}`, link: page("nodes", NodeName), action };
  const owner = Check.ServiceID ? `${Check.ServiceID} on ${NodeName}` : `node ${NodeName}`;
  const link = Check.ServiceName ? page("services", Check.ServiceName, "history") : checkPage(Check);
  if (isMaintenance(Check))
    return { subject: `maintenance of ${owner}`, link, action: isRemoval ? "ended" : "started" };
  const subject = `check “${Check.Name || Check.CheckID}” of ${owner}`;
  if (isRemoval) return { subject, link, action };
  const health = checkHealth(Check);
  if (!PreviousStatus) return { subject, link, health, action: `${action} as ${healthWords[health]}` };
  const before = checkHealth({ ...Check, Status: PreviousStatus });
  return { subject, link, health, action: `${healthWords[before]} → ${healthWords[health]}` };
}

export function ofCatalog(change: CatalogChange): Change {
  const origin = origins[change.Cause ?? ""];
  // An agent reports the result of a check with some token, whose owner has not caused the result.
  const accessor = origin && change.PreviousStatus ? undefined : change.AccessorID;
  return { index: change.Index, time: timeOf(change), accessor, origin, ...describe(change) };
}

/**
 * Leaves out the nodes and checks that came and went with an instance or a node, except checks that began as unhealthy, and
 * the alias checks of sidecars. In a namespace, a node is recorded as registered when the namespace gets its first
 * instance there.
 */
export function ofTimeline(changes: CatalogChange[]): Change[] {
  const indexesOf = (found: CatalogChange[]) => new Set(found.map(({ Index }) => Index));
  const ofInstances = indexesOf(changes.filter(({ Service }) => Service));
  const ofNodes = indexesOf(changes.filter(({ Node }) => Node));
  const isImplied = ({ Node, Check, Index, Operation, PreviousStatus }: CatalogChange) => {
    if (Node)
      return Operation !== "update" && ofInstances.has(Index) && (Operation === "register" || isInTeamNamespace());
    if (!Check || PreviousStatus || !(ofInstances.has(Index) || ofNodes.has(Index))) return false;
    return Operation === "deregister" || Check.Status === "passing";
  };
  return changes.filter((change) => !isImplied(change) && !isAlias(change.Check)).map(ofCatalog);
}

/** The config entries of the default namespace that apply to all namespaces. */
export const sharedKinds = ["proxy-defaults", "mesh", "exported-services", "sameness-group", "jwt-provider"];

export const ofSharedEntry = (change: ConfigChange): Change => ({
  index: change.Index ?? 0,
  time: timeOf(change),
  subject: entryTitle(change.Kind, change.Name),
  link: pageIn({ namespace: "default" }, "config", "history", change.Kind, change.Name),
  action: change.After ? "written" : "deleted",
  mentions: change.Name,
  accessor: change.AccessorID,
});

export const ofKey = (change: KeyChange): Change => ({
  index: change.Index,
  time: timeOf(change),
  subject: `key ${change.Key}`,
  link: selectionPage({ name: change.Key, isFolder: false }, "history"),
  action: change.Operation === "set" ? "written" : "deleted",
  // Locks change hands all the time, and as a result of failures.
  mentions: change.Session || change.Cause === "session" ? "" : change.Key,
  accessor: change.AccessorID,
});

export const ofPolicy = (change: ConfigChange): Change => ({
  index: change.Index ?? 0,
  time: timeOf(change),
  subject: `policy ${change.Name}`,
  link: page("acls", "policies", "history", (change.PolicyAfter ?? change.PolicyBefore)?.ID ?? ""),
  action: !change.PolicyAfter ? "deleted" : change.PolicyBefore ? "updated" : "created",
  mentions: dotted(change.Name, change.PolicyBefore?.Rules, change.PolicyAfter?.Rules),
  accessor: change.AccessorID,
});

const words = (text: string) =>
  ` ${text
    .toLowerCase()
    .split(/[^\p{L}\p{N}]+/u)
    .join(" ")} `;

/** Whether a change names a service or a node. The changes of the catalog are read for that one alone. */
export const concerns = ({ mentions }: Change, name: string): boolean =>
  mentions === undefined || words(mentions).includes(words(name));

/** The latest change of a subject, and the number of all its changes. */
export interface LatestChange extends Change {
  repeats: number;
}

/** Newest first. Versions from before a history began have no time, and are left out. */
export function latestBySubject(changes: Change[]): LatestChange[] {
  const newestFirst = changes.filter(({ time }) => time > 0).sort((a, b) => b.index - a.index);
  return [...grouped(newestFirst, ({ subject }) => subject).values()].map((all) => ({
    ...all[0],
    repeats: all.length,
  }));
}
