import { Namespace, NamespaceBudget } from "../../data/schema";
import { count, dotted } from "../../data/text";
import { Field } from "../../parts/Form";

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

function use({ Usage, Budget }: Tenant, field: keyof NamespaceBudget): string | undefined {
  const [used, limit] = [field === "WritesPerSecond" ? undefined : Usage?.[field], Budget?.[field]];
  if (used === undefined) return limit ? `at most ${limit.toLocaleString()}` : undefined;
  return used.toLocaleString() + (limit ? ` of ${limit.toLocaleString()}` : "");
}

export const budgetFacts = (stored: Tenant): Record<string, string | undefined> =>
  Object.fromEntries(limits.map(([field, title]) => [title, use(stored, field)]));

export function BudgetFields({ budget, set }: { budget: BudgetDraft; set(budget: BudgetDraft): void }): JSX.Element {
  return (
    <div className="bar fields">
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
    </div>
  );
}
