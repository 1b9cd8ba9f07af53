import { Component, ReactNode, useEffect, useLayoutEffect } from "react";
import { agent, datacenter, hasACLs, hasNamespaces, namespace, outage, partition, reasonOf } from "../data/agent";
import { useLive } from "../data/live";
import { remembered, useStore } from "../data/store";
import { Notice } from "../parts/Loaded";
import { Banners } from "./Banners";
import { Keyboard } from "./Keyboard";
import { Account, callbackPath, LoginCallback } from "./Login";
import { NamespaceChoice, NamespaceSwitch, PartitionSwitch, ScopeSwitch } from "./NamespaceSwitch";
import { places } from "./places";
import { go, page, pageIn, usePath } from "./route";

const theme = remembered("theme", "auto");

/** Keeps a view that fails from taking the navigation with it. */
class Boundary extends Component<{ children: ReactNode }, { problem: string }> {
  state = { problem: "" };
  static getDerivedStateFromError = (error: unknown) => ({ problem: reasonOf(error) });

  render(): ReactNode {
    if (!this.state.problem) return this.props.children;
    return <Notice title="This page cannot be shown">{this.state.problem}. Reload to try again.</Notice>;
  }
}

function About({ className = "" }: { className?: string }): JSX.Element {
  return (
    <small className={`about muted ${className}`}>
      <span>Proconsul {agent.release}</span>
      <span>Consul API {agent.version}</span>
      <span>Agent {agent.node}</span>
    </small>
  );
}

export function Shell(): JSX.Element {
  const [name = "", ...path] = usePath();
  const [here, gone, colours] = [useStore(datacenter), useStore(outage), useStore(theme)];
  const datacenters = useLive<string[]>("/v1/catalog/datacenters", "seldom").value ?? [];
  const [scope, home] = [useStore(namespace), useStore(partition)];
  const place = places.find((place) => place.path === name);
  useLayoutEffect(() => void (document.documentElement.dataset.theme = colours), [colours]);
  useEffect(() => {
    if (!name) go(page("overview"), true);
  }, [name]);
  if (location.pathname === callbackPath)
    return (
      <main>
        <LoginCallback />
      </main>
    );
  return (
    <>
      <header className="top">
        <a className="brand" href={page("overview")}>
          <img src={`${agent.root}icon.svg`} alt="Overview" />
          <span className="wide-only">Proconsul</span>
        </a>
        <div className="scopes">
          <ScopeSwitch
            label="Datacenter"
            current={here}
            names={datacenters}
            choose={(name) =>
              go(
                pageIn(
                  { datacenter: name, ...(home !== "default" && { partition: "default", namespace: "default" }) },
                  place?.path ?? "",
                ),
              )
            }
          />
          {hasNamespaces && <PartitionSwitch />}
          {hasNamespaces && <NamespaceSwitch key={home} />}
        </div>
        <a className="button finder" href={page("search")}>
          Search <kbd className="wide-only">Ctrl K</kbd>
        </a>
        <span className="gap" />
        <Keyboard />
        <select aria-label="Theme" value={colours} onChange={({ target }) => theme.set(target.value)}>
          <option value="auto">Theme: auto</option>
          <option value="light">Theme: light</option>
          <option value="dark">Theme: dark</option>
        </select>
        {hasACLs && <Account />}
      </header>
      <nav className="places" aria-label="Places">
        {places
          .filter(({ path }) => path !== "search")
          .map(({ path, title }) => (
            <a key={path} href={page(path)} aria-current={path === name ? "page" : undefined}>
              {title}
            </a>
          ))}
        <About className="wide-only" />
      </nav>
      <main className={gone && "stale"}>
        <Banners />
        <Boundary key={`${home}/${scope}/${here}/${name}`}>
          {place && scope === "*" && !place.spansNamespaces?.(path) ? (
            <NamespaceChoice title={place.title} />
          ) : place ? (
            <place.View path={path} />
          ) : (
            name && (
              <Notice title="No such page">
                <a href={page("overview")}>Go to the overview</a>
              </Notice>
            )
          )}
        </Boundary>
      </main>
      <footer className="narrow-only">
        <About />
      </footer>
    </>
  );
}
