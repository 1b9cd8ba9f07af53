import { Call, namespace, qualified, reasonOf, send } from "../data/agent";
import { CallChange, ConfigReport, ServiceName } from "../data/schema";
import { Problem, Warnings } from "./Form";
import { Status } from "./Status";

export type Preview = Pick<ConfigReport, "Calls" | "OmittedCalls" | "Traffic" | "Warnings" | "Problems">;

const callsShownMax = 10;

/** What the calls would do to the mesh; undefined if none of them changes a config entry. */
export async function previewOf(calls: Call[]): Promise<Preview | undefined> {
  if (!calls.some((call) => call.proposal)) return undefined;
  try {
    const proposals = await Promise.all(calls.map((call) => call.proposal?.()));
    const body = {
      Entries: proposals.flatMap((one) => one?.written ?? []),
      Deletions: proposals.flatMap((one) => one?.deleted ?? []),
    };
    const path = `/v1/config-apply?dry-run&force${namespace.value === "*" ? "&ns=default" : ""}`;
    return (await send<ConfigReport>({ method: "PUT", path, body })).value ?? undefined;
  } catch (error) {
    // Servers of an older release can save the change, although they cannot preview it.
    return { Calls: [], Traffic: [], Problems: [], Warnings: [`The effects are unknown: ${reasonOf(error)}`] };
  }
}

const label = ({ Name, Namespace, Partition }: ServiceName) => qualified(Name, Namespace, Partition);
const words: Record<string, string> = { allow: "allowed", deny: "denied", conditional: "decided per request" };

function ChangedCall({ call }: { call: CallChange }): JSX.Element {
  const source = label(call.Source) + (call.SourcePeer ? ` of peer ${call.SourcePeer}` : "");
  return (
    <li className="bar">
      <strong>
        {[source, call.Upstream && label(call.Upstream), label(call.Destination)].filter(Boolean).join(" → ")}
      </strong>
      <Status health={call.After === "deny" ? "critical" : call.After === "allow" ? "passing" : "warning"}>
        {call.Before === call.After ? "the set of allowed requests changes" : `becomes ${words[call.After]}`}
      </Status>
      {call.Registered && <span className="muted">in use</span>}
    </li>
  );
}

export function Effects({ preview }: { preview?: Preview }): JSX.Element | null {
  if (!preview) return null;
  const { Calls, OmittedCalls = 0, Traffic, Warnings: warnings, Problems } = preview;
  const omitted = OmittedCalls + Math.max(Calls.length - callsShownMax, 0);
  return (
    <section className="stack" aria-label="Effects">
      <Problem text={Problems.map(({ Text }) => `The servers would refuse this: ${Text}`).join("\n")} />
      <Warnings texts={[...Traffic.map(({ Text }) => Text), ...warnings]} />
      {omitted > 0 && (
        <strong>
          {Calls.length + OmittedCalls} calls change. The first {callsShownMax} are:
        </strong>
      )}
      {Calls.length > 0 && (
        <ul className="checks">
          {Calls.slice(0, callsShownMax).map((call, place) => (
            <ChangedCall key={place} call={call} />
          ))}
        </ul>
      )}
      {!Calls.length && !Traffic.length && !warnings.length && !Problems.length && (
        <p className="muted">
          The preview found no call that becomes allowed or denied, and no traffic without a healthy instance. It does
          not check settings such as TLS, timeouts or extensions.
        </p>
      )}
    </section>
  );
}
