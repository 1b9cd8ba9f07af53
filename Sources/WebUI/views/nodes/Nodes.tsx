import { agent } from "../../data/agent";
import { checkHealth, worstFirst } from "../../data/health";
import { useLive } from "../../data/live";
import { CatalogNode } from "../../data/schema";
import { count, dotted } from "../../data/text";
import { explanation, useTroubleWithAllNodes } from "../../data/trouble";
import { SearchedList } from "../../parts/SearchedList";
import { Loaded } from "../../parts/Loaded";
import { Page } from "../../parts/Page";
import { Status, tally } from "../../parts/Status";
import { page } from "../../shell/route";
import { NodePage } from "./Node";
import { milliseconds, useRoundTrips } from "./roundTrips";

function NodeList(): JSX.Element {
  const live = useLive<CatalogNode[]>("/v1/catalog/nodes?stale");
  const trouble = useTroubleWithAllNodes();
  const times = useRoundTrips(agent.node);
  const health = (node: CatalogNode) => checkHealth(trouble.ofNode(node.Node)?.Check);
  const nodes = worstFirst(live.value ?? [], health);
  return (
    <Page
      title="Nodes"
      call={{ path: "/v1/catalog/nodes", cli: ["catalog nodes", "-detailed"] }}
      summary={
        live.value &&
        dotted(count(nodes.length, "node"), tally(nodes.map(health)), times.size && `round trips from ${agent.node}`)
      }
    >
      <Loaded live={live}>
        {() => (
          <SearchedList
            label="nodes"
            columns={{ name: "Node", state: "Health", detail: "Address and reason", aside: "Round trip" }}
            items={nodes}
            id={({ Node }) => Node}
            reorders
            needs={[["node"]]}
            health={health}
            empty="Agents register their nodes once they have joined."
            text={({ Node, Address, Meta }) => dotted(Node, Address, ...Object.values(Meta ?? {}))}
            row={(node) => ({
              to: page("nodes", node.Node),
              name: node.Node,
              state: trouble.isKnown && <Status health={health(node)} />,
              version: health(node),
              detail: dotted(node.Address, explanation(trouble.ofNode(node.Node))),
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
