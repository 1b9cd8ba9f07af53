import { agent, Call, datacenter, url } from "../../data/agent";
import { healthOf, reason, worstCheck } from "../../data/health";
import { Instance, instanceAddress, instanceIdentity } from "../../data/records";
import { dotted } from "../../data/text";
import { IfAllowed, Removal } from "../../parts/Actions";
import { SearchedList } from "../../parts/SearchedList";
import { Notice } from "../../parts/Loaded";
import { Facts, Section, Split } from "../../parts/Page";
import { Checks, Status } from "../../parts/Status";
import { go, listQuery, page } from "../../shell/route";
import { instancePage } from "./links";

function Deregistration({ instance: { Node, Service, Checks } }: { instance: Instance }): JSX.Element {
  const isOwn = Node.Node === agent.node && datacenter.value === agent.datacenter;
  const hasAgent = Checks.some((check) => check.CheckID === "serfHealth" && check.Status === "passing");
  const call: Call = isOwn
    ? {
        method: "PUT",
        path: url`/v1/agent/service/deregister/${Service.ID}`,
        cli: ["services deregister", `-id=${Service.ID}`],
      }
    : {
        method: "PUT",
        path: "/v1/catalog/deregister",
        body: { Datacenter: datacenter.value, Node: Node.Node, ServiceID: Service.ID },
      };
  return (
    <IfAllowed right={["service", Service.Service]}>
      <Removal
        verb="Deregister"
        subject={Service.ID}
        call={call}
        done={() => go(page("services", Service.Service, "instances"))}
      >
        The instance and its checks leave the catalog and DNS. Sessions that depend on those checks end.
        {hasAgent && !isOwn && (
          <p className="banner warning">
            The agent on {Node.Node} is alive and will register it again. To remove it for good, deregister it there.
          </p>
        )}
      </Removal>
    </IfAllowed>
  );
}

function Detail({ instance }: { instance: Instance }): JSX.Element {
  const { Node, Service } = instance;
  return (
    <>
      <div className="bar">
        <h2 className="gap">{Service.ID}</h2>
        {Service.ID !== "consul" && <Deregistration instance={instance} />}
      </div>
      <Checks checks={instance.Checks} />
      <Facts
        facts={{
          Address: <code>{instanceAddress(instance)}</code>,
          Node: <a href={page("nodes", Node.Node)}>{Node.Node}</a>,
          Tags: dotted(...(Service.Tags ?? [])),
          ...(Service.Ports && {
            Ports: dotted(...Service.Ports.map((one) => `${one.Name} ${one.Port}${one.Default ? " (default)" : ""}`)),
          }),
        }}
      />
      <Section title="Metadata">
        <Facts facts={Service.Meta} />
      </Section>
    </>
  );
}

/** Unless the address names an instance, the one that is worst off is open. */
export function Instances({
  name,
  instances,
  node,
  id,
}: {
  name: string;
  instances: Instance[];
  node?: string;
  id?: string;
}): JSX.Element {
  const open = id ? instances.find(({ Node, Service }) => Node.Node === node && Service.ID === id) : instances[0];
  return (
    <Split
      detail={
        open ? (
          <Detail key={instanceIdentity(open)} instance={open} />
        ) : (
          id && <Notice title="No such instance">It may have been deregistered.</Notice>
        )
      }
    >
      <SearchedList
        label="instances"
        columns={{ name: "Instance", state: "Health", detail: "Node, and address or reason" }}
        items={instances}
        id={instanceIdentity}
        reorders
        health={(one) => healthOf(one.Checks)}
        needs={[["service", name], ["node"]]}
        empty="Nothing is registered under this name."
        text={(one) => dotted(instanceIdentity(one), instanceAddress(one), ...(one.Service.Tags ?? []))}
        row={(one) => ({
          to: instancePage(name, one.Node.Node, one.Service.ID) + listQuery(),
          name: one.Service.ID,
          state: <Status health={healthOf(one.Checks)} />,
          detail: dotted(one.Node.Node, reason(worstCheck(one.Checks)) || instanceAddress(one)),
          version: healthOf(one.Checks),
          isCurrent: one === open,
        })}
      />
    </Split>
  );
}
