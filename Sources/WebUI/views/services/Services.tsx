import { useMemo } from "react";
import { reason, serviceHealth, useTrouble, worstFirst } from "../../data/health";
import { Live, useLive } from "../../data/live";
import { ServiceSummary } from "../../data/records";
import { count, dotted } from "../../data/text";
import { SearchedList, Toggle } from "../../parts/List";
import { Loaded } from "../../parts/Loaded";
import { Page } from "../../parts/Page";
import { page, useParameter } from "../../shell/route";
import { Service } from "./Service";
import { ServiceStatus } from "./ServiceStatus";

const isInMesh = (service: ServiceSummary) =>
  service.ConnectedWithProxy || service.ConnectedWithGateway || service.ConnectNative || !!service.Kind;
const searched = (service: ServiceSummary) => `${service.Name} ${service.Tags?.join(" ") ?? ""}`;

/** The worst first. A sidecar is part of its service; other proxies stand for themselves. */
export function useServices(): Live<ServiceSummary[]> {
  const live = useLive<ServiceSummary[]>("/v1/internal/ui/services?stale");
  const value = useMemo(() => {
    const all = live.value?.filter((service) => !service.PeerName);
    const sidecars = new Set(
      all?.filter((service) => service.ConnectedWithProxy).map(({ Name }) => `${Name}-sidecar-proxy`),
    );
    return (
      all &&
      worstFirst(
        all.filter(({ Name }) => !sidecars.has(Name)),
        serviceHealth,
      )
    );
  }, [live.value]);
  return { ...live, value };
}

function ServiceList(): JSX.Element {
  const live = useServices();
  const all = live.value;
  const trouble = useTrouble();
  const [[unhealthy], [mesh], [tag, setTag]] = [useParameter("unhealthy"), useParameter("mesh"), useParameter("tag")];
  const tags = useMemo(
    () =>
      [...new Set(all?.flatMap((service) => service.Tags ?? []))].sort().map((name) => (
        <option key={name} value={name}>
          {name}
        </option>
      )),
    [all],
  );
  const shown = useMemo(
    () =>
      (all ?? []).filter(
        (service) =>
          (!unhealthy || serviceHealth(service) !== "passing") &&
          (!mesh || isInMesh(service)) &&
          (!tag || service.Tags?.includes(tag)),
      ),
    [all, unhealthy, mesh, tag],
  );
  const [failing, warning] = ["critical", "warning"].map(
    (health) => all?.filter((service) => serviceHealth(service) === health).length,
  );
  return (
    <Page
      title="Services"
      call={{ path: "/v1/catalog/services", cli: ["catalog services", "-tags"] }}
      summary={
        all && dotted(count(all.length, "service"), failing && `${failing} failing`, warning && `${warning} warning`)
      }
    >
      <Loaded live={live}>
        {() => (
          <SearchedList
            label="services"
            items={shown}
            id={({ Name }) => Name}
            text={searched}
            reorders
            empty={
              <>
                Register one with <code>consul services register -name=web -port=8080</code>
              </>
            }
            filters={
              <>
                <Toggle name="unhealthy">Unhealthy</Toggle>
                <Toggle name="mesh">Mesh</Toggle>
                <select aria-label="Tag" value={tag} onChange={({ target }) => setTag(target.value)}>
                  <option value="">Any tag</option>
                  {tags}
                </select>
              </>
            }
            row={(service) => {
              const isWell = serviceHealth(service) === "passing";
              return {
                // The red mark leads to the failing check.
                to: page(
                  "services",
                  service.Name,
                  isWell && (service.ConnectedWithProxy || service.ConnectNative) ? "topology" : "instances",
                ),
                name: service.Name,
                state: <ServiceStatus service={service} />,
                detail: isWell ? "" : reason(trouble.ofService(service)),
                aside: dotted(service.Kind || (isInMesh(service) && "mesh"), ...(service.Tags ?? [])),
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
