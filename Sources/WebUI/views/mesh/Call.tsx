import { useEffect, useState } from "react";
import { begin, hasNamespaces, reasonOf, url } from "../../data/agent";
import { names } from "../../data/commands";
import { TapFailure } from "../../data/schema";
import { dotted } from "../../data/text";
import { IfAllowed } from "../../parts/Actions";
import { Choice, Problem } from "../../parts/Form";
import { Page, Section } from "../../parts/Page";
import { Status } from "../../parts/Status";
import { page, useParameter } from "../../shell/route";
import { Decision } from "../intentions/Tester";
import { useCallTraffic } from "./traffic";

/** A line of `consul connect tap -json`. A TCP connection has no method. */
interface Request {
  Time: string;
  Source: string;
  Destination: string;
  Duration: string;
  Instance?: string;
  Method?: string;
  Path?: string;
  Status?: number;
  Failure?: string;
}

const requestsMax = 100;

/** Without its namespace and partition, as a sidecar reports the services that it calls. */
const bare = (service: string): string => (hasNamespaces ? service.replace(/^.*\//, "") : service);

/** Passes on the lines of the tap in batches. The agent ends each response after a while, so it is asked again. */
async function followTap(
  service: string,
  signal: AbortSignal,
  take: (lines: (Request | TapFailure)[]) => void,
): Promise<void> {
  while (!signal.aborted) {
    const response = await begin({ path: url`/v1/internal/ui/tap/${service}` }, signal);
    if (!response.ok || !response.body) throw new Error(await response.text());
    const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
    let rest = "";
    for (let part = await reader.read(); !part.done; part = await reader.read()) {
      const lines = (rest + part.value).split("\n");
      rest = lines.pop() ?? "";
      take(lines.filter(Boolean).map((line) => JSON.parse(line)));
    }
  }
}

function LiveRequests({
  source,
  destination,
  tapped,
}: {
  source: string;
  destination: string;
  tapped: string;
}): JSX.Element {
  const [requests, setRequests] = useState<Request[]>([]);
  const [problems, setProblems] = useState<Record<string, string>>({});
  const [isPaused, setPaused] = useState(false);
  useEffect(() => {
    if (isPaused) return;
    const end = new AbortController();
    let arrived: Request[] = [];
    setProblems({});
    followTap(tapped, end.signal, (lines) => {
      for (const line of lines) {
        if ("Error" in line) setProblems((before) => ({ ...before, [line.Proxy]: line.Error }));
        else if (line.Source === source && line.Destination === bare(destination)) arrived.push(line);
      }
    }).catch((error) => end.signal.aborted || setProblems({ [tapped]: reasonOf(error) }));
    // A busy service sends more lines than are worth a paint each.
    const timer = setInterval(() => {
      const newest = arrived.slice(-requestsMax).reverse();
      arrived = [];
      if (newest.length) setRequests((older) => [...newest, ...older].slice(0, requestsMax));
    }, 500);
    return () => {
      end.abort();
      clearInterval(timer);
    };
  }, [source, destination, tapped, isPaused]);
  return (
    <>
      <div className="bar">
        <button aria-pressed={isPaused} onClick={() => setPaused(!isPaused)}>
          Pause
        </button>
      </div>
      <Problem
        text={Object.entries(problems)
          .map(([proxy, text]) => `Cannot tap ${proxy}: ${text}`)
          .join("\n")}
      />
      {!requests.length && <p className="muted">No request so far. Only built-in sidecars can be tapped.</p>}
      <ul className="requests" aria-label="requests">
        {requests.map(({ Time, Method, Path, Status: code, Duration, Instance, Failure }, place) => (
          <li key={place} className="bar">
            <span className="muted">{new Date(Time).toLocaleTimeString()}</span>
            <Status health={Failure || (code ?? 0) >= 500 ? "critical" : (code ?? 0) >= 400 ? "warning" : "passing"}>
              {code ?? "TCP"}
            </Status>
            <code className="gap">
              {Method} {Path}
            </code>
            <span className="muted">{dotted(Failure, Instance, Duration)}</span>
          </li>
        ))}
      </ul>
    </>
  );
}

/** What is behind an arrow. */
export function CallPage({ source, destination }: { source: string; destination: string }): JSX.Element {
  const [side, setSide] = useParameter("sidecars");
  // Only the sidecars of this namespace can be tapped from its pages.
  const sides = bare(destination) === destination ? [source, destination] : [source];
  const tapped = sides.includes(side) ? side : source;
  const figures = useCallTraffic(source).between(source, bare(destination));
  return (
    <Page
      title={`${source} → ${destination}`}
      back={["Mesh", page("mesh")]}
      summary={dotted(...figures)}
      call={{ path: url`/v1/internal/ui/tap/${tapped}`, cli: ["connect tap", ...names(tapped)] }}
    >
      <Decision source={source} destination={destination} />
      <Section title="Live requests">
        <div className="bar">
          <Choice label="Seen by the sidecars of" options={sides} value={tapped} set={setSide} />
        </div>
        <IfAllowed right={["service", tapped]}>
          <LiveRequests key={tapped} source={source} destination={destination} tapped={tapped} />
        </IfAllowed>
      </Section>
    </Page>
  );
}
