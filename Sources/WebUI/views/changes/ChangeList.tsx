import { useState } from "react";
import { count, duration, exactClock } from "../../data/text";
import { Author } from "../../parts/Author";
import { Status } from "../../parts/Status";
import { Change, LatestChange } from "./changes";

/** Who or what made a change. */
export function Attribution({ change: { accessor, origin } }: { change: Change }): JSX.Element {
  return (
    <>
      {accessor && <Author accessor={accessor} />}
      {accessor && origin && " · "}
      {origin}
    </>
  );
}

interface ChangeListProps {
  label: string;
  changes: LatestChange[];
  shownAtFirst: number;
  /** Shows how long before this time each change happened, instead of the time of day. */
  before?: number;
}

export function ChangeList({ label, changes, shownAtFirst, before }: ChangeListProps): JSX.Element {
  const [showsAll, setShowsAll] = useState(false);
  const shown = showsAll ? changes : changes.slice(0, shownAtFirst);
  return (
    <>
      <ul className="changes" aria-label={label}>
        {shown.map((change) => (
          <li key={change.subject}>
            <time className="muted" title={exactClock(change.time)}>
              {before ? `${duration(before - change.time)} earlier` : exactClock(change.time)}
            </time>
            <span>
              <a href={change.link}>{change.subject}</a>{" "}
              {change.health ? <Status health={change.health}>{change.action}</Status> : change.action}{" "}
              <span className="muted">
                {change.origin && !change.accessor && "· "}
                <Attribution change={change} />
                {change.repeats > 1 && ` (the latest of ${change.repeats} changes)`}
              </span>
            </span>
          </li>
        ))}
      </ul>
      {shown.length < changes.length && (
        <p>
          <button className="link" onClick={() => setShowsAll(true)}>
            Show {count(changes.length - shown.length, "more change")}
          </button>
        </p>
      )}
    </>
  );
}
