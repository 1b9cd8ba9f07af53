import { ReactNode } from "react";
import { datacenter } from "../../data/agent";
import { useLive } from "../../data/live";
import { Grants } from "../../data/records";
import { ACLLink } from "../../data/schema";
import { Choice, Field } from "../../parts/Form";
import { page } from "../../shell/route";

interface Grant {
  field: keyof Grants;
  item: unknown;
  text: string;
  to?: string;
}

/** The grant that is being typed. It counts as soon as it is complete, whether or not "Add" is pressed. */
export interface PendingGrant {
  kind: string;
  name: string;
  needsName?: boolean;
}
export interface GrantsDraft extends Grants {
  pending?: PendingGrant;
}

function listed(grants: Grants): Grant[] {
  const links = (field: "Policies" | "Roles", noun: string) =>
    (grants[field] ?? []).map(
      (item): Grant => ({ field, item, text: `${noun} ${item.Name}`, to: page("acls", field.toLowerCase(), item.ID) }),
    );
  const limits = (datacenters?: string[]) => (datacenters?.length ? ` in ${datacenters.join(", ")}` : "");
  return [
    ...links("Policies", "policy"),
    ...links("Roles", "role"),
    ...(grants.ServiceIdentities ?? []).map(
      (item): Grant => ({
        field: "ServiceIdentities",
        item,
        text: `service ${item.ServiceName}${limits(item.Datacenters)}`,
      }),
    ),
    ...(grants.NodeIdentities ?? []).map(
      (item): Grant => ({ field: "NodeIdentities", item, text: `node ${item.NodeName} in ${item.Datacenter}` }),
    ),
    ...(grants.TemplatedPolicies ?? []).map(
      (item): Grant => ({
        field: "TemplatedPolicies",
        item,
        text: `${item.TemplateName} ${item.TemplateVariables?.name ?? ""}`.trim() + limits(item.Datacenters),
      }),
    ),
  ];
}

function grantOf({ kind, name }: PendingGrant): [keyof Grants, object] {
  if (kind === "service identity") return ["ServiceIdentities", { ServiceName: name }];
  if (kind === "node identity") return ["NodeIdentities", { NodeName: name, Datacenter: datacenter.value }];
  // The servers look up the ID, and refuse a name that they do not know.
  if (kind === "policy" || kind === "role") return [kind === "role" ? "Roles" : "Policies", { Name: name }];
  return ["TemplatedPolicies", { TemplateName: kind, TemplateVariables: name ? { name } : undefined }];
}

const isComplete = (pending?: PendingGrant): pending is PendingGrant => !!pending?.name || pending?.needsName === false;

/** The draft with its pending grant among the others. */
export function settled<Draft extends GrantsDraft>(draft: Draft): Draft {
  const rest = { ...draft, pending: undefined };
  if (!isComplete(draft.pending)) return rest;
  const [field, item] = grantOf(draft.pending);
  return { ...rest, [field]: [...(draft[field] ?? []), item] };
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
  grants: GrantsDraft;
  set(change: GrantsDraft): void;
  hasRoles?: boolean;
}): JSX.Element {
  const pending = grants.pending ?? { kind: "policy", name: "" };
  const { kind, name } = pending;
  const known = useLive<ACLLink[]>(
    kind === "policy" ? "/v1/acl/policies" : kind === "role" ? "/v1/acl/roles" : undefined,
    "seldom",
  ).value;
  const templates =
    useLive<Record<string, { Schema: string; Description: string } | undefined>>("/v1/acl/templated-policies", "rarely")
      .value ?? {};
  const choose = (kind: string) => {
    const needsName = templates[kind]?.Schema !== "";
    set({ pending: { kind, name: needsName ? name : "", needsName } });
  };
  const without = ({ field, item }: Grant) => ({
    [field]: ((grants[field] ?? []) as unknown[]).filter((other) => other !== item),
  });
  return (
    <>
      {listed(grants).map((grant, place) => (
        <div key={place} className="bar">
          <span className="gap">{grant.text}</span>
          <button type="button" aria-label={`Remove ${grant.text}`} onClick={() => set(without(grant))}>
            Remove
          </button>
        </div>
      ))}
      <div className="bar fields">
        <Choice
          label="Grant"
          value={kind}
          set={choose}
          options={[
            "policy",
            ...(hasRoles ? ["role"] : []),
            "service identity",
            "node identity",
            ...Object.keys(templates),
          ]}
        />
        {pending.needsName !== false && (
          <Field
            label={templates[kind] ? "Name for the template" : `Name of the ${kind}`}
            suggestions={known?.map(({ Name }) => Name)}
            value={name}
            set={(name) => set({ pending: { ...pending, name } })}
          />
        )}
        <button type="button" disabled={!isComplete(pending)} onClick={() => set(settled(grants))}>
          Add
        </button>
      </div>
      {templates[kind] && <p className="muted">{templates[kind]?.Description}</p>}
    </>
  );
}
