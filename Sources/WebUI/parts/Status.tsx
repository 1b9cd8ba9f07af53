import { ReactNode } from "react";
import { checkHealth, worstFirst } from "../data/health";
import { Health } from "../data/records";
import { HealthCheck } from "../data/schema";
import { dotted, since } from "../data/text";
import { useTrouble } from "../data/trouble";

export const healthWords: Record<Health, string> = {
  passing: "passing",
  maintenance: "in maintenance",
  warning: "warning",
  critical: "failing",
};

/** How many of these are not passing, by state. */
export const tally = (states: Health[]): string =>
  dotted(
    ...(["critical", "warning", "maintenance"] as const).map((health) => {
      const number = states.filter((state) => state === health).length;
      return number && `${number} ${healthWords[health]}`;
    }),
  );

/** State as shape, colour and text. */
export function Status({ health, children }: { health: Health; children?: ReactNode }): JSX.Element {
  return <span className={`status ${health}`}>{children ?? healthWords[health]}</span>;
}

export function Checks({ checks }: { checks: HealthCheck[] }): JSX.Element {
  const trouble = useTrouble();
  if (!checks.length) return <p className="muted">No health checks: this counts as passing.</p>;
  return (
    <ul className="checks">
      {worstFirst(checks, checkHealth).map((check) => (
        <li key={check.CheckID}>
          <div className="bar">
            <Status health={checkHealth(check)} />
            <strong>{check.Name}</strong>
            <span className="muted">
              {dotted(
                since(trouble.since(check)),
                check.ServiceID || "node check",
                check.Type,
                check.Definition.HTTP || check.Definition.TCP || check.Definition.GRPC,
                check.CheckID,
              )}
            </span>
          </div>
          {check.Notes && <p className="muted">{check.Notes}</p>}
          {check.Output && <pre tabIndex={0}>{check.Output}</pre>}
        </li>
      ))}
    </ul>
  );
}
