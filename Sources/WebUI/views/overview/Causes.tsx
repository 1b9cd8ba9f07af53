import { useState } from "react";
import { Cause, sidecarSuffix } from "../../data/causes";
import { reason, worstFirst } from "../../data/health";
import { ServiceSummary } from "../../data/records";
import { Finding } from "../../data/schema";
import { count, dotted, duration, hostPort, listed, since } from "../../data/text";
import { healthWords } from "../../parts/Status";
import { page } from "../../shell/route";
import { checkPage, instancePage } from "../services/links";
import { FindingLine, healthOf, Remedy } from "./Findings";
import { folded, isConsequence, isDown } from "./folding";
import { JustBefore } from "./JustBefore";
import { Line } from "./Line";

const [shownAtFirst, shownMax] = [8, 100];

export function headline(cause: Cause, sizes: Map<string, number>): string {
  const { scope, name, health, problem, casualties, instancesInState: number = casualties.length } = cause;
  if (scope === "service")
    return `${name}: ${number} of ${Math.max(sizes.get(name) ?? 0, number)} ${healthWords[health]}`;
  const { CheckID, Name } = problem.Check;
  const state =
    health === "maintenance"
      ? "is in maintenance"
      : CheckID === "serfHealth"
        ? "is down"
        : `${health === "warning" ? "warns of" : "fails"} “${Name}”`;
  return `${name} ${state}${casualties.length ? `: ${count(casualties.length, "instance")}` : ""}`;
}

export const instanceCounts = (services: ServiceSummary[]): Map<string, number> =>
  new Map(services.map(({ Name, InstanceCount }) => [Name, InstanceCount]));

/** What was checked; for a node, the services that it takes with it. */
function target({ scope, problem, casualties }: Cause, sizes: Map<string, number>): string {
  if (scope === "service") {
    const { ID, Address, Port } = casualties[0].instance;
    return dotted(problem.Check.Name, `${ID} on ${problem.Check.Node}`, hostPort(Address, Port));
  }
  const lost = new Map<string, number>();
  for (const { instance } of casualties) lost.set(instance.Service, (lost.get(instance.Service) ?? 0) + 1);
  const isSidecar = (name: string) => name.endsWith(sidecarSuffix) && lost.has(name.slice(0, -sidecarSuffix.length));
  const names = [...lost.keys()].filter((name) => !isSidecar(name)).sort();
  const isGone = (name: string) =>
    problem.Check.Status !== "warning" && (lost.get(name) ?? 0) >= (sizes.get(name) ?? Infinity);
  const [gone, reduced] = [names.filter(isGone), names.filter((name) => !isGone(name))];
  return dotted(gone.length && `no instance left of ${listed(gone)}`, reduced.length && `affects ${listed(reduced)}`);
}

const age = (time?: string) => time && `${since(time)} (${duration(Date.now() - Date.parse(time))})`;

function link({ scope, name, problem, casualties }: Cause): string {
  return scope === "node"
    ? checkPage(problem.Check)
    : instancePage(name, problem.Check.Node, casualties[0].instance.ID);
}

interface CauseProps {
  cause: Cause;
  /** The number of instances by service. */
  sizes: Map<string, number>;
  /** The findings that a node explains by being down. */
  explained?: Finding[];
}

function CauseLine({ cause, sizes, explained = [] }: CauseProps): JSX.Element {
  const { scope, name, health, problem } = cause;
  const [why, what] = [reason(problem.Check), target(cause, sizes)];
  const consequences = explained.filter(isConsequence).map(({ Finding }) => Finding);
  // Several findings have a command that removes the node, and one command is enough.
  const advice =
    explained.find(({ Check }) => Check === "members") ?? explained.find((finding) => !isConsequence(finding));
  return (
    <Line
      health={health}
      title={headline(cause, sizes)}
      since={since(problem.Since)}
      reason={(isDown(cause) && dotted(consequences[0]?.replace(/\.$/, ""), what)) || why}
    >
      <p>{why}</p>
      <p className="muted">{dotted(what, age(problem.Since))}</p>
      {consequences.map((text) => (
        <p key={text}>{text}</p>
      ))}
      {advice && <Remedy of={advice} node={name} />}
      {health !== "maintenance" && <JustBefore key={problem.Since} cause={cause} />}
      <p className="bar">
        <a href={link(cause)}>Open the check</a>
        {scope === "service" && <a href={page("services", name, "history")}>History of {name}</a>}
      </p>
    </Line>
  );
}

interface CausesProps {
  label: string;
  causes: Cause[];
  findings?: Finding[];
  sizes: Map<string, number>;
}

/** The worst first. A critical finding comes before failing checks, since it may explain them. */
export function Causes({ label, causes, findings = [], sizes }: CausesProps): JSX.Element {
  const [limit, setLimit] = useState(shownAtFirst);
  const { byNode, separate } = folded(findings, causes);
  const ofFindings = separate.map(({ finding, explained }, place) => ({
    health: healthOf(finding),
    line: <FindingLine key={`${finding.Check} ${place}`} {...{ finding, explained }} />,
  }));
  const ofCauses = causes.map((cause) => ({
    health: cause.health,
    line: (
      <CauseLine
        key={`${cause.scope} ${cause.health} ${cause.name}`}
        {...{ cause, sizes, explained: isDown(cause) ? byNode.get(cause.name) : undefined }}
      />
    ),
  }));
  const lines = worstFirst([...ofFindings, ...ofCauses], ({ health }) => health).map(({ line }) => line);
  const rest = lines.length - limit;
  return (
    <>
      <ul className="causes" aria-label={label}>
        {lines.slice(0, limit)}
      </ul>
      {rest > 0 && limit < shownMax && (
        <p>
          <button className="link" onClick={() => setLimit(shownMax)}>
            Show {count(rest, "more cause")}
          </button>
        </p>
      )}
      {rest > 0 && limit === shownMax && (
        <p className="muted">
          {count(rest, "more cause")} among the <a href={page("services")}>services</a> and{" "}
          <a href={page("nodes")}>nodes</a>.
        </p>
      )}
    </>
  );
}
