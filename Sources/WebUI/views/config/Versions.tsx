import { useState } from "react";
import { Call, keepingManagement, qualified, send, url } from "../../data/agent";
import { useLive } from "../../data/live";
import { Right, useMayWrite } from "../../data/rights";
import { ACLPolicy, ConfigChange, ConfigReport } from "../../data/schema";
import { authored, dotted, json, listed, moment } from "../../data/text";
import { Author } from "../../parts/Author";
import { Diff } from "../../parts/Diff";
import { Heading } from "../../parts/Editable";
import { Loaded, Notice } from "../../parts/Loaded";
import { Plan, PlannedForm } from "../../parts/Review";

const pageSize = 25;
/** An apply can change thousands of entries. */
const entriesShownMax = 20;

const titleOf = ({ Kind, Name, Namespace, Partition }: ConfigChange) =>
  Kind === "acl-policy" ? Name : `${Kind}/${qualified(Name, Namespace, Partition)}`;

function textOf(entry: unknown, policy?: ACLPolicy): string {
  if (!policy) return entry ? json({ ...authored(entry as object), Status: undefined }) : "";
  const places = policy.Datacenters?.join(", ") || "all datacenters";
  return [policy.Name, policy.Description, `valid in ${places}`, "", policy.Rules].join("\n");
}

const before = (change: ConfigChange) => textOf(change.Before, change.PolicyBefore);
const after = (change: ConfigChange) => textOf(change.After, change.PolicyAfter);
const operation = (change: ConfigChange) => (!before(change) ? "created" : after(change) ? "changed" : "deleted");

/** Takes back a whole command, or returns one entry or policy to its version before the change. */
function rollbackCall(change: ConfigChange, isWhole: boolean): Call {
  const { Index = 0, Kind, Name } = change;
  const id = (change.PolicyBefore ?? change.PolicyAfter)?.ID;
  const [path, ...cli] = id
    ? [url`/v1/acl/policy-rollback?to=${Index - 1}&id=${id}`, "acl policy rollback", `-to=${Index - 1}`, `-id=${id}`]
    : isWhole
      ? [`/v1/config-rollback?undo=${Index}`, "config rollback", `-undo=${Index}`]
      : [
          url`/v1/config-rollback?to=${Index - 1}&kind=${Kind}&name=${Name}`,
          "config rollback",
          `-to=${Index - 1}`,
          `-kind=${Kind}`,
          `-name=${Name}`,
        ];
  return { method: "PUT", path, cli };
}

/** Previews a rollback, which then succeeds only if nothing that it changes has changed since the preview. */
async function rollback(change: ConfigChange, isWhole: boolean): Promise<Plan> {
  const call = rollbackCall(change, isWhole);
  const preview = (await send<ConfigReport>({ ...call, path: `${call.path}&dry-run` })).value;
  if (!preview?.Changes.length && !preview?.Problems.length) return { steps: [] };
  if (preview.Problems.length)
    throw new Error(preview.Problems.map(({ Entry, Text }) => dotted(Entry, Text)).join("\n"));
  const guarded = { ...call, path: `${call.path}&cas=${preview.Index}` };
  const step = {
    title: listed(preview.Changes.map(titleOf)),
    before: preview.Changes.map(before).join("\n"),
    after: preview.Changes.map(after).join("\n"),
    call: change.Kind === "acl-policy" ? keepingManagement(guarded) : guarded,
  };
  return change.Kind === "acl-policy" ? { steps: [step], warnings: preview.Warnings } : { steps: [step], preview };
}

interface VersionsProps {
  title: string;
  /** Lists the changes. It has a query, which may be empty. */
  path: string;
  back: string;
  /** Whether it lists the changes of all entries, whose button takes back a whole apply. */
  isWhole?: boolean;
  /** What a rollback needs; without it, the servers decide. */
  right?: Right;
}

/** The changes of config entries or policies, newest first, each with a button to go back. */
export function Versions({ title, path, back, isWhole = false, right }: VersionsProps): JSX.Element {
  const [limit, setLimit] = useState(pageSize);
  const live = useLive<ConfigChange[]>(`${path}limit=${limit}`);
  const mayWrite = useMayWrite(right ?? ["mesh"]) || !right;
  const command = (changes: ConfigChange[]) => {
    const [{ Index, Time, AccessorID, Cause }] = changes;
    return (
      <li key={Index} className="stack">
        <div className="bar">
          <strong>{moment(Time)}</strong>
          <span className="muted">
            {AccessorID && <Author accessor={AccessorID} />}
            {AccessorID && " · "}
            {dotted(Cause === "rollback" && "a rollback", `index ${Index}`)}
          </span>
        </div>
        {changes.slice(0, entriesShownMax).map((change) => (
          <div key={titleOf(change)} className="section">
            {titleOf(change)} was {operation(change)}.
            <Diff before={before(change)} after={after(change)} />
          </div>
        ))}
        {changes.length > entriesShownMax && <p>{changes.length - entriesShownMax} more entries were changed.</p>}
        {mayWrite && (
          <PlannedForm
            title={isWhole ? `Undo the change at index ${Index}?` : `Go back to the version before index ${Index}?`}
            action={isWhole ? "Undo this change…" : "Go back to before this…"}
            plan={() => rollback(changes[0], isWhole)}
            done={() => scrollTo(0, 0)}
          />
        )}
      </li>
    );
  };
  return (
    <>
      <Heading title={title} back={back} />
      <Loaded live={live}>
        {(changes) =>
          !changes?.length ? (
            <Notice title="No changes are kept">
              Servers keep them for 30 days, unless <code>config_history</code> says otherwise.
            </Notice>
          ) : (
            <>
              <ul className="checks" aria-label="changes">
                {[...new Set(changes.map(({ Index }) => Index))].map((index) =>
                  command(changes.filter(({ Index }) => Index === index)),
                )}
              </ul>
              {changes.length >= limit && changes.length < 10_000 - pageSize && (
                <div className="bar">
                  <button onClick={() => setLimit(changes.length + pageSize)}>Show older changes</button>
                </div>
              )}
            </>
          )
        }
      </Loaded>
    </>
  );
}
