import { agent } from "../../data/agent";
import { checkHealth, reason, useTrouble, worstFirst } from "../../data/health";
import { useLive } from "../../data/live";
import { CatalogNode } from "../../data/records";
import { count, dotted } from "../../data/text";
import { SearchedList, Toggle } from "../../parts/List";
import { Loaded } from "../../parts/Loaded";
import { Page } from "../../parts/Page";
import { Status } from "../../parts/Status";
import { page, useParameter } from "../../shell/route";
import { NodePage } from "./Node";
import { milliseconds, useRoundTrips } from "./roundTrips";

function NodeList(): JSX.Element {
  const live = useLive<CatalogNode[]>("/v1/catalog/nodes?stale");
  const trouble = useTrouble();
  const times = useRoundTrips(agent.node);
  const [unhealthy] = useParameter("unhealthy");
  const health = (node: CatalogNode) => checkHealth(trouble.ofNode(node.Node));
  const nodes = worstFirst(live.value ?? [], health);
  const ill = nodes.filter((node) => health(node) !== "passing");
  return (
    <Page
      title="Nodes"
      call={{ path: "/v1/catalog/nodes", cli: ["catalog nodes", "-detailed"] }}
      summary={
        live.value &&
        dotted(
          count(nodes.length, "node"),
          ill.length && `${ill.length} unhealthy`,
          times.size && `round trips from ${agent.node}`,
        )
      }
    >
      <Loaded live={live}>
        {() => (
          <SearchedList
            label="nodes"
            items={unhealthy ? ill : nodes}
            id={({ Node }) => Node}
            reorders
            empty="Your token may read none."
            text={({ Node, Address, Meta }) => dotted(Node, Address, ...Object.values(Meta ?? {}))}
            filters={<Toggle name="unhealthy">Unhealthy</Toggle>}
            row={(node) => ({
              to: page("nodes", node.Node),
              name: node.Node,
              state: trouble.isKnown && <Status health={health(node)} />,
              version: health(node),
              detail: dotted(node.Address, reason(trouble.ofNode(node.Node))),
              aside: milliseconds(times.get(node.Node)),
            })}
          />
        )}
      </Loaded>
    </Page>
  );
}

export function Nodes({ path: [name, tab] }: { path: string[] }): JSX.Element {
  return name ? <NodePage key={name} name={name} tab={tab || "health-checks"} /> : <NodeList />;
}
