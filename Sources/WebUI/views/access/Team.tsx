import { useState } from "react";
import { url } from "../../data/agent";
import { ACLPolicy, ACLRole, ACLToken } from "../../data/schema";
import { dotted } from "../../data/text";
import { IfAllowed } from "../../parts/Actions";
import { Copyable } from "../../parts/Commands";
import { Field } from "../../parts/Form";
import { Facts, Section } from "../../parts/Page";
import { Plan, PlannedForm } from "../../parts/Review";
import { page, useUnsaved } from "../../shell/route";
import { Expiry, ExpiryFields, expiryMembers, expiryText } from "./Expiry";
import { ruleWarnings } from "./policies";
import { Rule, RuleRows, rulesText } from "./rules";

/** Its own keys and services, and the discovery of all others. */
const usualRules = (team: string): Rule[] => [
  { resource: "key", match: "begins with", name: `${team}/`, level: "write" },
  { resource: "service", match: "begins with", name: `${team}-`, level: "write, also its intentions" },
  { resource: "service", match: "begins with", name: "", level: "read" },
  { resource: "node", match: "begins with", name: "", level: "read" },
];

async function planOf(Name: string, rules: Rule[], expiry: Expiry): Promise<Plan> {
  const [Rules, Description] = [rulesText(rules), `Team ${Name}`];
  const undo = (kind: string) => (answer: unknown) => ({
    method: "DELETE" as const,
    path: url`/v1/acl/${kind}/${(answer as { ID: string }).ID}`,
  });
  return {
    warnings: await ruleWarnings(Rules),
    steps: [
      {
        title: `Policy ${Name}`,
        before: "",
        after: Rules.trim(),
        undo: undo("policy"),
        call: {
          method: "PUT",
          path: "/v1/acl/policy",
          body: { Name, Description, Rules },
          cli: ["acl policy create", `-name=${Name}`, `-rules=${Rules}`],
        },
      },
      {
        title: `Role ${Name}`,
        before: "",
        after: `policy ${Name}`,
        undo: undo("role"),
        call: {
          method: "PUT",
          path: "/v1/acl/role",
          body: { Name, Description, Policies: [{ Name }] },
          cli: ["acl role create", `-name=${Name}`, `-policy-name=${Name}`],
        },
      },
      {
        title: "Token",
        before: "",
        after: dotted(`role ${Name}`, expiryText(expiry) || "never expires"),
        call: {
          method: "PUT",
          path: "/v1/acl/token",
          body: { Description, Roles: [{ Name }], ...expiryMembers(expiry) },
        },
      },
    ],
  };
}

/** A policy, a role with it, and a first token, from one form. */
export function Team(): JSX.Element {
  const [name, setName] = useState("");
  // Until they are changed, the rules follow the name.
  const [changedRules, setRules] = useState<Rule[]>();
  const [expiry, setExpiry] = useState<Expiry>({});
  const [created, setCreated] = useState<[ACLPolicy, ACLRole, ACLToken]>();
  useUnsaved(!created && (!!name || !!changedRules));
  const rules = changedRules ?? (name ? usualRules(name) : []);
  if (created) {
    const [policy, role, token] = created;
    return (
      <div className="stack reading">
        <Section title={`Team ${name} has access`}>
          <p>This is the secret of the team’s token.</p>
          <Copyable text={token.SecretID} />
        </Section>
        <Facts
          facts={{
            Token: <a href={page("acls", "tokens", token.AccessorID)}>{token.Description}</a>,
            Role: <a href={page("acls", "roles", role.ID)}>{role.Name}</a>,
            Policy: <a href={page("acls", "policies", policy.ID)}>{policy.Name}</a>,
          }}
        />
        <p className="muted">For more members, clone the token, or bind logins to the role.</p>
      </div>
    );
  }
  return (
    <div className="stack reading">
      <IfAllowed right={["acl"]}>
        <PlannedForm
          title={`Give team ${name} access?`}
          plan={() => planOf(name, rules, expiry)}
          done={(answers) => setCreated(answers as [ACLPolicy, ACLRole, ACLToken])}
        >
          <div className="bar fields">
            <Field
              label="Team"
              required
              autoFocus
              pattern="[\w\-]+"
              title="Letters, digits, - and _"
              value={name}
              set={setName}
            />
            <ExpiryFields expiry={expiry} set={setExpiry} />
          </div>
          {(name || changedRules) && <RuleRows rules={rules} set={setRules} />}
        </PlannedForm>
      </IfAllowed>
    </div>
  );
}
