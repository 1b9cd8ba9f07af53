import { Call, namespace, qualified, reasonOf, send } from "../data/agent";
import { CallChange, ConfigReport, ServiceName } from "../data/schema";
import { Problem, Warnings } from "./Form";
import { Status } from "./Status";

export type Preview = Pick<ConfigReport, "Calls" | "OmittedCalls" | "Traffic" | "Warnings" | "Harms" | "Problems">;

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
    const Text = `The effects are unknown: ${reasonOf(error)}`;
    return { Calls: [], Traffic: [], Problems: [], Warnings: [Text], Harms: [{ Kind: "incomplete", Text }] };
  }
}

/** The text of the button that confirms a harmful change, such as `Save and deny web → api`. */
export function harmfulAction(verb: string, preview?: Preview): string | undefined {
  const count = (kind: string) => preview?.Harms.filter(({ Kind }) => Kind === kind).length ?? 0;
  const denied = preview?.Calls.filter((call) => call.Registered && call.After !== "allow") ?? [];
  const calls = denied.length === 1 ? `${label(denied[0].Source)} → ${label(denied[0].Destination)}` : "calls in use";
  const denies = denied.some(({ After }) => After === "deny");
  const stranded = preview?.Traffic.filter(({ FailsOver }) => !FailsOver) ?? [];
  const targets = [...new Set(stranded.map(({ Target }) => label(Target)))];
  const traffic =
    targets.length === 1 && stranded.length === count("lost") ? `traffic to ${targets[0]}` : "the traffic above";
  const cuts = [
    count("denied") && `${denies ? "deny" : "restrict"} ${calls}`,
    count("lost") && `cut off ${traffic}`,
  ].filter(Boolean);
  if (cuts.length) return `${verb} and ${cuts.join(" and ")}`;
  if (count("irreversible")) return `${verb} without a way back`;
  return count("incomplete") ? `${verb} with unknown effects` : undefined;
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
  const cuts = preview.Harms.filter(({ Kind }) => ["lost", "irreversible"].includes(Kind)).map(({ Text }) => Text);
  return (
    <section className="stack" aria-label="Effects">
      <Problem text={Problems.map(({ Text }) => `The servers would refuse this: ${Text}`).join("\n")} />
      <Problem text={cuts.join("\n")} />
      <Warnings texts={[...Traffic.map(({ Text }) => Text), ...warnings].filter((text) => !cuts.includes(text))} />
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
          The preview found no call that becomes allowed or denied, and no traffic that is lost. It does not check
          settings such as timeouts and limits.
        </p>
      )}
    </section>
  );
}
