import { HealthCheck } from "../../data/schema";
import { page } from "../../shell/route";

export const instancePage = (service: string, node: string, id: string): string =>
  page("services", service, "instances", node, id, "health-checks");

export const checkPage = (check: HealthCheck): string =>
  check.ServiceID
    ? instancePage(check.ServiceName, check.Node, check.ServiceID)
    : page("nodes", check.Node, "health-checks");
