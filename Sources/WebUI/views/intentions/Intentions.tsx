import { ReactNode } from "react";
import { agent } from "../../data/agent";
import { useLive } from "../../data/live";
import { Intention } from "../../data/records";
import { dotted } from "../../data/text";
import { IfAllowed } from "../../parts/Actions";
import { Creation, Editable } from "../../parts/Editable";
import { SearchedList } from "../../parts/List";
import { Loaded } from "../../parts/Loaded";
import { Page, Split } from "../../parts/Page";
import { page } from "../../shell/route";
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
  const concerns = (one: Intention) =>
    !service || one.SourceName === service || [service, "*"].includes(one.DestinationName);
  return (
    <Loaded live={useLive<Intention[]>("/v1/connect/intentions?stale")}>
      {(all) => (
        <SearchedList
          label="intentions"
          items={all?.filter(concerns) ?? []}
          id={(one) => dotted(one.SourcePeer, intention.title(one))}
          text={(one) => dotted(intention.title(one), one.Action, one.Description)}
          filters={actions}
          empty={`Until you write one, the default decides: ${agent.intentions}.`}
          row={(one) => ({
            // Sources at peers can be changed in the config entry only.
            to: one.SourcePeer
              ? page("config", "service-intentions", one.DestinationName)
              : intentionPage(one.SourceName, one.DestinationName) + location.search,
            name: intention.title(one),
            state: <Verdict intention={one} />,
            version: one.Action,
            detail: dotted(one.SourcePeer && `from peer ${one.SourcePeer}`, one.Description),
          })}
        />
      )}
    </Loaded>
  );
}

export function Intentions({ path }: { path: string[] }): JSX.Element {
  const [action, destination = "", source = ""] = path;
  const detail =
    action === "exact" ? (
      <Editable kind={intention} read={readIntention(source, destination)} />
    ) : action === "test" ? (
      <Tester key={path.join()} source={source} destination={destination} />
    ) : (
      action === "create" && (
        <Creation
          key={path.join()}
          kind={intention}
          initial={intentionDraft({ SourceName: source, DestinationName: destination, Action: "allow" })}
        />
      )
    );
  return (
    <Page
      title="Intentions"
      summary={`Who may connect to whom. The first match decides; the default is ${agent.intentions}.`}
      call={{ path: "/v1/connect/intentions", cli: ["intention list"] }}
      actions={
        <>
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
