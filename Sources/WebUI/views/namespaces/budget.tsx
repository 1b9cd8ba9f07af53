import { ReactNode } from "react";
import { Namespace, NamespaceBudget } from "../../data/schema";
import { count, dotted } from "../../data/text";
import { Field } from "../../parts/Form";
import { Status } from "../../parts/Status";

/** What namespaces and partitions have in common. */
export type Tenant = Pick<Namespace, "Name" | "Description" | "Budget" | "Usage" | "DeletedAt" | "ModifyIndex">;

/** As typed; empty for no limit. */
export type BudgetDraft = Partial<Record<keyof NamespaceBudget, string>>;

const limits: [field: keyof NamespaceBudget, title: string][] = [
  ["Keys", "Keys"],
  ["Bytes", "Bytes of keys"],
  ["Instances", "Instances"],
  ["Sessions", "Sessions"],
  ["Tokens", "Tokens"],
  ["ConfigEntries", "Config entries"],
  ["WritesPerSecond", "Writes per second"],
];

export const holdings = ({ Usage }: Tenant): string | undefined =>
  Usage && dotted(count(Usage.Instances, "instance"), count(Usage.Keys, "key"));

export const budgetDraft = (stored: Partial<Tenant>): BudgetDraft =>
  Object.fromEntries(limits.map(([field]) => [field, String(stored.Budget?.[field] ?? "")]));

export const budgetBody = (draft: BudgetDraft): Record<string, number> =>
  Object.fromEntries(limits.filter(([field]) => draft[field]).map(([field]) => [field, Number(draft[field])]));

/** The share of a quota that is in use; 0 without a quota. */
function fill({ Usage, Budget }: Tenant, field: keyof NamespaceBudget): number {
  const limit = Budget?.[field];
  return limit && field !== "WritesPerSecond" ? (Usage?.[field] ?? 0) / limit : 0;
}

const nearlyFull = 0.9;

const quotasFrom = (share: number, tenant: Tenant) =>
  limits.filter(([field]) => fill(tenant, field) >= share).map(([, title]) => title.toLowerCase());

/** The names of the quotas that are used up, such as "keys". */
export const fullQuotas = (tenant: Tenant): string[] => quotasFrom(1, tenant);

export function QuotaStatus({ of }: { of: Tenant }): JSX.Element | null {
  const [full, tight] = [fullQuotas(of), quotasFrom(nearlyFull, of)];
  if (full.length) return <Status health="critical">quota full: {full.join(", ")}</Status>;
  return tight.length ? <Status health="warning">nearly full: {tight.join(", ")}</Status> : null;
}

function use(tenant: Tenant, field: keyof NamespaceBudget): ReactNode {
  const [used, limit] = [field === "WritesPerSecond" ? undefined : tenant.Usage?.[field], tenant.Budget?.[field]];
  if (used === undefined) return limit ? `at most ${limit.toLocaleString()}` : undefined;
  const text = used.toLocaleString() + (limit ? ` of ${limit.toLocaleString()}` : "");
  const share = fill(tenant, field);
  if (share >= 1) return <Status health="critical">{text}, quota full</Status>;
  return share >= nearlyFull ? <Status health="warning">{text}, nearly full</Status> : text;
}

export const budgetFacts = (stored: Tenant): Record<string, ReactNode> =>
  Object.fromEntries(limits.map(([field, title]) => [title, use(stored, field)]));

export function BudgetFields({ budget, set }: { budget: BudgetDraft; set(budget: BudgetDraft): void }): JSX.Element {
  return (
    <fieldset className="bar fields">
      <legend>Quotas</legend>
      {limits.map(([field, title]) => (
        <Field
          key={field}
          label={title}
          type="number"
          min={1}
          placeholder="no limit"
          value={budget[field]}
          set={(text) => set({ ...budget, [field]: text })}
        />
      ))}
    </fieldset>
  );
}
