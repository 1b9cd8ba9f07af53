import { url } from "../../data/agent";
import { Cause } from "../../data/causes";
import { useLive } from "../../data/live";
import { CatalogChange } from "../../data/schema";
import { ChangeList } from "../changes/ChangeList";
import { Change, concerns, ofCatalog } from "../changes/changes";
import { justBeforeMinutes, useChangesBefore } from "../changes/histories";

function Preceding({ cause: { scope, name }, onset }: { cause: Cause; onset: Change }): JSX.Element | null {
  const { latest, gaps } = useChangesBefore(onset, scope === "service" ? { service: name } : { node: name });
  if (!latest) return null;
  const related = latest.filter((change) => concerns(change, name));
  return (
    <div className="just-before">
      <p className="muted">
        {related.length
          ? "Changed just before:"
          : `No change that names ${name} was found in the ${justBeforeMinutes} minutes before.`}
      </p>
      <ChangeList label={`changes before ${name} failed`} changes={related} shownAtFirst={3} before={onset.time} />
      {gaps.map((gap) => (
        <p key={gap} className="muted">
          {gap}
        </p>
      ))}
    </div>
  );
}

/** The changes that name a service or a node, from shortly before it failed. It shows nothing if the timeline no longer has the beginning. */
export function JustBefore({ cause }: { cause: Cause }): JSX.Element | null {
  const { Node, CheckID, Status } = cause.problem.Check;
  const history = useLive<CatalogChange[]>(url`/v1/catalog/history?node=${Node}&limit=200&stale`, "rarely").value;
  const onset = history?.find(
    ({ Check, Operation, PreviousStatus }) => Check?.CheckID === CheckID && (PreviousStatus || Operation !== "update"),
  );
  return onset?.Check?.Status === Status ? <Preceding cause={cause} onset={ofCatalog(onset)} /> : null;
}
