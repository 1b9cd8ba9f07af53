import { hasACLs } from "../../data/agent";
import { Notice } from "../../parts/Loaded";
import { Page, Tabs } from "../../parts/Page";
import { Explain } from "./Explain";
import { authMethods, bindingRules } from "./logins";
import { policies } from "./policies";
import { roles } from "./roles";
import { tokens } from "./tokens";

const tabs = {
  tokens: "Tokens",
  policies: "Policies",
  roles: "Roles",
  "auth-methods": "Auth methods",
  "binding-rules": "Binding rules",
  explain: "Explain",
};

export function Access({ path: [tab, id] }: { path: string[] }): JSX.Element {
  if (!hasACLs)
    return (
      <Page title="Access">
        <Notice title="Access control is off">
          Whoever reaches an agent may do everything. Set <code>acl {"{ enabled = true }"}</code> on all agents, then
          run <code>consul acl bootstrap</code>.
        </Notice>
      </Page>
    );
  const shown = [tokens, policies, roles, authMethods, bindingRules].find(({ plural }) => plural === (tab || "tokens"));
  return (
    <Page title="Access" call={shown?.list} summary={shown?.purpose ?? "Why a token may or may not do something."}>
      <Tabs base={["acls"]} tabs={tabs} current={shown?.plural ?? "explain"} />
      {shown ? <shown.View id={id} /> : <Explain key={id} id={id} />}
    </Page>
  );
}
