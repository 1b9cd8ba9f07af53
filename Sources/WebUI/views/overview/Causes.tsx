import { Cause } from "../../data/causes";
import { reason } from "../../data/health";
import { ServiceSummary } from "../../data/records";
import { count, dotted, duration, hostPort, listed, since } from "../../data/text";
import { healthWords, Status } from "../../parts/Status";
import { page } from "../../shell/route";
import { checkPage, instancePage } from "../services/links";
import { JustBefore } from "./JustBefore";

const shownMax = 30;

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
  const names = [...lost.keys()].sort();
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

/** `sizes` has the number of instances by service. The first `explained` causes also show what changed before them. */
export function Causes({
  label,
  causes,
  sizes,
  explained = 0,
}: {
  label: string;
  causes: Cause[];
  sizes: Map<string, number>;
  explained?: number;
}): JSX.Element {
  return (
    <>
      <ul className="causes" aria-label={label}>
        {causes.slice(0, shownMax).map((cause, place) => (
          <li key={`${cause.scope} ${cause.health} ${cause.name}`}>
            <a className="cause" href={link(cause)}>
              <span>
                <Status health={cause.health}>{headline(cause, sizes)}</Status>{" "}
                <span className="muted">{age(cause.problem.Since)}</span>
              </span>
              <span>{reason(cause.problem.Check)}</span>
              <span className="muted">{target(cause, sizes)}</span>
            </a>
            {place < explained && <JustBefore key={cause.problem.Since} cause={cause} />}
          </li>
        ))}
      </ul>
      {causes.length > shownMax && (
        <p className="muted">
          {count(causes.length - shownMax, "more cause")} among the <a href={page("services")}>services</a> and{" "}
          <a href={page("nodes")}>nodes</a>.
        </p>
      )}
    </>
  );
}
