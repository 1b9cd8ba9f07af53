// Turns failing checks into causes: a dead node is one cause, however many services it takes with it.

import { checkHealth, isAlias, isMaintenance, worstFirst } from "./health";
import { Health } from "./records";
import { AffectedInstance, HealthProblem } from "./schema";

/** An instance that does not pass, and the one problem that explains it best. */
export interface Casualty {
  instance: AffectedInstance;
  problem: HealthProblem;
  health: Health;
}

export interface Cause {
  /** A node's check, or the checks of a service's instances. */
  scope: "node" | "service";
  name: string;
  health: Health;
  /** The oldest of its problems. */
  problem: HealthProblem;
  casualties: Casualty[];
  /** For a service, the number of its instances in this state, including those whose node is the cause. */
  instancesInState?: number;
}

/** What an agent appends to the name and the ID of a service to name its sidecar. */
export const sidecarSuffix = "-sidecar-proxy";

/**
 * Lower explains more: maintenance before failures, failures before warnings, and a dead agent before everything on its
 * node. An alias only repeats another check.
 */
function precedence({ Check: check }: HealthProblem): number {
  const kind = isMaintenance(check) ? 0 : checkHealth(check) === "critical" ? 1 : 2;
  return 4 * kind + (check.CheckID === "serfHealth" ? 0 : !check.ServiceID ? 1 : isAlias(check) ? 3 : 2);
}

/** Those of unknown age are the oldest. */
const age = ({ Since }: HealthProblem) => (Since ? Date.parse(Since) : 0);
const byPrecedence = (problems: HealthProblem[]) =>
  [...problems].sort((a, b) => precedence(a) - precedence(b) || age(a) - age(b));

export function grouped<Item>(items: Item[], key: (item: Item) => string): Map<string, Item[]> {
  const groups = new Map<string, Item[]>();
  for (const item of items) {
    const group = groups.get(key(item));
    if (group) group.push(item);
    else groups.set(key(item), [item]);
  }
  return groups;
}

export function casualtiesOf(problems: HealthProblem[]): Casualty[] {
  const found = new Map<string, Casualty>();
  for (const problem of byPrecedence(problems)) {
    for (const instance of problem.Instances) {
      const key = JSON.stringify([problem.Check.Node, instance.Namespace, instance.ID]);
      if (!found.has(key)) found.set(key, { instance, problem, health: checkHealth(problem.Check) });
    }
  }
  return [...found.values()];
}

/** By node, the problem that explains its state. */
export function nodeProblems(problems: HealthProblem[]): Map<string, HealthProblem> {
  const own = byPrecedence(problems.filter(({ Check }) => !Check.ServiceID));
  return new Map([...grouped(own, ({ Check }) => Check.Node)].map(([node, [first]]) => [node, first]));
}

/** The worst first; among equals, the one that affects most instances. A sidecar that fails with its service is no cause. */
export function causesOf(problems: HealthProblem[]): Cause[] {
  const casualties = casualtiesOf(problems);
  const onNodes = grouped(
    casualties.filter(({ problem }) => !problem.Check.ServiceID),
    ({ problem }) => problem.Check.Node,
  );
  const nodes = [...nodeProblems(problems)].map(
    ([name, problem]): Cause => ({
      scope: "node",
      name,
      problem,
      health: checkHealth(problem.Check),
      casualties: onNodes.get(name) ?? [],
    }),
  );
  const ofServices = casualties.filter(({ problem }) => problem.Check.ServiceID);
  const failing = new Set(
    ofServices.map(({ problem: { Check } }) => `${Check.Node}/${Check.ServiceID}${sidecarSuffix}`),
  );
  const own = ofServices.filter(
    ({ problem: { Check } }) => !isAlias(Check) || !failing.has(`${Check.Node}/${Check.ServiceID}`),
  );
  const stateKey = ({ instance, health }: Casualty) => `${health} ${instance.Service}`;
  const byState = grouped(casualties, stateKey);
  const services = [...grouped(own, stateKey).values()].map((casualties): Cause => {
    const [{ instance, problem, health }] = casualties;
    return {
      scope: "service",
      name: instance.Service,
      problem,
      health,
      casualties,
      instancesInState: byState.get(stateKey(casualties[0]))?.length,
    };
  });
  const bySize = [...nodes, ...services].sort(
    (a, b) => b.casualties.length - a.casualties.length || a.name.localeCompare(b.name),
  );
  return worstFirst(bySize, ({ health }) => health);
}
