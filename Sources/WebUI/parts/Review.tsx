import { ReactNode, useState } from "react";
import { Call, Failure, reasonOf, write } from "../data/agent";
import { CommandDetails } from "./Commands";
import { Dialog } from "./Dialog";
import { Diff } from "./Diff";
import { Effects, harmfulAction, Preview, previewOf } from "./Effects";
import { Problem, useAttempt, Warnings } from "./Form";

/** One of the writes that a change takes. */
export interface Step {
  title: string;
  before: string;
  after: string;
  call: Call;
  /** Takes it back if a later step fails. Gets the answer to `call`. */
  undo?(answer: unknown): Call;
}

export interface Plan {
  steps: Step[];
  warnings?: string[];
  /** By default, that of the steps. */
  preview?: Preview;
}

/** Returns the answers. The error of a failed step says what remains of the earlier ones. */
async function perform(steps: Step[]): Promise<unknown[]> {
  const answers: unknown[] = [];
  for (const step of steps) {
    try {
      answers.push(await write(step.call));
    } catch (error) {
      const kept: string[] = [];
      for (let place = answers.length - 1; place >= 0; place--) {
        const { undo, title } = steps[place];
        const isUndone =
          undo &&
          (await write(undo(answers[place])).then(
            () => true,
            () => false,
          ));
        if (!isUndone) kept.unshift(title);
      }
      const isRefused = error instanceof Failure && !error.mayHaveApplied;
      const fate = isRefused ? "Nothing was saved." : "It is unknown whether this step was saved.";
      throw new Error(
        `${step.title}: ${reasonOf(error)}\n${kept.length ? `Already saved: ${kept.join("; ")}.` : fate}`,
      );
    }
  }
  return answers;
}

interface PlannedFormProps {
  /** The question that the review asks. */
  title: string;
  /** Throws for input that cannot be saved. */
  plan(): Plan | Promise<Plan>;
  done(answers: unknown[]): void;
  /** The button that opens the review, if it is not the main one of the page. */
  action?: string;
  /** Discards what was changed. */
  reset?(): void;
  children?: ReactNode;
}

/** A form for a change of several records, all of which are shown before the first is written. */
export function PlannedForm({ title, plan, done, action, reset, children }: PlannedFormProps): JSX.Element {
  const [reviewed, setReviewed] = useState<Plan>();
  const attempt = useAttempt();
  const review = async () => {
    const made = await plan();
    if (!made.steps.length) throw new Error("This changes nothing.");
    setReviewed({ ...made, preview: made.preview ?? (await previewOf(made.steps.map(({ call }) => call))) });
  };
  const harmful = harmfulAction("Save", reviewed?.preview);
  const save = (steps: Step[]) =>
    attempt.run(async () => done(await perform(steps))).then(() => setReviewed(undefined));
  return (
    <>
      <form
        className="stack"
        onSubmit={(event) => {
          event.preventDefault();
          void attempt.run(review);
        }}
      >
        {children}
        <Problem text={attempt.problem} />
        <div className="bar">
          <button className={action ? undefined : "primary"} disabled={attempt.isBusy}>
            {action ?? "Review and save…"}
          </button>
          {reset && (
            <button type="button" onClick={reset}>
              Discard changes
            </button>
          )}
        </div>
      </form>
      {reviewed && (
        <Dialog title={title} close={() => setReviewed(undefined)}>
          <Warnings texts={reviewed.warnings} />
          <Effects preview={reviewed.preview} />
          {reviewed.steps.map((step, place) => (
            <div key={place} className="section">
              <strong>{step.title}</strong>
              <Diff before={step.before} after={step.after} />
              <CommandDetails call={step.call} />
            </div>
          ))}
          <div className="bar">
            <button
              className={harmful ? "danger" : "primary"}
              disabled={attempt.isBusy}
              onClick={() => save(reviewed.steps)}
            >
              {harmful ?? (reviewed.warnings?.length ? "Save anyway" : "Save")}
            </button>
          </div>
        </Dialog>
      )}
    </>
  );
}
