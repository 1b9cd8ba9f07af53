import { ReactNode } from "react";
import { checkHealth, worstFirst } from "../data/health";
import { Check, Health } from "../data/records";
import { dotted } from "../data/text";

export const healthWords: Record<Health, string> = { passing: "passing", warning: "warning", critical: "failing" };

/** State as shape, colour and text. */
export function Status({ health, children }: { health: Health; children?: ReactNode }): JSX.Element {
  return <span className={`status ${health}`}>{children ?? healthWords[health]}</span>;
}

export function Checks({ checks }: { checks: Check[] }): JSX.Element {
  if (!checks.length) return <p className="muted">No health checks: this counts as passing.</p>;
  return (
    <ul className="checks">
      {worstFirst(checks, checkHealth).map((check) => (
        <li key={check.CheckID}>
          <div className="bar">
            <Status health={checkHealth(check)} />
            <strong>{check.Name}</strong>
            <span className="muted">{dotted(check.ServiceID || "node check", check.Type, check.CheckID)}</span>
          </div>
          {check.Notes && <p className="muted">{check.Notes}</p>}
          {check.Output && <pre tabIndex={0}>{check.Output}</pre>}
        </li>
      ))}
    </ul>
  );
}
