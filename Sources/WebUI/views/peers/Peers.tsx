import { hasNamespaces, qualified, url } from "../../data/agent";
import { countedHealth, worstFirst } from "../../data/health";
import { useLive } from "../../data/live";
import { Health, ServiceSummary } from "../../data/records";
import { Peering, ResolvedExportedService } from "../../data/schema";
import { count, dotted, moment } from "../../data/text";
import { IfAllowed, Removal } from "../../parts/Actions";
import { List } from "../../parts/List";
import { SearchedList } from "../../parts/SearchedList";
import { Loaded, Notice } from "../../parts/Loaded";
import { Facts, Page, Section, Split } from "../../parts/Page";
import { Status } from "../../parts/Status";
import { go, listQuery, page, pageIn, useParameter } from "../../shell/route";
import { ServiceStatus } from "../services/ServiceStatus";
import { ImportedService } from "./ImportedService";
import { Pairing } from "./Pairing";
import { ExportForm, Groups, NewGroup } from "./Sharing";

const health = ({ State, StreamStatus }: Peering): Health =>
  State === "FAILING" ? "critical" : State === "ACTIVE" && !StreamStatus?.Problem ? "passing" : "warning";
const State = ({ peering }: { peering: Peering }) => (
  <Status health={health(peering)}>{peering.State.toLowerCase()}</Status>
);

function Imports({ peer }: { peer: string }): JSX.Element {
  return (
    <Loaded
      live={useLive<ServiceSummary[]>(
        url`/v1/internal/ui/services?stale&peer=${peer}` + (hasNamespaces ? "&ns=*" : ""),
      )}
    >
      {(all) => (
        <List
          label="imported services"
          columns={{ name: "Service", state: "Health", detail: "DNS name" }}
          items={worstFirst(all?.filter(({ Kind }) => !Kind) ?? [], countedHealth)}
          id={({ Name, Namespace }) => qualified(Name, Namespace)}
          reorders
          empty={<p className="muted">None. The other cluster decides what it exports.</p>}
          row={(service) => ({
            to: pageIn({ namespace: service.Namespace }, "peers", peer, service.Name),
            name: qualified(service.Name, service.Namespace),
            state: <ServiceStatus service={service} />,
            detail: `${service.Name}.service.${service.Namespace ? `${service.Namespace}.ns.` : ""}${peer}.peer`,
            version: countedHealth(service),
          })}
        />
      )}
    </Loaded>
  );
}

function Detail({ peering }: { peering: Peering }): JSX.Element {
  const { Name, StreamStatus } = peering;
  const addresses = dotted(...(peering.ManualServerAddresses ?? peering.PeerServerAddresses ?? []));
  return (
    <>
      <div className="bar">
        <h2 className="gap">{Name}</h2>
        <a className="button plain back" href={page("peers")}>
          Close
        </a>
      </div>
      {StreamStatus?.Problem && (
        <p className={`banner ${health(peering)}`} role="alert">
          {StreamStatus?.Problem}
        </p>
      )}
      <Facts
        facts={{
          State: <State peering={peering} />,
          Role: addresses ? `dials ${addresses}` : "accepts the connection",
          Datacenter: peering.Remote?.Datacenter,
          "Last message": moment(StreamStatus?.LastReceive ?? undefined),
        }}
      />
      <Section title="Imported services">
        <Imports peer={Name} />
      </Section>
      <Section title={`Exported to ${Name}`}>
        <Exports peer={Name} />
        <IfAllowed right={["mesh"]}>
          <ExportForm peer={Name} />
        </IfAllowed>
      </Section>
      <div className="bar">
        <IfAllowed right={["peering"]}>
          <Removal
            subject={Name}
            done={() => go(page("peers"))}
            call={{ method: "DELETE", path: url`/v1/peering/${Name}`, cli: ["peering delete", `-name=${Name}`] }}
          >
            Both clusters lose the services that they import from each other. Peering them again takes a new token.
          </Removal>
        </IfAllowed>
      </div>
    </>
  );
}

function Exports({ peer }: { peer?: string }): JSX.Element {
  return (
    <Loaded live={useLive<ResolvedExportedService[]>("/v1/exported-services", "seldom")}>
      {(exported) => (
        <List
          label="exported services"
          columns={{ name: "Service", detail: "Consumers" }}
          items={exported?.filter(({ Consumers }) => !peer || Consumers?.Peers?.includes(peer)) ?? []}
          id={({ Service, Namespace }) => qualified(Service, Namespace)}
          empty={
            <p className="muted">
              None. An <code>exported-services</code> entry in <a href={page("config")}>Config</a> names them.
            </p>
          }
          row={({ Service, Namespace, Consumers }) => ({
            to: pageIn({ namespace: Namespace }, "services", Service),
            name: qualified(Service, Namespace),
            detail: `to ${[...(Consumers?.Peers ?? []), ...(Consumers?.Partitions ?? [])].join(", ")}`,
          })}
        />
      )}
    </Loaded>
  );
}

export function Peers({ path: [name, service] }: { path: string[] }): JSX.Element {
  // Not stale: only the leader knows the state of the streams.
  const path = "/v1/peerings";
  const live = useLive<Peering[]>(service ? undefined : path);
  const [view] = useParameter("view");
  if (service) return <ImportedService peer={name} name={service} />;
  const open = live.value?.find(({ Name }) => Name === name);
  const detail =
    view === "create" ? (
      <Pairing />
    ) : view === "group" ? (
      <NewGroup />
    ) : open ? (
      <Detail key={name} peering={open} />
    ) : (
      name && live.value && <Notice title="No such peering">It may have been deleted.</Notice>
    );
  return (
    <Page
      title="Peers"
      call={{ path, cli: ["peering list"] }}
      summary="The clusters with which this one shares services."
      actions={
        <IfAllowed right={["peering"]}>
          <a className="button" href={`${page("peers")}?view=create`}>
            New peering
          </a>
        </IfAllowed>
      }
    >
      <Split detail={detail}>
        <Loaded live={live}>
          {(all) => (
            <SearchedList
              label="peerings"
              columns={{ name: "Peer", state: "State", detail: "Services or problem" }}
              items={worstFirst(all ?? [], health)}
              id={({ Name }) => Name}
              text={({ Name, State }) => dotted(Name, State)}
              reorders
              health={health}
              empty={
                <>
                  Create a peering here, or with <code>consul peering generate-token -name=NAME</code>
                </>
              }
              row={(peering) => {
                const { Problem, ImportedServices, ExportedServices } = peering.StreamStatus ?? {};
                return {
                  to: page("peers", peering.Name) + listQuery(),
                  name: peering.Name,
                  state: <State peering={peering} />,
                  version: peering.State,
                  detail:
                    Problem ||
                    dotted(
                      count(ImportedServices?.length ?? 0, "import"),
                      count(ExportedServices?.length ?? 0, "export"),
                    ),
                };
              }}
            />
          )}
        </Loaded>
        {!open && (
          <>
            <Section title="Exported services">
              <Exports />
              {!view && !name && (
                <IfAllowed right={["mesh"]}>
                  <ExportForm />
                </IfAllowed>
              )}
            </Section>
            <Section title="Sameness groups">
              <Groups />
              <div className="bar">
                <IfAllowed right={["mesh"]}>
                  <a className="button" href={`${page("peers")}?view=group`}>
                    New sameness group
                  </a>
                </IfAllowed>
              </div>
            </Section>
          </>
        )}
      </Split>
    </Page>
  );
}
