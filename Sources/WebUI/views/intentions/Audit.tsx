import { agent, inNamespace, read } from "../../data/agent";
import { useLive } from "../../data/live";
import { destinationOf, originOf, sourceOf } from "../../data/records";
import { AuditedCall, AuditReport } from "../../data/schema";
import { clock, count, dotted, listed, matching } from "../../data/text";
import { IfAllowed } from "../../parts/Actions";
import { Warnings } from "../../parts/Form";
import { Gaps } from "../../parts/Gaps";
import { Loaded } from "../../parts/Loaded";
import { OtherNamespaces, useElsewhere } from "../../parts/OtherNamespaces";
import { Page } from "../../parts/Page";
import { Plan, PlannedForm, Step } from "../../parts/Review";
import { SearchedList } from "../../parts/SearchedList";
import { Status } from "../../parts/Status";
import { page, useParameter } from "../../shell/route";
import { Entry, entryStep, readEntry } from "../config/entry";

const path = "/v1/connect/intentions/audit";

const title = (call: AuditedCall) => dotted(`${sourceOf(call)} → ${destinationOf(call)}`, originOf(call));

const requests = ({ Requests }: AuditedCall) =>
  Requests?.map(({ Method, Path }) => (Path ? `${Method} ${Path}`.trim() : "further paths")) ?? ["all calls"];

const allowing = (call: AuditedCall): Step => ({
  title: title(call),
  before: "",
  after: requests(call)
    .map((text) => `allow ${text}`)
    .join("\n"),
  call: { method: "PUT", path, body: call },
});

async function switching(isOn: boolean): Promise<Plan> {
  const stored = await read<Entry>(readEntry("mesh", "mesh").path);
  return { steps: entryStep("mesh", "mesh", stored, { Name: undefined, AuditDefaultDeny: isOn || undefined }) };
}

/** Who would be cut by the denials in audit mode. */
export function Audit(): JSX.Element {
  const live = useLive<AuditReport>(path);
  const elsewhere = useElsewhere<AuditReport>(path, ({ Calls }) =>
    Calls.map((call) => ({ namespace: call.DestinationNS, text: title(call) })),
  );
  const [search] = useParameter("filter");
  const isOn = !!live.value?.AuditDefaultDeny;
  const found = matching(live.value?.Calls ?? [], search, title);
  return (
    <Page
      title="Audit"
      back={["Intentions", page("intentions")]}
      call={{ path, cli: ["intention audit"] }}
      summary={`The calls that denials in audit mode would cut. Default deny is ${
        agent.intentions === "deny" ? "enforced" : isOn ? "in audit mode" : "not in audit mode"
      }.`}
    >
      <Loaded live={live}>
        {(report) => (
          <>
            <Gaps of={report ?? {}} />
            <SearchedList
              label="audited calls"
              items={report?.Calls ?? []}
              id={title}
              text={title}
              needs={[["intention"]]}
              empty={
                report?.Caveats || report?.SilentAgents || report?.MissingDatacenters
                  ? "The list is empty, but may be incomplete."
                  : `${inNamespace("No reported call would be cut")}.`
              }
              row={(call) => ({
                to: originOf(call)
                  ? page("peers", call.SourcePeer ?? "")
                  : page("intentions", "test", destinationOf(call), sourceOf(call)),
                name: title(call),
                state: <Status health="warning">would be cut</Status>,
                detail: listed(requests(call)),
                aside: dotted(count(Math.max(call.Count, 1), "call"), clock(call.Last)),
              })}
            />
            {found.length > 0 && (
              <PlannedForm
                title={`Write ${count(found.length, "intention")}?`}
                action="Allow the listed calls…"
                plan={() => ({ steps: found.map(allowing) })}
                done={() => undefined}
              />
            )}
            <OtherNamespaces of={elsewhere} path={["intentions", "audit"]} />
            <Warnings texts={elsewhere.gaps} />
            {(isOn || agent.intentions !== "deny") && (
              <IfAllowed right={["mesh"]}>
                <PlannedForm
                  title={isOn ? "End the audit mode of default deny?" : "Put default deny into audit mode?"}
                  action={isOn ? "Stop auditing default deny…" : "Audit default deny…"}
                  plan={() => switching(!isOn)}
                  done={() => undefined}
                />
              </IfAllowed>
            )}
          </>
        )}
      </Loaded>
    </Page>
  );
}
