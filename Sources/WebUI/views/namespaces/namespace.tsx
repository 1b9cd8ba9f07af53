import { Call, partition, url } from "../../data/agent";
import { Right } from "../../data/rights";
import { ACLLink, Namespace } from "../../data/schema";
import { json, moment } from "../../data/text";
import { Kind } from "../../parts/Editable";
import { Field } from "../../parts/Form";
import { Facts } from "../../parts/Page";
import { page, pageIn } from "../../shell/route";
import { budgetBody, BudgetDraft, budgetDraft, budgetFacts, BudgetFields, holdings } from "./budget";

interface Draft {
  name: string;
  description: string;
  /** Names, with commas between them. */
  policies: string;
  roles: string;
  budget: BudgetDraft;
  meta: Namespace["Meta"];
}

const linkNames = (links?: ACLLink[] | null) => (links ?? []).map(({ Name }) => Name).join(", ");
const links = (text: string) =>
  text
    .split(/[\s,]+/)
    .filter(Boolean)
    .map((Name) => ({ Name }));

export const readNamespace = (name: string): Call => ({
  path: url`/v1/namespace/${name}`,
  cli: ["namespace read", name],
});

export const namespaceDraft = (stored: Partial<Namespace> & Pick<Namespace, "Name">): Draft => ({
  name: stored.Name,
  description: stored.Description ?? "",
  policies: linkNames(stored.ACLs?.PolicyDefaults),
  roles: linkNames(stored.ACLs?.RoleDefaults),
  budget: budgetDraft(stored),
  meta: stored.Meta,
});

const body = ({ name, description, policies, roles, budget, meta }: Draft) => ({
  Name: name,
  Description: description,
  ACLs: { PolicyDefaults: links(policies), RoleDefaults: links(roles) },
  Budget: budgetBody(budget),
  Meta: meta,
});

/** The administrators of a partition manage its namespaces. */
export const namespaceRight = (): Right => (partition.value === "default" ? ["operator"] : ["acl"]);

export const namespaceKind: Kind<Namespace, Draft> = {
  noun: "namespace",
  listPage: () => page("namespaces"),
  title: ({ Name }) => Name,
  right: namespaceRight,
  draft: namespaceDraft,
  text: (draft) => json(body(draft)),
  protection: ({ DeletedAt }) => DeletedAt && `Being deleted since ${moment(DeletedAt)}.`,
  async review(draft, over) {
    if (!draft && over?.Name === "default") throw new Error("The default namespace cannot be deleted.");
    return [];
  },
  save: (draft) => ({
    method: "PUT",
    path: readNamespace(draft.name).path,
    body: body(draft),
    cli: ["namespace write", "-"],
  }),
  occupied: ({ name }) => readNamespace(name).path,
  page: ({ name }) => page("namespaces", name.toLowerCase()),
  remove: ({ Name }) => ({ method: "DELETE", path: readNamespace(Name).path, cli: ["namespace delete", Name] }),
  View: ({ stored }) => (
    <>
      <Facts
        facts={{
          Description: stored.Description ?? "",
          "Default policies": linkNames(stored.ACLs?.PolicyDefaults),
          "Default roles": linkNames(stored.ACLs?.RoleDefaults),
          ...budgetFacts(stored),
        }}
      />
      <p>
        <a href={pageIn({ namespace: stored.Name }, "services")}>Show its services</a>
      </p>
    </>
  ),
  Form: ({ draft, set, isNew }) => (
    <>
      {isNew && <Field label="Name" required value={draft.name} set={(name) => set({ name })} />}
      <Field label="Description" value={draft.description} set={(description) => set({ description })} />
      <div className="bar fields">
        <Field label="Default policies" value={draft.policies} set={(policies) => set({ policies })} />
        <Field label="Default roles" value={draft.roles} set={(roles) => set({ roles })} />
      </div>
      <p className="muted">
        These policies and roles come from the default namespace. They apply wherever a token’s own rules do not.
      </p>
      {(draft.name !== "default" || partition.value !== "default") && (
        <BudgetFields budget={draft.budget} set={(budget) => set({ budget })} />
      )}
    </>
  ),
  asksForName: true,
  Dependents: ({ stored }) => (
    <>
      Everything in this namespace is deleted, including its tokens and config entries
      {stored.Usage && ` (${holdings(stored)})`}. Intentions and policies elsewhere that name it are not changed. Only a
      snapshot can bring it back.
    </>
  ),
};
