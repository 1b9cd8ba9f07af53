import { ReactNode, useState } from "react";
import { datacenter } from "../../data/agent";
import { useLive } from "../../data/live";
import { ACLLink, Grants } from "../../data/records";
import { Choice, Field } from "../../parts/Form";
import { page } from "../../shell/route";

interface Grant {
  field: keyof Grants;
  item: unknown;
  text: string;
  to?: string;
}

function listed(grants: Grants): Grant[] {
  const links = (field: "Policies" | "Roles", noun: string) =>
    (grants[field] ?? []).map(
      (item): Grant => ({ field, item, text: `${noun} ${item.Name}`, to: page("acls", field.toLowerCase(), item.ID) }),
    );
  return [
    ...links("Policies", "policy"),
    ...links("Roles", "role"),
    ...(grants.ServiceIdentities ?? []).map(
      (item): Grant => ({
        field: "ServiceIdentities",
        item,
        text: `service ${item.ServiceName}${item.Datacenters ? ` in ${item.Datacenters.join(", ")}` : ""}`,
      }),
    ),
    ...(grants.NodeIdentities ?? []).map(
      (item): Grant => ({ field: "NodeIdentities", item, text: `node ${item.NodeName} in ${item.Datacenter}` }),
    ),
    ...(grants.TemplatedPolicies ?? []).map(
      (item): Grant => ({
        field: "TemplatedPolicies",
        item,
        text: `${item.TemplateName} ${item.TemplateVariables?.Name ?? ""}`,
      }),
    ),
  ];
}

export const grantTexts = (grants: Grants): string[] => listed(grants).map(({ text }) => text);

export function grantLinks(grants: Grants): ReactNode {
  const all = listed(grants);
  return all.length ? all.map(({ text, to }) => <div key={text}>{to ? <a href={to}>{text}</a> : text}</div>) : "none";
}

export function GrantsForm({
  grants,
  set,
  hasRoles,
}: {
  grants: Grants;
  set(change: Grants): void;
  hasRoles?: boolean;
}): JSX.Element {
  const [kind, setKind] = useState("policy");
  const [name, setName] = useState("");
  const known = useLive<ACLLink[]>(
    kind === "policy" ? "/v1/acl/policies" : kind === "role" ? "/v1/acl/roles" : undefined,
    "seldom",
  ).value;
  const link = known?.find(({ Name }) => Name === name);
  const [field, item]: [keyof Grants, unknown] =
    kind === "service identity"
      ? ["ServiceIdentities", { ServiceName: name }]
      : kind === "node identity"
        ? ["NodeIdentities", { NodeName: name, Datacenter: datacenter.value }]
        : [kind === "role" ? "Roles" : "Policies", link && { ID: link.ID, Name: link.Name }];
  const held = (field: keyof Grants): unknown[] => grants[field] ?? [];
  const add = () => {
    set({ [field]: [...held(field), item] });
    setName("");
  };
  return (
    <>
      {listed(grants).map(({ field, item, text }, place) => (
        <div key={place} className="bar">
          <span className="gap">{text}</span>
          <button
            type="button"
            aria-label={`Remove ${text}`}
            onClick={() => set({ [field]: held(field).filter((other) => other !== item) })}
          >
            Remove
          </button>
        </div>
      ))}
      <div className="bar fields">
        <Choice
          label="Grant"
          options={["policy", ...(hasRoles ? ["role"] : []), "service identity", "node identity"]}
          value={kind}
          set={setKind}
        />
        <Field label={`Name of the ${kind}`} suggestions={known?.map(({ Name }) => Name)} value={name} set={setName} />
        <button type="button" disabled={!name || !item} onClick={add}>
          Add
        </button>
      </div>
    </>
  );
}
