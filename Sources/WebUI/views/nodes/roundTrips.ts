import { useMemo } from "react";
import { useLive } from "../../data/live";
import { Coordinate, NodeCoordinate } from "../../data/schema";

/** In milliseconds (Consul documentation, "Network coordinates"). */
function distance(a: Coordinate, b: Coordinate): number {
  const plain = Math.hypot(...a.Vec.map((value, axis) => value - b.Vec[axis])) + a.Height + b.Height;
  const adjusted = plain + a.Adjustment + b.Adjustment;
  return 1000 * (adjusted > 0 ? adjusted : plain);
}

/** The estimated round-trip times from a node to the others, nearest first. */
export function useRoundTrips(from: string): Map<string, number> {
  const all = useLive<(NodeCoordinate & { Coord: Coordinate })[]>("/v1/coordinate/nodes?stale", "seldom").value;
  return useMemo(() => {
    const own = all?.find(({ Node }) => Node === from);
    const times =
      own &&
      all?.filter((other) => other !== own).map(({ Node, Coord }) => [Node, distance(own.Coord, Coord)] as const);
    return new Map(times?.sort((a, b) => a[1] - b[1]));
  }, [all, from]);
}

export const milliseconds = (time?: number): string =>
  time === undefined
    ? ""
    : `${time.toLocaleString(undefined, { minimumFractionDigits: 2, maximumFractionDigits: 2 })} ms`;
