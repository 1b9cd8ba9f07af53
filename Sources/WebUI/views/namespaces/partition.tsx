import { Call, url } from "../../data/agent";
import { Partition } from "../../data/schema";
import { json, moment } from "../../data/text";
import { Kind } from "../../parts/Editable";
import { Choice, Field } from "../../parts/Form";
import { Facts } from "../../parts/Page";
import { page, pageIn } from "../../shell/route";
import { budgetBody, BudgetDraft, budgetDraft, budgetFacts, BudgetFields, holdings } from "./budget";

interface Draft {
  name: string;
  description: string;
  gossip: string;
  budget: BudgetDraft;
}

export const readPartition = (name: string): Call => ({
  path: url`/v1/partition/${name}`,
  cli: ["partition read", name],
});

export const partitionDraft = (stored: Partial<Partition> & Pick<Partition, "Name">): Draft => ({
  name: stored.Name,
  description: stored.Description ?? "",
  gossip: stored.DisableGossip ? "disabled" : "enabled",
  budget: budgetDraft(stored),
});

const body = ({ name, description, gossip, budget }: Draft) => ({
  Name: name,
  Description: description,
  DisableGossip: gossip === "disabled",
  Budget: budgetBody(budget),
});

export const partitionKind: Kind<Partition, Draft> = {
  noun: "partition",
  listPage: () => page("partitions"),
  title: ({ Name }) => Name,
  right: () => ["operator"],
  draft: partitionDraft,
  text: (draft) => json(body(draft)),
  protection: ({ DeletedAt }) => DeletedAt && `Being deleted since ${moment(DeletedAt)}.`,
  async review(draft, over) {
    if (!draft && over?.Name === "default") throw new Error("The default partition cannot be deleted.");
    return over && !over.DisableGossip && draft?.gossip === "disabled"
      ? ["The client agents of this partition will no longer reach the servers."]
      : [];
  },
  save: (draft) => ({
    method: "PUT",
    path: readPartition(draft.name).path,
    body: body(draft),
    cli: ["partition write", "-"],
  }),
  occupied: ({ name }) => readPartition(name).path,
  page: ({ name }) => page("partitions", name.toLowerCase()),
  remove: ({ Name }) => ({ method: "DELETE", path: readPartition(Name).path, cli: ["partition delete", Name] }),
  View: ({ stored }) => (
    <>
      <Facts
        facts={{ Description: stored.Description ?? "", Gossip: partitionDraft(stored).gossip, ...budgetFacts(stored) }}
      />
      <p>
        <a href={pageIn({ partition: stored.Name, namespace: "default" }, "services")}>Show its services</a>
      </p>
    </>
  ),
  Form: ({ draft, set, isNew }) => (
    <>
      {isNew && <Field label="Name" required value={draft.name} set={(name) => set({ name })} />}
      <Field label="Description" value={draft.description} set={(description) => set({ description })} />
      {draft.name !== "default" && (
        <>
          <Choice
            label="Gossip"
            options={["enabled", "disabled"]}
            value={draft.gossip}
            set={(gossip) => set({ gossip })}
          />
          <BudgetFields budget={draft.budget} set={(budget) => set({ budget })} />
        </>
      )}
    </>
  ),
  asksForName: true,
  Dependents: ({ stored }) => (
    <>
      Everything in it is deleted: its nodes, namespaces, peerings and tokens{stored.Usage && `, ${holdings(stored)}`}.
      Only a snapshot can bring it back.
    </>
  ),
};
