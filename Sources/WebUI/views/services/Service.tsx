import { agent, datacenter, url } from "../../data/agent";
import { healthOf, worstFirst } from "../../data/health";
import { useLive } from "../../data/live";
import { Instance } from "../../data/records";
import { count, dotted } from "../../data/text";
import { Loaded } from "../../parts/Loaded";
import { Facts, Page, Section, Tabs } from "../../parts/Page";
import { tally } from "../../parts/Status";
import { page } from "../../shell/route";
import { IntentionList, NewIntention } from "../intentions/Intentions";
import { Canary } from "../mesh/Canary";
import { Routing } from "../mesh/Routing";
import { Topology } from "../mesh/Topology";
import { Instances } from "./Instances";
import { Timeline } from "./Timeline";
import { LinkedServices, Upstreams } from "./Upstreams";

/** Each instance with the checks of its sidecar, without which it cannot be reached. */
function withSidecars(instances: Instance[], proxies: Instance[]): Instance[] {
  const checks = new Map(
    proxies.map(({ Node, Service, Checks }) => [
      `${Node.Node}/${Service.Proxy?.DestinationServiceID}`,
      Checks.filter((check) => check.ServiceID),
    ]),
  );
  const all = instances.map((one) => ({
    ...one,
    Checks: [...one.Checks, ...(checks.get(`${one.Node.Node}/${one.Service.ID}`) ?? [])],
  }));
  return worstFirst(all, ({ Checks }) => healthOf(Checks));
}

function Tags({ instances }: { instances: Instance[] }): JSX.Element {
  const counted = (texts: string[]) => {
    const numbers = new Map<string, number>();
    for (const text of texts.sort()) numbers.set(text, (numbers.get(text) ?? 0) + 1);
    return Object.fromEntries([...numbers].map(([text, number]) => [text, count(number, "instance")]));
  };
  return (
    <>
      <Section title="Tags">
        <Facts facts={counted(instances.flatMap(({ Service }) => Service.Tags ?? []))} />
      </Section>
      <Section title="Metadata">
        <Facts
          facts={counted(
            instances.flatMap(({ Service }) => Object.entries(Service.Meta ?? {}).map((pair) => pair.join(" = "))),
          )}
        />
      </Section>
    </>
  );
}

function dashboard(name: string): string {
  const values = new Map([
    ["Service.Name", name],
    ["Datacenter", datacenter.value],
    ["Service.Namespace", "default"],
    ["Service.Partition", "default"],
  ]);
  return agent.dashboard.replace(/{{\s*([\w.]+)\s*}}/g, (_, variable) =>
    encodeURIComponent(values.get(variable) ?? ""),
  );
}

export function Service({ name, path: [wanted, node, id] }: { name: string; path: string[] }): JSX.Element {
  const path = url`/v1/health/service/${name}`;
  const live = useLive<Instance[]>(`${path}?stale`);
  const proxies = useLive<Instance[]>(url`/v1/health/connect/${name}?stale`).value ?? [];
  const instances = withSidecars(live.value ?? [], proxies);
  const kind = instances[0]?.Service.Kind ?? "";
  const tab = wanted || "instances";
  const tabs = {
    topology:
      (proxies.length > 0 || ["ingress-gateway", "api-gateway"].includes(kind) || tab === "topology") && "Topology",
    instances: "Instances",
    history: "History",
    services: ["ingress-gateway", "terminating-gateway"].includes(kind) && "Linked services",
    upstreams: proxies.length > 0 && "Upstreams",
    routing: !kind && "Routing",
    canary: proxies.length > 0 && "Canary",
    intentions: "Intentions",
    tags: "Tags and metadata",
  };
  const content = () => {
    switch (tab) {
      case "topology":
        return <Topology name={name} kind={kind} instances={instances} proxies={proxies} />;
      case "canary":
        return <Canary name={name} proxies={proxies} />;
      case "services":
        return <LinkedServices gateway={name} />;
      case "upstreams":
        return kind ? <LinkedServices gateway={name} /> : <Upstreams proxies={proxies} />;
      case "routing":
        return <Routing name={name} />;
      case "intentions":
        return <IntentionList service={name} actions={<NewIntention destination={name} />} />;
      case "history":
        return <Timeline name={name} instances={live.value ?? []} />;
      case "tags":
        return <Tags instances={instances} />;
      default:
        return <Instances name={name} instances={instances} node={node} id={id} />;
    }
  };
  return (
    <Page
      title={name}
      back={["Services", page("services")]}
      call={{ path, cli: ["catalog nodes", `-service=${name}`] }}
      summary={
        live.value &&
        dotted(kind, count(instances.length, "instance"), tally(instances.map(({ Checks }) => healthOf(Checks))))
      }
      actions={
        agent.dashboard && (
          <a className="button" href={dashboard(name)} target="_blank" rel="noreferrer">
            Dashboard
          </a>
        )
      }
    >
      <Tabs base={["services", name]} tabs={tabs} current={tab} />
      <Loaded live={live}>{content}</Loaded>
    </Page>
  );
}
