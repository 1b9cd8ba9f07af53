import { qualified, url } from "../../data/agent";
import { useLive } from "../../data/live";
import { Instance, ServiceSummary } from "../../data/records";
import { dotted, hostPort } from "../../data/text";
import { List } from "../../parts/List";
import { Loaded, Notice } from "../../parts/Loaded";
import { page, pageIn } from "../../shell/route";
import { upstreamName, upstreamPage } from "../mesh/calls";
import { ServiceStatus } from "./ServiceStatus";

export function Upstreams({ proxies }: { proxies: Instance[] }): JSX.Element {
  const upstreams = new Map(
    proxies.flatMap(({ Service }) => Service.Proxy?.Upstreams ?? []).map((one) => [JSON.stringify(one), one]),
  );
  return (
    <List
      label="upstreams"
      columns={{ name: "Upstream", detail: "Local address", aside: "Destination" }}
      items={[...upstreams]}
      id={([id]) => id}
      empty={
        <Notice title="No upstreams">
          List them under <code>proxy.upstreams</code> of the sidecar. Transparent proxies need none.
        </Notice>
      }
      row={([, upstream]) => ({
        to: upstreamPage(upstream) ?? page("mesh"),
        name: upstreamName(upstream),
        detail:
          upstream.LocalBindSocketPath ?? hostPort(upstream.LocalBindAddress ?? "127.0.0.1", upstream.LocalBindPort),
        aside: dotted(
          upstream.DestinationType === "prepared_query" && "prepared query",
          upstream.DestinationPort && `port ${upstream.DestinationPort}`,
          upstream.Datacenter,
          upstream.DestinationPeer && `peer ${upstream.DestinationPeer}`,
        ),
      })}
    />
  );
}

export function LinkedServices({ gateway }: { gateway: string }): JSX.Element {
  return (
    <Loaded live={useLive<ServiceSummary[]>(url`/v1/internal/ui/gateway-services-nodes/${gateway}?stale`)}>
      {(services) => (
        <List
          label="linked services"
          columns={{ name: "Service", state: "Health", detail: "" }}
          items={services ?? []}
          id={({ Name, Namespace }) => qualified(Name, Namespace)}
          empty={
            <Notice title="No linked services">
              Name them in the gateway’s <a href={page("config")}>config entry</a>.
            </Notice>
          }
          row={(service) => ({
            to: pageIn({ namespace: service.Namespace }, "services", service.Name),
            name: qualified(service.Name, service.Namespace),
            state: <ServiceStatus service={service} />,
          })}
        />
      )}
    </Loaded>
  );
}
