import { useState } from "react";
import { Call, read, send } from "../../data/agent";
import { names } from "../../data/commands";
import { useLive } from "../../data/live";
import { StoredKey } from "../../data/records";
import { useMayWrite } from "../../data/rights";
import { RollbackOutcome } from "../../data/schema";
import { dotted, listed, moment } from "../../data/text";
import { IfAllowed } from "../../parts/Actions";
import { Author } from "../../parts/Author";
import { Diff } from "../../parts/Diff";
import { Heading } from "../../parts/Editable";
import { Loaded, Notice } from "../../parts/Loaded";
import { Plan, PlannedForm } from "../../parts/Review";
import { go } from "../../shell/route";
import { keyPath, Selection, selectionPage } from "./paths";
import { labelledText, shownText } from "./values";

/** A version that is older than the history has no time. */
interface Change extends Partial<StoredKey> {
  Index: number;
  Key: string;
  Operation: "set" | "delete";
  Time?: string;
  AccessorID?: string;
  Cause?: string;
  Purged?: boolean;
  PurgedBy?: string;
}

const pageSize = 25;
const causes: Record<string, string> = { session: "a session ended", ttl: "expired", rollback: "rolled back" };

const contentOf = (change?: Change) =>
  !change || change.Operation === "delete" ? "" : change.Purged ? "(purged)" : shownText(change.Value);

/** Shows what a rollback would change, and makes it only if the keys are still as they were at `seen`. */
async function rollback({ name, isFolder }: Selection, index: number, seen: number): Promise<Plan> {
  const recurse = isFolder ? "&recurse&skip-purged" : "";
  const call: Call = {
    method: "PUT",
    path: `${keyPath(name, "kv-rollback")}?to=${index}${recurse}`,
    cli: ["kv rollback", ...(isFolder ? ["-recurse", "-skip-purged"] : []), `-to=${index}`, ...names(name)],
  };
  const outcome = (await send<RollbackOutcome>({ ...call, path: `${call.path}&dry-run` })).value;
  const changed = new Set([...(outcome?.Restored ?? []), ...(outcome?.Deleted ?? [])]);
  const lists = await Promise.all(
    [`${keyPath(name)}?${recurse}`, `${keyPath(name, "kv-history")}?at=${index}${recurse}`].map((path) =>
      read<StoredKey[]>(path),
    ),
  );
  const [before, after] = lists.map((keys) =>
    (keys ?? [])
      .filter(({ Key }) => changed.has(Key))
      .map(({ Key, Value }) => (isFolder ? labelledText(Key, Value) : shownText(Value)))
      .join("\n"),
  );
  const guarded = { ...call, path: `${call.path}&cas=${lists[0]?.length ? seen : 0}` };
  return {
    steps: changed.size ? [{ title: listed([...changed]), before, after, call: guarded }] : [],
    warnings: outcome?.Skipped.length
      ? [`Keys with a session, a TTL or a purged value stay as they are: ${listed(outcome.Skipped)}.`]
      : [],
  };
}

export function History({ selection }: { selection: Selection }): JSX.Element {
  const { name, isFolder } = selection;
  const [limit, setLimit] = useState(pageSize);
  // One more than is shown, for the diff of the last one.
  const live = useLive<Change[]>(`${keyPath(name, "kv-history")}?limit=${limit + 1}${isFolder ? "&recurse" : ""}`);
  const mayWrite = useMayWrite(["key", name]);
  return (
    <>
      <Heading title={`History of ${name || "all keys"}`} back={selectionPage(selection)} />
      <Loaded live={live}>
        {(changes) =>
          !changes?.length ? (
            <Notice title="No changes are kept">
              Servers keep changes for 15 minutes, and longer under the prefixes in <code>kv_history</code>.
            </Notice>
          ) : (
            <>
              <ul className="checks" aria-label="changes">
                {changes.slice(0, limit).map((change, place) => {
                  const previous = changes.slice(place + 1).find(({ Key }) => Key === change.Key);
                  const isKnown = previous || change.CreateIndex === change.Index;
                  const isPast =
                    change.Index < changes[0].Index && changes[place - 1].Index !== change.Index && !change.Purged;
                  return (
                    <li key={`${change.Index} ${change.Key}`}>
                      <div className="bar">
                        <strong>
                          {dotted(
                            isFolder && change.Key,
                            change.Operation === "delete" && "deleted",
                            moment(change.Time) ?? "before the history begins",
                          )}
                        </strong>
                        <span className="muted">
                          {change.AccessorID && <Author accessor={change.AccessorID} />}
                          {change.AccessorID && " · "}
                          {dotted(causes[change.Cause ?? ""], `index ${change.Index}`)}
                          {change.PurgedBy && " · purged "}
                          {change.PurgedBy && <Author accessor={change.PurgedBy} />}
                        </span>
                      </div>
                      {isKnown ? (
                        <Diff before={contentOf(previous)} after={contentOf(change)} />
                      ) : (
                        contentOf(change) && <pre tabIndex={0}>{contentOf(change)}</pre>
                      )}
                      {isPast && mayWrite && (
                        <PlannedForm
                          title={`Go back to index ${change.Index}?`}
                          action="Go back to this…"
                          plan={() => rollback(selection, change.Index, changes[0].Index)}
                          done={() => go(selectionPage(selection, "history"), true)}
                        />
                      )}
                    </li>
                  );
                })}
              </ul>
              {changes.length > limit && limit < 1000 - pageSize && (
                <div className="bar">
                  <button onClick={() => setLimit(limit + pageSize)}>Show older changes</button>
                </div>
              )}
            </>
          )
        }
      </Loaded>
      <IfAllowed right={["key", name]}>{null}</IfAllowed>
    </>
  );
}
