import { checkHealth, healthOf } from "../../data/health";
import { Instance } from "../../data/records";
import { CatalogChange, HealthCheck } from "../../data/schema";

/** A time in which an instance had one health. */
export interface Period {
  /** In milliseconds since 1970, like the next. */
  from: number;
  to: number;
  health: ReturnType<typeof checkHealth> | "absent";
  /** What it began with; nothing for the first one. */
  change?: CatalogChange;
}

export interface Strip {
  node: string;
  id: string;
  /** Oldest first. */
  periods: Period[];
}

export const timeOf = (change: CatalogChange): number => new Date(change.Time ?? 0).getTime();

/** The state of one instance, from which its changes are undone one by one. */
class Past {
  private checks: Map<string, HealthCheck>;
  private exists: boolean;

  constructor(
    readonly node: string,
    readonly id: string,
    now?: Instance,
  ) {
    this.checks = new Map(now?.Checks.map((check) => [check.CheckID, check]));
    this.exists = Boolean(now);
  }

  get health(): Period["health"] {
    return this.exists ? healthOf([...this.checks.values()]) : "absent";
  }

  undo({ Operation, Service, Check, PreviousStatus }: CatalogChange): void {
    if (Service?.ID === this.id) this.exists = Operation !== "register";
    if (!Check || (Check.ServiceID && Check.ServiceID !== this.id)) return;
    if (Operation === "register") this.checks.delete(Check.CheckID);
    else this.checks.set(Check.CheckID, { ...Check, Status: PreviousStatus ?? Check.Status });
  }
}

function stripOf(past: Past, changes: CatalogChange[], start: number, end: number): Strip {
  const periods: Period[] = [{ from: start, to: end, health: past.health }];
  // A transaction counts as one step: a registration is not healthy for the instant before its check.
  for (let place = 0; place < changes.length; ) {
    const last = changes[place];
    for (; changes[place]?.Index === last.Index; place++) past.undo(changes[place]);
    if (past.health === periods[0].health) continue;
    periods[0].from = timeOf(last);
    periods[0].change = last;
    periods.unshift({ from: start, to: timeOf(last), health: past.health });
  }
  return { node: past.node, id: past.id, periods };
}

/** The health of each present or former instance between two times. `changes` are newest first; the strips, most changed first. */
export function stripsOf(instances: Instance[], changes: CatalogChange[], start: number, end: number): Strip[] {
  const pasts = new Map<string, Past>();
  const add = (node: string, id: string, now?: Instance) => {
    const key = JSON.stringify([node, id]);
    if (!pasts.has(key)) pasts.set(key, new Past(node, id, now));
  };
  for (const instance of instances) add(instance.Node.Node, instance.Service.ID, instance);
  const byNode = new Map<string, CatalogChange[]>();
  for (const change of changes) {
    const node = change.NodeName ?? "";
    if (change.Service) add(node, change.Service.ID);
    if (!byNode.has(node)) byNode.set(node, []);
    byNode.get(node)?.push(change);
  }
  const strips = [...pasts.values()].map((past) => stripOf(past, byNode.get(past.node) ?? [], start, end));
  return strips.sort((a, b) => b.periods.length - a.periods.length);
}
