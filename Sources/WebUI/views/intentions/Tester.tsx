import { useEffect, useState } from "react";
import { agent, reasonOf, send, url } from "../../data/agent";
import { names } from "../../data/commands";
import { useLive } from "../../data/live";
import { destinationOf, sourceOf } from "../../data/records";
import { Intention, PermissionMatch } from "../../data/schema";
import { IfAllowed } from "../../parts/Actions";
import { CommandDetails } from "../../parts/Commands";
import { Heading } from "../../parts/Editable";
import { Field, Problem } from "../../parts/Form";
import { Loaded } from "../../parts/Loaded";
import { Status } from "../../parts/Status";
import { page, useParameter } from "../../shell/route";
import { deciding, isAudited, useAuditsDefaultDeny, verdictOf } from "../mesh/calls";
import { intention, intentionPage, useServiceNames } from "./intention";
import { permissionText } from "./Permissions";

const crossesPartitions = (one: Intention): boolean =>
  (one.SourcePartition || "default") !== (one.DestinationPartition || "default");

function Outcome({ isAllowed, isAudited }: { isAllowed?: boolean; isAudited?: boolean }): JSX.Element {
  if (!isAllowed) return <Status health="critical">Denied</Status>;
  if (isAudited) return <Status health="warning">Passes in audit mode, but would be denied</Status>;
  return <Status health="passing">Allowed</Status>;
}

/** Which permission decides a request. The agent matches, since its regular expressions are those of the proxies. */
function RequestTest({ intention: { Permissions = [], AuditDeny } }: { intention: Intention }): JSX.Element {
  const auditsDefaultDeny = useAuditsDefaultDeny();
  const [[method, setMethod], [path, setPath], [header, setHeader]] = [
    useParameter("method"),
    useParameter("path"),
    useParameter("header"),
  ];
  const [, name, value] = /^([^:]+):?\s*(.*)$/.exec(header) ?? [];
  const body = JSON.stringify({
    Permissions,
    Request: { Method: method.toUpperCase() || "GET", Path: path || "/", Headers: name && { [name.trim()]: value } },
  });
  const [answer, setAnswer] = useState<{ body: string; position?: number | null; problem?: string }>();
  useEffect(() => {
    const end = new AbortController();
    send<PermissionMatch>({ method: "POST", path: "/v1/internal/ui/match-permissions", body }, end.signal).then(
      ({ value }) => setAnswer({ body, position: value?.Position }),
      (error) => end.signal.aborted || setAnswer({ body, problem: reasonOf(error) }),
    );
    return () => end.abort();
  }, [body]);
  const position = answer?.position ?? -1;
  const permission = Permissions[position];
  return (
    <>
      <div className="bar fields">
        <Field label="Method" placeholder="GET" value={method} set={setMethod} />
        <Field label="Path" placeholder="/" value={path} set={setPath} />
        <Field label="Header" placeholder="name: value" value={header} set={setHeader} />
      </div>
      <Problem text={answer?.problem ?? ""} />
      <p role="status" className="summary">
        {answer?.body === body && !answer.problem && (
          <>
            <Outcome
              isAllowed={(permission?.Action ?? agent.intentions) === "allow"}
              isAudited={AuditDeny || (permission ? permission.AuditDeny : auditsDefaultDeny)}
            />
            {permission
              ? ` by permission ${position + 1}: ${permissionText(permission)}`
              : " by default: no permission matches this request."}
          </>
        )}
      </p>
    </>
  );
}

export function Decision({ source, destination }: { source: string; destination: string }): JSX.Element {
  const path = url`/v1/connect/intentions/check?source=${source}&destination=${destination}`;
  const matches = useLive<Record<string, Intention[]>>(
    url`/v1/connect/intentions/match?by=destination&name=${destination}`,
  );
  const found = deciding(matches.value?.[destination] ?? [], source, destination);
  const verdict = verdictOf(found, useAuditsDefaultDeny() && !!matches.value);
  return (
    <Loaded live={useLive<{ Allowed: boolean }>(path)}>
      {(answer) => (
        <>
          <p role="status">
            {found?.Permissions ? (
              <Status health="warning">Decided for each request</Status>
            ) : (
              <Outcome isAllowed={answer?.Allowed} isAudited={isAudited(verdict)} />
            )}
            {found?.Action === "allow" && !answer?.Allowed && crossesPartitions(found) ? (
              <>
                , although <a href={intentionPage(found)}>{intention.title(found)}</a> allows it: the service is not
                exported to the caller’s partition.
              </>
            ) : found ? (
              <>
                {" "}
                by <a href={intentionPage(found)}>{intention.title(found)}</a>
              </>
            ) : (
              matches.value &&
              (answer?.Allowed === (agent.intentions === "allow")
                ? " by default: no intention matches."
                : ", although none of the intentions that you can see matches.")
            )}
            {matches.failure?.status === 403 &&
              !answer?.Allowed &&
              ", or allowed for some requests only. You need intention:read to see the permissions."}
          </p>
          {found?.Permissions && <RequestTest intention={found} />}
          <CommandDetails call={{ path, cli: ["intention check", ...names(source, destination)] }} />
          {(!found || sourceOf(found) !== source || destinationOf(found) !== destination) && (
            <div className="bar">
              <IfAllowed right={["intention", destination]}>
                <a className="button" href={page("intentions", "create", destination, source)}>
                  Write an intention for this call
                </a>
              </IfAllowed>
            </div>
          )}
        </>
      )}
    </Loaded>
  );
}

export function Tester(initial: { source: string; destination: string }): JSX.Element {
  const [source, setSource] = useState(initial.source);
  const [destination, setDestination] = useState(initial.destination);
  const services = useServiceNames();
  return (
    <>
      <Heading title="Is this call allowed?" back={page("intentions")} />
      <div className="bar fields">
        <Field label="Source" suggestions={services} value={source} set={setSource} />
        <Field label="Destination" suggestions={services} value={destination} set={setDestination} />
      </div>
      {source && destination && <Decision source={source} destination={destination} />}
    </>
  );
}
