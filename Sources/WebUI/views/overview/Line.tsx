import { ReactNode, useState } from "react";
import { Health } from "../../data/records";

interface LineProps {
  health: Health;
  title: string;
  since?: string;
  reason: string;
  /** The details, which exist only while they are open, because some take requests. */
  children: ReactNode;
}

/** A cause or a finding in one line, with details on request. */
export function Line({ health, title, since, reason, children }: LineProps): JSX.Element {
  const [isOpen, setOpen] = useState(false);
  return (
    <li>
      <details onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
        <summary>
          <span className={`status ${health} clipped`}>{title}</span> <span className="reason clipped">{reason}</span>{" "}
          {since && <span className="muted">{since}</span>}
        </summary>
        {isOpen && <div className="particulars">{children}</div>}
      </details>
    </li>
  );
}
