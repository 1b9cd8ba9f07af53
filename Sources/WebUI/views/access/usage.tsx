import { useMemo } from "react";
import { url, write } from "../../data/agent";
import { useLive } from "../../data/live";
import { ACLToken, LeastPolicyReport, TokenUse, TokenUses } from "../../data/schema";
import { clock, moment } from "../../data/text";
import { IfAllowed } from "../../parts/Actions";
import { Code } from "../../parts/Code";
import { Problem, useAttempt, Warnings } from "../../parts/Form";
import { Gaps } from "../../parts/Gaps";
import { Section } from "../../parts/Page";
import { Selection } from "../../parts/SearchedList";
import { useParameter } from "../../shell/route";
import { ListFilter } from "./collection";

const hour = 3600000;

/** Agents report only the hour of a use. A token cannot have been used before it was created. */
function hourOfUse({ LastUsed }: TokenUse, { CreateTime }: ACLToken): string {
  const start = Date.parse(LastUsed);
  if (Date.now() < start + hour) return "used in the last hour";
  const end = new Date(start + hour).toLocaleTimeString(undefined, { timeStyle: "short", hourCycle: "h23" });
  return `used ${clock(Math.max(start, Date.parse(CreateTime)))}–${end}`;
}

export interface LastUses {
  /** Undefined while the last use is not known. */
  text(token: ACLToken): string | undefined;
  /** An agent that received a request with the token. */
  agent(token: ACLToken): string | undefined;
  /** The start of the hour of the last use, in milliseconds since 1970; 0 if there is none. */
  time(token: ACLToken): number;
  /** Whether the token is known to be unused for so many days. With 0 days, whether no use is recorded at all. */
  isUnused(token: ACLToken, days: number): boolean;
  report?: TokenUses | null;
}

export function useLastUses(): LastUses {
  const report = useLive<TokenUses>("/v1/acl/token-uses", "seldom").value;
  const uses = useMemo(() => new Map(report?.Uses.map((use) => [use.AccessorID, use])), [report]);
  // After a restore, the tracking begins with the next hour. Without a start, every comparison with it is false.
  const trackedSince = Date.parse(report?.TrackedSince ?? "");
  const isTracked = trackedSince <= Date.now();
  const time = ({ AccessorID }: ACLToken) => Date.parse(uses.get(AccessorID)?.LastUsed ?? "") || 0;
  return {
    report,
    time,
    agent: ({ AccessorID }) => uses.get(AccessorID)?.Agent,
    text(token) {
      const use = uses.get(token.AccessorID);
      if (use) return hourOfUse(use, token);
      if (!isTracked) return undefined;
      return Date.parse(token.CreateTime) > trackedSince ? "never used" : `not used since ${clock(trackedSince)}`;
    },
    isUnused: (token, days) =>
      days
        ? Math.max(time(token) + hour, Date.parse(token.CreateTime), trackedSince) <= Date.now() - days * 24 * hour
        : isTracked && !uses.has(token.AccessorID),
  };
}

const unusedOptions: [string, string][] = [
  ["", "Used or unused"],
  ["0", "No recorded use"],
  ["1", "Unused for 1 day"],
  ["7", "Unused for 7 days"],
  ["30", "Unused for 30 days"],
];

/** Narrows the list of tokens to the unused ones. */
export function useUnusedFilter(uses: LastUses): ListFilter<ACLToken> {
  const [days] = useParameter("unused");
  const start = uses.report?.TrackedSince;
  return {
    control: <Selection label="Last use" name="unused" options={unusedOptions} />,
    keeps: (token) => !days || uses.isUnused(token, Number(days)),
    note: days && uses.report && (
      <>
        <p className="muted">
          {start ? `The servers know of uses since ${moment(start)}.` : "The servers have not tracked any uses yet."}{" "}
          Only tokens that are known to be unused for the whole period are listed.
        </p>
        <Gaps of={uses.report} />
      </>
    ),
  };
}

/** Begins and ends the recording of a token, and shows its result. */
export function LeastPolicy({ of: { AccessorID, Recording } }: { of: ACLToken }): JSX.Element {
  const report = useLive<LeastPolicyReport>(
    url`/v1/acl/least-policy/${AccessorID}`,
    Recording ? "soon" : "rarely",
  ).value;
  const attempt = useAttempt();
  const change = () => write({ method: Recording ? "DELETE" : "PUT", path: url`/v1/acl/recording/${AccessorID}` });
  return (
    <Section title="Least-privilege policy">
      <p className="muted">
        {report
          ? `The permissions that this token has used since ${moment(report.Since)}.`
          : "Record this token to see the smallest policy that allows everything it does."}
      </p>
      {report && (
        <>
          <Gaps of={report} />
          <Warnings texts={report.Incomplete ? ["The token has used more than a recording can hold."] : []} />
          <Code label="Least-privilege policy" language="HCL" text={report.Rules} />
          <ul aria-label="Rules that the token does not need">
            {report.Removed.map(({ Rule, Policy, Used }, place) => (
              <li key={place}>
                {Used ? "Wider than needed" : "Unused"} in {Policy}: <code>{Rule}</code>
              </li>
            ))}
          </ul>
        </>
      )}
      <Problem text={attempt.problem} />
      <div className="bar">
        <IfAllowed right={["acl"]}>
          <button disabled={attempt.isBusy} onClick={() => attempt.run(change)}>
            {Recording ? "Stop recording" : report ? "Record again" : "Record"}
          </button>
        </IfAllowed>
      </div>
    </Section>
  );
}
