import { hasACLs } from "../../data/agent";
import { IfAllowed } from "../../parts/Actions";
import { Notice } from "../../parts/Loaded";
import { Page, Tabs } from "../../parts/Page";
import { page } from "../../shell/route";
import { Explain } from "./Explain";
import { authMethods, bindingRules } from "./logins";
import { policies } from "./policies";
import { roles } from "./roles";
import { Team } from "./Team";
import { tokens } from "./tokens";

const tabs = {
  tokens: "Tokens",
  policies: "Policies",
  roles: "Roles",
  "auth-methods": "Auth methods",
  "binding-rules": "Binding rules",
  explain: "Explain",
};

export function Access({ path: [tab, id, original] }: { path: string[] }): JSX.Element {
  if (!hasACLs)
    return (
      <Page title="Access">
        <Notice title="Access control is off">
          Anyone who can reach an agent has full access. Set <code>acl {"{ enabled = true }"}</code> on all agents, then
          run <code>consul acl bootstrap</code>.
        </Notice>
      </Page>
    );
  if (tab === "team")
    return (
      <Page
        title="Access for a team"
        back={["Access", page("acls")]}
        summary="Creates a policy, a role that has the policy, and a first token."
      >
        <Team />
      </Page>
    );
  const shown = [tokens, policies, roles, authMethods, bindingRules].find(({ plural }) => plural === (tab || "tokens"));
  return (
    <Page
      title="Access"
      call={shown?.list}
      summary={shown?.purpose ?? "Why a token may or may not do something."}
      actions={
        <IfAllowed right={["acl"]}>
          <a className="button" href={page("acls", "team")}>
            Access for a team
          </a>
        </IfAllowed>
      }
    >
      <Tabs base={["acls"]} tabs={tabs} current={shown?.plural ?? "explain"} />
      {shown ? <shown.View id={id} original={original} /> : <Explain key={id} id={id} />}
    </Page>
  );
}
