import { ReactNode, useEffect } from "react";
import { Call, datacenter } from "../data/agent";
import { page } from "../shell/route";
import { Commands } from "./Commands";

interface PageProps {
  title: string;
  summary?: ReactNode;
  back?: [title: string, to: string];
  /** What reads the same from the API. */
  call?: Call;
  actions?: ReactNode;
  children: ReactNode;
}

export function Page({ title, summary, back, call, actions, children }: PageProps): JSX.Element {
  useEffect(() => {
    document.title = `${title} · ${datacenter.value} · Proconsul`;
    scrollTo(0, 0);
  }, [title]);
  return (
    <div className="stack page">
      <div>
        {back && (
          <a className="back" href={back[1]}>
            ← {back[0]}
          </a>
        )}
        <div className="bar">
          <h1 className="gap">{title}</h1>
          {call && <Commands call={call} />}
          {actions}
        </div>
        <p className="muted summary">{summary}</p>
      </div>
      {children}
    </div>
  );
}

/** `tabs` has the titles by the last part of their paths. */
export function Tabs({
  base,
  tabs,
  current,
}: {
  base: string[];
  tabs: Record<string, string | false>;
  current: string;
}): JSX.Element {
  return (
    <nav className="tabs" aria-label="Sections">
      {Object.entries(tabs).map(
        ([name, title]) =>
          title && (
            <a key={name} href={page(...base, name)} aria-current={name === current ? "page" : undefined}>
              {title}
            </a>
          ),
      )}
    </nav>
  );
}

/** A list, and beside it what is open. */
export function Split({ detail, children }: { detail: ReactNode; children: ReactNode }): JSX.Element {
  return (
    <div className={detail ? "split" : undefined}>
      <div className="stack">{children}</div>
      {detail && (
        <section className="stack detail" aria-label="Details">
          {detail}
        </section>
      )}
    </div>
  );
}

export function Section({ title, children }: { title: string; children: ReactNode }): JSX.Element {
  return (
    <section className="section">
      <h2>{title}</h2>
      {children}
    </section>
  );
}

/** Those that are undefined or false are left out. */
export function Facts({ facts }: { facts: Record<string, ReactNode> | null }): JSX.Element {
  const known = Object.entries(facts ?? {}).filter(([, value]) => value !== undefined && value !== false);
  if (!known.length) return <p className="muted">None.</p>;
  return (
    <dl className="facts">
      {known.map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value === "" ? "–" : value}</dd>
        </div>
      ))}
    </dl>
  );
}
