import { url } from "../../data/agent";
import { useLive } from "../../data/live";
import { Session } from "../../data/schema";
import { dotted } from "../../data/text";
import { IfAllowed, Removal } from "../../parts/Actions";
import { SearchedList } from "../../parts/SearchedList";
import { Loaded, Notice } from "../../parts/Loaded";
import { Facts, Page, Split } from "../../parts/Page";
import { go, listQuery, page } from "../../shell/route";

export function SessionList({ path }: { path: string }): JSX.Element {
  return (
    <Loaded live={useLive<Session[]>(`${path}?stale`)}>
      {(sessions) => (
        <SearchedList
          label="sessions"
          columns={{ name: "Session", detail: "Node and TTL" }}
          items={sessions ?? []}
          id={({ ID }) => ID}
          text={({ ID, Name, Node }) => dotted(ID, Name, Node)}
          needs={[["session"]]}
          empty={
            <>
              Applications create sessions to hold locks, as <code>consul lock</code> does.
            </>
          }
          row={({ ID, Name, Node, TTL }) => ({
            to: page("sessions", ID) + listQuery(),
            name: Name || ID,
            detail: dotted(Node, TTL && `TTL ${TTL}`),
          })}
        />
      )}
    </Loaded>
  );
}

function Detail({ id }: { id: string }): JSX.Element {
  return (
    <Loaded live={useLive<Session[]>(url`/v1/session/info/${id}`)}>
      {(found) => {
        if (!found?.length) return <Notice title="No such session">It has ended.</Notice>;
        const [{ Name, Node, TTL, Behavior, LockDelay, NodeChecks, ServiceChecks }] = found;
        return (
          <>
            <div className="bar">
              <h2 className="gap">{Name || id}</h2>
              <a className="button plain back" href={page("sessions")}>
                Close
              </a>
            </div>
            <Facts
              facts={{
                ID: <code>{id}</code>,
                Node: <a href={page("nodes", Node)}>{Node}</a>,
                TTL,
                Behavior,
                "Lock delay": `${LockDelay / 1e9}s`,
                Checks: dotted(...(NodeChecks ?? []), ...(ServiceChecks ?? []).map(({ ID }) => ID)),
              }}
            />
            <div className="bar">
              <IfAllowed right={["session", Node]}>
                <Removal
                  verb="Invalidate"
                  subject={Name || id}
                  call={{ method: "PUT", path: url`/v1/session/destroy/${id}` }}
                  done={() => go(page("sessions"))}
                >
                  {Behavior === "delete" ? "The keys that it has locked are deleted." : "Its locks are released."} A
                  leader elected with it steps down.
                </Removal>
              </IfAllowed>
            </div>
          </>
        );
      }}
    </Loaded>
  );
}

export function Sessions({ path: [id] }: { path: string[] }): JSX.Element {
  return (
    <Page title="Sessions" summary="Who holds locks." call={{ path: "/v1/session/list" }}>
      <Split detail={id && <Detail key={id} id={id} />}>
        <SessionList path="/v1/session/list" />
      </Split>
    </Page>
  );
}
