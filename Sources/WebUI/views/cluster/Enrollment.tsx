import { useLive } from "../../data/live";
import { EnrollmentStatus, JoinTokenRecord, ListedMachine } from "../../data/schema";
import { clock, count, dotted, listed } from "../../data/text";
import { List } from "../../parts/List";
import { Facts, Section } from "../../parts/Page";
import { Status } from "../../parts/Status";

const changeNames: Record<string, string> = {
  "rotate-ca": "replacing the agent CA",
  "rotate-gossip-key": "replacing the gossip key",
  enforce: "enforcing enrollment",
};
const changeName = (change: string) => changeNames[change] ?? change;
const stepCount = 3;

export interface Enrolled {
  /** Undefined in a datacenter without enrollment, and for a token that may not read it. */
  status?: EnrollmentStatus;
  machines: ListedMachine[];
}

export function useEnrollment(): Enrolled {
  const status = useLive<EnrollmentStatus>("/v1/operator/enrollment").value;
  const machines = useLive<ListedMachine[]>(status?.Enabled ? "/v1/operator/enrollment/machines" : undefined, "seldom");
  return { status: status?.Enabled ? status : undefined, machines: machines.value ?? [] };
}

function JoinTokens(): JSX.Element {
  const all = useLive<JoinTokenRecord[]>("/v1/operator/join-tokens", "seldom").value;
  const valid = all?.filter(({ Status }) => Status === "valid") ?? [];
  return (
    <List
      label="valid join tokens"
      columns={{ name: "ID", state: "For", detail: "Uses and description", aside: "Expires" }}
      items={valid}
      id={({ ID }) => ID}
      empty={
        all && (
          <p className="muted">
            No join token is valid. Create one with <code>consul operator join-token create</code>
          </p>
        )
      }
      row={({ ID, Server, Node, Uses, MaxUses, Description, ExpirationTime }) => ({
        name: ID,
        state: Node || (Server ? "servers" : "client agents"),
        detail: dotted(
          MaxUses ? `used ${Uses} of ${count(MaxUses, "time")}` : `used ${count(Uses, "time")}`,
          Description,
        ),
        aside: clock(ExpirationTime),
      })}
    />
  );
}

export function Enrollment({ status, machines }: Enrolled): JSX.Element | null {
  if (!status) return null;
  const [[change, ...queued], waitingFor] = [status.Changes ?? [], status.WaitingFor ?? []];
  const names = (keeps: (machine: ListedMachine) => boolean) => listed(machines.filter(keeps).map(({ Node }) => Node));
  const [outside, absent] = [names(({ EnrolledAt }) => !EnrolledAt), names(({ Status }) => Status === "absent")];
  return (
    <>
      <Section title="Enrollment">
        <Facts
          facts={{
            Stage: status.Stage,
            "In progress": !!change && (
              <Status health="warning">
                {changeName(change)},{" "}
                {status.StepsTaken ? `step ${status.StepsTaken} of ${stepCount}` : "waiting for all agents to be ready"}
              </Status>
            ),
            "Waiting for": !!change && waitingFor.length > 0 && listed(waitingFor),
            Next: queued.length > 0 && queued.map(changeName).join(", "),
            Machines: machines.length > 0 && `${machines.filter(({ EnrolledAt }) => EnrolledAt).length} enrolled`,
            "Not enrolled": !!outside && <Status health="warning">{outside}</Status>,
            "Enrolled, but gone": !!absent && absent,
          }}
        />
      </Section>
      <Section title="Valid join tokens">
        <JoinTokens />
      </Section>
    </>
  );
}
