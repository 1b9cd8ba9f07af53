import { useLive } from "../../data/live";
import { SearchedList } from "../../parts/List";
import { Loaded } from "../../parts/Loaded";
import { Page } from "../../parts/Page";
import { page } from "../../shell/route";

export function Peers(): JSX.Element {
  const path = "/v1/exported-services";
  return <Page title="Peers" call={{ path, cli: ["services exported-services"] }}
    summary="What this cluster exports to others. The command line manages the peerings themselves.">
    <Loaded live={useLive<{ Service: string; Consumers: { Peers?: string[] } }[]>(path)}>{(exported) =>
      <SearchedList label="exported services" items={exported ?? []} id={({ Service }) => Service}
        text={({ Service, Consumers }) => [Service, Consumers.Peers].join()}
        empty={<>An <code>exported-services</code> entry in <a href={page("config")}>Config</a> names them.</>}
        row={({ Service, Consumers }) => ({ to: page("services", Service), name: Service, detail: `to ${Consumers.Peers?.join(", ")}` })} />
    }</Loaded>
  </Page>;
}
