// A node that is down causes several findings. They belong into the details of one line.

import { Cause } from "../../data/causes";
import { Finding } from "../../data/schema";

export const isDown = ({ problem }: Cause): boolean => problem.Check.CheckID === "serfHealth";

/** Whether the finding says more than that nodes are down. */
export const isConsequence = ({ Check }: Finding): boolean => !["members", "servers", "agent gone"].includes(Check);

export interface Folded {
  /** By the name of a node among the causes. A consequence of several nodes is listed for the first of them. */
  byNode: Map<string, Finding[]>;
  /** The findings that need a line of their own, each with those that it explains. */
  separate: { finding: Finding; explained: Finding[] }[];
}

/**
 * `findings` has the worst first. A critical finding keeps its line. Without a leader the catalog does not learn that
 * servers are down, so the finding about the leader is the line for these servers.
 */
export function folded(findings: Finding[], causes: Cause[]): Folded {
  const byNode = new Map(causes.filter(isDown).map(({ name }): [string, Finding[]] => [name, []]));
  const lines = new Map(byNode);
  const separate: Folded["separate"] = [];
  for (const finding of findings) {
    const nodes = finding.DownNodes ?? [];
    if (finding.Status !== "critical" && nodes.length && nodes.every((node) => lines.has(node))) {
      const homes = new Set((isConsequence(finding) ? nodes.slice(0, 1) : nodes).map((node) => lines.get(node)));
      for (const home of homes) home?.push(finding);
    } else {
      const explained: Finding[] = [];
      separate.push({ finding, explained });
      for (const node of nodes) if (!lines.has(node)) lines.set(node, explained);
    }
  }
  return { byNode, separate };
}
