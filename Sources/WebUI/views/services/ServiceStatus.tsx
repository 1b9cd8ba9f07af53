import { serviceHealth } from "../../data/health";
import { ServiceSummary } from "../../data/records";
import { count } from "../../data/text";
import { healthWords, Status } from "../../parts/Status";

export function ServiceStatus({ service }: { service: ServiceSummary }): JSX.Element {
  const health = serviceHealth(service);
  const ill = service.ChecksCritical || service.ChecksWarning;
  if (!service.InstanceCount) return <Status health="warning">no instances</Status>;
  return (
    <Status health={health}>
      {ill ? `${count(ill, "check")} ${healthWords[health]}` : count(service.InstanceCount, "instance")}
    </Status>
  );
}
