import { agent, datacenter, hasNamespaces, isOwnDatacenter, url, withQuery } from "../../data/agent";
import { grouped } from "../../data/causes";
import { worstFirst } from "../../data/health";
import { Live, useLive } from "../../data/live";
import { Health } from "../../data/records";
import { AgentMember, Diagnosis, ListedMachine, RaftPeer } from "../../data/schema";
import { count, dotted, hostPort } from "../../data/text";
import { List } from "../../parts/List";
import { SearchedList } from "../../parts/SearchedList";
import { Loaded } from "../../parts/Loaded";
import { Page, Section } from "../../parts/Page";
import { Status } from "../../parts/Status";
import { page } from "../../shell/route";
import { healthOf, Remedy } from "../overview/Findings";
import { Enrollment, useEnrollment } from "./Enrollment";

interface Autopilot {
  FailureTolerance: number;
  Servers: Record<string, { Healthy: boolean; LastContact: string } | undefined>;
}

/** By Serf's numbers. */
const states: [string, Health][] = [
  ["unknown", "warning"],
  ["alive", "passing"],
  ["leaving", "warning"],
  ["left", "warning"],
  ["failed", "critical"],
];
const state = (member: AgentMember) => states[member.Status] ?? states[0];

/** The tag `build` is `1.21.4:abcdef01` for Consul, and `1.21.4:proconsul-0.6.0+18` for Proconsul. */
function software({ Tags }: AgentMember): string {
  const [consul, revision = ""] = Tags?.build?.split(":") ?? [];
  if (!revision.startsWith("proconsul")) return consul ? `Consul ${consul}` : "unknown";
  return `Proconsul ${revision.slice("proconsul-".length).split("+")[0]}`;
}

/** What the live agents run, and how many run each release if there are several. */
function releases(members: AgentMember[]): string {
  const groups = [
    ...grouped(
      members.filter((one) => state(one)[0] === "alive"),
      software,
    ),
  ].sort();
  if (groups.length === 1) return `all agents run ${groups[0][0]}`;
  return groups.map(([name, all]) => `${name} on ${count(all.length, "agent")}`).join(", ");
}

const nodeName = ({ Name }: AgentMember) => (isOwnDatacenter() ? Name : Name.replace(/\.[^.]*$/, ""));

/** Of another datacenter, an agent knows the servers at most. */
function useMembers(): Live<AgentMember[]> {
  // Whichever partition the address has, a client agent knows only its own pool.
  const members = hasNamespaces ? url`/v1/agent/members?partition=${agent.partition}` : "/v1/agent/members";
  const live = useLive<AgentMember[]>(isOwnDatacenter() ? members : withQuery(members, "wan=1"));
  return { ...live, value: live.value?.filter(({ Tags }) => Tags?.dc === datacenter.value) };
}

function Members({ live, machines }: { live: Live<AgentMember[]>; machines: ListedMachine[] }): JSX.Element {
  const enrolled = new Set(machines.filter(({ EnrolledAt }) => EnrolledAt).map(({ Node }) => Node));
  const role = (one: AgentMember) =>
    dotted(
      one.Tags?.role === "consul" ? "server" : "client",
      machines.length && (enrolled.has(nodeName(one)) ? "enrolled" : "not enrolled"),
    );
  return (
    <Loaded live={live}>
      {(all) => (
        <SearchedList
          label="members"
          columns={{ name: "Agent", state: "Gossip", detail: "Address and role", aside: "Runs" }}
          items={worstFirst(all ?? [], (one) => state(one)[1])}
          id={({ Name }) => Name}
          text={(one) => dotted(one.Name, one.Addr, state(one)[0], role(one), software(one))}
          reorders
          needs={[["node"]]}
          empty="This agent knows no member of that datacenter."
          row={(one) => ({
            to: page("nodes", nodeName(one)),
            name: one.Name,
            version: one.Status,
            state: <Status health={state(one)[1]}>{state(one)[0]}</Status>,
            detail: dotted(hostPort(one.Addr, one.Port), role(one)),
            aside: software(one),
          })}
        />
      )}
    </Loaded>
  );
}

/** What `consul operator diagnose` says about the data format. */
function Upgrade(): JSX.Element | null {
  const diagnosis = useLive<Diagnosis>(isOwnDatacenter() ? "/v1/operator/diagnose" : undefined, "rarely");
  const finding = diagnosis.value?.Findings?.find(({ Check }) => Check === "upgrade");
  if (!finding) return null;
  return (
    <Section title="Upgrade">
      <div className={finding.Status === "passing" ? undefined : `banner ${healthOf(finding)}`}>
        <Remedy of={{ ...finding, Remedy: `${finding.Finding} ${finding.Remedy ?? ""}` }} />
      </div>
    </Section>
  );
}

export function Cluster(): JSX.Element {
  // Stale, because it is needed most when there is no leader.
  const path = "/v1/operator/raft/configuration?stale";
  const raft = useLive<{ Servers: RaftPeer[] }>(path);
  const health = useLive<Autopilot>("/v1/operator/autopilot/state");
  const autopilot = health.failure ? undefined : health.value;
  const members = useMembers();
  const enrollment = useEnrollment();
  const servers = raft.value?.Servers ?? [];
  const quorum = (servers.filter(({ Voter }) => Voter).length >> 1) + 1;
  return (
    <Page
      title="Cluster"
      call={{ path, cli: ["operator raft list-peers", "-stale"] }}
      summary={
        raft.value &&
        dotted(
          count(servers.length, "server"),
          autopilot && `${autopilot.FailureTolerance || "none"} may fail`,
          releases(members.value ?? []),
        )
      }
    >
      {raft.value && !servers.some(({ Leader }) => Leader) && (
        <p className="banner critical" role="alert">
          An election needs {count(quorum, "voter")} that can reach each other.
        </p>
      )}
      <Section title="Raft">
        <Loaded live={raft}>
          {() => (
            <List
              label="servers"
              columns={{ name: "Server", state: "Role", detail: "Address and progress", aside: "Runs" }}
              items={servers}
              id={({ ID }) => ID}
              empty={<p className="muted">The servers have not formed a cluster yet.</p>}
              row={({ ID, Node, Address, Leader, Voter, LastIndex }) => {
                const [known, role] = [autopilot?.Servers[ID], Leader ? "leader" : Voter ? "follower" : "non-voter"];
                const member = members.value?.find(({ Tags }) => Tags?.id === ID);
                const isIll = known ? !known.Healthy : !!member && state(member)[0] !== "alive";
                return {
                  to: page("nodes", Node),
                  name: Node,
                  version: role,
                  aside: member ? software(member) : "",
                  state:
                    known || isIll ? (
                      <Status health={isIll ? "critical" : "passing"}>{isIll ? `unhealthy ${role}` : role}</Status>
                    ) : (
                      role
                    ),
                  detail: dotted(
                    Address,
                    LastIndex && `index ${LastIndex.toLocaleString()}`,
                    !Leader && known && `last contact ${known.LastContact.replace(/(\.\d)\d+/, "$1")}`,
                  ),
                };
              }}
            />
          )}
        </Loaded>
      </Section>
      <Upgrade />
      <Enrollment {...enrollment} />
      <Section title="Members">
        <Members live={members} machines={enrollment.machines} />
      </Section>
    </Page>
  );
}
