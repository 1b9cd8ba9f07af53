import { useState } from "react";
import { token } from "../../data/agent";
import { Token } from "../../data/records";
import { authored, dotted, moment } from "../../data/text";
import { Copyable } from "../../parts/Commands";
import { Choice, Field } from "../../parts/Form";
import { Facts } from "../../parts/Page";
import { page } from "../../shell/route";
import { collection } from "./collection";
import { grantLinks, GrantsForm, grantTexts } from "./Grants";

const scope = ({ Local }: Token) => (Local ? "this datacenter" : "all datacenters");

function TokenView({ stored }: { stored: Token }): JSX.Element {
  const [isRevealed, setRevealed] = useState(false);
  return (
    <>
      <Facts
        facts={{
          "Accessor ID": <code>{stored.AccessorID}</code>,
          "Secret ID":
            stored.SecretID !== "<hidden>" &&
            (isRevealed ? (
              <Copyable text={stored.SecretID ?? ""} />
            ) : (
              <button className="link" onClick={() => setRevealed(true)}>
                Reveal
              </button>
            )),
          Grants: grantLinks(stored),
          "Valid in": scope(stored),
          "Auth method": stored.AuthMethod,
          Created: moment(stored.CreateTime),
          Expires: moment(stored.ExpirationTime) ?? "never",
        }}
      />
      <p>
        <a href={page("acls", "explain", stored.AccessorID ?? "")}>Explain what it may do</a>
      </p>
    </>
  );
}

export const tokens = collection<Token, Token>({
  singular: "token",
  plural: "tokens",
  flag: "accessor-id",
  purpose: "Tokens identify people and programs.",
  id: ({ AccessorID = "" }) => AccessorID,
  title: ({ Description, AccessorID = "" }) => Description || AccessorID,
  detail: (stored) => dotted(stored.SecretID === token.value && "your token", ...grantTexts(stored)),
  initial: { Description: "" },
  // The secret stays out of the command lines that users copy.
  draft: (stored) => ({ ...authored(stored), SecretID: undefined }),
  text: (draft) =>
    [
      draft.Description,
      `valid in ${scope(draft)}${draft.ExpirationTTL ? ` for ${draft.ExpirationTTL}` : ""}`,
      ...grantTexts(draft),
    ].join("\n"),
  body: (draft) => draft,
  View: TokenView,
  Form: ({ draft, set, isNew }) => (
    <>
      <Field label="Description" value={draft.Description} set={(Description) => set({ Description })} />
      {isNew && (
        <div className="bar fields">
          <Choice
            label="Valid in"
            options={["all datacenters", "this datacenter"]}
            value={scope(draft)}
            set={(text) => set({ Local: text === "this datacenter" })}
          />
          <Field
            label="Expires after"
            placeholder="never, or such as 8h"
            value={draft.ExpirationTTL}
            set={(text) => set({ ExpirationTTL: text || undefined })}
          />
        </div>
      )}
      <GrantsForm grants={draft} set={set} hasRoles />
    </>
  ),
  Dependents: () => <>Whoever uses this token loses access at once. Its secret cannot be recovered.</>,
});
