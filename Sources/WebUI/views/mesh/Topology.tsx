import { url } from "../../data/agent";
import { healthOf, serviceHealth, worstFirst } from "../../data/health";
import { useLive } from "../../data/live";
import { Instance, ServiceSummary } from "../../data/records";
import { count } from "../../data/text";
import { Arrow, Box, Graph } from "../../parts/Graph";
import { Loaded, Notice } from "../../parts/Loaded";
import { Status } from "../../parts/Status";
import { page } from "../../shell/route";
import { intentionPage } from "../intentions/intention";
import { ServiceStatus } from "./ServiceStatus";
import { useTraffic } from "./traffic";

interface Neighbour extends ServiceSummary {
  Intention: { Allowed: boolean; HasPermissions: boolean; HasExact: boolean };
}
interface Neighbours {
  Upstreams: Neighbour[] | null;
  Downstreams: Neighbour[] | null;
}

/** More on one side are no picture any more. */
const sideMax = 40;

export function Topology({
  name,
  kind,
  instances,
}: {
  name: string;
  kind: string;
  instances: Instance[];
}): JSX.Element {
  const live = useLive<Neighbours>(url`/v1/internal/ui/service-topology/${name}?kind=${kind}&stale`);
  const traffic = useTraffic(name);
  const boxes: Box[] = [
    {
      id: "",
      title: name,
      isCurrent: true,
      to: page("services", name, "instances"),
      note: (
        <Status health={healthOf(instances.flatMap(({ Checks }) => Checks))}>
          {count(instances.length, "instance")}
        </Status>
      ),
    },
  ];
  const arrows: Arrow[] = [];
  let hidden = 0;
  for (const side of ["Downstreams", "Upstreams"] as const) {
    const all = worstFirst(live.value?.[side] ?? [], serviceHealth);
    hidden += Math.max(all.length - sideMax, 0);
    for (const other of all.slice(0, sideMax)) {
      const id = side + other.Name;
      const [from, to, source, destination] =
        side === "Upstreams" ? ["", id, name, other.Name] : [id, "", other.Name, name];
      const { Allowed, HasPermissions, HasExact } = other.Intention;
      const tab = serviceHealth(other) === "passing" && !other.Kind ? "topology" : "instances";
      boxes.push({
        id,
        title: other.Name,
        to: page("services", other.Name, tab),
        note: <ServiceStatus service={other} />,
      });
      arrows.push({
        from,
        to,
        isBroken: !Allowed && !HasPermissions,
        lines: [
          HasPermissions ? "by request" : Allowed ? "allowed" : "✕ denied",
          ...traffic.between(source, destination),
        ],
        link: HasExact ? intentionPage(source, destination) : page("intentions", "test", destination, source),
      });
    }
  }
  return (
    <Loaded live={live}>
      {() => (
        <>
          {arrows.length ? (
            <Graph label="Topology" boxes={boxes} arrows={arrows} />
          ) : (
            <Notice title="No known connections">Services appear here once a sidecar names them as upstreams.</Notice>
          )}
          {hidden > 0 && <p className="muted">{count(hidden, "more service")} not drawn.</p>}
          {traffic.problem && <p className="muted">No metrics: {traffic.problem}</p>}
        </>
      )}
    </Loaded>
  );
}
