import { Call, url } from "../../data/agent";
import { ACLLink, Namespace, NamespaceBudget } from "../../data/schema";
import { count, dotted, json, moment } from "../../data/text";
import { Kind } from "../../parts/Editable";
import { Field } from "../../parts/Form";
import { Facts } from "../../parts/Page";
import { page, pageIn } from "../../shell/route";

interface Draft {
  name: string;
  description: string;
  /** Names, with commas between them. */
  policies: string;
  roles: string;
  /** As typed; empty for no limit. */
  budget: Partial<Record<keyof NamespaceBudget, string>>;
  meta: Namespace["Meta"];
}

const limits: [field: keyof NamespaceBudget, title: string][] = [
  ["Keys", "Keys"],
  ["Bytes", "Bytes of keys"],
  ["Instances", "Instances"],
  ["Sessions", "Sessions"],
  ["WritesPerSecond", "Writes per second"],
];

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
export const holdings = ({ Usage }: Namespace): string | undefined =>
  Usage && dotted(count(Usage.Instances, "instance"), count(Usage.Keys, "key"));

export const namespaceDraft = (stored: Partial<Namespace> & Pick<Namespace, "Name">): Draft => ({
  name: stored.Name,
  description: stored.Description ?? "",
  policies: linkNames(stored.ACLs?.PolicyDefaults),
  roles: linkNames(stored.ACLs?.RoleDefaults),
  budget: Object.fromEntries(limits.map(([field]) => [field, String(stored.Budget?.[field] ?? "")])),
  meta: stored.Meta,
});

const body = ({ name, description, policies, roles, budget, meta }: Draft) => ({
  Name: name,
  Description: description,
  ACLs: { PolicyDefaults: links(policies), RoleDefaults: links(roles) },
  Budget: Object.fromEntries(
    limits.filter(([field]) => budget[field]).map(([field]) => [field, Number(budget[field])]),
  ),
  Meta: meta,
});

function use({ Usage, Budget }: Namespace, field: keyof NamespaceBudget): string | undefined {
  const [used, limit] = [field === "WritesPerSecond" ? undefined : Usage?.[field], Budget?.[field]];
  if (used === undefined) return limit ? `at most ${limit.toLocaleString()}` : undefined;
  return used.toLocaleString() + (limit ? ` of ${limit.toLocaleString()}` : "");
}

export const namespaceKind: Kind<Namespace, Draft> = {
  noun: "namespace",
  listPage: () => page("namespaces"),
  title: ({ Name }) => Name,
  right: () => ["operator"],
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
          ...Object.fromEntries(limits.map(([field, title]) => [title, use(stored, field)])),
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
      <p className="muted">Names from the default namespace. They decide where a token’s own rules say nothing.</p>
      {draft.name !== "default" && (
        <div className="bar fields">
          {limits.map(([field, title]) => (
            <Field
              key={field}
              label={title}
              type="number"
              min={1}
              placeholder="no limit"
              value={draft.budget[field]}
              set={(text) => set({ budget: { ...draft.budget, [field]: text } })}
            />
          ))}
        </div>
      )}
    </>
  ),
  Dependents: ({ stored }) => (
    <>
      Everything in it is deleted: its tokens and config entries{stored.Usage && `, ${holdings(stored)}`}. This cannot
      be undone.
    </>
  ),
};
