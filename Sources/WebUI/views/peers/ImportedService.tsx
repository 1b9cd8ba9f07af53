import { url } from "../../data/agent";
import { healthOf, worstFirst } from "../../data/health";
import { useLive } from "../../data/live";
import { Instance, instanceAddress, instanceIdentity } from "../../data/records";
import { count, dotted } from "../../data/text";
import { SearchedList } from "../../parts/SearchedList";
import { Loaded } from "../../parts/Loaded";
import { Page } from "../../parts/Page";
import { Status } from "../../parts/Status";
import { page } from "../../shell/route";

/** A peer tells neither its checks nor their output, so an instance has no more to show than its row. */
export function ImportedService({ peer, name }: { peer: string; name: string }): JSX.Element {
  const path = url`/v1/health/service/${name}?peer=${peer}`;
  const live = useLive<Instance[]>(`${path}&stale`);
  return (
    <Page
      title={name}
      back={[peer, page("peers", peer)]}
      call={{ path }}
      summary={live.value && dotted(count(live.value.length, "instance"), `imported from ${peer}`)}
    >
      <Loaded live={live}>
        {(all) => (
          <SearchedList
            label="instances"
            columns={{ name: "Instance", state: "Health", detail: "Node and address", aside: "Tags" }}
            items={worstFirst(all ?? [], ({ Checks }) => healthOf(Checks))}
            id={instanceIdentity}
            reorders
            text={(one) => dotted(instanceIdentity(one), instanceAddress(one), ...(one.Service.Tags ?? []))}
            empty="The peer exports none."
            row={(one) => ({
              to: page("peers", peer),
              name: one.Service.ID,
              state: <Status health={healthOf(one.Checks)} />,
              version: healthOf(one.Checks),
              detail: dotted(one.Node.Node, instanceAddress(one)),
              aside: dotted(...(one.Service.Tags ?? [])),
            })}
          />
        )}
      </Loaded>
    </Page>
  );
}
