import { hasNamespaces, url } from "../../data/agent";
import { healthOf, worstFirst } from "../../data/health";
import { useLive } from "../../data/live";
import { Instance } from "../../data/records";
import { Intention, UINeighbor, UITopology, Upstream } from "../../data/schema";
import { count, dotted } from "../../data/text";
import { useTrouble } from "../../data/trouble";
import { Arrow, Box, Graph } from "../../parts/Graph";
import { Loaded, Notice } from "../../parts/Loaded";
import { Status } from "../../parts/Status";
import { page } from "../../shell/route";
import { intentionPage, testPage } from "../intentions/intention";
import { ServiceStatus } from "../services/ServiceStatus";
import {
  arrowLabels,
  arrowPage,
  callPage,
  deciding,
  elsewhere,
  isAudited,
  otherScopesNote,
  upstreamName,
  upstreamPage,
  useAuditsDefaultDeny,
  verdictOf,
} from "./calls";
import { useLacksSidecar, useRedirection } from "./reach";
import { useCallTraffic } from "./traffic";

/** With more services on one side, the drawing is unreadable. */
const sideMax = 40;

/** The registered upstreams that the agent's topology leaves out: those without instances here. */
function unlisted(registered: Upstream[], listed: UINeighbor[]): Map<string, Upstream> {
  const names = new Set(listed.map(({ Name }) => Name.toLowerCase()));
  const upstreams = registered.filter(
    (one) => one.DestinationName !== "*" && (elsewhere(one) || !names.has(one.DestinationName.toLowerCase())),
  );
  return new Map(upstreams.map((one) => [dotted("Unlisted", upstreamName(one), elsewhere(one)), one]));
}

interface TopologyProps {
  name: string;
  kind: string;
  instances: Instance[];
  proxies: Instance[];
}

export function Topology({ name, kind, instances, proxies }: TopologyProps): JSX.Element {
  const live = useLive<UITopology>(url`/v1/internal/ui/service-topology/${name}?kind=${kind}&stale`);
  const traffic = useCallTraffic(name);
  const trouble = useTrouble();
  const isUnreachable = useLacksSidecar();
  const redirected = useRedirection();
  const auditsDefaultDeny = useAuditsDefaultDeny();
  // The topology reports calls in audit mode as allowed, so only the intentions can tell them apart.
  const intentions = useLive<Intention[]>("/v1/connect/intentions?stale", "seldom");
  const auditVerdict = (source: string, destination: string) => {
    if (!intentions.value) return undefined;
    const found = deciding(intentions.value, source, destination);
    // A hidden intention might be the one that decides.
    const verdict = verdictOf(found, auditsDefaultDeny && (!!found || !intentions.isFiltered));
    return isAudited(verdict) ? verdict : undefined;
  };
  const boxes: Box[] = [
    {
      id: "",
      title: name,
      isCurrent: true,
      to: page("services", name, "instances"),
      note: (
        <Status
          health={
            worstFirst(
              instances.map(({ Checks }) => healthOf(Checks)),
              (health) => health,
            )[0] ?? "warning"
          }
        >
          {count(instances.length, "instance")}
        </Status>
      ),
    },
  ];
  const arrows: Arrow[] = [];
  const asUpstream = ({ Name }: UINeighbor) => redirected({ DestinationName: Name } as Upstream);
  const neighbors = {
    Downstreams: live.value?.Downstreams ?? [],
    Upstreams: live.value?.Upstreams.filter((one) => !elsewhere(asUpstream(one))) ?? [],
  };
  let hidden = 0;
  for (const side of ["Downstreams", "Upstreams"] as const) {
    const all = worstFirst(neighbors[side], (other) => trouble.ofService(other).health);
    hidden += Math.max(all.length - sideMax, 0);
    for (const other of all.slice(0, sideMax)) {
      const id = side + other.Name;
      const [from, to, source, destination] =
        side === "Upstreams" ? ["", id, name, other.Name] : [id, "", other.Name, name];
      const { Allowed, HasPermissions, HasExact } = other.Intention;
      const isRouted = other.Source === "routing-config";
      const tab = isRouted
        ? "routing"
        : trouble.ofService(other).health === "passing" && !other.Kind
          ? "topology"
          : "instances";
      const isDenied = !Allowed && !HasPermissions;
      const lacksSidecar = side === "Upstreams" && isUnreachable(other.Name);
      const verdict = isDenied
        ? "denied"
        : (auditVerdict(source, destination) ?? (HasPermissions ? "by request" : "allowed"));
      const denial = HasExact
        ? intentionPage({ SourceName: source, DestinationName: destination })
        : testPage(source, destination);
      boxes.push({
        id,
        title: other.Name,
        to: page("services", other.Name, tab),
        note: isRouted ? (
          "routed elsewhere"
        ) : lacksSidecar ? (
          <Status health="critical">not in the mesh</Status>
        ) : (
          <ServiceStatus service={other} trouble={trouble} />
        ),
      });
      arrows.push({
        from,
        to,
        link: isDenied ? denial : callPage(source, destination),
        ...arrowLabels(verdict, lacksSidecar && "no sidecar", traffic.between(source, destination)),
      });
    }
  }
  const registered = proxies.flatMap(({ Service }) => Service.Proxy?.Upstreams ?? []).map(redirected);
  const others = [...unlisted([...registered, ...(live.value?.Upstreams.map(asUpstream) ?? [])], neighbors.Upstreams)];
  hidden += Math.max(others.length - sideMax, 0);
  for (const [id, upstream] of others.slice(0, sideMax)) {
    const absence = (
      <Status health="warning">{live.value?.FilteredByACLs ? "none that you may see" : "no instances"}</Status>
    );
    boxes.push({
      id,
      title: upstreamName(upstream),
      to: upstreamPage(upstream),
      note: elsewhere(upstream) ?? absence,
    });
    arrows.push({
      from: "",
      to: id,
      lines: traffic.between(name, upstream.DestinationName),
      link: arrowPage(name, upstream),
    });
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
          {hasNamespaces && <p className="muted">{otherScopesNote}</p>}
          {traffic.problem && <p className="muted">No metrics: {traffic.problem}</p>}
        </>
      )}
    </Loaded>
  );
}
