import { useState } from "react";
import { url } from "../../data/agent";
import { names } from "../../data/commands";
import { useLive } from "../../data/live";
import { Intention } from "../../data/records";
import { IfAllowed } from "../../parts/Actions";
import { CommandLines } from "../../parts/Commands";
import { Field } from "../../parts/Form";
import { Loaded } from "../../parts/Loaded";
import { Status } from "../../parts/Status";
import { page } from "../../shell/route";
import { intention, intentionPage, useServiceNames } from "./intention";

function Decision({ source, destination }: { source: string; destination: string }): JSX.Element {
  const path = url`/v1/connect/intentions/check?source=${source}&destination=${destination}`;
  const matches = useLive<Record<string, Intention[]>>(
    url`/v1/connect/intentions/match?by=destination&name=${destination}`,
  ).value;
  const deciding = matches?.[destination]?.find((one) => !one.SourcePeer && [source, "*"].includes(one.SourceName));
  return (
    <Loaded live={useLive<{ Allowed: boolean }>(path)}>
      {(answer) => (
        <>
          <p role="status">
            {deciding?.Permissions ? (
              <Status health="warning">Decided for each request</Status>
            ) : (
              <Status health={answer?.Allowed ? "passing" : "critical"}>
                {answer?.Allowed ? "Allowed" : "Denied"}
              </Status>
            )}
            {deciding ? (
              <>
                {" "}
                by{" "}
                <a href={intentionPage(deciding.SourceName, deciding.DestinationName)}>{intention.title(deciding)}</a>
              </>
            ) : (
              matches && " by default: no intention matches."
            )}
          </p>
          <CommandLines call={{ path, cli: ["intention check", ...names(source, destination)] }} />
          {(deciding?.SourceName !== source || deciding.DestinationName !== destination) && (
            <div className="bar">
              <IfAllowed right={["intention", destination]}>
                <a className="button" href={page("intentions", "create", destination, source)}>
                  Write an intention for these two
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
      <div className="bar">
        <h2 className="gap">May it connect?</h2>
        <a className="button plain back" href={page("intentions")}>
          Close
        </a>
      </div>
      <div className="bar fields">
        <Field label="Source" suggestions={services} value={source} set={setSource} />
        <Field label="Destination" suggestions={services} value={destination} set={setDestination} />
      </div>
      {source && destination && <Decision source={source} destination={destination} />}
    </>
  );
}
