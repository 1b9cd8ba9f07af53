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

export function Warnings({ texts = [] }: { texts?: string[] }): JSX.Element {
  return (
    <>
      {texts.map((text, place) => (
        <p key={place} className="banner warning" role="alert">
          {text}
        </p>
      ))}
    </>
  );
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

export function Choice({ label, value, set, options }: Input & { options: readonly string[] }): JSX.Element {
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

interface RowsProps<Item> {
  noun: string;
  items: Item[];
  set(items: Item[]): void;
  /** What a new row begins with. */
  blank: Item;
  /** Whether rows can be moved, because their order matters. */
  isOrdered?: boolean;
  /** The fields of a row. */
  children(item: Item, change: (change: Partial<Item>) => void): ReactNode;
}

/** A list that is edited in place, so that nothing typed waits for an "Add". */
export function Rows<Item>({ noun, items, set, blank, isOrdered, children }: RowsProps<Item>): JSX.Element {
  return (
    <>
      {items.map((item, place) => (
        <div key={place} className="bar fields form-row" role="group" aria-label={`${noun} ${place + 1}`}>
          {children(item, (change) => set(items.map((other, at) => (at === place ? { ...other, ...change } : other))))}
          {isOrdered && place > 0 && (
            <button
              type="button"
              onClick={() => set([...items.slice(0, place - 1), item, items[place - 1], ...items.slice(place + 1)])}
            >
              Move up
            </button>
          )}
          <button
            type="button"
            aria-label={`Remove ${noun} ${place + 1}`}
            onClick={() => set(items.filter((_, at) => at !== place))}
          >
            Remove {noun}
          </button>
        </div>
      ))}
      <div className="bar">
        <button type="button" onClick={() => set([...items, blank])}>
          Add a {noun}
        </button>
      </div>
    </>
  );
}
