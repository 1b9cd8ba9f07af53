import { url } from "../../data/agent";
import { ACLPolicy } from "../../data/schema";
import { parsed } from "../../data/syntax";
import { dotted } from "../../data/text";
import { Code } from "../../parts/Code";
import { Choice, Field } from "../../parts/Form";
import { Facts } from "../../parts/Page";
import { page } from "../../shell/route";
import { Versions } from "../config/Versions";
import { collection, Users } from "./collection";
import { Defaulting, linkedFate } from "./Defaulting";
import { isBuiltIn, ownAccessWarnings } from "./guards";
import { Rule, RuleRows, rulesText } from "./rules";

/** `added` are the rules of the builder, which follow the text. */
interface Draft {
  Name: string;
  Description: string;
  Rules: string;
  datacenters: string;
  added?: Rule[];
  Template?: boolean;
}

/** Throws for rules that the servers would refuse. */
export async function ruleWarnings(rules: string): Promise<string[]> {
  const { Error: problem, Warnings } = await parsed("rules", rules);
  if (problem) throw new Error(problem);
  return Warnings;
}

const allRules = ({ Rules, added = [] }: Draft) =>
  Rules + (added.length && /[^\n]$/.test(Rules) ? "\n" : "") + rulesText(added);
const draftOf = ({ Name, Description, Rules, Datacenters, Template }: ACLPolicy): Draft => ({
  Template,
  Name,
  Description,
  Rules,
  datacenters: Datacenters?.join(", ") ?? "",
});
const places = (draft: Draft) => draft.datacenters.split(/[\s,]+/).filter(Boolean);

const template = "template with {{.Name}}";

export const policies = collection<ACLPolicy, Draft>({
  singular: "policy",
  plural: "policies",
  flag: "id",
  purpose: "Policies hold the rules that tokens and roles are granted.",
  id: ({ ID }) => ID,
  title: ({ Name }) => Name,
  detailHeading: "Description",
  detail: ({ Description, Template }) => dotted(Template && "template", Description),
  initial: { Name: "", Description: "", Rules: "", datacenters: "" },
  draft: draftOf,
  clone: (stored) => ({ ...draftOf(stored), Name: `${stored.Name.replace("builtin/", "")}-copy` }),
  protection: ({ ID }) => (isBuiltIn(ID) ? "Built in: it cannot be changed or deleted." : undefined),
  review: async (draft, over) => [
    ...(draft ? await ruleWarnings(allRules(draft)) : []),
    ...(over ? await ownAccessWarnings("policy", over.ID, !draft) : []),
  ],
  text: (draft) =>
    [
      draft.Name,
      draft.Description,
      `valid in ${places(draft).join(", ") || "all datacenters"}`,
      "",
      allRules(draft),
    ].join("\n"),
  body: (draft) => ({
    Name: draft.Name,
    Description: draft.Description,
    Rules: allRules(draft),
    Datacenters: places(draft),
    Template: draft.Template,
  }),
  flags: (draft, isNew) => [
    ...(isNew && draft.Template ? ["-template"] : []),
    `-name=${draft.Name}`,
    `-description=${draft.Description}`,
    ...places(draft).map((name) => `-valid-datacenter=${name}`),
    `-rules=${allRules(draft)}`,
  ],
  historyPage: ({ ID }) => page("acls", "policies", "history", ID),
  History: ({ id }) => (
    <Versions
      title={id ? "Versions of the policy" : "History"}
      path={id ? url`/v1/acl/policy-history?id=${id}&` : "/v1/acl/policy-history?"}
      back={id ? page("acls", "policies", id) : page("acls", "policies")}
      right={["acl"]}
    />
  ),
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
  Form: ({ draft, set, problem, isNew }) => (
    <>
      <div className="bar fields">
        <Field label="Name" required value={draft.Name} set={(Name) => set({ Name })} />
        <Field
          label="Datacenters"
          placeholder="all"
          value={draft.datacenters}
          set={(datacenters) => set({ datacenters })}
        />
        {isNew && (
          <Choice
            label="Kind"
            options={["policy", template]}
            value={draft.Template ? template : "policy"}
            set={(kind) => set({ Template: kind === template || undefined })}
          />
        )}
      </div>
      <Field label="Description" value={draft.Description} set={(Description) => set({ Description })} />
      <Code label="Rules" language="HCL" text={draft.Rules} set={(Rules) => set({ Rules })} problem={problem} />
      <RuleRows rules={draft.added ?? []} set={(added) => set({ added })} />
    </>
  ),
  Dependents: ({ stored: { ID } }) => (
    <>
      <Defaulting kind="policy" id={ID} />
      <Users
        fate={linkedFate}
        paths={{ token: url`/v1/acl/tokens?policy=${ID}`, role: url`/v1/acl/roles?policy=${ID}` }}
      />
    </>
  ),
});
