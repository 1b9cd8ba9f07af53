import { IntentionHTTPHeaderPermission, IntentionHTTPPermission, IntentionPermission } from "../../data/schema";
import { dotted } from "../../data/text";
import { Choice, Field, Rows } from "../../parts/Form";

const pathTests = { "begins with": "PathPrefix", is: "PathExact", matches: "PathRegex" } as const;
const headerTests = {
  is: "Exact",
  "begins with": "Prefix",
  "ends with": "Suffix",
  contains: "Contains",
  matches: "Regex",
  "is present": "Present",
} as const;
const methods = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"];

export const auditedDenial = "deny in audit mode";

/** A denial in audit mode lets calls pass. */
export const actionFields = (action: string): { Action: string; AuditDeny?: boolean } =>
  action === auditedDenial ? { Action: "allow", AuditDeny: true } : { Action: action, AuditDeny: undefined };

export const blankPermission: IntentionPermission = { Action: "allow", HTTP: { PathPrefix: "/" } };

/** The test that a condition uses, and its field; the first one if it uses none. */
function testOf<Field extends string>(
  tests: Record<string, Field>,
  condition: Partial<Record<Field, unknown>>,
): [string, Field] {
  return Object.entries(tests).find(([, field]) => condition[field] !== undefined) ?? Object.entries(tests)[0];
}

function headerText(header: IntentionHTTPHeaderPermission): string {
  const [test, field] = testOf(headerTests, header);
  const words = [
    header.Invert ? "unless" : "if",
    header.Name,
    test,
    field !== "Present" && JSON.stringify(header[field] ?? ""),
    header.IgnoreCase && "in any case",
  ];
  return words.filter(Boolean).join(" ");
}

/** One line that shows every condition. */
export function permissionText({ Action, AuditDeny, HTTP: http = {}, JWT }: IntentionPermission): string {
  const [test, field] = testOf(pathTests, http);
  return `${AuditDeny ? auditedDenial : Action} ${dotted(
    http.Methods?.join(", ") || "any method",
    http[field] ? `path ${test} ${http[field]}` : "any path",
    ...(http.Header ?? []).map(headerText),
    JWT && `with a JWT of ${JWT.Providers?.map(({ Name }) => Name).join(" or ")}`,
  )}`;
}

function HeaderFields({
  header,
  change,
}: {
  header: IntentionHTTPHeaderPermission;
  change(change: Partial<IntentionHTTPHeaderPermission>): void;
}): JSX.Element {
  const [test, field] = testOf(headerTests, header);
  const value = field === "Present" ? "" : (header[field] ?? "");
  const retest = (chosen: string) => {
    const next = headerTests[chosen as keyof typeof headerTests];
    change({ [field]: undefined, [next]: next === "Present" || value });
  };
  return (
    <>
      <Choice
        label="Condition"
        options={["if", "unless"]}
        value={header.Invert ? "unless" : "if"}
        set={(word) => change({ Invert: word === "unless" })}
      />
      <Field label="Header" required value={header.Name} set={(Name) => change({ Name })} />
      <Choice label="Header test" options={Object.keys(headerTests)} value={test} set={retest} />
      {field !== "Present" && (
        <Field label="Header value" required value={value} set={(text) => change({ [field]: text })} />
      )}
    </>
  );
}

function PermissionFields({
  permission,
  change,
}: {
  permission: IntentionPermission;
  change(change: Partial<IntentionPermission>): void;
}): JSX.Element {
  const http = permission.HTTP ?? {};
  const set = (part: IntentionHTTPPermission) => change({ HTTP: { ...http, ...part } });
  const [test, field] = testOf(pathTests, http);
  const chosen = http.Methods ?? [];
  const toggle = (method: string) =>
    set({ Methods: chosen.includes(method) ? chosen.filter((other) => other !== method) : [...chosen, method] });
  return (
    <div className="stack whole">
      <div className="bar fields">
        <Choice
          label="Decision"
          options={["allow", "deny", auditedDenial]}
          value={permission.AuditDeny ? auditedDenial : permission.Action}
          set={(action) => change(actionFields(action))}
        />
        <Choice
          label="Path test"
          options={Object.keys(pathTests)}
          value={test}
          set={(chosen) =>
            set({ [field]: undefined, [pathTests[chosen as keyof typeof pathTests]]: http[field] ?? "" })
          }
        />
        <Field label="Path" placeholder="any" value={http[field]} set={(text) => set({ [field]: text })} />
      </div>
      <div className="bar" role="group" aria-label="Methods">
        {[...new Set([...methods, ...chosen])].map((method) => (
          <button key={method} type="button" aria-pressed={chosen.includes(method)} onClick={() => toggle(method)}>
            {method}
          </button>
        ))}
        <span className="muted">{!chosen.length && "any method"}</span>
      </div>
      <Rows<IntentionHTTPHeaderPermission>
        noun="header"
        items={http.Header ?? []}
        set={(Header) => set({ Header })}
        blank={{ Name: "", Exact: "" }}
      >
        {(header, change) => <HeaderFields header={header} change={change} />}
      </Rows>
    </div>
  );
}

/** What the form does not show, such as the requirement of a JWT, stays as it is. */
export function PermissionsForm({
  permissions,
  set,
}: {
  permissions: IntentionPermission[];
  set(permissions: IntentionPermission[]): void;
}): JSX.Element {
  return (
    <Rows noun="permission" items={permissions} set={set} blank={blankPermission} isOrdered>
      {(permission, change) => <PermissionFields permission={permission} change={change} />}
    </Rows>
  );
}
