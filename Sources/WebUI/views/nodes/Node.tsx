import { datacenter, hasNamespaces, inNamespace, url } from "../../data/agent";
import { healthOf, reason, worstCheck, worstFirst } from "../../data/health";
import { useLive } from "../../data/live";
import { defaultPort } from "../../data/records";
import { CatalogNode, HealthCheck, NodeService } from "../../data/schema";
import { count, dotted, hostPort } from "../../data/text";
import { IfAllowed, Removal } from "../../parts/Actions";
import { List } from "../../parts/List";
import { SearchedList } from "../../parts/SearchedList";
import { Loaded, Notice } from "../../parts/Loaded";
import { Facts, Page, Section, Tabs } from "../../parts/Page";
import { Checks, Status } from "../../parts/Status";
import { go, page } from "../../shell/route";
import { SessionList } from "../cluster/Sessions";
import { instancePage } from "../services/links";
import { milliseconds, useRoundTrips } from "./roundTrips";

interface NodeDetails extends CatalogNode {
  Services: NodeService[];
  Checks: HealthCheck[];
}

const tabs = {
  "health-checks": "Health checks",
  "service-instances": "Instances",
  "round-trip-time": "Round-trip times",
  "lock-sessions": "Sessions",
  metadata: "Metadata",
};

function NodeInstances({ node }: { node: NodeDetails }): JSX.Element {
  const byService = new Map<string, HealthCheck[]>();
  for (const check of node.Checks) byService.set(check.ServiceID, [...(byService.get(check.ServiceID) ?? []), check]);
  const checks = ({ ID }: NodeService) => ["", ID].flatMap((id) => byService.get(id) ?? []);
  return (
    <SearchedList
      label="instances"
      columns={{ name: "Instance", state: "Health", detail: "Address or reason", aside: "Tags" }}
      items={worstFirst(node.Services, (one) => healthOf(checks(one)))}
      id={({ ID }) => ID}
      reorders
      text={(one) => dotted(one.ID, one.Service, ...(one.Tags ?? []))}
      needs={[["service"]]}
      health={(one) => healthOf(checks(one))}
      empty={`${inNamespace("Nothing is registered on this node")}.`}
      row={(one) => ({
        to: instancePage(one.Service, node.Node, one.ID),
        name: one.ID,
        state: <Status health={healthOf(checks(one))} />,
        detail: reason(worstCheck(checks(one))) || hostPort(one.Address || node.Address, defaultPort(one)),
        aside: dotted(...(one.Tags ?? [])),
      })}
    />
  );
}

function RoundTrips({ name }: { name: string }): JSX.Element {
  const times = [...useRoundTrips(name)];
  const at = (place: number) => milliseconds(times[place][1]);
  return (
    <>
      {times.length > 0 && (
        <p className="muted">
          Nearest {at(0)} · median {at(times.length >> 1)} · farthest {at(times.length - 1)}
        </p>
      )}
      <List
        label="round-trip times"
        columns={{ name: "Node", state: "Round trip", detail: "" }}
        items={times}
        id={([node]) => node}
        reorders
        empty={
          <Notice title="No round-trip times">
            Agents estimate round-trip times by gossip, which needs at least two agents.
          </Notice>
        }
        row={([node, time]) => ({ to: page("nodes", node, "round-trip-time"), name: node, state: milliseconds(time) })}
      />
    </>
  );
}

function Content({ node, tab }: { node: NodeDetails; tab: string }): JSX.Element {
  switch (tab) {
    case "service-instances":
      return <NodeInstances node={node} />;
    case "round-trip-time":
      return <RoundTrips name={node.Node} />;
    case "lock-sessions":
      return <SessionList path={url`/v1/session/node/${node.Node}`} />;
    case "metadata":
      return (
        <>
          <Section title="Metadata">
            <Facts facts={node.Meta} />
          </Section>
          <Section title="Addresses">
            <Facts facts={node.TaggedAddresses} />
          </Section>
        </>
      );
    default:
      return <Checks checks={node.Checks} />;
  }
}

export function NodePage({ name, tab }: { name: string; tab: string }): JSX.Element {
  const live = useLive<NodeDetails>(url`/v1/internal/ui/node/${name}?stale`);
  const node = live.value;
  const hasAgent = node?.Checks.some((check) => check.CheckID === "serfHealth");
  return (
    <Page
      title={name}
      back={["Nodes", page("nodes")]}
      summary={node && dotted(node.Address, inNamespace(count(node.Services.length, "instance")), node.ID)}
      call={{ path: url`/v1/catalog/node/${name}`, cli: ["catalog services", `-node=${name}`] }}
      actions={
        node &&
        !hasAgent && (
          <IfAllowed right={["node", name]}>
            <Removal
              verb="Deregister"
              subject={name}
              done={() => go(page("nodes"))}
              call={{
                method: "PUT",
                path: "/v1/catalog/deregister",
                body: { Datacenter: datacenter.value, Node: name },
              }}
            >
              Its {hasNamespaces ? "instances in all namespaces" : count(node.Services.length, "instance")}, its checks
              and its sessions go with it.
            </Removal>
          </IfAllowed>
        )
      }
    >
      <Tabs base={["nodes", name]} tabs={tabs} current={tab} />
      <Loaded live={live}>
        {(found) =>
          found ? (
            <Content node={found} tab={tab} />
          ) : (
            <Notice title="No such node">It has left, or your token may not read it.</Notice>
          )
        }
      </Loaded>
    </Page>
  );
}
