import { agent, inNamespace, read } from "../../data/agent";
import { useLive } from "../../data/live";
import { destinationOf, originOf, sourceOf } from "../../data/records";
import { AuditedCall, AuditReport } from "../../data/schema";
import { clock, count, dotted, listed, matching, moment } from "../../data/text";
import { IfAllowed } from "../../parts/Actions";
import { Heading } from "../../parts/Editable";
import { Warnings } from "../../parts/Form";
import { Gaps } from "../../parts/Gaps";
import { Loaded } from "../../parts/Loaded";
import { OtherNamespaces, useElsewhere } from "../../parts/OtherNamespaces";
import { Facts, Page, Split } from "../../parts/Page";
import { Plan, PlannedForm, Step } from "../../parts/Review";
import { SearchedList } from "../../parts/SearchedList";
import { Status } from "../../parts/Status";
import { go, listQuery, page, useParameter } from "../../shell/route";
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

function CallDetails({ call }: { call: AuditedCall }): JSX.Element {
  return (
    <>
      <Heading title={title(call)} back={page("intentions", "audit") + listQuery()} />
      <Facts
        facts={{
          "Would be denied": requests(call).map((text) => <div key={text}>{text}</div>),
          Calls: Math.max(call.Count, 1).toLocaleString(),
          "Last seen": moment(call.Last),
        }}
      />
      <p>
        {originOf(call) ? (
          <a href={page("peers", call.SourcePeer ?? "")}>Show the peer that the calls come from</a>
        ) : (
          <a href={page("intentions", "test", destinationOf(call), sourceOf(call))}>Show which intention decides</a>
        )}
      </p>
      <IfAllowed right={["intention", destinationOf(call)]}>
        <PlannedForm
          title={`Allow ${title(call)}?`}
          action="Allow this call…"
          plan={() => ({ steps: [allowing(call)] })}
          done={() => go(page("intentions", "audit") + listQuery())}
        />
      </IfAllowed>
    </>
  );
}

/** The calls that pass only because denials are in audit mode. `chosen` is the title of the open call. */
export function Audit({ chosen }: { chosen?: string }): JSX.Element {
  const live = useLive<AuditReport>(path);
  const elsewhere = useElsewhere<AuditReport>(path, ({ Calls }) =>
    Calls.map((call) => ({ namespace: call.DestinationNS, text: title(call) })),
  );
  const [search] = useParameter("filter");
  const isOn = !!live.value?.AuditDefaultDeny;
  const found = matching(live.value?.Calls ?? [], search, title);
  const open = live.value?.Calls.find((call) => title(call) === chosen);
  return (
    <Page
      title="Audit"
      back={["Intentions", page("intentions")]}
      call={{ path, cli: ["intention audit"] }}
      summary={`These calls pass now, and would be denied once the denials in audit mode are enforced. Default deny is ${
        agent.intentions === "deny"
          ? isOn
            ? "already enforced, so auditing it has no effect"
            : "enforced"
          : isOn
            ? "in audit mode"
            : "not in audit mode"
      }.`}
    >
      <Loaded live={live}>
        {(report) => (
          <>
            <Gaps of={report ?? {}} />
            <Split detail={open && <CallDetails key={chosen} call={open} />}>
              <SearchedList
                label="audited calls"
                columns={{ name: "Call", state: "Verdict", detail: "Requests", aside: "Count and last call" }}
                items={report?.Calls ?? []}
                id={title}
                text={title}
                needs={[["intention"]]}
                empty={
                  report?.Caveats || report?.SilentAgents || report?.MissingDatacenters
                    ? "The list is empty, but may be incomplete."
                    : `${inNamespace("No reported call would be denied")}.`
                }
                row={(call) => ({
                  to: page("intentions", "audit", title(call)) + listQuery(),
                  name: title(call),
                  state: <Status health="warning">would be denied</Status>,
                  detail: listed(requests(call)),
                  aside: dotted(count(Math.max(call.Count, 1), "call"), clock(call.Last)),
                })}
              />
            </Split>
            {found.length > 0 && (
              <PlannedForm
                title={`Write ${count(found.length, "intention")}?`}
                action="Allow all listed calls…"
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
