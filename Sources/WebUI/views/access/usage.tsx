import { useMemo } from "react";
import { url, write } from "../../data/agent";
import { useLive } from "../../data/live";
import { ACLToken, LeastPolicyReport, TokenUses } from "../../data/schema";
import { clock, dotted, moment } from "../../data/text";
import { IfAllowed } from "../../parts/Actions";
import { Code } from "../../parts/Code";
import { Problem, useAttempt, Warnings } from "../../parts/Form";
import { Gaps } from "../../parts/Gaps";
import { Section } from "../../parts/Page";

/** The last use of each token: as a text, which is undefined while that is not known, and in milliseconds. */
export function useLastUses(): { text(token: ACLToken): string | undefined; time(token: ACLToken): number } {
  const all = useLive<TokenUses>("/v1/acl/token-uses", "seldom").value;
  const uses = useMemo(() => new Map(all?.Uses.map((use) => [use.AccessorID, use])), [all]);
  return {
    time: ({ AccessorID }) => Date.parse(uses.get(AccessorID)?.LastUsed ?? "") || 0,
    text({ AccessorID, CreateTime }) {
      const use = uses.get(AccessorID);
      if (use) return dotted(`used ${clock(use.LastUsed)}`, use.Agent);
      // After a restore, the tracking begins with the next hour.
      if (!all?.TrackedSince || Date.parse(all.TrackedSince) > Date.now()) return undefined;
      return Date.parse(CreateTime) > Date.parse(all.TrackedSince)
        ? "never used"
        : `not used since ${clock(all.TrackedSince)}`;
    },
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
    <Section title="Least policy">
      <p className="muted">
        {report
          ? `What it has used since ${moment(report.Since)}.`
          : "A recording shows the smallest policy for what this token uses."}
      </p>
      {report && (
        <>
          <Gaps of={report} />
          <Warnings texts={report.Incomplete ? ["The token has used more than a recording can hold."] : []} />
          <Code label="Least policy" language="HCL" text={report.Rules} />
          <ul aria-label="Rules that it does not need">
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
            {Recording ? "Stop recording" : report ? "Record anew" : "Record"}
          </button>
        </IfAllowed>
      </div>
    </Section>
  );
}
