import { Choice, Field, Rows } from "../../parts/Form";

export interface Rule {
  resource: string;
  match: string;
  name: string;
  level: string;
}

const named = ["key", "service", "node", "session", "event", "query", "agent"];
const unnamed = ["operator", "mesh", "peering", "keyring", "acl"];
const suffixes: Record<string, string> = { "begins with": "_prefix", is: "", "matches the glob": "_glob" };
const withIntentions = "write, also its intentions";

function levelsOf({ resource }: Pick<Rule, "resource">): string[] {
  return [
    "read",
    ...(resource === "key" ? ["list"] : []),
    "write",
    ...(resource === "service" ? [withIntentions] : []),
    "deny",
  ];
}

function ruleText({ resource, match, name, level }: Rule): string {
  if (unnamed.includes(resource)) return `${resource} = "${level}"\n`;
  const members = level === withIntentions ? ['policy     = "write"', 'intentions = "write"'] : [`policy = "${level}"`];
  return `${resource}${suffixes[match]} ${JSON.stringify(name)} {\n${members.map((line) => `  ${line}\n`).join("")}}\n`;
}

export const rulesText = (rules: Rule[]): string => rules.map(ruleText).join("");

/** Builds rules without HCL. */
export function RuleRows({ rules, set }: { rules: Rule[]; set(rules: Rule[]): void }): JSX.Element {
  return (
    <Rows
      noun="rule"
      items={rules}
      set={set}
      blank={{ resource: "key", match: "begins with", name: "", level: "read" }}
    >
      {(rule, change) => (
        <>
          <Choice
            label="Resource"
            options={[...named, ...unnamed]}
            value={rule.resource}
            set={(resource) =>
              change({ resource, level: levelsOf({ resource }).includes(rule.level) ? rule.level : "read" })
            }
          />
          {named.includes(rule.resource) && (
            <>
              <Choice
                label="Whose name"
                options={Object.keys(suffixes)}
                value={rule.match}
                set={(match) => change({ match })}
              />
              <Field
                label="Name or prefix"
                placeholder={rule.match === "begins with" ? "all" : ""}
                required={rule.match !== "begins with"}
                value={rule.name}
                set={(name) => change({ name })}
              />
            </>
          )}
          <Choice label="Access" options={levelsOf(rule)} value={rule.level} set={(level) => change({ level })} />
        </>
      )}
    </Rows>
  );
}
