import { ReactNode, useState } from "react";
import { Call, write } from "../data/agent";
import { Right, useMayWrite } from "../data/rights";
import { CommandLines } from "./Commands";
import { Dialog } from "./Dialog";
import { Problem, useAttempt } from "./Form";

/** Buttons for a token that has the right, and the name of the right for others. */
export function IfAllowed({ right, children }: { right: Right; children: ReactNode }): JSX.Element | null {
  const isAllowed = useMayWrite(right);
  if (isAllowed === undefined) return null;
  if (isAllowed) return <>{children}</>;
  return (
    <span className="muted">
      Read-only: needs <code>{right[0]}:write</code>
      {right[1] && (
        <>
          {" "}
          on <code>{right[1]}</code>
        </>
      )}
    </span>
  );
}

interface RemovalProps {
  verb?: string;
  subject: string;
  call: Call;
  done?(): void;
  /** What depends on it. */
  children: ReactNode;
}

export function Removal({ verb = "Delete", subject, call, done, children }: RemovalProps): JSX.Element {
  // The call as it was when the user asked: its compare-and-set must not follow later changes.
  const [asked, setAsked] = useState<Call>();
  const attempt = useAttempt();
  const remove = async (call: Call) => {
    await write(call);
    setAsked(undefined);
    done?.();
  };
  return (
    <>
      <button onClick={() => attempt.run(() => setAsked(call))}>{verb}…</button>
      {asked && (
        <Dialog title={`${verb} ${subject}?`} close={() => setAsked(undefined)}>
          <div>{children}</div>
          <details>
            <summary>Command line</summary>
            <CommandLines call={asked} />
          </details>
          <Problem text={attempt.problem} />
          <div className="bar">
            <button className="danger" disabled={attempt.isBusy} onClick={() => attempt.run(() => remove(asked))}>
              {verb}
            </button>
          </div>
        </Dialog>
      )}
    </>
  );
}
