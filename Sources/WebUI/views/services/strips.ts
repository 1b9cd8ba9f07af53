import { checkHealth, healthOf } from "../../data/health";
import { Instance } from "../../data/records";
import { CatalogChange, HealthCheck } from "../../data/schema";
import { timeOf } from "../changes/changes";

/** Both ends are in milliseconds since 1970. */
export interface Span {
  from: number;
  to: number;
}

/** A time in which the health of an instance stayed the same. */
export interface Period extends Span {
  health: ReturnType<typeof checkHealth> | "absent";
  /** The change with which the period began. The first period has none. */
  change?: CatalogChange;
}

export interface Strip {
  node: string;
  id: string;
  /** Oldest first. */
  periods: Period[];
}

/** The distances between the labels of an axis, in seconds. */
const tickSteps = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 10800, 21600, 43200, 86400];
/** As many labels as fit on a phone. */
const ticksMax = 4;

/** Round local times for the labels of an axis. The right edge has none, so that no label is cut off. */
export function ticksOf({ from, to }: Span): { times: number[]; hasSeconds: boolean } {
  const least = (to - from) / 1000 / ticksMax;
  const step = 1000 * (tickSteps.find((seconds) => seconds >= least) ?? Math.ceil(least / 86400) * 86400);
  const offset = new Date(from).getTimezoneOffset() * 60000;
  const times: number[] = [];
  const last = to - (to - from) * 0.2;
  for (let time = Math.ceil((from - offset) / step) * step + offset; time <= last; time += step) times.push(time);
  return { times, hasSeconds: step < 60000 };
}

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

/** The change with which the latest failure began, or else the latest warning. */
export function lastFailure(strips: Strip[]): CatalogChange | undefined {
  const periods = strips
    .flatMap(({ periods }) => periods.filter(({ change }) => change))
    .sort((a, b) => b.from - a.from);
  const latest = (wanted: Period["health"]) => periods.find(({ health }) => health === wanted)?.change;
  return latest("critical") ?? latest("warning");
}
