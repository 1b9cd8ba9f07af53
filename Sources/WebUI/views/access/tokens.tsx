import { useState } from "react";
import { keepingManagement, token, url } from "../../data/agent";
import { machineOf, shortAccessor, tokenTitle } from "../../data/identity";
import { ACLToken } from "../../data/schema";
import { authored, clock, dotted, moment } from "../../data/text";
import { Removal } from "../../parts/Actions";
import { Copyable } from "../../parts/Commands";
import { Choice, Field } from "../../parts/Form";
import { Facts } from "../../parts/Page";
import { page } from "../../shell/route";
import { collection } from "./collection";
import { Expiry, ExpiryFields, expiryMembers, expiryText } from "./Expiry";
import { grantLinks, GrantsDraft, GrantsForm, grantTexts, settled } from "./Grants";
import { isBuiltIn, ownAccessWarnings } from "./guards";
import { LeastPolicy, useLastUses, useUnusedFilter } from "./usage";

type Draft = Partial<ACLToken> & GrantsDraft & { expiry?: Expiry };

const scope = ({ Local }: Draft) => (Local ? "this datacenter" : "all datacenters");
const time = (text?: string) => (text ? Date.parse(text) : Number.MAX_SAFE_INTEGER);

function TokenView({ stored }: { stored: ACLToken }): JSX.Element {
  const [isRevealed, setRevealed] = useState(false);
  const uses = useLastUses();
  return (
    <>
      <Facts
        facts={{
          "Accessor ID": <code>{stored.AccessorID}</code>,
          "Secret ID":
            stored.SecretID !== "<hidden>" &&
            (isRevealed ? (
              <Copyable text={stored.SecretID} />
            ) : (
              <button className="link" onClick={() => setRevealed(true)}>
                Reveal
              </button>
            )),
          State: stored.Disabled && "disabled",
          Description: stored.Description !== tokenTitle(stored) && (stored.Description || undefined),
          "Last use": uses.text(stored),
          "Last seen by": uses.agent(stored),
          Grants: grantLinks(stored),
          "Valid in": scope(stored),
          "Auth method": stored.AuthMethod,
          Created: moment(stored.CreateTime),
          Expires: moment(stored.ExpirationTime) ?? "never",
        }}
      />
      <p>
        <a href={page("acls", "explain", stored.AccessorID)}>Explain this token’s permissions</a>
      </p>
      <LeastPolicy of={stored} />
    </>
  );
}

/** Disables or enables a token. */
function Switch({ stored }: { stored: ACLToken }): JSX.Element | null {
  if (isBuiltIn(stored.AccessorID)) return null;
  const Disabled = !stored.Disabled;
  return (
    <Removal
      verb={Disabled ? "Disable" : "Enable"}
      subject={tokenTitle(stored)}
      review={async () => (Disabled ? ownAccessWarnings("token", stored.AccessorID, true) : [])}
      call={keepingManagement({
        method: "PUT",
        path: url`/v1/acl/token/${stored.AccessorID}`,
        body: { ...authored(stored), SecretID: undefined, Disabled },
        cli: [`acl token ${Disabled ? "disable" : "enable"}`, `-accessor-id=${stored.AccessorID}`],
      })}
    >
      {Disabled
        ? "Whoever uses this token loses access until it is enabled again."
        : "Whoever has its secret gets access again."}
    </Removal>
  );
}

export const tokens = collection<ACLToken, Draft>({
  singular: "token",
  plural: "tokens",
  flag: "accessor-id",
  purpose: "Tokens identify people and programs.",
  id: ({ AccessorID }) => AccessorID,
  title: tokenTitle,
  isAutomatic: (stored) => !!machineOf(stored),
  isPermanent: ({ AccessorID }) => isBuiltIn(AccessorID),
  detailHeading: "Grants and accessor ID",
  detail: (stored) =>
    dotted(
      stored.Disabled && "disabled",
      stored.SecretID === token.value && "your token",
      stored.ExpirationTime && `expires ${clock(stored.ExpirationTime)}`,
      stored.AuthMethod && `login with ${stored.AuthMethod}`,
      ...grantTexts(stored).filter((text) => text !== tokenTitle(stored)),
      shortAccessor(stored.AccessorID),
    ),
  useColumn() {
    const uses = useLastUses();
    return {
      heading: "Last use",
      aside: (stored) => uses.text(stored) ?? "",
      filter: useUnusedFilter(uses),
      orders: {
        CreateTime: { titles: ["Oldest first", "Newest first"], key: (one) => time(one.CreateTime) },
        ExpirationTime: { titles: ["Expiring first", "Expiring last"], key: (one) => time(one.ExpirationTime) },
        LastUsed: { titles: ["Longest unused first", "Last used first"], key: uses.time },
      },
    };
  },
  Actions: Switch,
  initial: { Description: "" },
  // The secret stays out of the command lines that users copy.
  draft: (stored) => ({ ...authored(stored), SecretID: undefined, Disabled: undefined, Recording: undefined }),
  // A clone of a token that expires must not last for ever by accident.
  clone: ({
    Description,
    Local,
    Policies,
    Roles,
    ServiceIdentities,
    NodeIdentities,
    TemplatedPolicies,
    CreateTime,
    ExpirationTime,
  }) => ({
    Description: `Clone of ${Description}`,
    Local,
    Policies,
    Roles,
    ServiceIdentities,
    NodeIdentities,
    TemplatedPolicies,
    expiry: { after: ExpirationTime && `${Math.round((time(ExpirationTime) - time(CreateTime)) / 60000)}m` },
  }),
  text: (draft) =>
    [
      draft.Description,
      dotted(`valid in ${scope(draft)}`, expiryText(draft.expiry ?? {})),
      ...grantTexts(settled(draft)),
    ].join("\n"),
  body: ({ expiry, ...draft }) => ({ ...settled(draft), ...(expiry && expiryMembers(expiry)) }),
  async review(draft, over) {
    const grants = draft && settled(draft);
    const isPowerless = grants && !grantTexts(grants).length;
    return [
      ...(over ? await ownAccessWarnings("token", over.AccessorID, !draft) : []),
      ...(over && isBuiltIn(over.AccessorID)
        ? isPowerless
          ? []
          : ["Every request without a token gets these grants."]
        : isPowerless
          ? ["This token has no grants, so the default policy decides all that it may do."]
          : []),
    ];
  },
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
          <ExpiryFields expiry={draft.expiry ?? {}} set={(expiry) => set({ expiry })} />
        </div>
      )}
      <GrantsForm grants={draft} set={set} hasRoles />
    </>
  ),
  Dependents: () => <>Whoever uses this token loses access immediately. Its secret cannot be recovered.</>,
});
