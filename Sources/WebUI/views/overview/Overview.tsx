import { useMemo } from "react";
import { inNamespace, leaderlessSince, outage } from "../../data/agent";
import { causesOf } from "../../data/causes";
import { checkHealth } from "../../data/health";
import { useLive } from "../../data/live";
import { Health } from "../../data/records";
import { useMissing } from "../../data/rights";
import { CatalogNode, HealthProblem } from "../../data/schema";
import { useStore } from "../../data/store";
import { count, dotted, hostPort, listed } from "../../data/text";
import { useTroubleWithAllNodes } from "../../data/trouble";
import { Loaded } from "../../parts/Loaded";
import { OtherNamespaces, useElsewhere } from "../../parts/OtherNamespaces";
import { Page, Section } from "../../parts/Page";
import { Empty } from "../../parts/SearchedList";
import { healthWords, Status } from "../../parts/Status";
import { page } from "../../shell/route";
import { instanceRights, useServices } from "../services/Services";
import { Causes, headline, instanceCounts } from "./Causes";
import { useExamination } from "./Findings";
import { folded } from "./folding";
import { RecentChanges } from "./RecentChanges";

function Tally({ title, to, states }: { title: string; to: string; states?: Health[] }): JSX.Element {
  const ill = (["critical", "warning", "maintenance"] as const).map((health) => ({
    health,
    number: states?.filter((state) => state === health).length,
  }));
  const isUnsure = !!useStore(leaderlessSince);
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
      {!!states?.length &&
        ill.every(({ number }) => !number) &&
        (isUnsure ? <span className="muted">not updated</span> : <Status health="passing" />)}
    </a>
  );
}

function ServerTally({ nodes }: { nodes?: CatalogNode[] | null }): JSX.Element {
  const leader = useLive<string>("/v1/status/leader").value;
  const servers = useLive<string[]>("/v1/status/peers").value;
  const named = nodes?.filter((node) => leader === hostPort(node.Address, Number(leader?.split(":").pop())));
  return (
    <a href={page("cluster")}>
      <span className="muted">Servers</span>
      <b>{servers?.length ?? "–"}</b>
      {useStore(leaderlessSince) ? (
        <Status health="critical">no leader</Status>
      ) : (
        leader && <span className="muted">led by {named?.length === 1 ? named[0].Node : leader}</span>
      )}
    </a>
  );
}

function failing(problems: HealthProblem[]): { namespace?: string; text: string }[] {
  return problems
    .filter(({ Check }) => checkHealth(Check) !== "maintenance")
    .flatMap(({ Check, Instances }) => {
      const state = healthWords[checkHealth(Check)];
      if (!Instances.length) return [{ text: `node ${Check.Node} ${state}` }];
      return Instances.map(({ Namespace, Service }) => ({ namespace: Namespace, text: `${Service} ${state}` }));
    });
}

export function Overview(): JSX.Element {
  const trouble = useTroubleWithAllNodes();
  const services = useServices(trouble);
  const nodes = useLive<CatalogNode[]>("/v1/catalog/nodes?stale", "seldom").value;
  const { findings, ...examination } = useExamination();
  const elsewhere = useElsewhere("/v1/internal/ui/problems?stale", failing);
  const gaps = [...examination.gaps, ...elsewhere.gaps];
  const isKnown = examination.isKnown && elsewhere.isKnown;
  const missing = useMissing("read", instanceRights);
  const [isLeaderless, isGone] = [!!useStore(leaderlessSince), !!useStore(outage)];
  const causes = useMemo(() => causesOf(trouble.problems), [trouble]);
  const sizes = useMemo(() => instanceCounts(services.value ?? []), [services.value]);
  const [planned, failures] = [
    causes.filter(({ health }) => health === "maintenance"),
    causes.filter(({ health }) => health !== "maintenance"),
  ];
  // Only what was examined, and answered just now, may be called all right.
  const summary = () => {
    if (isGone) return "The state is unknown";
    if (isLeaderless) return "There is no leader";
    const separate = folded(findings, failures).separate.length;
    const others = failures.length - 1 + separate;
    if (failures.length) return dotted(headline(failures[0], sizes), others && count(others, "more cause"));
    if (elsewhere.found.length) return `Checks fail in ${listed(elsewhere.found.map(({ label }) => label))}`;
    if (separate) return `${count(separate, "finding needs", "findings need")} attention`;
    if (!trouble.isKnown || !isKnown || !missing || !services.value?.length) return undefined;
    return gaps.length || missing.length || services.isFiltered
      ? "No failure found, but some things could not be checked"
      : "Everything is all right";
  };
  return (
    <Page title="Overview" call={{ path: "/v1/operator/diagnose", cli: ["operator diagnose"] }} summary={summary()}>
      {failures.length + findings.length > 0 && (
        <Section title="Needs attention">
          <Causes label="causes" causes={failures} findings={findings} sizes={sizes} />
        </Section>
      )}
      <OtherNamespaces of={elsewhere} path={["overview"]} />
      <Loaded live={services}>
        {(all) =>
          !all?.length && !causes.length ? (
            <Empty label="services" needs={instanceRights} />
          ) : (
            !failures.length && (
              <p className="muted">
                {!trouble.isKnown
                  ? "Loading…"
                  : isLeaderless
                    ? "No check had failed when there was still a leader."
                    : `${inNamespace("No check fails")}.`}
              </p>
            )
          )
        }
      </Loaded>
      {planned.length > 0 && (
        <Section title="In maintenance">
          <Causes label="maintenance" causes={planned} sizes={sizes} />
        </Section>
      )}
      <div className="tallies">
        <Tally
          title={inNamespace("Services")}
          to={page("services")}
          states={services.value?.map((service) => trouble.ofService(service).health)}
        />
        <Tally
          title="Nodes"
          to={page("nodes")}
          states={trouble.isKnown ? nodes?.map((node) => checkHealth(trouble.ofNode(node.Node)?.Check)) : undefined}
        />
        <ServerTally nodes={nodes} />
      </div>
      <RecentChanges />
      {gaps.map((gap) => (
        <p key={gap} className="muted">
          {gap}
        </p>
      ))}
    </Page>
  );
}
