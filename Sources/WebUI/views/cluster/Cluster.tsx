import { agent, datacenter, hasNamespaces, url, withQuery } from "../../data/agent";
import { worstFirst } from "../../data/health";
import { useLive } from "../../data/live";
import { Health } from "../../data/records";
import { AgentMember, RaftPeer } from "../../data/schema";
import { count, dotted, hostPort } from "../../data/text";
import { List } from "../../parts/List";
import { SearchedList } from "../../parts/SearchedList";
import { Loaded } from "../../parts/Loaded";
import { Page, Section } from "../../parts/Page";
import { Status } from "../../parts/Status";
import { page } from "../../shell/route";

interface Autopilot {
  FailureTolerance: number;
  Servers: Record<string, { Healthy: boolean; LastContact: string; Version: string } | undefined>;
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

/** Of another datacenter, an agent knows the servers at most. */
function Members(): JSX.Element {
  const isOwn = datacenter.value === agent.datacenter;
  // Whichever partition the address has, a client agent knows only its own pool.
  const members = hasNamespaces ? url`/v1/agent/members?partition=${agent.partition}` : "/v1/agent/members";
  return (
    <Loaded live={useLive<AgentMember[]>(isOwn ? members : withQuery(members, "wan=1"))}>
      {(all) => (
        <SearchedList
          label="members"
          items={worstFirst(all?.filter(({ Tags }) => Tags?.dc === datacenter.value) ?? [], (one) => state(one)[1])}
          id={({ Name }) => Name}
          text={(one) => dotted(one.Name, one.Addr, state(one)[0])}
          reorders
          needs={[["node"]]}
          empty="This agent knows no member of that datacenter."
          row={(one) => ({
            to: page("nodes", isOwn ? one.Name : one.Name.replace(/\.[^.]*$/, "")),
            name: one.Name,
            version: one.Status,
            state: <Status health={state(one)[1]}>{state(one)[0]}</Status>,
            detail: dotted(hostPort(one.Addr, one.Port), one.Tags?.role === "consul" ? "server" : "client"),
            aside: one.Tags?.build?.split(":")[0],
          })}
        />
      )}
    </Loaded>
  );
}

export function Cluster(): JSX.Element {
  // Stale, because it is needed most when there is no leader.
  const path = "/v1/operator/raft/configuration?stale";
  const raft = useLive<{ Servers: RaftPeer[] }>(path);
  const health = useLive<Autopilot>("/v1/operator/autopilot/state");
  const autopilot = health.failure ? undefined : health.value;
  const servers = raft.value?.Servers ?? [];
  const quorum = (servers.filter(({ Voter }) => Voter).length >> 1) + 1;
  return (
    <Page
      title="Cluster"
      call={{ path, cli: ["operator raft list-peers", "-stale"] }}
      summary={
        raft.value &&
        dotted(count(servers.length, "server"), autopilot && `${autopilot.FailureTolerance || "none"} may fail`)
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
              items={servers}
              id={({ ID }) => ID}
              empty={<p className="muted">The servers have not formed a cluster yet.</p>}
              row={({ ID, Node, Address, Leader, Voter, LastIndex }) => {
                const [known, role] = [autopilot?.Servers[ID], Leader ? "leader" : Voter ? "follower" : "non-voter"];
                const isIll = known?.Healthy === false;
                return {
                  to: page("nodes", Node),
                  name: Node,
                  version: role,
                  aside: known?.Version ?? "",
                  state: known ? (
                    <Status health={isIll ? "critical" : "passing"}>{isIll ? `unhealthy ${role}` : role}</Status>
                  ) : (
                    role
                  ),
                  detail: dotted(
                    Address,
                    LastIndex && `index ${LastIndex.toLocaleString()}`,
                    !Leader && known && `last contact ${known.LastContact}`,
                  ),
                };
              }}
            />
          )}
        </Loaded>
      </Section>
      <Section title="Members">
        <Members />
      </Section>
    </Page>
  );
}
