import { countedHealth } from "../../data/health";
import { ServiceSummary } from "../../data/records";
import { count } from "../../data/text";
import { Trouble } from "../../data/trouble";
import { healthWords, Status } from "../../parts/Status";

/** Without `trouble`, only the checks can be counted. */
export function ServiceStatus({ service, trouble }: { service: ServiceSummary; trouble?: Trouble }): JSX.Element {
  const { health, casualties } = trouble?.ofService(service) ?? { health: countedHealth(service), casualties: [] };
  const size = service.InstanceCount;
  if (!size) return <Status health="warning">no instances</Status>;
  if (health === "passing") return <Status health={health}>{count(size, "instance")}</Status>;
  const share = casualties.length
    ? `${Math.min(casualties.length, size)} of ${size}`
    : count(service.ChecksCritical || service.ChecksWarning, "check");
  return (
    <Status health={health}>
      {share} {healthWords[health]}
    </Status>
  );
}
