import { InputHTMLAttributes, ReactNode, useId, useState } from "react";
import { reasonOf } from "../data/agent";

interface Attempt {
  isBusy: boolean;
  /** Why the last one failed. */
  problem: string;
  run(action: () => unknown): Promise<void>;
}

export function useAttempt(): Attempt {
  const [state, setState] = useState({ isBusy: false, problem: "" });
  const run = async (action: () => unknown) => {
    setState({ isBusy: true, problem: "" });
    try {
      await action();
      setState({ isBusy: false, problem: "" });
    } catch (error) {
      setState({ isBusy: false, problem: reasonOf(error) });
    }
  };
  return { ...state, run };
}

export function Problem({ text }: { text: string }): JSX.Element | null {
  return text ? (
    <p className="banner critical verbatim" role="alert">
      {text.trim()}
    </p>
  ) : null;
}

export function Form({
  action,
  submit,
  children,
}: {
  action: string;
  submit(): Promise<void>;
  children: ReactNode;
}): JSX.Element {
  const attempt = useAttempt();
  return (
    <form
      className="stack"
      onSubmit={(event) => {
        event.preventDefault();
        void attempt.run(submit);
      }}
    >
      <div className="bar fields">
        {children}
        <button className="primary" disabled={attempt.isBusy}>
          {action}
        </button>
      </div>
      <Problem text={attempt.problem} />
    </form>
  );
}

interface Input {
  label: string;
  value: string | undefined;
  set(value: string): void;
}

export function Field({
  label,
  value = "",
  set,
  suggestions,
  ...more
}: Input & { suggestions?: string[] } & InputHTMLAttributes<HTMLInputElement>): JSX.Element {
  const id = useId();
  return (
    <label className="field">
      <span>{label}</span>
      <input
        value={value}
        onChange={({ target }) => set(target.value)}
        list={suggestions && id}
        autoComplete="off"
        autoCapitalize="off"
        spellCheck={false}
        {...more}
      />
      {suggestions && (
        <datalist id={id}>
          {suggestions
            .filter((text) => text.includes(value))
            .slice(0, 50)
            .map((text) => (
              <option key={text} value={text} />
            ))}
        </datalist>
      )}
    </label>
  );
}

export function Choice({ label, value, set, options }: Input & { options: string[] }): JSX.Element {
  return (
    <label className="field">
      <span>{label}</span>
      <select aria-label={label} value={value} onChange={({ target }) => set(target.value)}>
        {options.map((text) => (
          <option key={text}>{text}</option>
        ))}
      </select>
    </label>
  );
}
