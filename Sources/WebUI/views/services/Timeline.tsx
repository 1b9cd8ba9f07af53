import { useState } from "react";
import { url } from "../../data/agent";
import { useLive } from "../../data/live";
import { Instance } from "../../data/records";
import { CatalogChange } from "../../data/schema";
import { clock, count, dotted, duration, exactClock } from "../../data/text";
import { Loaded, Notice } from "../../parts/Loaded";
import { Section } from "../../parts/Page";
import { healthWords } from "../../parts/Status";
import { Attribution, ChangeList } from "../changes/ChangeList";
import { Change, concerns, ofCatalog, timeOf } from "../changes/changes";
import { justBeforeMinutes, useChangesBefore } from "../changes/histories";
import { instancePage } from "./links";
import { lastFailure, Period, Span, Strip, stripsOf, ticksOf } from "./strips";

const changesMax = 1000;
const stripsMax = 50;

const periodWords: Record<Period["health"], string> = { ...healthWords, absent: "not registered" };
const percent = (milliseconds: number, { from, to }: Span) => `${(100 * milliseconds) / Math.max(to - from, 1)}%`;

/** One change, with what was written shortly before it. */
function Circumstances({ service, of }: { service: string; of: CatalogChange }): JSX.Element {
  const change = ofCatalog(of);
  const { latest, gaps } = useChangesBefore(change, { service });
  const rank = (one: Change) => Number(!concerns(one, service));
  return (
    <Section title={`At ${exactClock(change.time)}, ${change.subject}: ${change.action}`}>
      <p className="muted">
        <Attribution change={change} />
      </p>
      {of.Check?.Output && <pre tabIndex={0}>{of.Check.Output}</pre>}
      {latest && (
        <>
          <p>
            {latest.length
              ? `Changed just before, beginning with what names ${service}:`
              : `The history has no other change in the ${justBeforeMinutes} minutes before.`}
          </p>
          <ChangeList
            label="earlier changes"
            changes={[...latest].sort((a, b) => rank(a) - rank(b))}
            shownAtFirst={8}
            before={change.time}
          />
        </>
      )}
      {gaps.map((gap) => (
        <p key={gap} className="muted">
          {gap}
        </p>
      ))}
    </Section>
  );
}

function Axis({ span }: { span: Span }): JSX.Element {
  const { times, hasSeconds } = ticksOf(span);
  return (
    <div className="axis muted" aria-hidden>
      {times.map((time) => (
        <span key={time} style={{ left: percent(time - span.from, span) }}>
          {hasSeconds ? exactClock(time) : clock(new Date(time))}
        </span>
      ))}
    </div>
  );
}

function Legend(): JSX.Element {
  return (
    <ul className="bar legend muted" aria-label="Legend">
      {Object.entries(periodWords).map(([health, word]) => (
        <li key={health}>
          <span className={`period ${health}`} /> {word}
        </li>
      ))}
    </ul>
  );
}

interface StripRowProps {
  service: string;
  strip: Strip;
  span: Span;
  chosen: CatalogChange;
  choose(change: CatalogChange): void;
}

function StripRow({ service, strip, span, chosen, choose }: StripRowProps): JSX.Element {
  const part = ({ from, to, health, change }: Period) => {
    const shape = {
      className: `period ${health}`,
      style: { "--from": percent(from - span.from, span), width: percent(to - from, span) },
    };
    if (!change) return to > from && <span key="first" {...shape} title={periodWords[health]} />;
    const label = `${periodWords[health]} from ${exactClock(from)}, for ${duration(to - from)}`;
    return (
      <button
        key={change.Index}
        type="button"
        {...shape}
        title={label}
        aria-label={label}
        aria-current={(change.Index === chosen.Index && change.NodeName === chosen.NodeName) || undefined}
        onClick={() => choose(change)}
      />
    );
  };
  const isGone = strip.periods[strip.periods.length - 1].health === "absent";
  return (
    <li>
      <span>
        {isGone ? strip.id : <a href={instancePage(service, strip.node, strip.id)}>{strip.id}</a>}{" "}
        <span className="muted">{dotted(`on ${strip.node}`, count(strip.periods.length - 1, "change"))}</span>
      </span>
      <div className="strip">{strip.periods.map(part)}</div>
    </li>
  );
}

/** A strip for each instance, which shows at a glance what has flapped. */
export function Timeline({ name, instances }: { name: string; instances: Instance[] }): JSX.Element {
  const live = useLive<CatalogChange[]>(url`/v1/catalog/history?service=${name}&limit=${changesMax}&stale`);
  const [chosen, choose] = useState<CatalogChange>();
  const content = (changes: CatalogChange[] | null) => {
    if (!changes?.length)
      return live.isFiltered ? (
        <Notice title="No changes that your token can see">
          The history needs <code>node:read</code> and <code>service:read</code>.
        </Notice>
      ) : (
        <Notice title="No changes">The servers’ history has no changes of this service.</Notice>
      );
    // The browser's clock may be behind that of the servers.
    const span = { from: timeOf(changes[changes.length - 1]), to: Math.max(Date.now(), timeOf(changes[0])) };
    const strips = stripsOf(instances, changes, span.from, span.to);
    const shown = chosen ?? lastFailure(strips) ?? changes[0];
    return (
      <>
        <p className="muted">
          The health of each instance from {exactClock(span.from)} until now. Select a period to see how it began.
        </p>
        <Legend />
        <Axis span={span} />
        <ul className="strips">
          {strips.slice(0, stripsMax).map((strip) => (
            <StripRow key={`${strip.node}/${strip.id}`} {...{ service: name, strip, span, chosen: shown, choose }} />
          ))}
        </ul>
        {strips.length > stripsMax && (
          <p className="muted">{count(strips.length - stripsMax, "instance")} with fewer changes are not shown.</p>
        )}
        <Circumstances service={name} of={shown} />
      </>
    );
  };
  return <Loaded live={live}>{content}</Loaded>;
}
