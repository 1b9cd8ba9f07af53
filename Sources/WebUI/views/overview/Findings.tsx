import { agent, hasNamespaces, isOwnDatacenter } from "../../data/agent";
import { quoted } from "../../data/commands";
import { worstFirst } from "../../data/health";
import { useLive } from "../../data/live";
import { Health } from "../../data/records";
import { Diagnosis, Finding } from "../../data/schema";
import { Line } from "./Line";

export interface Examination {
  /** The findings that do not pass, the worst first. */
  findings: Finding[];
  /** What could not be examined, and why. */
  gaps: string[];
  isKnown: boolean;
}

export const healthOf = ({ Status }: Finding): Health => (Status === "warning" ? "warning" : "critical");

/** What `consul operator diagnose` finds. A token that may not run it still gets the findings of `consul catalog doctor`. */
export function useExamination(): Examination {
  const isOwn = isOwnDatacenter();
  const servers = useLive<Diagnosis>(isOwn ? "/v1/operator/diagnose" : undefined, "seldom");
  const isDenied = servers.failure?.status === 403;
  const catalog = useLive<Diagnosis>(
    isDenied ? `/v1/internal/ui/catalog-doctor?stale${hasNamespaces ? "&ns=*" : ""}` : undefined,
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
  const source = isDenied ? catalog : servers;
  const all = source.value?.Findings ?? [];
  const unknown = all.filter(({ Status }) => Status === "unknown");
  return {
    findings: worstFirst(
      all.filter(({ Status }) => Status === "warning" || Status === "critical"),
      healthOf,
    ),
    gaps: [...gaps, ...unknown.map(({ Finding: text }) => text)],
    isKnown: !!(source.value || source.failure),
  };
}

/** Remedies have their commands between backticks, with `NAME` for a node. */
export function Remedy({ of, node }: { of: Finding; node?: string }): JSX.Element {
  const text = node ? of.Remedy?.replace(/\bNAME\b/g, () => quoted(node)) : of.Remedy;
  return <p>{text?.split("`").map((part, place) => (place % 2 ? <code key={place}>{part}</code> : part))}</p>;
}

export function FindingLine({ finding, explained }: { finding: Finding; explained: Finding[] }): JSX.Element {
  return (
    <Line health={healthOf(finding)} title={finding.Check} reason={finding.Finding}>
      <p>{finding.Finding}</p>
      <Remedy of={finding} />
      {explained.map(({ Finding: text }) => (
        <p key={text} className="muted">
          {text}
        </p>
      ))}
    </Line>
  );
}
