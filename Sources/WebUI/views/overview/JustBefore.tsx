import { url } from "../../data/agent";
import { Cause } from "../../data/causes";
import { useLive } from "../../data/live";
import { CatalogChange } from "../../data/schema";
import { ChangeList } from "../changes/ChangeList";
import { Change, ofCatalog } from "../changes/changes";
import { justBeforeMinutes, useChangesBefore } from "../changes/histories";

function Preceding({ cause: { scope, name }, onset }: { cause: Cause; onset: Change }): JSX.Element | null {
  const { latest, gaps } = useChangesBefore(onset, scope === "service" ? { service: name } : { node: name });
  if (!latest || (!latest.length && gaps.length)) return null;
  return (
    <div className="just-before">
      <p className="muted">
        {latest.length
          ? "Changed just before:"
          : `The history has no change in the ${justBeforeMinutes} minutes before this began.`}
      </p>
      <ChangeList label={`changes before ${name} failed`} changes={latest} shownAtFirst={2} before={onset.time} />
      {gaps.map((gap) => (
        <p key={gap} className="muted">
          {gap}
        </p>
      ))}
    </div>
  );
}

/** What changed shortly before a failure began. It shows nothing if the timeline no longer has the beginning. */
export function JustBefore({ cause }: { cause: Cause }): JSX.Element | null {
  const { Node, CheckID, Status } = cause.problem.Check;
  const history = useLive<CatalogChange[]>(url`/v1/catalog/history?node=${Node}&limit=200&stale`, "rarely").value;
  const onset = history?.find(
    ({ Check, Operation, PreviousStatus }) => Check?.CheckID === CheckID && (PreviousStatus || Operation !== "update"),
  );
  return onset?.Check?.Status === Status ? <Preceding cause={cause} onset={ofCatalog(onset)} /> : null;
}
