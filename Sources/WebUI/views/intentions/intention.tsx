import { agent, Call, isOtherPartition, namespace, url } from "../../data/agent";
import { names } from "../../data/commands";
import { useLive } from "../../data/live";
import { destinationOf, IntentionEnds, originOf, sourceOf } from "../../data/records";
import { Intention, IntentionPermission } from "../../data/schema";
import { authored } from "../../data/text";
import { FormProps, Kind } from "../../parts/Editable";
import { Choice, Field } from "../../parts/Form";
import { Facts } from "../../parts/Page";
import { Status } from "../../parts/Status";
import { page, pageIn } from "../../shell/route";
import { proposalOf } from "./proposal";
import { actionFields, auditedDenial, blankPermission, PermissionsForm, permissionText } from "./Permissions";

interface Draft {
  source: string;
  destination: string;
  action: string;
  description: string;
  permissions: IntentionPermission[];
  /** Whether denying all requests is in audit mode, for one with permissions. */
  isAudited?: boolean;
}

const byRequest = "by request";

const exact = (source: string, destination: string) =>
  url`/v1/connect/intentions/exact?source=${source}&destination=${destination}`;

/** Sources at peers and in sameness groups can be changed in the config entry only. */
export function intentionPage(ends: IntentionEnds): string {
  if (originOf(ends))
    return pageIn(
      { partition: ends.DestinationPartition, namespace: ends.DestinationNS },
      "config",
      "service-intentions",
      ends.DestinationName,
    );
  if (namespace.value !== "*") return page("intentions", "exact", destinationOf(ends), sourceOf(ends));
  const home = ends.DestinationNS === "*" ? "default" : ends.DestinationNS;
  return pageIn(
    { namespace: home },
    "intentions",
    "exact",
    `${ends.DestinationNS}/${ends.DestinationName}`,
    isOtherPartition(ends.SourcePartition) ? sourceOf(ends) : `${ends.SourceNS}/${ends.SourceName}`,
  );
}

export const testPage = (source: string, destination: string): string =>
  page("intentions", "test", destination, source);
export const readIntention = (source: string, destination: string): Call => ({
  path: exact(source, destination),
  cli: ["intention get", ...names(source, destination)],
});

export const intentionDraft = (
  stored: Partial<Intention> & Pick<Intention, "SourceName" | "DestinationName">,
): Draft => ({
  source: sourceOf(stored),
  destination: destinationOf(stored),
  action: stored.Action && stored.AuditDeny ? auditedDenial : (stored.Action ?? byRequest),
  isAudited: !stored.Action && stored.AuditDeny,
  description: stored.Description ?? "",
  permissions: stored.Permissions ?? [blankPermission],
});

export function Verdict({ intention: { Action, AuditDeny } }: { intention: Intention }): JSX.Element {
  if (AuditDeny) return <Status health="warning">{auditedDenial}</Status>;
  return <Status health={Action === "deny" ? "critical" : "passing"}>{Action ?? byRequest}</Status>;
}

export function useServiceNames(): string[] {
  return Object.keys(useLive<object>("/v1/catalog/services?stale", "seldom").value ?? {}).filter(
    (name) => !name.endsWith("-sidecar-proxy"),
  );
}

function IntentionForm({ draft, set, isNew }: FormProps<Draft>): JSX.Element {
  const services = ["*", ...useServiceNames()];
  return (
    <>
      {isNew && (
        <div className="bar fields">
          <Field
            label="Source"
            required
            suggestions={services}
            value={draft.source}
            set={(source) => set({ source })}
          />
          <Field
            label="Destination"
            required
            suggestions={services}
            value={draft.destination}
            set={(destination) => set({ destination })}
          />
        </div>
      )}
      <Choice
        label="Action"
        options={["allow", "deny", auditedDenial, byRequest]}
        value={draft.action}
        set={(action) => set({ action })}
      />
      {draft.action === byRequest && (
        <>
          <p className="muted">
            The first permission that matches a request decides. If none matches, the default policy applies:{" "}
            {agent.intentions}.
          </p>
          <PermissionsForm permissions={draft.permissions} set={(permissions) => set({ permissions })} />
        </>
      )}
      <Field label="Description" value={draft.description} set={(description) => set({ description })} />
    </>
  );
}

export const intention: Kind<Intention, Draft> = {
  noun: "intention",
  listPage: () => page("intentions"),
  title: (stored) => `${sourceOf(stored)} → ${destinationOf(stored)}`,
  right: ({ DestinationName }) => ["intention", DestinationName],
  draft: intentionDraft,
  text: ({ source, destination, action, description, permissions }) =>
    [`${source} → ${destination}`, ...(action === byRequest ? permissions.map(permissionText) : [action]), description]
      .filter(Boolean)
      .join("\n"),
  review: async (draft, over) =>
    draft?.action === auditedDenial && over?.Action !== "allow"
      ? ["In audit mode these calls pass, even calls that are denied now."]
      : [],
  save({ source, destination, action, description, permissions, isAudited }, over) {
    const body = {
      Description: description,
      ...(action === byRequest ? { Permissions: permissions, AuditDeny: isAudited } : actionFields(action)),
    };
    const proposal = () => proposalOf(source, destination, body);
    // By its names it would lose its ID and metadata.
    if (over?.ID && action !== byRequest)
      return {
        method: "PUT",
        path: url`/v1/connect/intentions/${over.ID}`,
        body: { ...authored(over), ...body },
        proposal,
      };
    return {
      method: "PUT",
      path: exact(source, destination),
      body,
      proposal,
      cli:
        [byRequest, auditedDenial].includes(action) || description
          ? undefined
          : ["intention create", "-replace", `-${action}`, ...names(source, destination)],
    };
  },
  occupied: ({ source, destination }) => exact(source, destination),
  page: ({ source, destination }) => intentionPage({ SourceName: source, DestinationName: destination }),
  remove: (stored) => ({
    method: "DELETE",
    path: exact(sourceOf(stored), destinationOf(stored)),
    cli: ["intention delete", ...names(sourceOf(stored), destinationOf(stored))],
    proposal: () => proposalOf(sourceOf(stored), destinationOf(stored), null),
  }),
  historyPage: ({ DestinationName, DestinationNS: namespace, DestinationPartition: partition }) =>
    pageIn({ partition, namespace }, "config", "history", "service-intentions", DestinationName),
  View: ({ stored }) => (
    <>
      <Facts
        facts={{
          Action: <Verdict intention={stored} />,
          Description: stored.Description,
          Precedence: stored.Precedence,
        }}
      />
      {stored.Permissions && (
        <ol>
          {stored.Permissions.map((permission, place) => (
            <li key={place}>{permissionText(permission)}</li>
          ))}
        </ol>
      )}
      {stored.SourceName !== "*" && stored.DestinationName !== "*" && (
        <p>
          <a href={testPage(sourceOf(stored), destinationOf(stored))}>Test a call</a>
        </p>
      )}
    </>
  ),
  Form: IntentionForm,
  Dependents: () => (
    <>The next intention that matches will decide these connections, or else the default: {agent.intentions}.</>
  ),
};
