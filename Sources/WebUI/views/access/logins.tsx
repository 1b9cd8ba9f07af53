import { agent, hasNamespaces, namespace, read, token, url } from "../../data/agent";
import { ACLAuthMethod, ACLBindingRule, ACLToken } from "../../data/schema";
import { authored, dotted, json } from "../../data/text";
import { Code } from "../../parts/Code";
import { FormProps } from "../../parts/Editable";
import { collection, Users } from "./collection";

interface Draft {
  text: string;
}

const withoutSecrets = (name: string, value: unknown) =>
  /Secret$|^ServiceAccountJWT$/.test(name) ? "(shown when editing)" : value;

const asJSON = {
  draft: (stored: object): Draft => ({ text: json(authored(stored)) }),
  text: ({ text }: Draft) => text,
  body: ({ text }: Draft): unknown => JSON.parse(text),
  View: ({ stored }: { stored: object }) => (
    <Code label="Definition" language="JSON" text={JSON.stringify(authored(stored), withoutSecrets, 2)} />
  ),
  Form: ({ draft, set, problem }: FormProps<Draft>) => (
    <Code label="Definition" language="JSON" text={draft.text} set={(text) => set({ text })} problem={problem} />
  ),
};

export const authMethods = collection<ACLAuthMethod, Draft>({
  ...asJSON,
  singular: "auth-method",
  plural: "auth-methods",
  flag: "name",
  purpose: "Auth methods exchange an identity from elsewhere for a token.",
  id: ({ Name }) => Name,
  title: ({ Name }) => Name,
  detailHeading: "Type and description",
  detail: ({ Type, Description }) => dotted(Type, Description),
  async review(draft, over) {
    const own = !draft && token.value ? await read<ACLToken>("/v1/acl/token/self") : null;
    return own && own.AuthMethod === over?.Name
      ? ["You are logged in through this auth method, so your token is deleted with it."]
      : [];
  },
  occupied: ({ text }) => url`/v1/acl/auth-method/${JSON.parse(text).Name}`,
  initial: asJSON.draft({
    Name: "",
    Type: "oidc",
    MaxTokenTTL: "8h",
    Config: {
      OIDCDiscoveryURL: "",
      OIDCClientID: "",
      OIDCClientSecret: "",
      AllowedRedirectURIs: [`${location.origin}${agent.root}oidc/callback`],
    },
  }),
  Dependents: ({ stored: { Name } }) => (
    <Users
      fate="will be deleted with it"
      paths={{
        token:
          url`/v1/acl/tokens?authmethod=${Name}` + (hasNamespaces ? url`&ns=*&authmethod-ns=${namespace.value}` : ""),
        "binding rule": url`/v1/acl/binding-rules?authmethod=${Name}`,
      }}
    />
  ),
});

export const bindingRules = collection<ACLBindingRule, Draft>({
  ...asJSON,
  singular: "binding-rule",
  plural: "binding-rules",
  flag: "id",
  purpose: "Binding rules say what a login is granted.",
  id: ({ ID }) => ID,
  title: ({ AuthMethod, BindType, BindName }) => `${AuthMethod} → ${BindType} ${BindName}`,
  detailHeading: "Applies to",
  detail: ({ Selector }) => Selector || "everybody",
  initial: asJSON.draft({ AuthMethod: "", Selector: "", BindType: "role", BindName: "" }),
  Dependents: () => <>Future logins no longer get what this rule grants. Existing tokens are not changed.</>,
});
