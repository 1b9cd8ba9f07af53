import { url } from "../../data/agent";
import { Code } from "../../parts/Code";
import { Field } from "../../parts/Form";
import { Facts } from "../../parts/Page";
import { collection, Users } from "./collection";

interface Policy {
  ID: string;
  Name: string;
  Description: string;
  Rules: string;
  Datacenters?: string[];
}
interface Draft {
  Name: string;
  Description: string;
  Rules: string;
  datacenters: string;
}

const places = (draft: Draft) => draft.datacenters.split(/[\s,]+/).filter(Boolean);

export const policies = collection<Policy, Draft>({
  singular: "policy",
  plural: "policies",
  flag: "id",
  purpose: "Policies hold the rules that tokens and roles are granted.",
  id: ({ ID }) => ID,
  title: ({ Name }) => Name,
  detail: ({ Description }) => Description,
  initial: { Name: "", Description: "", Rules: 'key_prefix "app/" {\n  policy = "read"\n}\n', datacenters: "" },
  draft: ({ Name, Description, Rules, Datacenters }) => ({
    Name,
    Description,
    Rules,
    datacenters: Datacenters?.join(", ") ?? "",
  }),
  text: (draft) =>
    [draft.Name, draft.Description, `valid in ${places(draft).join(", ") || "all datacenters"}`, "", draft.Rules].join(
      "\n",
    ),
  body: (draft) => ({
    Name: draft.Name,
    Description: draft.Description,
    Rules: draft.Rules,
    Datacenters: places(draft),
  }),
  flags: (draft) => [
    `-name=${draft.Name}`,
    `-description=${draft.Description}`,
    ...places(draft).map((name) => `-valid-datacenter=${name}`),
    `-rules=${draft.Rules}`,
  ],
  View: ({ stored }) => (
    <>
      <Facts
        facts={{
          ID: <code>{stored.ID}</code>,
          Description: stored.Description,
          "Valid in": stored.Datacenters?.join(", ") || "all datacenters",
        }}
      />
      <Code label="Rules" language="HCL" text={stored.Rules} />
    </>
  ),
  Form: ({ draft, set, problem }) => (
    <>
      <div className="bar fields">
        <Field label="Name" required value={draft.Name} set={(Name) => set({ Name })} />
        <Field
          label="Datacenters"
          placeholder="all"
          value={draft.datacenters}
          set={(datacenters) => set({ datacenters })}
        />
      </div>
      <Field label="Description" value={draft.Description} set={(Description) => set({ Description })} />
      <Code label="Rules" language="HCL" text={draft.Rules} set={(Rules) => set({ Rules })} problem={problem} />
    </>
  ),
  Dependents: ({ stored: { ID } }) => (
    <Users
      fate="will lose it"
      paths={{ token: url`/v1/acl/tokens?policy=${ID}`, role: url`/v1/acl/roles?policy=${ID}` }}
    />
  ),
});
