import { hasNamespaces, inNamespace } from "../../data/agent";
import { grouped } from "../../data/causes";
import { useLive } from "../../data/live";
import { useMissing } from "../../data/rights";
import { Intention, MeshCaller } from "../../data/schema";
import { count, dotted, matching } from "../../data/text";
import { useTrouble } from "../../data/trouble";
import { Arrow, Box, Graph } from "../../parts/Graph";
import { Loaded } from "../../parts/Loaded";
import { Page } from "../../parts/Page";
import { Empty, SearchField, Toggle } from "../../parts/SearchedList";
import { Status } from "../../parts/Status";
import { page, useParameter } from "../../shell/route";
import { ServiceStatus } from "../services/ServiceStatus";
import { instanceRights, useServices } from "../services/Services";
import { CallPage } from "./Call";
import {
  arrowLabels,
  arrowPage,
  deciding,
  elsewhere,
  isAudited,
  otherScopesNote,
  upstreamName,
  upstreamPage,
  upstreamsOf,
  useAuditsDefaultDeny,
  verdictOf,
} from "./calls";
import { useLacksSidecar, useRedirection } from "./reach";
import { useCallTraffic } from "./traffic";

/** Laying out more takes seconds, and nobody can read them. */
const arrowsMax = 120;

function MeshGraph(): JSX.Element {
  const live = useLive<MeshCaller[]>("/v1/internal/ui/callers?stale", "seldom");
  const intentions = useLive<Intention[]>("/v1/connect/intentions?stale");
  const missing = useMissing("read", [["intention"]]);
  const trouble = useTrouble();
  const services = new Map(useServices(trouble).value?.map((service) => [service.Name, service]));
  const traffic = useCallTraffic();
  const lacksSidecar = useLacksSidecar();
  const redirected = useRedirection();
  const auditsDefaultDeny = useAuditsDefaultDeny();
  const [[search], [onlyTrouble]] = [useParameter("filter"), useParameter("unhealthy")];
  // A hidden intention might be the one that decides.
  const known = intentions.value && !intentions.isFiltered && missing?.length === 0 ? intentions.value : undefined;
  const isIll = (name: string) => {
    const service = services.get(name);
    return !service || ["critical", "warning"].includes(trouble.ofService(service).health);
  };
  const bySource = grouped(known ?? [], ({ SourceName }) => SourceName.toLowerCase());
  const concerning = (source: string) =>
    [...(bySource.get(source.toLowerCase()) ?? []), ...(bySource.get("*") ?? [])].sort(
      (a, b) => b.Precedence - a.Precedence,
    );
  const calls = (live.value ?? []).flatMap((caller) =>
    upstreamsOf(caller, concerning(caller.Name))
      .map(redirected)
      .map((upstream) => {
        const place = elsewhere(upstream);
        const verdict =
          known && !place
            ? verdictOf(deciding(concerning(caller.Name), caller.Name, upstream.DestinationName), auditsDefaultDeny)
            : undefined;
        return {
          source: caller.Name,
          upstream,
          place,
          verdict,
          hasTrouble:
            verdict === "denied" ||
            verdict === "would be denied" ||
            (!place && (isIll(upstream.DestinationName) || lacksSidecar(upstream.DestinationName))),
        };
      }),
  );
  const found = matching(calls, search, ({ source, upstream }) => `${source} ${upstream.DestinationName}`).filter(
    (call) => !onlyTrouble || call.hasTrouble,
  );
  const shown =
    found.length > arrowsMax
      ? found.sort((a, b) => Number(b.hasTrouble) - Number(a.hasTrouble)).slice(0, arrowsMax)
      : found;
  const boxes = new Map<string, Box>();
  const addService = (name: string) => {
    const service = services.get(name);
    const note = service ? (
      <ServiceStatus service={service} trouble={trouble} />
    ) : (
      services.size > 0 && <Status health="warning">no instances</Status>
    );
    boxes.set(name, { id: name, title: name, note, to: page("services", name, service ? "topology" : "routing") });
  };
  const arrows = shown.map(({ source, upstream, place, verdict }): Arrow => {
    const name = upstreamName(upstream);
    const to = dotted(name, place);
    addService(source);
    if (place) boxes.set(to, { id: to, title: name, note: place, to: upstreamPage(upstream) });
    else addService(name);
    const fault = !place && lacksSidecar(name) && "no sidecar";
    const figures = traffic.between(source, upstream.DestinationName).slice(0, 1);
    return { from: source, to, link: arrowPage(source, upstream), ...arrowLabels(verdict, fault, figures) };
  });
  const denied = calls.filter(({ verdict }) => verdict === "denied").length;
  const audited = calls.filter(({ verdict }) => isAudited(verdict)).length;
  return (
    <Page
      title="Mesh"
      summary={
        live.value &&
        dotted(
          inNamespace(count(calls.length, "connection")),
          denied && `${denied} denied`,
          audited && `${audited} in audit mode`,
        )
      }
    >
      <div className="bar">
        <SearchField label="connections" />
        <Toggle name="unhealthy">Denied or unhealthy</Toggle>
      </div>
      <Loaded live={live}>
        {() =>
          arrows.length ? (
            <Graph label="Mesh" boxes={[...boxes.values()]} arrows={arrows} />
          ) : (
            <Empty label="connections" isNarrowed={calls.length > 0} needs={instanceRights}>
              Services appear here once a sidecar names them as upstreams.
            </Empty>
          )
        }
      </Loaded>
      {found.length > arrowsMax && (
        <p className="muted">
          {count(found.length - arrowsMax, "more connection")} not drawn. Search for a service to see its connections.
        </p>
      )}
      {hasNamespaces && <p className="muted">{otherScopesNote}</p>}
      {!!missing?.length && (
        <p className="muted">
          Whether calls are allowed is not shown: that needs <code>intention:read</code> on all services.
        </p>
      )}
    </Page>
  );
}

export function Mesh({ path: [source, destination] }: { path: string[] }): JSX.Element {
  return destination ? (
    <CallPage key={dotted(source, destination)} source={source} destination={destination} />
  ) : (
    <MeshGraph />
  );
}
