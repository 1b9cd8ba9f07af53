import { ReactNode } from "react";
import { agent, url } from "../../data/agent";
import { useLive } from "../../data/live";
import { destinationOf, originOf, sourceOf } from "../../data/records";
import { Intention } from "../../data/schema";
import { dotted } from "../../data/text";
import { IfAllowed } from "../../parts/Actions";
import { Creation, Editable } from "../../parts/Editable";
import { SearchedList, Selection } from "../../parts/SearchedList";
import { Loaded } from "../../parts/Loaded";
import { Page, Split } from "../../parts/Page";
import { listQuery, page, useParameter } from "../../shell/route";
import { Audit } from "./Audit";
import { intention, intentionDraft, intentionPage, readIntention, Verdict } from "./intention";
import { Tester } from "./Tester";

export function NewIntention({ destination = "" }: { destination?: string }): JSX.Element {
  return (
    <IfAllowed right={["intention", destination]}>
      <a className="button" href={page("intentions", "create", destination)}>
        New intention
      </a>
    </IfAllowed>
  );
}

/** All intentions, or those that concern a service, in the order in which they are asked. */
export function IntentionList({ service, actions }: { service?: string; actions?: ReactNode }): JSX.Element {
  const [access] = useParameter("access");
  const concerns = (one: Intention) =>
    !service || sourceOf(one) === service || [service, "*", "*/*"].includes(destinationOf(one));
  return (
    <Loaded live={useLive<Intention[]>("/v1/connect/intentions?stale")}>
      {(all) => (
        <SearchedList
          label="intentions"
          columns={{ name: "Source → destination", state: "Action", detail: "Description" }}
          items={all?.filter(concerns) ?? []}
          id={(one) => dotted(originOf(one), intention.title(one))}
          text={(one) => dotted(intention.title(one), one.Action, one.Description)}
          needs={[["intention", service]]}
          keeps={(one) => !access || access.split(",").includes(one.Action ?? "app-aware")}
          filters={
            <>
              <Selection
                label="Action of the intentions"
                name="access"
                options={[
                  ["", "Any action"],
                  ["allow", "Allow"],
                  ["deny", "Deny"],
                  ["app-aware", "By request"],
                ]}
              />
              {actions}
            </>
          }
          empty={`Until you write an intention, the default policy decides: ${agent.intentions}.`}
          row={(one) => ({
            to: intentionPage(one) + (originOf(one) ? "" : listQuery()),
            name: intention.title(one),
            state: <Verdict intention={one} />,
            version: one.Action,
            detail: dotted(originOf(one) && `from ${originOf(one)}`, one.Description),
          })}
        />
      )}
    </Loaded>
  );
}

export function Intentions({ path }: { path: string[] }): JSX.Element {
  const [action, destination = "", source = ""] = path;
  if (action === "audit") return <Audit chosen={path[1]} />;
  const detail =
    action === "exact" ? (
      <Editable kind={intention} read={readIntention(source, destination)} />
    ) : action === "test" ? (
      <Tester key={path.join()} source={source} destination={destination} />
    ) : action === "create" ? (
      <Creation
        key={path.join()}
        kind={intention}
        initial={intentionDraft({ SourceName: source, DestinationName: destination, Action: "allow" })}
      />
    ) : (
      action && <Editable kind={intention} read={{ path: url`/v1/connect/intentions/${action}` }} />
    );
  return (
    <Page
      title="Intentions"
      summary={`Who may connect to whom. The first match decides; the default is ${agent.intentions}.`}
      call={{ path: "/v1/connect/intentions", cli: ["intention list"] }}
      actions={
        <>
          <a className="button" href={page("intentions", "audit")}>
            Audit
          </a>
          <a className="button" href={page("intentions", "test")}>
            Test
          </a>
          <NewIntention />
        </>
      }
    >
      <Split detail={detail}>
        <IntentionList />
      </Split>
    </Page>
  );
}
