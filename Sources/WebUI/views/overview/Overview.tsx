import { useEffect, useRef, useState } from "react";
import { checkHealth, reason, serviceHealth, useTrouble } from "../data/health";
import { useLive } from "../data/live";
import { CatalogNode, Health, ServiceSummary } from "../data/records";
import { count, dotted, hostPort } from "../data/text";
import { Empty, List } from "../parts/List";
import { Loaded } from "../parts/Loaded";
import { Page, Section } from "../parts/Page";
import { healthWords, Status } from "../parts/Status";
import { page } from "../shell/route";
import { checkPage } from "./services/links";
import { useServices } from "./services/Services";

interface Change {
  name: string;
  what: string;
  time: Date;
}

function difference(before?: ServiceSummary, after?: ServiceSummary): string {
  if (!before || !after) return after ? "registered" : "deregistered";
  return dotted(
    serviceHealth(before) !== serviceHealth(after) &&
      `${healthWords[serviceHealth(before)]} → ${healthWords[serviceHealth(after)]}`,
    before.InstanceCount !== after.InstanceCount &&
      `${before.InstanceCount} → ${count(after.InstanceCount, "instance")}`,
  );
}

/** The catalog keeps no history, so these are the changes that the page has seen, newest first. */
function useChanges(services?: ServiceSummary[] | null): Change[] {
  const known = useRef<Map<string, ServiceSummary>>();
  const [changes, setChanges] = useState<Change[]>([]);
  useEffect(() => {
    const [before, after] = [known.current, new Map(services?.map((service) => [service.Name, service]))];
    known.current = after;
    if (!before?.size || !after.size) return;
    const news = [...new Set([...before.keys(), ...after.keys()])].flatMap((name): Change[] => {
      const what = difference(before.get(name), after.get(name));
      return what ? [{ name, what, time: new Date() }] : [];
    });
    if (news.length) setChanges((older) => [...news, ...older].slice(0, 100));
  }, [services]);
  return changes;
}

function Tally({ title, to, states }: { title: string; to: string; states?: Health[] }): JSX.Element {
  const ill = (["critical", "warning"] as const).map((health) => ({
    health,
    number: states?.filter((state) => state === health).length,
  }));
  return (
    <a href={to}>
      <span className="muted">{title}</span>
      <b>{states?.length.toLocaleString() ?? "–"}</b>
      {ill.map(
        ({ health, number }) =>
          !!number && (
            <Status key={health} health={health}>
              {number} {healthWords[health]}
            </Status>
          ),
      )}
      {!!states?.length && ill.every(({ number }) => !number) && <Status health="passing" />}
    </a>
  );
}

export function Overview(): JSX.Element {
  const services = useServices();
  const trouble = useTrouble();
  const nodes = useLive<CatalogNode[]>("/v1/catalog/nodes?stale", "seldom").value;
  const leader = useLive<string>("/v1/status/leader").value;
  const servers = useLive<string[]>("/v1/status/peers").value;
  const changes = useChanges(services.value);
  const named = nodes?.filter((node) => leader === hostPort(node.Address, Number(leader?.split(":").pop())));
  return (
    <Page
      title="Overview"
      call={{ path: "/v1/health/state/critical" }}
      summary={
        trouble.isKnown &&
        !!services.value?.length &&
        (trouble.checks.length
          ? `${count(trouble.checks.length, "check needs", "checks need")} attention`
          : "Everything is all right")
      }
    >
      <div className="tallies">
        <Tally title="Services" to={page("services")} states={services.value?.map(serviceHealth)} />
        <Tally
          title="Nodes"
          to={page("nodes")}
          states={trouble.isKnown ? nodes?.map((node) => checkHealth(trouble.ofNode(node.Node))) : undefined}
        />
        <a href={page("cluster")}>
          <span className="muted">Servers</span>
          <b>{servers?.length ?? "–"}</b>
          {leader === "" && <Status health="critical">no leader</Status>}
          {leader && <span className="muted">led by {named?.length === 1 ? named[0].Node : leader}</span>}
        </a>
      </div>
      <Loaded live={services}>
        {(all) =>
          !all?.length ? (
            <Empty label="services">Your token may read none.</Empty>
          ) : (
            <>
              <Section title="Needs attention">
                <List
                  label="checks"
                  items={trouble.checks}
                  id={(check) => `${check.Node}/${check.CheckID}`}
                  reorders
                  empty={<p className="muted">{trouble.isKnown ? "Every check passes." : "Loading…"}</p>}
                  row={(check) => ({
                    to: checkPage(check),
                    name: check.ServiceName || check.Node,
                    state: <Status health={checkHealth(check)} />,
                    detail: reason(check),
                    aside: check.ServiceID ? `on ${check.Node}` : "node",
                    version: check.Status,
                  })}
                />
              </Section>
              <Section title="Recent changes">
                <List
                  label="changes"
                  items={changes}
                  id={({ name, time }) => `${time.getTime()} ${name}`}
                  empty={<p className="muted">No service has changed since you opened this page.</p>}
                  row={({ name, what, time }) => ({
                    to: page("services", name),
                    name,
                    state: <span className="muted">{time.toLocaleTimeString()}</span>,
                    detail: what,
                  })}
                />
              </Section>
            </>
          )
        }
      </Loaded>
    </Page>
  );
}
