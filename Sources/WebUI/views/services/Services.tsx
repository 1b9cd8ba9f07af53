import { useMemo } from "react";
import { qualified, url } from "../../data/agent";
import { worstFirst } from "../../data/health";
import { Live, useLive } from "../../data/live";
import { isInMesh } from "../../data/records";
import { Right } from "../../data/rights";
import { InstanceMatch, UIServiceListing } from "../../data/schema";
import { count, dotted } from "../../data/text";
import { explanation, Trouble, useTrouble } from "../../data/trouble";
import { Loaded } from "../../parts/Loaded";
import { Page } from "../../parts/Page";
import { SearchedList, Selection } from "../../parts/SearchedList";
import { tally } from "../../parts/Status";
import { pageIn, useParameter } from "../../shell/route";
import { Service } from "./Service";
import { ServiceStatus } from "./ServiceStatus";

/** A token sees an instance only if it may read its node, too. */
export const instanceRights: Right[] = [["service"], ["node"]];

/** The list has no addresses, so the agent is asked for what looks like one. */
const isAddress = (search: string) => /\w\.\w|:/.test(search);
const kindsOf = (service: UIServiceListing) => [
  service.Kind || "service",
  isInMesh(service) ? "in-mesh" : "not-in-mesh",
];
const includesAny = (wanted: string, values: string[]) => wanted.split(",").some((value) => values.includes(value));
const kinds: [string, string][] = [
  ["", "Any kind"],
  ["in-mesh", "In the mesh"],
  ["not-in-mesh", "Not in the mesh"],
  ["api-gateway,ingress-gateway,mesh-gateway,terminating-gateway", "Gateways"],
];

/** The worst first. A sidecar is part of its service; other proxies stand for themselves. */
export function useServices(trouble: Trouble, withImported = false): Live<UIServiceListing[]> {
  const live = useLive<UIServiceListing[]>("/v1/internal/ui/services?stale");
  const value = useMemo(() => {
    const all = live.value?.filter(({ PeerName, Kind }) => !PeerName || (withImported && !Kind));
    const sidecars = new Set(
      all
        ?.filter((service) => service.ConnectedWithProxy)
        .map(({ Name, Namespace }) => `${qualified(Name, Namespace)}-sidecar-proxy`),
    );
    return (
      all &&
      worstFirst(
        all.filter(({ Name, Namespace }) => !sidecars.has(qualified(Name, Namespace))),
        (service) => trouble.ofService(service).health,
        (service) => Math.min(trouble.ofService(service).casualties.length / (service.InstanceCount || 1), 1),
      )
    );
  }, [live.value, trouble, withImported]);
  return { ...live, value };
}

function ServiceList(): JSX.Element {
  const trouble = useTrouble();
  const live = useServices(trouble, true);
  const all = live.value;
  const search = useParameter("filter")[0].trim();
  const instances = useLive<InstanceMatch[]>(
    isAddress(search) ? url`/v1/internal/ui/instances?stale&search=${search}` : undefined,
    "rarely",
  ).value;
  const addresses = (service: UIServiceListing) =>
    (instances ?? [])
      .filter(
        (one) =>
          one.Service === service.Name && one.Namespace === service.Namespace && one.PeerName === service.PeerName,
      )
      .map((one) => one.Address);
  const [[mesh], [tag], [kind], [source]] = [
    useParameter("mesh"),
    useParameter("tag"),
    useParameter("kind"),
    useParameter("source"),
  ];
  const tags = useMemo(() => [...new Set(all?.flatMap((service) => service.Tags ?? []))].sort(), [all]);
  const health = (service: UIServiceListing) => trouble.ofService(service).health;
  // The page is drawn again for each key of a search.
  const states = useMemo(() => tally((all ?? []).map((service) => trouble.ofService(service).health)), [all, trouble]);
  const keeps = (service: UIServiceListing) =>
    (!mesh || isInMesh(service)) &&
    (!tag || !!service.Tags?.includes(tag)) &&
    (!kind || includesAny(kind, kindsOf(service))) &&
    (!source || includesAny(source, service.ExternalSources ?? ["consul"]));
  return (
    <Page
      title="Services"
      call={{ path: "/v1/catalog/services", cli: ["catalog services", "-tags"] }}
      summary={all && dotted(count(all.length, "service"), states)}
    >
      <Loaded live={live}>
        {() => (
          <SearchedList
            label="services"
            columns={{ name: "Service", state: "Health", detail: "Reason", aside: "Kind and tags" }}
            items={all ?? []}
            id={({ Name, Namespace, PeerName }) => dotted(Name, Namespace, PeerName)}
            text={(service) =>
              dotted(
                qualified(service.Name, service.Namespace),
                service.PeerName,
                ...(service.Tags ?? []),
                ...addresses(service),
              )
            }
            reorders
            needs={instanceRights}
            health={health}
            keeps={keeps}
            orders={{ Instances: { titles: ["Fewest instances", "Most instances"], key: (one) => one.InstanceCount } }}
            empty={
              <>
                Register one with <code>consul services register -name=web -port=8080</code>
              </>
            }
            filters={
              <>
                <Selection label="Kind" name="kind" options={kinds} />
                <Selection
                  label="Tag"
                  name="tag"
                  options={[["", "Any tag"], ...tags.map((name): [string, string] => [name, name])]}
                />
              </>
            }
            row={(service) => {
              const { health, casualties } = trouble.ofService(service);
              return {
                // The red mark leads to the failing check.
                to: service.PeerName
                  ? pageIn({ namespace: service.Namespace }, "peers", service.PeerName, service.Name)
                  : pageIn(
                      { namespace: service.Namespace },
                      "services",
                      service.Name,
                      health === "passing" && (service.ConnectedWithProxy || service.ConnectNative)
                        ? "topology"
                        : "instances",
                    ),
                name: qualified(service.Name, service.Namespace),
                state: <ServiceStatus service={service} trouble={trouble} />,
                detail: explanation(casualties[0]?.problem),
                aside: dotted(
                  service.PeerName && `from peer ${service.PeerName}`,
                  service.Kind || (isInMesh(service) && "mesh"),
                  ...(service.Tags ?? []),
                ),
                version: [service.InstanceCount, service.ChecksCritical, service.ChecksWarning].join(),
              };
            }}
          />
        )}
      </Loaded>
    </Page>
  );
}

export function Services({ path: [name, ...rest] }: { path: string[] }): JSX.Element {
  return name ? <Service key={name} name={name} path={rest} /> : <ServiceList />;
}
