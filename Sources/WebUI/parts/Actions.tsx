import { ReactNode, useState } from "react";
import { Call, reasonOf, write } from "../data/agent";
import { Right, useMayWrite } from "../data/rights";
import { CommandDetails } from "./Commands";
import { Dialog } from "./Dialog";
import { Effects, harmfulAction, Preview, previewOf } from "./Effects";
import { Field, Problem, useAttempt, Warnings } from "./Form";

/** Buttons for a token that has the right, and the name of the right for others. */
export function IfAllowed({
  right,
  otherwise,
  children,
}: {
  right: Right;
  otherwise?: ReactNode;
  children: ReactNode;
}): JSX.Element | null {
  const isAllowed = useMayWrite(right);
  if (isAllowed === undefined) return null;
  if (isAllowed) return <>{children}</>;
  return (
    <>
      {otherwise}
      <span className="muted">
        Read-only: needs <code>{right[0]}:write</code>
        {right[1] && (
          <>
            {" "}
            on <code>{right[1]}</code>
          </>
        )}
      </span>
    </>
  );
}

interface RemovalProps {
  verb?: string;
  subject: string;
  call: Call;
  done?(): void;
  /** Returns warnings, or throws if it must not be removed. */
  review?(): Promise<string[]>;
  /** Whether the user has to type the subject to confirm. */
  asksForName?: boolean;
  /** What depends on it. */
  children: ReactNode;
}

export function Removal({
  verb = "Delete",
  subject,
  call,
  done,
  review,
  asksForName,
  children,
}: RemovalProps): JSX.Element {
  const [typed, setTyped] = useState("");
  // The call as it was when the user asked: its compare-and-set must not follow later changes.
  const [asked, setAsked] = useState<{ call: Call; warnings?: string[]; preview?: Preview; refusal?: string }>();
  const attempt = useAttempt();
  const ask = async () => {
    setTyped("");
    try {
      setAsked({ call, warnings: await review?.(), preview: await previewOf([call]) });
    } catch (error) {
      setAsked({ call, refusal: reasonOf(error) });
    }
  };
  const remove = async (call: Call) => {
    await write(call);
    setAsked(undefined);
    done?.();
  };
  return (
    <>
      <button onClick={() => attempt.run(ask)}>{verb}…</button>
      {asked && (
        <Dialog title={`${verb} ${subject}?`} close={() => setAsked(undefined)}>
          {asked.refusal ? (
            <Problem text={asked.refusal} />
          ) : (
            <>
              <Warnings texts={asked.warnings} />
              <Effects preview={asked.preview} />
              <div>{children}</div>
              <CommandDetails call={asked.call} />
              {asksForName && <Field label={`To confirm, type ${subject}`} value={typed} set={setTyped} />}
              <Problem text={attempt.problem} />
              <div className="bar">
                <button
                  className="danger"
                  disabled={attempt.isBusy || (asksForName && typed.trim() !== subject)}
                  onClick={() => attempt.run(() => remove(asked.call))}
                >
                  {harmfulAction(verb, asked.preview) ?? (asked.warnings?.length ? `${verb} anyway` : verb)}
                </button>
              </div>
            </>
          )}
        </Dialog>
      )}
    </>
  );
}
