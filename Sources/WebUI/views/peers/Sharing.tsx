import { useState } from "react";
import { hasNamespaces, namespace, partition, read } from "../../data/agent";
import { useLive } from "../../data/live";
import { ExportedServices, Peering, SamenessGroup, ServiceConsumer } from "../../data/schema";
import { dotted } from "../../data/text";
import { Heading } from "../../parts/Editable";
import { Choice, Field, Rows } from "../../parts/Form";
import { List } from "../../parts/List";
import { Plan, PlannedForm } from "../../parts/Review";
import { go, markSaved, page, useUnsaved } from "../../shell/route";
import { entryStep, readEntry } from "../config/entry";
import { useServiceNames } from "../intentions/intention";

const fields = { peer: "Peer", partition: "Partition", "sameness group": "SamenessGroup" } as const;

/** A peer, a partition or a sameness group. */
interface Party {
  kind: keyof typeof fields;
  name: string;
}

const consumerOf = ({ kind, name }: Party): ServiceConsumer => ({ [fields[kind]]: name });

const useGroups = () => useLive<SamenessGroup[]>("/v1/config/sameness-group?stale", "seldom");

function PartyFields({
  party,
  change,
  hasGroups,
}: {
  party: Party;
  change(change: Partial<Party>): void;
  hasGroups?: boolean;
}): JSX.Element {
  const lists = { peer: "/v1/peerings", partition: "/v1/partitions", "sameness group": "/v1/config/sameness-group" };
  const known = useLive<Pick<Peering, "Name">[]>(lists[party.kind], "seldom").value;
  return (
    <>
      <Choice
        label="Kind"
        options={["peer", ...(hasNamespaces ? ["partition"] : []), ...(hasGroups ? ["sameness group"] : [])]}
        value={party.kind}
        set={(kind) => change({ kind: kind as Party["kind"] })}
      />
      <Field
        label={`Name of the ${party.kind}`}
        required
        suggestions={known?.map(({ Name }) => Name)}
        value={party.name}
        set={(name) => change({ name })}
      />
    </>
  );
}

/** Adds a service of the current namespace to the partition's `exported-services` entry. */
async function exporting(Name: string, party: Party): Promise<Plan> {
  const entry = partition.value || "default";
  const Namespace = ["", "*", "default"].includes(namespace.value) ? undefined : namespace.value;
  const stored = await read<ExportedServices>(readEntry("exported-services", entry).path);
  const all = stored?.Services ?? [];
  const old = all.find((one) => one.Name === Name && (one.Namespace || "default") === (Namespace ?? "default"));
  if (old?.Consumers?.some((one) => one[fields[party.kind]] === party.name))
    throw new Error(`${Name} is exported to ${party.name} already.`);
  const service = { Namespace, ...old, Name, Consumers: [...(old?.Consumers ?? []), consumerOf(party)] };
  const Services = old ? all.map((one) => (one === old ? service : one)) : [...all, service];
  return { steps: entryStep("exported-services", entry, stored, { Services }) };
}

/** Without `peer`, it asks for the consumer too. */
export function ExportForm({ peer }: { peer?: string }): JSX.Element {
  const [name, setName] = useState("");
  const [party, setParty] = useState<Party>({ kind: "peer", name: peer ?? "" });
  useUnsaved(!!name);
  return (
    <PlannedForm
      title={`Export ${name} to ${party.name}?`}
      action="Export…"
      plan={() => exporting(name, party)}
      done={() => setName("")}
    >
      <div className="bar fields">
        <Field label="Service to export" required suggestions={useServiceNames()} value={name} set={setName} />
        {!peer && <PartyFields party={party} change={(change) => setParty({ ...party, ...change })} hasGroups />}
      </div>
    </PlannedForm>
  );
}

export function Groups(): JSX.Element {
  const groups = useGroups();
  const none = groups.isFiltered || groups.failure ? "None that you may see." : "None.";
  return (
    <List
      label="sameness groups"
      columns={{ name: "Group", detail: "Members", aside: "" }}
      items={groups.value ?? []}
      id={({ Name }) => Name}
      empty={<p className="muted">{none} In a group, services of the same name count as one.</p>}
      row={({ Name, Members, DefaultForFailover }) => ({
        to: page("config", "sameness-group", Name),
        name: Name,
        detail: dotted(
          ...(Members ?? []).map(({ Peer, Partition }) => (Peer ? `peer ${Peer}` : `partition ${Partition}`)),
        ),
        aside: DefaultForFailover ? "default for failover" : "",
      })}
    />
  );
}

export function NewGroup(): JSX.Element {
  const uses = ["all services, own instances first", "only where a resolver names it"];
  const blank: Party = { kind: "peer", name: "" };
  const [name, setName] = useState("");
  const [use, setUse] = useState(uses[0]);
  const [members, setMembers] = useState([blank]);
  useUnsaved(!!name || members.some((member) => member.name));
  const plan = async () => {
    if (await read(readEntry("sameness-group", name).path)) throw new Error("This sameness group exists already.");
    const DefaultForFailover = use === uses[0] || undefined;
    return {
      steps: entryStep("sameness-group", name, null, {
        DefaultForFailover,
        IncludeLocal: DefaultForFailover,
        Members: members.map(consumerOf),
      }),
    };
  };
  const done = () => {
    markSaved();
    go(page("peers"), true);
  };
  return (
    <>
      <Heading title="New sameness group" back={page("peers")} />
      <p className="muted">
        Calls fail over to the first member that has a healthy instance. Each member has to export its services.
      </p>
      <PlannedForm title={`Create the sameness group ${name}?`} plan={plan} done={done}>
        <div className="bar fields">
          <Field label="Name" required autoFocus value={name} set={setName} />
          <Choice label="Failover for" options={uses} value={use} set={setUse} />
        </div>
        <Rows noun="member" items={members} set={setMembers} blank={blank} isOrdered>
          {(member, change) => <PartyFields party={member} change={change} />}
        </Rows>
      </PlannedForm>
    </>
  );
}
