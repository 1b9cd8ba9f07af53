import { ReactNode } from "react";
import { token } from "../data/agent";
import { Live } from "../data/live";
import { Store, useStore } from "../data/store";

export const asksForLogin = new Store(false);

export function Notice({ title, children }: { title: string; children?: ReactNode }): JSX.Element {
  return (
    <div className="notice" role="status">
      <strong>{title}</strong>
      <div className="muted">{children}</div>
    </div>
  );
}

export function LoginButton(): JSX.Element {
  return (
    <button type="button" className="link" onClick={() => asksForLogin.set(true)}>
      {useStore(token) ? "Log in with another token" : "Log in to see more"}
    </button>
  );
}

/** Shows an answer, or why there is none. */
export function Loaded<Value>({
  live,
  children,
}: {
  live: Live<Value>;
  children(value: Value | null): ReactNode;
}): JSX.Element {
  const { value, failure } = live;
  if (failure?.status === 403)
    return (
      <Notice title="Your token cannot see this">
        <p>{failure.message}</p>
        <LoginButton />
      </Notice>
    );
  if (value === undefined) {
    if (failure)
      return (
        <Notice title="This cannot be read right now">
          <p>{failure.message}</p>The page keeps trying.
        </Notice>
      );
    return (
      <p className="notice loading muted" role="status">
        Loading…
      </p>
    );
  }
  return (
    <>
      {failure && failure.status > 0 && (
        <p className="banner warning" role="alert">
          This may be out of date: {failure.message}
        </p>
      )}
      {children(value)}
      {live.isFiltered && (
        <p className="muted">
          Your token hides some results. <LoginButton />
        </p>
      )}
    </>
  );
}
