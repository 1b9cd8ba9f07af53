import { url } from "../../data/agent";
import { ACLRole } from "../../data/schema";
import { authored, dotted } from "../../data/text";
import { Field } from "../../parts/Form";
import { Facts } from "../../parts/Page";
import { collection, Users } from "./collection";
import { Defaulting, linkedFate } from "./Defaulting";
import { grantLinks, GrantsDraft, GrantsForm, grantTexts, settled } from "./Grants";
import { ownAccessWarnings } from "./guards";

type Draft = Partial<ACLRole> & GrantsDraft;

export const roles = collection<ACLRole, Draft>({
  singular: "role",
  plural: "roles",
  flag: "id",
  purpose: "Roles bundle policies and identities for many tokens.",
  id: ({ ID }) => ID,
  title: ({ Name }) => Name,
  detailHeading: "Description and grants",
  detail: (role) => dotted(role.Description, ...grantTexts(role)),
  initial: { Name: "", Description: "" },
  draft: authored,
  text: (draft) => [draft.Name, draft.Description, ...grantTexts(settled(draft))].join("\n"),
  clone: (stored) => ({ ...authored(stored), ID: undefined, Name: `${stored.Name}-copy` }),
  body: settled,
  async review(draft, over) {
    const grants = draft && settled(draft);
    return [
      ...(over ? await ownAccessWarnings("role", over.ID, !draft) : []),
      ...(grants && !grantTexts(grants).length ? ["This role grants nothing."] : []),
    ];
  },
  View: ({ stored }) => (
    <Facts facts={{ ID: <code>{stored.ID}</code>, Description: stored.Description, Grants: grantLinks(stored) }} />
  ),
  Form: ({ draft, set }) => (
    <>
      <Field label="Name" required value={draft.Name} set={(Name) => set({ Name })} />
      <Field label="Description" value={draft.Description} set={(Description) => set({ Description })} />
      <GrantsForm grants={draft} set={set} />
    </>
  ),
  Dependents: ({ stored: { ID } }) => (
    <>
      <Defaulting kind="role" id={ID} />
      <Users fate={linkedFate} paths={{ token: url`/v1/acl/tokens?role=${ID}` }} />
    </>
  ),
});
