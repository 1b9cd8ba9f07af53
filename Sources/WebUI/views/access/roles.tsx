import { url } from "../../data/agent";
import { Grants } from "../../data/records";
import { authored, dotted } from "../../data/text";
import { Field } from "../../parts/Form";
import { Facts } from "../../parts/Page";
import { collection, Users } from "./collection";
import { grantLinks, GrantsForm, grantTexts } from "./Grants";

interface Role extends Grants {
  ID?: string;
  Name: string;
  Description: string;
}

export const roles = collection<Role, Role>({
  singular: "role",
  plural: "roles",
  flag: "id",
  purpose: "Roles bundle policies and identities for many tokens.",
  id: ({ ID = "" }) => ID,
  title: ({ Name }) => Name,
  detail: (role) => dotted(role.Description, ...grantTexts(role)),
  initial: { Name: "", Description: "" },
  draft: authored,
  text: (draft) => [draft.Name, draft.Description, ...grantTexts(draft)].join("\n"),
  body: (draft) => draft,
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
  Dependents: ({ stored: { ID = "" } }) => (
    <Users fate="will lose it" paths={{ token: url`/v1/acl/tokens?role=${ID}` }} />
  ),
});
