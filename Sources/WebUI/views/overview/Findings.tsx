import { useState } from "react";
import { agent, hasNamespaces, isOwnDatacenter } from "../../data/agent";
import { worstFirst } from "../../data/health";
import { useLive } from "../../data/live";
import { Health } from "../../data/records";
import { Diagnosis, Finding } from "../../data/schema";
import { count } from "../../data/text";
import { Status } from "../../parts/Status";

export interface Examination {
  /** The findings that do not pass, the worst first. */
  findings: Finding[];
  /** What could not be examined, and why. */
  gaps: string[];
  isKnown: boolean;
}

const shownAtFirst = 4;
const healthOf = ({ Status }: Finding): Health => (Status === "warning" ? "warning" : "critical");

/** What `consul operator diagnose` and `consul catalog doctor` find. */
export function useExamination(): Examination {
  const isOwn = isOwnDatacenter();
  const servers = useLive<Diagnosis>(isOwn ? "/v1/operator/diagnose" : undefined, "seldom");
  const catalog = useLive<Diagnosis>(
    isOwn ? `/v1/internal/ui/catalog-doctor?stale${hasNamespaces ? "&ns=*" : ""}` : undefined,
    "rarely",
  );
  if (!isOwn)
    return { findings: [], isKnown: true, gaps: [`${agent.node} cannot examine the servers of another datacenter.`] };
  const gaps = Object.entries({ "The servers are": servers, "The catalog is": catalog }).flatMap(
    ([subject, { failure }]) => {
      if (!failure?.status) return [];
      return `${subject} not examined: ${failure.status === 403 && subject.includes("servers") ? "that needs operator:read." : failure.message}`;
    },
  );
  const all = [servers, catalog]
    .flatMap(({ value }) => value?.Findings ?? [])
    .filter(({ Status }) => Status !== "passing");
  return {
    findings: worstFirst(all, healthOf),
    gaps,
    isKnown: [servers, catalog].every(({ value, failure }) => value || failure),
  };
}

/** Remedies have their commands between backticks. */
const withCode = (text = "") =>
  text.split("`").map((part, place) => (place % 2 ? <code key={place}>{part}</code> : part));

export function Findings({ findings }: { findings: Finding[] }): JSX.Element {
  const [showsAll, setShowsAll] = useState(false);
  const shown = showsAll ? findings : findings.slice(0, shownAtFirst);
  return (
    <>
      <ul className="causes" aria-label="Findings">
        {shown.map((finding, place) => (
          <li key={place} className="cause">
            <span className="clamped">
              <Status health={healthOf(finding)}>{finding.Check}</Status> {finding.Finding}
            </span>
            <span className="muted">{withCode(finding.Remedy)}</span>
          </li>
        ))}
      </ul>
      {shown.length < findings.length && (
        <p>
          <button className="link" onClick={() => setShowsAll(true)}>
            Show {count(findings.length - shown.length, "more finding")}
          </button>
        </p>
      )}
    </>
  );
}
